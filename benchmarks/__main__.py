"""Run a plan of benchmarks, save the results, and print which targets are met.

The plan `targets` also writes the manual's tables, but not with --only or --count, or after a
failure. `python -m benchmarks page` writes the tables from saved results without measuring.
"""

import argparse
import compileall
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from http.client import HTTPException
from pathlib import Path
from subprocess import SubprocessError

from benchmarks import page, results
from benchmarks.bare import CallFailed
from benchmarks.bed import BenchmarkBed, bed
from benchmarks.lldap_server import ROOT
from benchmarks.plan import PLANS, Contest, only
from benchmarks.results import Kept, Run

PAGE = "page"


def main() -> None:
    """Run the plan that the command line names."""
    parser = argparse.ArgumentParser("benchmarks", description=__doc__)
    parser.add_argument("plan", choices=[*PLANS, PAGE])
    parser.add_argument("--count", type=int, help="so many objects instead of 1,000")
    parser.add_argument("--repetitions", type=int, help="instead of the plan's")
    parser.add_argument("--only", action="append", help="steps whose name holds this")
    parser.add_argument(
        "--beside", action="append", type=Path, default=[], help="kept results, for the page too"
    )
    parser.add_argument("--results", type=Path, help="default: build/benchmarks/PLAN[-COUNT].json")
    parser.add_argument("--of", choices=PLANS, default="targets", help="the plan for `page`")
    parser.add_argument("--table", action="append", default=[], help="for `page`: only this table")
    arguments = parser.parse_args()
    name = arguments.of if arguments.plan == PAGE else arguments.plan
    suffix = f"-{arguments.count}" if arguments.count else ""
    file = arguments.results or ROOT / f"build/benchmarks/{name}{suffix}.json"
    is_whole = name == "targets" and not (arguments.only or arguments.count)
    failed = []
    if arguments.plan != PAGE:
        if is_whole:
            # A scenario that this run leaves out must not keep its figures from an earlier run.
            file.unlink(missing_ok=True)
        # Compile the packages now, or the first contestant's time would include compiling.
        for marker in ROOT.glob("*/__init__.py"):
            if marker.parent.name not in {"tests", "hack"}:
                compileall.compile_dir(marker.parent, quiet=1)
        failed = measure(_plan(arguments), file)
    kept = Kept.read(file) if file.exists() else Kept({}, [])
    for path in arguments.beside:
        kept = kept.updated(Kept.read(path))
    print(*page.target_table(kept.runs), sep="\n")
    if failed:
        raise SystemExit(f"failed: {'; '.join(failed)}")
    if not kept.runs and arguments.plan == PAGE:
        parser.error(f"there are no results in {file}")
    if is_whole or (name == "targets" and arguments.plan == PAGE):
        page.write_pages(ROOT / "docs", kept, arguments.table)


def _plan(arguments: argparse.Namespace) -> list[Contest]:
    plan = PLANS[arguments.plan](arguments.count or 1_000)
    if arguments.only:
        plan = only(plan, arguments.only)
    return [replace(each, repetitions=arguments.repetitions or each.repetitions) for each in plan]


def measure(plan: list[Contest], file: Path) -> list[str]:
    """Run a plan, save each result at once, and return the names of the failed contests.

    Each contest gets new servers, so that data from an earlier contest does not slow it down.
    """
    earlier = Kept.read(file) if file.exists() else Kept({}, [])
    failed = list[str]()
    runs = list[Run]()
    for contest in plan:
        try:
            with bed() as servers:
                about = results.machine() | servers.versions()
                for run in _take_turns(servers, contest):
                    runs.append(run)
                    earlier.updated(Kept(about, runs)).write(file)
        except (CallFailed, HTTPException, OSError, RuntimeError, SubprocessError) as error:
            failed.append(f"{', '.join(contest.steps)} with {contest.size:,}")
            print(f"{failed[-1]}: {error!r}", file=sys.stderr, flush=True)
    return failed


def _take_turns(servers: BenchmarkBed, contest: Contest) -> Iterator[Run]:
    """Run the steps of a contest in rounds, and yield their results.

    Every other round runs in reverse order, so that the same step does not always go first.
    """
    steps = list(contest.steps.values())
    for _ in range(contest.repetitions):
        for step in steps:
            for run in step(servers, contest.size):
                values = ", ".join(f"{name} {value:.4g}" for name, value in run.values.items())
                now = time.strftime("%H:%M:%S")
                print(f"{now} {run.scenario} {run.size} {run.contestant}: {values}", flush=True)
                yield run
        steps.reverse()


if __name__ == "__main__":
    main()
