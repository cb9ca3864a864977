"""Records the operator's requests and events in many scenarios, to compare two code versions.

python -m hack.traces build/before     (then change the code)
python -m hack.traces build/after
diff -r build/before build/after
"""

import argparse
import logging
import os
import re
import sys
from functools import partial
from itertools import count, cycle, islice
from pathlib import Path

from hack.traces.recorder import DATES, recording
from tests.fuzz.faults.bed import QUIET_PACE, FaultBed
from tests.fuzz.faults.enumeration import plans
from tests.fuzz.faults.plan import Plan
from tests.fuzz.faults.run import BETWEEN_SECONDS, UNSEEN_SECONDS
from tests.fuzz.faults.workloads import REGISTRY
from tests.fuzz.sequences.access.histories import random_history
from tests.fuzz.sequences.access.player import Player

STEPS = "reset_password|change_password|change_key|disabled: true"
WORKLOADS = "password|secret|policies|key-of|abled|expir"


def play_history(history):
    player = Player(history.settings)
    for step in history.steps:
        player.play(step)


def play_plan(plan):
    workload = REGISTRY[plan.workload]
    bed = FaultBed(**workload.options)
    steps = workload.play(bed)
    next(steps)
    bed.work(30.0)
    bed.injector.arm(plan.faults)
    for _ in steps:
        bed.work(BETWEEN_SECONDS)
    bed.work(BETWEEN_SECONDS)
    bed.work(UNSEEN_SECONDS, pace=QUIET_PACE)


def cases(options):
    """Yield each case's name, its precision of lldap's dates, and the function that runs it."""
    histories = (
        each for each in map(random_history, count()) if re.search(options.steps, str(each))
    )
    for history, dates in zip(islice(histories, options.histories), cycle(DATES)):
        yield f"history-{history.settings['seed']}", dates, partial(play_history, history)
    names = [name for name in REGISTRY if re.search(options.workloads, name)]
    for name in names:
        yield from ((name, dates, partial(play_plan, Plan(name))) for dates in DATES)
    crashes = (plan for name in names for plan in plans(name, "crash"))
    writes = (plan for plan in crashes if _is_after_lldap_write(plan))
    for number, plan in enumerate(islice(writes, 0, None, options.every)):
        yield (
            f"{plan.workload}-crash-{number}",
            DATES[number % len(DATES)],
            partial(play_plan, plan),
        )


def _is_after_lldap_write(plan):
    (fault,) = plan.faults
    return fault.do == "crash-after" and re.search("create|update|finish|logout", fault.at)


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("folder", type=Path)
    parser.add_argument("--histories", type=int, default=36, help="how many random histories")
    parser.add_argument("--steps", default=STEPS, help="a pattern that each history must have")
    parser.add_argument("--workloads", default=WORKLOADS, help="a pattern for workloads' names")
    parser.add_argument("--every", type=int, default=4, help="take every n-th crash")
    options = parser.parse_args()
    # Restart with a fixed hash seed, because the iteration order of sets affects the call order.
    if os.environ.get("PYTHONHASHSEED") != "0":
        arguments = [sys.executable, "-m", __package__, *sys.argv[1:]]
        os.execve(sys.executable, arguments, {**os.environ, "PYTHONHASHSEED": "0"})
    logging.disable()
    options.folder.mkdir(parents=True, exist_ok=True)
    for name, dates, play in cases(options):
        with recording(dates) as lines:
            try:
                play()
            except Exception as error:  # noqa: BLE001 - A step may need precise dates.
                lines.append(f"ended with {type(error).__name__}")
        (options.folder / f"{name}-{dates}.txt").write_text("\n".join([*lines, ""]))


if __name__ == "__main__":
    main()
