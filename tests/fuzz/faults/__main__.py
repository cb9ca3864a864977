"""Run the enumerated fault plans and print a summary, or run one saved plan (`make faults`)."""

import argparse
import logging
import sys
import time
from pathlib import Path

from tests.fuzz.faults.campaign import Campaign
from tests.fuzz.faults.enumeration import GROUPS
from tests.fuzz.faults.plan import Plan
from tests.fuzz.faults.rest import at_rest
from tests.fuzz.faults.run import run
from tests.fuzz.faults.workloads import REGISTRY


def main():
    """Run the selected plans, and return 1 if a plan or the steady-state check fails, else 0."""
    given = _arguments()
    if given.plan:
        outcome = run(Plan.load(given.plan))
        print(outcome.report())
        return 0 if outcome.good else 1
    names = given.workloads or sorted(REGISTRY)
    campaign = Campaign(names, given.groups, given.every, given.offset)
    begun = time.monotonic()
    for failed in campaign.run(given.jobs):
        print(failed.report, flush=True)
        if given.save:
            failed.save(given.save)
    print(campaign.table(minutes=(time.monotonic() - begun) / 60))
    # Hide the warnings from LldapMemberships that wait for a paused LldapUser.
    logging.lastResort.setLevel(logging.ERROR)
    rest = at_rest(given.objects) if given.objects else None
    if rest is not None:
        print(rest)
    return 0 if not campaign.failed and (rest is None or rest.good) else 1


def _arguments():
    parser = argparse.ArgumentParser(prog="python -m tests.fuzz.faults", description=__doc__)
    parser.add_argument("--plan", type=Path, help="run this plan file and say what came of it")
    parser.add_argument("--workloads", nargs="*", help="only these")
    parser.add_argument("--groups", nargs="*", default=GROUPS, choices=GROUPS, help="only these")
    parser.add_argument("--every", type=int, default=1, help="only every so many-th plan")
    parser.add_argument("--offset", type=int, default=0, help="which of them, from 0")
    parser.add_argument("--objects", type=int, default=0, help="so many come to rest as well")
    parser.add_argument("--jobs", type=int, default=2, help="processes")
    parser.add_argument("--save", type=Path, help="a folder for the files of plans that failed")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(main())
