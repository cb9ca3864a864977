"""Runs a plan, and says what came of it."""

import functools
from dataclasses import dataclass, field

from tests.fuzz.faults.bed import QUIET_PACE, FaultBed
from tests.fuzz.faults.endstate import EndState, access, differences, end_state
from tests.fuzz.faults.plan import Plan
from tests.fuzz.faults.points import Point
from tests.fuzz.faults.safety import Complaints
from tests.fuzz.faults.tolerated import LATE, not_tolerated
from tests.fuzz.faults.workloads import REGISTRY

BETWEEN_SECONDS = 6.0  # between two things that people do
HORIZON_SECONDS = 1500.0  # two resyncs and more: what has not converged by then never does
SETTLE_SECONDS = 60.0  # answers to faults that are still due
UNSEEN_SECONDS = 700.0  # a resync, after which nothing may be unknown any more
UNSEEN = frozenset({"drop", "hold", "stale"})
QUIET_SECONDS = 700.0  # a resync and more: what has converged stays


@dataclass(slots=True)
class Outcome:
    """What came of one run."""

    plan: Plan
    state: EndState
    points: list[Point]
    reached: int  # points until the end was there
    seconds: float  # from the last that people did to the expected end
    violations: list[str] = field(default_factory=list)
    different: list[str] = field(default_factory=list)
    unreached: list[str] = field(default_factory=list)

    @property
    def good(self):
        return not (self.violations or self.different or self.unreached)

    def report(self):
        """All that is wrong, in lines."""
        lines = [str(self.plan)]
        lines += [f"  not safe: {line}" for line in self.violations]
        lines += [f"  not equal: {line}" for line in self.different]
        lines += [f"  not reached: {line}" for line in self.unreached]
        return "\n".join(lines)


class Prepared:
    """A bed on which a workload has done what comes before the faults."""

    def __init__(self, name):
        self.workload = REGISTRY[name]
        self.bed = FaultBed(**self.workload.options)
        self._steps = self.workload.play(self.bed)
        self._complaints = Complaints()
        with self._complaints.listening():
            next(self._steps)
            self.bed.work(30.0)

    def play(self, plan, expected):
        """Do the rest of the workload under the plan's faults; once for each Prepared."""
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
        """How many points and seconds it took to the end."""
        for _ in self._steps:
            self.bed.work(BETWEEN_SECONDS)
        watcher = _End(self.bed, expected)
        seconds = self.bed.work(HORIZON_SECONDS, until=watcher.is_there)
        return watcher.reached, seconds


@functools.cache
def undisturbed(name):
    """The run of a workload without faults, from which its expected end is known."""
    return Prepared(name).play(Plan(name), expected=None)


def run(plan, prepared=None):
    """Run a plan and compare its end with that of the undisturbed run."""
    expected = undisturbed(plan.workload).state
    return (prepared or Prepared(plan.workload)).play(plan, expected)


class _End:
    """Notices when the end is there; without an expected one it is what lasts."""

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
    """Where the undisturbed run does not end as its workload says."""
    for user, facts in bed.expected.items():
        found = access(state, user)
        yield from differences(facts, {name: found[name] for name in facts}, f"{user}: ")


def _unrest(bed, plan):
    """What is not as it must be once all is well: nothing is written any more."""
    before = end_state(bed)
    bed.injector.points.armed = False
    unseen = any(map(_is_unseen_until_resync, plan.faults))
    bed.work(UNSEEN_SECONDS if unseen else SETTLE_SECONDS, pace=QUIET_PACE)
    bed.clear_logs()
    bed.work(QUIET_SECONDS, pace=QUIET_PACE)
    writes = [*bed.mutations(), *(f"{m} {p}" for m, p in bed.api_writes())]
    unrest = [f"written for no reason: {write}" for write in writes]
    # What a late write leaves may show only in the status after that resync.
    if any(map(_lands_late_in_lldap, plan.faults)):
        return unrest + not_tolerated(plan, before, end_state(bed), _group_names(bed))
    return unrest + differences(before, end_state(bed))


def _group_names(bed):
    rows = bed.safety.stores.state.groups.rows
    return {number: row.columns["display_name"] for number, row in rows.items()}


def _is_unseen_until_resync(fault):
    """lldap has no watch, so only the next resync finds and repairs a write that landed late."""
    return fault.do in UNSEEN or _lands_late_in_lldap(fault)


def _lands_late_in_lldap(fault):
    return fault.do in LATE and fault.at.startswith("lldap ")
