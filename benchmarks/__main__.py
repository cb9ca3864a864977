"""`python -m benchmarks PLAN`: measure, keep the results, write the page.

`python -m benchmarks page --beside FILE ...` measures nothing: it writes the page of kept results.
"""

import argparse
import os
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from benchmarks import results
from benchmarks.bare import CallFailed
from benchmarks.bed import Bed, bed
from benchmarks.lldap_server import LLDAP_URL, ROOT
from benchmarks.plan import PLANS, Plan, only, sized
from benchmarks.results import Kept, Run

PAGE = "page"


def main() -> None:
    """The command line."""
    parser = argparse.ArgumentParser("benchmarks", description=__doc__)
    parser.add_argument("plan", choices=[*PLANS, PAGE])
    parser.add_argument("--count", type=int, help="so many objects instead of the plan's")
    parser.add_argument("--repetitions", type=int, help="instead of the plan's")
    parser.add_argument(
        "--only", action="append", help="steps whose name holds this; the page stays as it is"
    )
    parser.add_argument(
        "--beside", action="append", type=Path, default=[], help="kept results, for the page too"
    )
    parser.add_argument("--results", type=Path, default=ROOT / "build/benchmarks/results.json")
    arguments = parser.parse_args()
    kept = [Kept.read(path) for path in arguments.beside]
    if arguments.plan != PAGE:
        kept.insert(0, _measured(_plan(arguments), arguments.results))
    elif not kept:
        parser.error("page is made of kept results: --beside FILE")
    if not arguments.only:
        rows = results.medians(run for each in kept for run in each.runs)
        page = ROOT / "docs/performance/results.md"
        results.write_page(page, [each.about for each in kept], rows)


def _plan(arguments: argparse.Namespace) -> Plan:
    plan = PLANS[arguments.plan]
    if arguments.count:
        plan = sized(plan, arguments.count)
    if arguments.only:
        plan = only(plan, arguments.only)
    return replace(plan, repetitions=arguments.repetitions or plan.repetitions)


def _measured(plan: Plan, file: Path) -> Kept:
    """All runs; each is kept as soon as it is done, for a run of hours may be stopped.

    The whole plan once, then again: what the machine does in one quarter of an hour must not
    meet one scenario alone. A repetition for which no time is left is not begun.
    """
    failed: list[str] = []
    about: dict[str, Any] = {"plan": plan.name, "for ratios": bool(os.environ.get(LLDAP_URL))}
    kept = Kept(about | results.machine() | {"failed": failed}, [])
    file.parent.mkdir(parents=True, exist_ok=True)
    with bed() as servers:
        began, longest = time.monotonic(), 0.0
        for repetition in range(plan.repetitions):
            started = time.monotonic()
            if started - began + longest > plan.minutes * 60:
                break
            kept.about["repetitions"] = repetition + 1
            for run in _once(servers, plan, failed):
                kept.runs.append(run)
                kept.about["minutes"] = round((time.monotonic() - began) / 60)
                kept.write(file)
            longest = max(longest, time.monotonic() - started)
    return kept


def _once(servers: Bed, plan: Plan, failed: list[str]) -> Iterator[Run]:
    """One repetition. A step that fails is named in `failed`; the others go on."""
    for step in plan.steps:
        try:
            for run in step.measure(servers, step.size):
                values = ", ".join(f"{name} {value:.4g}" for name, value in run.values.items())
                now = time.strftime("%H:%M:%S")
                print(f"{now} {run.scenario} {run.size} {run.contestant}: {values}", flush=True)
                yield run
        except (CallFailed, OSError, RuntimeError, TimeoutError) as error:
            failed.append(f"{step.name} with {step.size:,}")
            print(f"{failed[-1]}: {error}", file=sys.stderr, flush=True)


if __name__ == "__main__":
    main()
