"""Runs tests against a mutant, and verifies that a failure is really caused by the mutant."""

import contextlib
import resource
import signal
import time
from dataclasses import dataclass
from itertools import accumulate

from hack.mutants.candidates import Mutant
from hack.mutants.running import in_fork, run_tests

# A test counts as hanging after SLOWER times the CPU time of the slowest test in its file, plus
# SPARE_SECONDS. A limit on wall time would depend on the machine's load.
SLOWER = 4.0
SPARE_SECONDS = 3.0
# Limit the memory, so that a mutant with an endless loop cannot exhaust the machine.
MOST_BYTES = 4 * 2**30


@dataclass(frozen=True, slots=True)
class Verdict:
    """The result of testing one mutant.

    `word` is one of these:

    - "killed" or "hanging": the test `noticed_by` fails or hangs because of the mutant.
    - "survived": all tests that execute the mutant's statement pass.
    - "not covered": no test executes that statement.
    - "cut short": the budget ended before all of these tests had run.
    - "undecided": some of these tests fail without the mutant too, and all others pass.

    `passed` includes the tests of earlier runs, and `ran` does not.
    """

    mutant: Mutant
    word: str
    covering: int
    passed: int
    ran: int
    seconds: float
    noticed_by: str

    @property
    def killed(self):
        return self.word in {"killed", "hanging"}


class Trial:
    """Runs tests against one mutant at a time, in forked processes.

    `records` keeps the tests that each mutant has passed, and these tests do not run again. A kill
    is never taken from a record, so an outdated record cannot raise the share of killed mutants.
    """

    def __init__(self, root, sources, functions, records):
        self._root = root
        self._sources = sources
        self._functions = functions
        self._records = records

    def try_out(self, mutant, tests, budget):
        """Run `tests` against the mutant until one kills it, and return the verdict.

        The tests may take about `budget` CPU seconds. The first test runs even if it takes longer.
        """
        begun = time.monotonic()
        passed = set(self._records.read(mutant.id, []))
        waiting = [test for test in tests if test.key not in passed]
        affordable = sum(total <= budget for total in accumulate(test.seconds for test in waiting))
        chosen = waiting[: max(1, affordable)]
        word, noticed_by, ran = self._find_killer(mutant, chosen, passed)
        self._records.write(mutant.id, sorted(passed))
        count = sum(test.key in passed for test in tests)
        if not word and count < len(tests):
            word = "cut short" if len(chosen) < len(waiting) else "undecided"
        word = word or ("survived" if tests else "not covered")
        return Verdict(mutant, word, len(tests), count, ran, time.monotonic() - begun, noticed_by)

    def _find_killer(self, mutant, tests, passed):
        """Return "killed", "hanging" or "", the killer's node id, and the number of tests that ran.

        The keys of the tests that pass are added to `passed`. To rule out flaky tests, a failing
        test kills the mutant only if it fails again when run alone and passes on the original code.
        """
        file = self._root / mutant.file
        source = self._sources[mutant.file]
        mutated = mutant.edit.applied(source)
        done = 0
        while done < len(tests):
            keys, _ = self._run(file, mutated, tests[done:])
            passed.update(keys)
            done += len(keys)
            if done < len(tests):
                suspect = tests[done]
                done += 1
                keys, code = self._run(file, mutated, [suspect])
                passed.update(keys)
                if not keys and self._run(file, source, [suspect])[0]:
                    word = "hanging" if code == -signal.SIGPROF else "killed"
                    return word, suspect.item.nodeid, done
        return "", "", done

    def _run(self, file, source, tests):
        """Run the tests in a fork, with `source` as the file's code, until a test fails.

        Return the keys of the tests that passed, and the fork's exit code.
        """

        def run():
            with contextlib.suppress(ValueError):  # macOS refuses this limit.
                resource.setrlimit(resource.RLIMIT_AS, (MOST_BYTES, MOST_BYTES))
            self._functions.replace(file, source)
            yield "replaced"
            results = run_tests([test.item for test in tests])
            for test in tests:
                signal.setitimer(signal.ITIMER_PROF, SPARE_SECONDS + SLOWER * test.longest)
                if next(results)[1] != "passed":
                    return
                yield test.key

        values, code = in_fork(run)
        if not values:
            raise RuntimeError(f"cannot replace the code of {file}")
        return values[1:], code
