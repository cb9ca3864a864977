"""Runs tests against a mutant. Only a failure that the mutant has caused counts."""

import contextlib
import resource
import signal
from dataclasses import dataclass

from hack.mutants.candidates import Mutant
from hack.mutants.running import in_fork, run_tests

# A test hangs after so much CPU time. Time on the clock would depend on the machine's load.
SLOWER = 4.0
SPARE_SECONDS = 3.0
MOST_BYTES = 4 * 2**30  # A loop that never ends must not take all of the machine's memory.


@dataclass(frozen=True, slots=True)
class Verdict:
    """What became of a mutant: killed, hanging (killed as well), survived or not covered."""

    mutant: Mutant
    word: str
    tests: int
    noticed_by: str = ""

    @property
    def killed(self):
        return self.word in {"killed", "hanging"}


class Trial:
    """Tries one mutant after the other."""

    def __init__(self, root, functions, seconds_of):
        self._root = root
        self._functions = functions
        self._seconds_of = seconds_of

    def try_out(self, mutant, items):
        """Look for a test that fails with the mutant, again by itself, and passes without it."""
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
        """Return how many tests pass before the first that fails, and the signal that ended it."""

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
