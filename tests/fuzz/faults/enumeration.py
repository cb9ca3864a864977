"""Lists the plans of a workload, by combining each call or watch event with each fault."""

from itertools import product

from tests.fuzz.faults.plan import Fault, Plan
from tests.fuzz.faults.points import WRITES, Category
from tests.fuzz.faults.run import undisturbed

GROUPS = ("crash", "ambiguous", "late", "stale", "event")
"""The names of the fault groups. `_MAKERS` has the function that lists each group's faults."""

_UNKNOWN = ("refuse", "lose-request", "lose-answer", "timeout", "timeout-done")
# Reads need fewer faults than writes, because it does not matter whether a failed read was run.
_UNREAD = ("refuse", "lose-answer", "timeout")
_BODIES = ("half", "null", "empty")

LLDAP_WRITE = (
    *_UNKNOWN,
    "twice",
    "twice-first",
    *_BODIES,
    *("500", "500-done", "502", "502-done", "html", "html-done", "401", "401-done", "404-done"),
    *("locked", "deadlock"),
)
LLDAP_READ = (*_UNREAD, *_BODIES, "500", "502", "html", "401", "404")

_STATUSES = ("status-500", "status-429", "status-503", "status-403", "status-409")
API_WRITE = (
    *_UNKNOWN,
    "twice",
    "twice-first",
    *_BODIES,
    *("502", "502-done", "html", "html-done", "401", "404", "404-done"),
    *_STATUSES,
    "status-500-done",
)
API_READ = (*_UNREAD, *_BODIES, "502", "html", "401", "404", *_STATUSES)
LIST = (*_UNREAD, *_BODIES, "502", "html", "401", "404", "status-410", *_STATUSES)
WATCH = ("refuse", "timeout", "502", "html", "401", "404", "status-410", *_STATUSES)
EVENT = ("drop", "cut", "twice", "garble", "expired")

DEEDS = {
    Category.LLDAP_WRITE: LLDAP_WRITE,
    Category.LLDAP_READ: LLDAP_READ,
    Category.API_WRITE: API_WRITE,
    Category.API_READ: API_READ,
    Category.LIST: LIST,
    Category.WATCH: WATCH,
}

# The delays of a late write. They are meant to make the write arrive after the operator's next
# read, after its retry, and after a resync.
LANDING_SECONDS = (2.0, 40.0, 400.0)
HELD_SECONDS = (10.0, 100.0)
PASTS = ((0.0, 1), (0.0, 3), (25.0, 1))
"""The variants of the `stale` fault, as (seconds that watches lag, changes that a list misses)."""

LISTED_AGAIN_BY = "a-team-comes-and-goes"


def plans(workload, group):
    """Yield the plans of `workload` for one of the fault groups in GROUPS."""
    outcome = undisturbed(workload)
    for faults in _MAKERS[group](outcome):
        yield Plan(workload, faults)


def _points(outcome):
    """Return the calls and watch events of the undisturbed run at which to inject faults.

    Take all points up to the moment when the end state was reached. Of the later points, take the
    first with each new label.

    The lists and watches that are renewed after the end state do not depend on the workload, so
    only the workload LISTED_AGAIN_BY includes them.
    """
    before, after = outcome.points[: outcome.reached], outcome.points[outcome.reached :]
    if outcome.plan.workload != LISTED_AGAIN_BY:
        after = [p for p in after if p.category not in {Category.WATCH, Category.LIST}]
    seen = {point.label for point in before}
    first_of_each = {point.label: point for point in reversed(after) if point.label not in seen}
    return [*before, *first_of_each.values()]


def _crashes(outcome):
    """Yield a crash of the operator before each call or watch event, and after each call."""
    for point in _points(outcome):
        yield (Fault(point.address, "crash-before"),)
        if point.category is not Category.EVENT:
            yield (Fault(point.address, "crash-after"),)


def _ambiguous(outcome):
    """Yield faults that lose or duplicate a call, or that replace its response."""
    for point in _points(outcome):
        for deed in DEEDS.get(point.category, ()):
            yield (Fault(point.address, deed),)


def _late(outcome):
    """Yield faults that delay a write until after the operator has timed out or crashed."""
    for point, seconds in product(_points(outcome), LANDING_SECONDS):
        if point.category in WRITES:
            yield (Fault(point.address, "late", seconds=seconds),)
            yield (Fault(point.address, "crash-late", seconds=seconds),)


def _stale(outcome):
    """Yield a crash after each write, combined with stale lists for the restarted operator.

    The list is stale either for one resource, or for all resources that change in the workload.
    """
    kinds = _changed(outcome)
    deaths = [p for p in _points(outcome) if p.category in WRITES]
    for point, (seconds, back) in product(deaths, PASTS):
        death = Fault(point.address, "crash-after")
        old = [
            Fault(f"api LIST {what}#1", "stale", seconds, min(back, changes))
            for what, changes in kinds.items()
        ]
        yield from ((death, each) for each in old)
        if len(old) > 1:
            yield (death, *old)


def _changed(outcome):
    """Return the number of watch events in the run for each resource, such as `lldapusers`."""
    found = {}
    for point in outcome.points:
        if point.category is Category.EVENT:
            what = point.label.split(" ")[1]
            found[what] = found.get(what, 0) + 1
    return found


def _events(outcome):
    """Yield faults that drop, delay, duplicate or corrupt a watch event, or end its watch."""
    for point in _points(outcome):
        if point.category is Category.EVENT:
            for deed in EVENT:
                yield (Fault(point.address, deed),)
            for seconds in HELD_SECONDS:
                yield (Fault(point.address, "hold", seconds=seconds),)


_MAKERS = {
    "crash": _crashes,
    "ambiguous": _ambiguous,
    "late": _late,
    "stale": _stale,
    "event": _events,
}
