"""The graph of spec.includeGroups, by names as lldap compares them."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from controller.api.group import MAX_INCLUDE_DEPTH


@dataclass(frozen=True, slots=True)
class Nesting:
    """What lies below one group."""

    groups: tuple[str, ...]
    """Those whose members count."""
    too_deep: tuple[str, ...]
    cycle: tuple[str, ...]
    """The shortest way from the group back to itself; empty if there is none."""


def nesting_below(top: str, includes: Callable[[str], Iterable[str]]) -> Nesting:
    """Walk down from `top`; each group is visited once."""
    depths, parents = {top: 0}, dict[str, str]()
    queue = [top]
    for name in queue:
        for child in includes(name):
            parents.setdefault(child, name)
            if child not in depths:
                depths[child] = depths[name] + 1
                queue.append(child)
    cycle = [top, parents[top]] if top in parents else []
    while cycle and cycle[-1] != top:
        cycle.append(parents[cycle[-1]])
    return Nesting(
        tuple(name for name in queue[1:] if depths[name] <= MAX_INCLUDE_DEPTH),
        tuple(name for name in queue if depths[name] > MAX_INCLUDE_DEPTH),
        tuple(reversed(cycle)),
    )
