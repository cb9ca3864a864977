"""Many plans: runs them in copies of one prepared bed for each workload, and counts."""

import functools
import multiprocessing
import os
import random
import re
import resource
import traceback
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

from tests.fuzz.faults.enumeration import plans
from tests.fuzz.faults.plan import Plan
from tests.fuzz.faults.run import Prepared, run, undisturbed
from tests.support.garbage import collect_rarely

KEPT = Path(__file__).parent / "plans"


@dataclass(frozen=True, slots=True)
class Failed:
    """A plan that did not end as it must."""

    group: str
    plan: Plan
    report: str

    def save(self, folder):
        """Write the plan's file, named after what it does."""
        folder.mkdir(parents=True, exist_ok=True)
        name = re.sub(r"[^a-z0-9]+", "-", str(self.plan).lower()).strip("-")
        self.plan.save(folder / f"{name[:150]}.json")


@dataclass(frozen=True, slots=True)
class Batch:
    """The plans of some groups for one workload, or every `every`-th of them."""

    workload: str
    groups: tuple[str, ...]
    every: int = 1
    first: int = 0


@dataclass(slots=True)
class Result:
    """What came of a batch."""

    tried: Counter[str] = field(default_factory=Counter)
    failed: list[Failed] = field(default_factory=list)


def run_batch(batch):
    """Run all of it, each plan in a copy of this process."""
    result, plain = Result(), undisturbed(batch.workload)
    if not plain.good:
        result.failed.append(Failed("undisturbed", plain.plan, plain.report()))
    prepared = Prepared(batch.workload)
    collect_rarely()  # Then all copies share what is there now.
    every = [(group, plan) for group in batch.groups for plan in plans(batch.workload, group)]
    for group, plan in every[batch.first :: batch.every]:
        result.tried[group] += 1
        if report := _in_child(functools.partial(_report, plan, prepared)):
            result.failed.append(Failed(group, plan, f"{plan}\n{report}"))
    return result


def _report(plan, prepared):
    outcome = run(plan, prepared)
    return outcome.report().partition("\n")[2]


def _in_child(work):
    """What `work` says in a copy of this process; a traceback if it fails.

    Nothing that it does to this process's objects is left. The caller has one thread.
    """
    reading, writing = os.pipe()
    child = os.fork()
    if child == 0:
        os.close(reading)
        _tell(writing, work)
    os.close(writing)
    with os.fdopen(reading, encoding="utf-8") as told:
        said = told.read()
    os.waitpid(child, 0)
    return said


def _tell(writing, work):
    """Never returns: what the parent registered to be done at its end is the parent's."""
    try:
        said = work()
    except BaseException:  # noqa: BLE001 - the parent is told
        said = traceback.format_exc()
    with os.fdopen(writing, "w", encoding="utf-8") as out:
        out.write(said)
    os._exit(0)


class Campaign:
    """What was tried and what failed, by group."""

    def __init__(self, workloads, groups, every, offset):
        """The offsets from 0 to `every` - 1 together cover each plan once."""
        self.tried = Counter()
        self.failed = Counter()
        self._groups = groups
        # Each workload begins elsewhere, or a small sample would have only their first calls.
        starts = {each: random.Random(f"0 {each}").randrange(every) for each in workloads}
        self.batches = [
            Batch(workload, tuple(groups), every, (start + offset) % every)
            for workload, start in starts.items()
        ]

    def run(self, jobs):
        """Run all; gives what fails as it comes."""
        with multiprocessing.get_context("spawn").Pool(jobs) as pool:
            for result in pool.imap_unordered(run_batch, self.batches):
                self.tried += result.tried
                self.failed += Counter(failed.group for failed in result.failed)
                yield from result.failed

    def table(self, minutes):
        """All of it in one table; CPU time says more on a machine that has other work as well."""
        lines = [f"{'faults':12}{'tried':>8}{'survived':>10}{'failed':>8}"]
        for group in self._groups:
            tried, failed = self.tried[group], self.failed[group]
            lines.append(f"{group:12}{tried:8}{tried - failed:10}{failed:8}")
        tried, failed = self.tried.total(), self.failed.total()
        lines.append(f"{'all':12}{tried:8}{tried - failed:10}{failed:8}")
        kept = len(list(KEPT.glob("*.json")))
        used = resource.getrusage(resource.RUSAGE_CHILDREN)
        cpu = (used.ru_utime + used.ru_stime) / 60
        lines.append(f"{minutes:.1f} minutes, {cpu:.1f} of CPU time")
        lines.append(f"{kept} plans that once failed are kept as tests")
        return "\n".join(lines)
