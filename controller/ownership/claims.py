"""Which of several objects that claim the same thing gets it."""

from collections.abc import Callable, Iterable

from controller.kubernetes.resource import Resource


def rank_claimants(
    claimants: Iterable[Resource], holds: Callable[[Resource], bool] = lambda _: False
) -> list[Resource]:
    """The winner first: one that `holds` the thing already, then the oldest, then by name.

    Pass only objects that may have the thing: one that may not must never block one that may.
    """
    return sorted(claimants, key=lambda each: (not holds(each), each.created, each.key))
