"""Runs one fault plan, and compares its end state with that of the run without faults."""

import functools
from dataclasses import dataclass, field

from tests.fuzz.faults.bed import QUIET_PACE, FaultBed
from tests.fuzz.faults.endstate import EndState, access, differences, end_state
from tests.fuzz.faults.plan import Plan
from tests.fuzz.faults.points import Point
from tests.fuzz.faults.safety import Complaints
from tests.fuzz.faults.tolerated import LATE, not_tolerated
from tests.fuzz.faults.workloads import REGISTRY

# How long the operator runs between two steps of a workload.
BETWEEN_SECONDS = 6.0
# The time limit for reaching the end state. It covers more than two resyncs.
HORIZON_SECONDS = 1500.0
# How long the operator may keep writing after the end state, to finish its pending retries.
SETTLE_SECONDS = 60.0
# Replaces SETTLE_SECONDS after a fault that the operator may only notice at the next resync.
UNSEEN_SECONDS = 700.0
UNSEEN = frozenset({"drop", "hold", "stale"})
# How long the operator must then run without writing. It covers at least one resync.
QUIET_SECONDS = 700.0


@dataclass(slots=True)
class Outcome:
    """The result of running one plan.

    `violations` lists unsafe writes and logged errors. `different` lists deviations from the
    expected end state, and writes made after that state was reached. `unreached` lists the faults
    that were never injected.
    """

    plan: Plan
    state: EndState
    points: list[Point]
    # The number of calls and watch events up to the last change of state.
    reached: int
    # The time from the workload's last step to the expected end state, or to the time limit.
    seconds: float
    violations: list[str] = field(default_factory=list)
    different: list[str] = field(default_factory=list)
    unreached: list[str] = field(default_factory=list)

    @property
    def good(self):
        return not (self.violations or self.different or self.unreached)

    def report(self):
        """Return the plan's description, followed by one line for each problem."""
        lines = [str(self.plan)]
        lines += [f"  not safe: {line}" for line in self.violations]
        lines += [f"  not equal: {line}" for line in self.different]
        lines += [f"  not reached: {line}" for line in self.unreached]
        return "\n".join(lines)


class Prepared:
    """A bed on which a workload has run its setup, which is the code before its first `yield`."""

    def __init__(self, name):
        self.workload = REGISTRY[name]
        self.bed = FaultBed(**self.workload.options)
        self._steps = self.workload.play(self.bed)
        self._complaints = Complaints()
        with self._complaints.listening():
            next(self._steps)
            self.bed.work(30.0)

    def play(self, plan, expected):
        """Run the rest of the workload with the plan's faults. Call this only once per instance.

        `expected` is the end state to reach. With None, check the facts given to `bed.expect`.
        """
        bed, complaints = self.bed, self._complaints
        with complaints.listening():
            bed.injector.arm(plan.faults)
            reached, seconds = self._work(expected)
            points = list(bed.injector.points.passed)
            state = end_state(bed)
            if expected is None:
                different = list(_unexpected(bed, state))
            else:
                different = not_tolerated(plan, expected, state, _group_names(bed))
            violations = bed.safety.violations
            outcome = Outcome(plan, state, points, reached, seconds, violations, different)
            if outcome.good and self.workload.rests:
                outcome.different += _unrest(bed, plan)
        outcome.violations += [f"in the log: {line}" for line in complaints.seen]
        outcome.unreached += [str(fault) for fault in bed.injector.left]
        return outcome

    def _work(self, expected):
        """Run the workload's remaining steps, and wait for the end state.

        Return the number of points up to the last change of state, and the seconds spent waiting.
        """
        for _ in self._steps:
            self.bed.work(BETWEEN_SECONDS)
        watcher = _End(self.bed, expected)
        seconds = self.bed.work(HORIZON_SECONDS, until=watcher.is_there)
        return watcher.reached, seconds


@functools.cache
def undisturbed(name):
    """Run a workload without faults, to learn its points and its expected end state."""
    return Prepared(name).play(Plan(name), expected=None)


def run(plan, prepared=None):
    """Run a plan, and compare its end state with that of the same workload without faults."""
    expected = undisturbed(plan.workload).state
    return (prepared or Prepared(plan.workload)).play(plan, expected)


class _End:
    """Detects when the bed has reached the expected end state and no fault is pending.

    Without an expected state, `is_there` stays false, so the run continues until its time limit.
    `reached` is the number of points up to the last change of state.
    """

    def __init__(self, bed, expected):
        self._bed = bed
        self._expected = expected
        self._last = {}
        self.reached = 0

    def is_there(self):
        state = end_state(self._bed)
        if state != self._last:
            self._last, self.reached = state, len(self._bed.injector.points.passed)
        waiting = self._bed.landings_left or self._bed.injector.left
        return not waiting and state == self._expected


def _unexpected(bed, state):
    """Yield the differences between `state` and the facts that were given to `bed.expect`."""
    for user, facts in bed.expected.items():
        found = access(state, user)
        yield from differences(facts, {name: found[name] for name in facts}, f"{user}: ")


def _unrest(bed, plan):
    """Keep the operator running after the end state, and return any further writes or changes."""
    before = end_state(bed)
    bed.injector.points.armed = False
    unseen = any(map(_is_unseen_until_resync, plan.faults))
    bed.work(UNSEEN_SECONDS if unseen else SETTLE_SECONDS, pace=QUIET_PACE)
    bed.clear_logs()
    bed.work(QUIET_SECONDS, pace=QUIET_PACE)
    # A dry run stores nothing. A waiting deletion sends one to learn if its namespace is deleted.
    calls = [each.call for each in bed.api_transport.calls if "dryRun" not in each.call.query]
    writes = [*bed.mutations(), *(f"{c.method} {c.path}" for c in calls if c.method != "GET")]
    unrest = [f"written for no reason: {write}" for write in writes]
    # The tolerated effects of a delayed write to lldap may reach the status only at a resync.
    if any(map(_lands_late_in_lldap, plan.faults)):
        return unrest + not_tolerated(plan, before, end_state(bed), _group_names(bed))
    return unrest + differences(before, end_state(bed))


def _group_names(bed):
    rows = bed.safety.stores.state.groups.rows
    return {number: row.columns["display_name"] for number, row in rows.items()}


def _is_unseen_until_resync(fault):
    """Return whether the operator may need a resync to notice the effect of `fault`.

    That applies to missed watch events, and to delayed writes in lldap, which has no watch.
    """
    return fault.do in UNSEEN or _lands_late_in_lldap(fault)


def _lands_late_in_lldap(fault):
    return fault.do in LATE and fault.at.startswith("lldap ")
