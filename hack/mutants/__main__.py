"""Puts small bugs (mutants) into the product and checks that tests catch them (`make mutants`)."""

import argparse
import importlib
import math
import os
import shlex
import sys
import tempfile
import time
from pathlib import Path

import pytest

from hack.mutants.candidates import draw, mutants
from hack.mutants.changes import changed_lines
from hack.mutants.covering import Covering
from hack.mutants.order import likeliest_first
from hack.mutants.probes import Probes
from hack.mutants.records import Records
from hack.mutants.report import describe, summarise
from hack.mutants.running import Functions, Workers
from hack.mutants.subject import DECISION_TESTS, DECISIONS, PRODUCT, files, warm_up
from hack.mutants.trial import Trial

ROOT = Path.cwd()
BUILD = ROOT / "build" / "mutants"
QUICK = "not envtest and not slow"


def main():
    """Test a random sample of mutants and list the survivors. Return 1 if too many survived."""
    given = _arguments()
    changed = changed_lines(ROOT, given.since, (*PRODUCT, "tests")) if given.since else {}
    candidates = _candidates(given, changed)
    chosen = _choose(given, candidates)
    if given.list:
        print(*(mutant.name for mutant in chosen), sep="\n")
        return 0
    sample = _Sample(given, chosen, Probes(ROOT, candidates), changed)
    tests = given.tests or (DECISION_TESTS if given.paths == ["decisions"] else ["tests"])
    # make exports SEED, which would also give the property tests other examples.
    os.environ.pop("SEED", None)
    with tempfile.TemporaryDirectory() as folder:
        options = ["-qq", "--tb=native", "-o", "timeout_func_only=true", f"--basetemp={folder}"]
        # A mutant that blocks never reaches its CPU time limit, so limit the wall time too.
        options.append("--timeout=120")
        return pytest.main([*options, "-m", given.marks, *tests], plugins=[sample]) or sample.code


def _candidates(given, changed):
    paths = DECISIONS if given.paths == ["decisions"] else given.paths
    if not given.since:
        return [mutant for file in files(ROOT, paths) for mutant in mutants(file, ROOT)]
    return [
        mutant
        for file in files(ROOT, paths or PRODUCT)
        if (lines := changed.get(str(file.relative_to(ROOT))))
        for mutant in mutants(file, ROOT, lines)
    ]


def _choose(given, candidates):
    if not candidates:
        raise SystemExit("the selected lines have no mutants")
    if unknown := [text for text in given.only if all(text not in m.name for m in candidates)]:
        raise SystemExit(f"no mutant has {', '.join(unknown)} in its name: see --list")
    chosen = [each for each in candidates if any(text in each.name for text in given.only)]
    chosen = chosen or draw(candidates, given.count, given.seed)
    print(f"{len(chosen)} of {len(candidates)} mutants", flush=True)
    return chosen


class _Sample:
    """A pytest plugin that replaces the normal test loop with test runs against mutants."""

    def __init__(self, given, chosen, probes, changed):
        self._given = given
        self._chosen = chosen
        self._probes = probes
        self._changed = changed
        self._killers = Records(BUILD / "killers")
        self.code = 1

    def pytest_runtestloop(self, session):
        if session.testsfailed:
            raise session.Interrupted("the tests cannot be collected")
        for file in self._probes.sources:
            importlib.import_module(file[:-3].removesuffix("/__init__").replace("/", "."))
        warm_up()
        functions = Functions()
        workers = Workers(self._given.jobs, session.config)
        folder = BUILD / self._probes.version
        covering = Covering(ROOT, self._probes, functions, Records(folder / "coverage"))
        tests = covering.measure(session.items, workers)
        trial = Trial(ROOT, self._probes.sources, functions, Records(folder / "passed"))
        verdicts = list(self._try_all(trial, tests, workers))
        self.code = summarise(verdicts, len(self._chosen), _command(self._given))
        return True

    def _try_all(self, trial, tests, workers):
        deadline = time.monotonic() + 60 * self._given.minutes

        def try_out(mutant):
            if time.monotonic() > deadline:
                return None
            hints = {"killers": self._earlier_killers(mutant), "changed": self._changed}
            ordered = likeliest_first(mutant, tests, self._probes, **hints)
            verdict = trial.try_out(mutant, ordered, self._given.budget)
            if verdict.killed:
                self._killers.write(mutant.id, verdict.noticed_by)
            return verdict

        for count, verdict in enumerate(filter(None, workers.map(try_out, self._chosen)), 1):
            print(f"{count:3} {describe(verdict)}", flush=True)
            yield verdict

    def _earlier_killers(self, mutant):
        """Return the tests that have killed this mutant, and then others in the same file."""
        neighbours = [each for each in self._chosen if each.file == mutant.file]
        return [self._killers.read(each.id, "") for each in (mutant, *neighbours)]


def _command(given):
    """Return the command that selects the same lines and tests, and so uses the same records."""
    words = ["PYTHONHASHSEED=0", ".venv/bin/python", "-m", "hack.mutants", *given.paths]
    if given.since:
        words += ["--since", given.since]
    if given.tests:
        words += ["--tests", *given.tests]
    if given.marks != QUICK:
        words += ["--marks", given.marks]
    return shlex.join(words)


def _arguments():
    parser = argparse.ArgumentParser(prog="python -m hack.mutants", description=__doc__)
    add = parser.add_argument
    add("paths", nargs="*", help="files and folders to mutate, or the word decisions")
    add("--since", metavar="COMMIT", help="mutate only the lines that have changed since then")
    add("--count", type=int, default=300, help="the size of the sample")
    add("--seed", type=int, default=0, help="draw another sample")
    add("--only", nargs="+", default=[], help="no sample, but the mutants with this in their name")
    add("--list", action="store_true", help="print the mutants, and run no tests")
    add("--tests", nargs="*", help="the files and folders of the tests")
    add("--marks", default=QUICK, help="the markers of the tests")
    add("--budget", type=float, default=math.inf, help="CPU seconds of tests for each mutant")
    add("--minutes", type=float, default=math.inf, help="begin no mutant after that time")
    add("--jobs", type=int, default=1, help="the number of processes")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(main())
