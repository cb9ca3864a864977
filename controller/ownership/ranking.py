"""Decides which of several objects gets something that they all claim."""

from collections.abc import Callable, Iterable

from controller.harness import Resource


def rank_candidates(
    candidates: Iterable[Resource], holds: Callable[[Resource], bool] = lambda _: False
) -> list[Resource]:
    """Sort the winner first: an object that `holds` the thing, then the oldest, then by name.

    Pass only objects that may have the thing: one that may not must never block one that may.
    """
    return sorted(candidates, key=lambda each: (not holds(each), each.created, each.key))
