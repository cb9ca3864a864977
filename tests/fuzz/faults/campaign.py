"""Runs many fault plans in parallel processes, and counts the failures."""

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
    """A failed plan, with its group of faults and the report of its problems."""

    group: str
    plan: Plan
    report: str

    def save(self, folder):
        """Write the plan to a file in `folder` that is named after its workload and faults."""
        folder.mkdir(parents=True, exist_ok=True)
        name = re.sub(r"[^a-z0-9]+", "-", str(self.plan).lower()).strip("-")
        self.plan.save(folder / f"{name[:150]}.json")


@dataclass(frozen=True, slots=True)
class Batch:
    """A selection of one workload's plans, which one worker process runs.

    Of the plans in the fault groups `groups`, the batch takes every `every`-th plan, starting at
    the index `first`.
    """

    workload: str
    groups: tuple[str, ...]
    every: int = 1
    first: int = 0


@dataclass(slots=True)
class Result:
    """The number of plans that a batch ran in each group of faults, and the plans that failed."""

    tried: Counter[str] = field(default_factory=Counter)
    failed: list[Failed] = field(default_factory=list)


def run_batch(batch):
    """Prepare the batch's workload once, then run each plan in a forked child process."""
    result, plain = Result(), undisturbed(batch.workload)
    if not plain.good:
        result.failed.append(Failed("undisturbed", plain.plan, plain.report()))
    prepared = Prepared(batch.workload)
    # Keep the garbage collector away from existing objects, so that forks share their memory.
    collect_rarely()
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
    """Call `work` in a forked child, and return its text, or its traceback if it raises.

    The fork keeps `work` from changing this process's objects. The caller must be single-threaded.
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
    """Write the result of `work` to the pipe `writing`, and end the child process.

    `os._exit` skips the exit handlers that the child has inherited from its parent.
    """
    try:
        said = work()
    except BaseException:  # noqa: BLE001 - The traceback is sent to the parent.
        said = traceback.format_exc()
    with os.fdopen(writing, "w", encoding="utf-8") as out:
        out.write(said)
    os._exit(0)


class Campaign:
    """A run of many plans, which counts the tried and failed plans in each group of faults."""

    def __init__(self, workloads, groups, every, offset):
        """Select every `every`-th plan of each workload, shifted by `offset`.

        Campaigns with the offsets 0 to `every` - 1 together run each plan exactly once.
        """
        self.tried = Counter()
        self.failed = Counter()
        self._groups = groups
        # Start each workload at a different index. Otherwise a small sample would inject faults
        # only into the first call of each workload.
        starts = {each: random.Random(f"0 {each}").randrange(every) for each in workloads}
        self.batches = [
            Batch(workload, tuple(groups), every, (start + offset) % every)
            for workload, start in starts.items()
        ]

    def run(self, jobs):
        """Run all batches in `jobs` processes, and yield a batch's failures when it finishes."""
        with multiprocessing.get_context("spawn").Pool(jobs) as pool:
            for result in pool.imap_unordered(run_batch, self.batches):
                self.tried += result.tried
                self.failed += Counter(failed.group for failed in result.failed)
                yield from result.failed

    def table(self, minutes):
        """Return the counts as a table, followed by the elapsed time and the CPU time.

        CPU time is the more useful figure on a machine that is busy with other work.
        """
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
