"""Ranks objects that compete for one thing, such as a name in lldap or a generated Secret."""

from collections.abc import Callable, Iterable

from controller.harness import Resource


def rank_candidates(
    candidates: Iterable[Resource], holds: Callable[[Resource], bool] = lambda _: False
) -> list[Resource]:
    """Sort competing objects so that the winner comes first.

    Objects for which `holds` returns True come first. Ties are broken by age, oldest first, and
    then by `namespace/name`. Pass only eligible objects, because an ineligible object could
    otherwise win and block an eligible one.
    """
    return sorted(candidates, key=lambda each: (not holds(each), each.created, each.key))
