"""Answers for spec.includeGroups of a group."""

from collections.abc import Callable
from typing import NamedTuple

from controller.access.facts import AccountFacts, GroupFacts, Inclusion
from controller.access.grants import Source
from controller.access.verdict import Answer, Cause, State
from controller.api.group import MAX_INCLUDE_DEPTH

PassesUp = Callable[[GroupFacts], State | None]
"""Says whether the account's own place in an included group asks, holds, or counts for nothing."""


class _Path(NamedTuple):
    """Leads from the including group down to `last`. Unless it `adds`, it only keeps members."""

    first: Inclusion
    last: GroupFacts
    adds: bool
    above: GroupFacts | None = None
    """This is the nearest group on the way that adds, and that the account is in."""


def answer(account: AccountFacts, group: GroupFacts, passes_up: PassesUp) -> Answer | None:
    """Return the answer, or None if includeGroups has nothing to say about the account."""
    owner, recorded = group.owner, group.reason_of(Source.INCLUDE)
    if owner is None:
        # No object could ever end this reason, so it must not outlast the account's other ones.
        if recorded is None or len(group.reasons) > 1:
            return None
        return Answer(State.HOLDS, Cause.INCLUDED, None, recorded, gives_way=True)
    if not group.is_active:
        return Answer(State.HOLDS, Cause.INCLUDED, owner, recorded) if recorded else None
    path = _find_path(account, group, passes_up) if group.inclusions else None
    if path is None or not (group.is_member or path.adds):
        return Answer(State.ENDED, Cause.NOT_INCLUDED, owner, recorded) if recorded else None
    first = path.first
    if first.is_outdated:
        return Answer(State.HOLDS, Cause.INCLUDED, owner, recorded, is_outdated=True)
    reason = group.new_reason(
        Source.INCLUDE,
        account.author,
        namespace=owner.namespace,
        name=first.name,
        by=str(first.group.id),
    )
    state, through = State.ASKS if path.adds else State.HOLDS, path.last.group
    return Answer(
        state, Cause.INCLUDED, owner, reason, through=through, valid_seconds=first.valid_seconds
    )


def _find_path(account: AccountFacts, top: GroupFacts, passes_up: PassesUp) -> _Path | None:
    """Find the shortest path to a group that the account is in for a reason of its own.

    A membership that came by inclusion does not count, so a cycle keeps nobody in by itself.
    """
    level = [_Path(each, account.groups[each.group.id], each.adds) for each in top.inclusions]
    seen, keeping = {top.group.id}, None
    for _ in range(MAX_INCLUDE_DEPTH):
        below = []
        for path in sorted(level, key=lambda each: (not each.adds, each.first.is_outdated)):
            group = path.last
            if group.group.id in seen:
                continue
            seen.add(group.group.id)
            state = passes_up(group)
            if state is State.ASKS and path.adds:
                return path
            if state is State.ASKS and path.above:  # Whom that group keeps, it passes up.
                return path._replace(last=path.above, adds=True)
            if state is not None:
                keeping = keeping or path._replace(adds=False)
            above = group if path.adds and group.is_member else path.above
            below += [
                _Path(path.first, account.groups[each.group.id], each.adds and path.adds, above)
                for each in group.inclusions
                # Nobody is kept through a group that it neither is in nor will join.
                if group.is_member or (each.adds and not account.is_disabled)
            ]
        if not below:
            break
        level = below
    return keeping
