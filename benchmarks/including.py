"""Compares the cost of includeGroups with 0.12.4 on the test bed: `python -m benchmarks.including`.

Each measurement runs in a process of its own, and leaves out the time of the two simulated servers.
`growth.including_groups` measures the first shape with real servers.
"""

import json
import os
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from benchmarks.lldap_server import ROOT
from sandbox.apiserver.app import ApiServer
from sandbox.lldap.server import Lldap
from tests.compat.released.commits import COMMITS, NO_HISTORY, unpack
from tests.support.access import groups_of
from tests.support.bed import Bed
from tests.support.including import (
    ALL_TEAMS,
    ONE_TEAM,
    SHAPES,
    STAFF_OF_TEAMS,
    THREE_OF_FIVE,
    reconcile_all,
)
from tests.support.planning import apply, plan

BASELINE = "0.12.4"
REPETITIONS = 3
MAX_GROWTH = 20
"""How many times as much the operator may spend on ten times as many including groups."""
NOT_SLOWER = 0.85
"""The lowest ratio that counts as equally fast, which leaves room for noise."""

Costs = dict[str, float]


class Case(NamedTuple):
    """An organisation, and how many times as cheap as with the baseline its work has to be."""

    shape: str
    people: int
    applications: int
    least_ratio: float


FEW = Case(ONE_TEAM, 20, 3, NOT_SLOWER)
MANY = Case(ONE_TEAM, 20, 30, 5)
CASES = (
    FEW,
    MANY,
    Case(THREE_OF_FIVE, 20, 30, 2),
    Case(STAFF_OF_TEAMS, 20, 30, 2),
    Case(ALL_TEAMS, 200, 1, NOT_SLOWER),
)


class Stopwatch:
    """Measures the CPU time of this process, apart from the requests that the servers answer."""

    def __init__(self) -> None:
        self._in_servers = 0.0
        for server, method in ((ApiServer, "request"), (Lldap, "send")):
            setattr(server, method, self._excluded(getattr(server, method)))

    def _excluded(self, method: Callable[..., object]) -> Callable[..., object]:
        def timed(*arguments: object) -> object:
            began = time.process_time()
            try:
                return method(*arguments)
            finally:
                self._in_servers += time.process_time() - began

        return timed

    def seconds(self, work: Callable[[], object]) -> float:
        """Run `work`, and return its CPU seconds."""
        began = time.process_time() - self._in_servers
        work()
        return time.process_time() - self._in_servers - began


def measure(case: Case) -> Costs:
    """Return the CPU seconds of a resync, and of planning and applying one new person."""
    stopwatch = Stopwatch()
    shape = SHAPES[case.shape]
    newcomer = [shape.person(case.people)]
    bed = Bed()
    apply(bed, shape.manifests(case.people, case.applications))
    bed.run(90, step=15)
    plan(bed, newcomer)  # The first run imports the command's modules.

    def join() -> None:
        apply(bed, newcomer)
        bed.run(90, step=15)

    costs = {
        "resync": stopwatch.seconds(lambda: reconcile_all(bed)),
        "plan": stopwatch.seconds(lambda: plan(bed, newcomer)),
        "join": stopwatch.seconds(join),
    }
    assert groups_of(bed, f"person-{case.people}") == groups_of(bed, "person-0") > {"team-0"}
    return costs


def compare(case: Case, baseline: Path) -> list[Costs]:
    """Measure the baseline and this checkout in turns, and return the lowest times of each."""
    runs: dict[Path, list[Costs]] = {baseline: [], ROOT: []}
    command = [sys.executable, "-P", "-m", "benchmarks.including", str(CASES.index(case))]
    for _ in range(REPETITIONS):
        for product, results in runs.items():
            environment = os.environ | {"PYTHONPATH": f"{product}{os.pathsep}{ROOT}"}
            results.append(json.loads(subprocess.check_output(command, env=environment)))
    return [{work: min(run[work] for run in each) for work in each[0]} for each in runs.values()]


def main() -> int:
    """Print the times, and return 1 if this checkout misses one of its goals."""
    missed = False
    costs = {}
    with TemporaryDirectory() as folder:
        if not unpack(COMMITS[BASELINE], ["controller"], Path(folder)):
            raise SystemExit(NO_HISTORY)
        for case in CASES:
            print(f"{case.people} people, and {case.applications} groups that include {case.shape}")
            before, costs[case] = compare(case, Path(folder))
            for work, seconds in costs[case].items():
                ratio = before[work] / seconds
                missed |= ratio < case.least_ratio
                print(f"  {work}: {before[work]:.3f} s, now {seconds:.3f} s, ratio {ratio:.1f}")
    for work, seconds in costs[MANY].items():
        growth = seconds / costs[FEW][work]
        missed |= growth > MAX_GROWTH
        print(f"{work}: ten times as many groups cost {growth:.1f} times as much")
    return int(missed)


if __name__ == "__main__":
    if sys.argv[1:]:
        print(json.dumps(measure(CASES[int(sys.argv[1])])))
    else:
        sys.exit(main())
