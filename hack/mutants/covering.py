"""Runs each test once, to record which probes it reaches and how much CPU time it takes."""

import builtins
import time
from collections import defaultdict
from dataclasses import dataclass

import pytest

from hack.mutants.records import digest
from hack.mutants.running import in_fork, run_tests


@dataclass(frozen=True, slots=True)
class Measured:
    """A test that passes on the original code.

    `key` names the test, and changes whenever the test's file changes. `seconds` is its CPU time.
    `longest` is that of the slowest test in its file, which includes the set-up of the fixtures
    that the file's tests share.
    """

    item: pytest.Item
    key: str
    reached: int
    seconds: float
    longest: float


class Covering:
    """Measures tests, and keeps the results in `records` until a test's file changes."""

    def __init__(self, root, probes, functions, records):
        self._root = root
        self._probes = probes
        self._functions = functions
        self._records = records
        self._reached = set()
        self._by_fixture = {}

    def measure(self, items, workers):
        """Return the tests that pass, after running those that have no record yet."""
        files = defaultdict(list)
        for item in items:
            files[item.path].append(item)
        tasks = [(digest(str(path), path.read_text()), each) for path, each in files.items()]
        # Begin with the largest files, so that no process is left alone with one at the end.
        tasks.sort(key=lambda task: -len(task[1]))
        outcomes = {}
        for each in workers.map(self._measure_file, tasks, prepare=self._insert_probes):
            outcomes |= each
        skipped = list(outcomes.values()).count("skipped")
        print(f"measured {len(outcomes)} of {len(items)} tests, of which {skipped} are skipped")
        for nodeid, outcome in outcomes.items():
            if outcome == "failed":
                print(f"left out, because it fails without a mutant: {nodeid}")
        return [test for task in tasks for test in self._read(*task)]

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, fixturedef):
        """Remember the probes of a shared fixture, which is set up only for its first test."""
        value = yield
        if fixturedef.scope != "function":
            self._by_fixture.setdefault(fixturedef.argname, set()).update(self._reached)
        return value

    def _read(self, version, items):
        known = self._records.read(version, {})
        longest = max((seconds for _, seconds in known.values()), default=0)
        for item in items:
            if item.nodeid in known:
                reached, seconds = known[item.nodeid]
                yield Measured(
                    item, digest(version, item.nodeid), int(reached, 16), seconds, longest
                )

    def _insert_probes(self):
        builtins.probe_reached = self._reached.add
        for file, tree in self._probes.trees.items():
            self._functions.replace(self._root / file, tree)

    def _measure_file(self, task):
        """Run the file's tests that have not passed before, and return the outcome of each."""
        version, items = task
        known = self._records.read(version, {})
        new = [item for item in items if item.nodeid not in known]
        # A test counts as failed if the fork dies before it reports the test.
        outcomes = {item.nodeid: "failed" for item in new}
        if new:
            for nodeid, outcome, measurement in in_fork(lambda: self._run(new))[0]:
                outcomes[nodeid] = outcome
                if outcome == "passed":
                    known[nodeid] = measurement
            self._records.write(version, known)
        return outcomes

    def _run(self, items):
        items[0].config.pluginmanager.register(self)
        files = [self._root / file for file in self._probes.trees]
        begun = time.process_time()
        for item, outcome in run_tests(items):
            seconds = time.process_time() - begun
            self._reached.update(*(self._by_fixture.get(name, ()) for name in item.fixturenames))
            yield item.nodeid, outcome, (hex(sum(1 << probe for probe in self._reached)), seconds)
            self._reached.clear()
            for file in files:
                self._functions.clear_caches(file)
            begun = time.process_time()
