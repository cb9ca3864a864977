"""Runs tests against a mutant, and verifies that a failure is really caused by the mutant."""

import contextlib
import resource
import signal
from dataclasses import dataclass

from hack.mutants.candidates import Mutant
from hack.mutants.running import in_fork, run_tests

# A test counts as hanging after SLOWER times its usual CPU time, plus SPARE_SECONDS. A limit on
# wall time would depend on the machine's load.
SLOWER = 4.0
SPARE_SECONDS = 3.0
# Limit the memory, so that a mutant with an endless loop cannot exhaust the machine.
MOST_BYTES = 4 * 2**30


@dataclass(frozen=True, slots=True)
class Verdict:
    """The result of testing one mutant.

    `word` is "killed", "hanging" (which counts as killed), "survived" or "not covered".
    """

    mutant: Mutant
    word: str
    tests: int
    noticed_by: str = ""

    @property
    def killed(self):
        return self.word in {"killed", "hanging"}


class Trial:
    """Runs tests against one mutant at a time, in forked processes."""

    def __init__(self, root, functions, seconds_of):
        self._root = root
        self._functions = functions
        self._seconds_of = seconds_of

    def try_out(self, mutant, items):
        """Run the tests `items` against the mutant, and return the verdict.

        To rule out flaky tests, a failing test kills the mutant only if it fails again when run
        alone and passes on the original code.
        """
        file = self._root / mutant.file
        source = file.read_text()
        mutated = mutant.applied(source)
        done = 0
        while (done := done + self._count_passing(file, mutated, items[done:])[0]) < len(items):
            suspect = items[done]
            done += 1
            passes, ended_by = self._count_passing(file, mutated, [suspect])
            if not passes and self._count_passing(file, source, [suspect])[0]:
                word = "hanging" if ended_by == signal.SIGPROF else "killed"
                return Verdict(mutant, word, done, suspect.nodeid)
        return Verdict(mutant, "survived" if items else "not covered", done)

    def _count_passing(self, file, source, items):
        """Run the tests in a fork, with `source` as the file's code, until a test fails.

        Return the number of tests that passed, and the signal that killed the fork, or 0.
        """

        def run():
            with contextlib.suppress(ValueError):  # macOS refuses this limit.
                resource.setrlimit(resource.RLIMIT_AS, (MOST_BYTES, MOST_BYTES))
            self._functions.replace(file, source)
            results = run_tests(items)
            for item in items:
                limit = SPARE_SECONDS + SLOWER * self._seconds_of(item)
                signal.setitimer(signal.ITIMER_PROF, limit)
                if not next(results)[1]:
                    return
                yield item.nodeid

        passed, ended_by = in_fork(run)
        return len(passed), ended_by
