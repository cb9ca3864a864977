"""Answers for spec.includeGroups of a group."""

from collections.abc import Callable
from typing import NamedTuple

from controller.access.facts import AccountFacts, GroupFacts, Inclusion
from controller.access.grants import Source
from controller.access.specs import is_exact
from controller.access.verdict import Cause, Evaluation, GrantState
from controller.api.group import MAX_INCLUDE_DEPTH

PassesUp = Callable[[GroupFacts], GrantState | None]
"""Says whether the account's own place in an included group asks, holds, or counts for nothing."""


class _Path(NamedTuple):
    """Leads from the including group down to `last`. Unless it `adds`, it only keeps members."""

    last: GroupFacts
    adds: bool
    above: GroupFacts | None = None
    """This is the nearest group on the way that adds, and that the account is in."""


def evaluate(account: AccountFacts, group: GroupFacts, passes_up: PassesUp) -> list[Evaluation]:
    """Return an answer for each inclusion that has a say, and for each reason without one."""
    owner = group.owner
    recorded = {each.by: each for each in group.grants if each.source is Source.INCLUDE}
    is_orphaned = owner is None and not group.is_returning
    if is_orphaned and len(recorded) < len(group.grants):
        return []  # No object could end these reasons, so they must not outlast the other ones.
    if owner is None or not group.is_active:
        held = recorded.values()
        return [
            Evaluation(GrantState.KEEP_ONLY, Cause.INCLUDED, owner, r, gives_way=is_orphaned)
            for r in held
        ]
    found: dict[str, Evaluation] = {}
    for inclusion in sorted(group.inclusions, key=lambda each: (not each.adds, each.is_outdated)):
        by = str(inclusion.group.id)
        path = None if by in found else _find_path(account, group, inclusion, passes_up)
        if path is None or not (group.is_member or (path.adds and not account.is_going)):
            continue
        if inclusion.is_outdated:
            grant = recorded.get(by)
            found[by] = Evaluation(
                GrantState.KEEP_ONLY, Cause.INCLUDED, owner, grant, is_outdated=True
            )
            continue
        grant = group.new_grant(
            Source.INCLUDE, account.author, namespace=owner.namespace, name=inclusion.name, by=by
        )
        state, seconds = (
            GrantState.ACTIVE if path.adds else GrantState.KEEP_ONLY,
            inclusion.valid_seconds,
        )
        found[by] = Evaluation(
            state, Cause.INCLUDED, owner, grant, through=path.last.group, valid_seconds=seconds
        )
    ended = (grant for by, grant in recorded.items() if by not in found)
    return [
        *found.values(),
        *(Evaluation(GrantState.ENDED, Cause.NOT_INCLUDED, owner, r) for r in ended),
    ]


def _find_path(
    account: AccountFacts, top: GroupFacts, first: Inclusion, passes_up: PassesUp
) -> _Path | None:
    """Find the shortest path to a group that the account is in for a reason of its own.

    A membership that came by inclusion does not count, so a cycle keeps nobody in by itself.
    """
    level = [_Path(account.groups[first.group.id], first.adds)]
    seen, keeping = {top.group.id}, None
    for _ in range(MAX_INCLUDE_DEPTH):
        below = []
        for path in sorted(level, key=lambda each: not each.adds):
            group = path.last
            if group.group.id in seen:
                continue
            seen.add(group.group.id)
            state = passes_up(group)
            if state is GrantState.ACTIVE and path.adds:
                return path
            if state is GrantState.ACTIVE and path.above:  # Whom that group keeps, it passes up.
                return path._replace(last=path.above, adds=True)
            if state is not None:
                keeping = keeping or path._replace(adds=False)
            above = group if path.adds and _keeps_member(group) else path.above
            below += [
                _Path(account.groups[each.group.id], each.adds and path.adds, above)
                for each in group.inclusions
                # Nobody is kept through a group that it neither is in nor will join.
                if group.is_member or (each.adds and not account.is_disabled)
            ]
        if not below:
            break
        level = below
    return keeping


def _keeps_member(group: GroupFacts) -> bool:
    """Tell whether an inclusion that adds nobody is enough for the account to stay in the group."""
    is_strict = group.owner is not None and is_exact(group.owner)
    return group.is_member and not (is_strict and group.grant_of(Source.INCLUDE) is None)
