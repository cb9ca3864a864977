"""Print the number of processes in which the Makefile runs the tests.

The `-n auto` of pytest-xdist does not fit, because it ignores a container's CPU quota.
"""

import argparse
import math
import os
from pathlib import Path

MAX_JOBS = 8
"""The largest number of processes. Each one collects all tests, which costs time and memory."""

CGROUP = Path("/sys/fs/cgroup")
# These files hold the CPU quota and its period, in version 2 and in version 1 of cgroups.
_QUOTA_FILES = (["cpu.max"], ["cpu/cpu.cfs_quota_us", "cpu/cpu.cfs_period_us"])


def jobs(at_least: int, cgroup: Path = CGROUP) -> int:
    """Return the number of cores that this process may use, between `at_least` and MAX_JOBS."""
    # macOS has no CPU affinity.
    affinity = getattr(os, "sched_getaffinity", None)
    cores = len(affinity(0)) if affinity else os.cpu_count() or 1
    return max(at_least, min(cores, _quota(cgroup) or cores, MAX_JOBS))


def _quota(cgroup: Path) -> int | None:
    """Return the container's CPU quota, rounded up to whole cores, or None if there is none."""
    for files in _QUOTA_FILES:
        try:
            quota, period = " ".join((cgroup / name).read_text() for name in files).split()
        except OSError:
            continue
        return None if quota in {"max", "-1"} else math.ceil(int(quota) / int(period))
    return None


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="python -m hack.jobs", description=__doc__)
    parser.add_argument("--at-least", type=int, default=1, help="the smallest number to print")
    print(jobs(parser.parse_args().at_least))
