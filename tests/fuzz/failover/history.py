"""Compares the recorded writes with the terms, the periods in which a replica held the Lease."""

from bisect import bisect_right
from itertools import pairwise
from typing import NamedTuple


class Holder(NamedTuple):
    """An accepted write of the Lease. An empty `replica` means that the Lease was released."""

    at: float
    replica: str


class Write(NamedTuple):
    """A replica's write request, with the time at which it began to arrive at the server."""

    at: float
    replica: str
    what: str


def terms(holders):
    """Return the writes of the Lease that changed its holder, ordered by time."""
    found = []
    for each in sorted(holders):
        if not found or found[-1].replica != each.replica:
            found.append(each)
    return found


def violations(holders, writes):
    """Return a message for each write that began while its sender did not hold the Lease."""
    changes = terms(holders)
    moments = [each.at for each in changes]
    found = []
    for write in writes:
        place = bisect_right(moments, write.at)
        holder = changes[place - 1].replica if place else ""
        if holder != write.replica:
            since = write.at - changes[place - 1].at if place else 0.0
            whose = holder or "nobody"
            found.append(f"{write.replica} {write.what}, {since:.3f} s into the term of {whose}")
    return found


def idle_leaders(holders, writes, disturbed=()):
    """Return the replicas that held the Lease for a completed term without writing anything.

    `disturbed` lists the (start, end) times of failovers that had to be repeated. A term that
    overlaps such a period is ignored, because it may have been cut short.
    """
    changes = terms(holders)
    idle = []
    for begun, ended in pairwise(changes):
        own = [w for w in writes if w.replica == begun.replica and begun.at <= w.at < ended.at]
        is_excused = any(start <= ended.at and begun.at <= end for start, end in disturbed)
        if begun.replica and not own and not is_excused:
            idle.append(begun.replica)
    return idle
