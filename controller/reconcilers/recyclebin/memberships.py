"""Decides which memberships are stored at an entry's lock-out, and which a restore adds back.

Only memberships that no manifest would bring back are stored, such as those from lldap's web UI.

An account and its emptied group may both be in the recycle bin. Such a membership is then stored on
both, regardless of which was deleted first. It is not added back until the second of the two is
restored. This module does no I/O.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from controller.access.cacheview import CacheView
from controller.access.grants import Source
from controller.access.plan import decide_one
from controller.access.specs import allows, is_exact, says_retain
from controller.access.verdict import Cause
from controller.ownership.entries import Entry, is_reserved
from controller.ownership.recyclestate import RecycleState, Remembered, is_past_delay, recycle_state
from lldap import Group, User

Pair = tuple[User, Group]


class Returning(NamedTuple):
    """The stored memberships that a restore adds again (`back`) or cannot add again (`lost`)."""

    back: list[Pair]
    lost: list[Pair]


def groups_to_remember(view: CacheView, user: User) -> Iterator[Remembered]:
    """Yield the groups to store when the account is locked out, so that a restore can add them.

    These are the account's groups that no manifest would bring back, and its `emptied_groups`.
    """
    for group in view.groups(view.mirror.groups_of(user.id)):
        if (is_retained := _is_retained(view, user, group)) is not None:
            yield Remembered(group.uuid, group.id, is_retained)
    yield from emptied_groups(view.mirror.groups(), user)


def emptied_groups(groups: Iterable[Group], user: User) -> Iterator[Remembered]:
    """Yield those of `groups` that are in the recycle bin and have stored this member."""
    for group in groups:
        if noted := _noted_in(group, user):
            yield Remembered(group.uuid, group.id, noted.is_retained)


def members_to_remember(view: CacheView, group: Group) -> Iterator[Remembered]:
    """Yield the members to store before the group is emptied, so that a restore can add them.

    These are the members that no manifest would bring back, and the accounts in the recycle bin
    that have stored this group as one of theirs.
    """
    for user in filter(None, map(view.mirror.user, view.mirror.members(group.id))):
        if (is_retained := _is_retained(view, user, group)) is not None:
            yield Remembered(user.uuid, is_retained=is_retained)
    for user in view.mirror.users():
        if noted := _noted_in(user, group):
            yield Remembered(user.uuid, is_retained=noted.is_retained)


def plan_return(view: CacheView, entry: Entry, state: RecycleState) -> Returning:
    """Decide which of the entry's stored memberships a restore adds back, and which are lost.

    `view` must be the view for the LldapUser or LldapGroup that restores the entry.
    """
    found = Returning([], [])
    for user, group, is_retained in _remembered_pairs(view, entry, state):
        account = view.account(user)
        owner = view.owner(group)
        grants = account.record.grants_for(group)
        if is_retained and not any(not owner or allows(owner, r.namespace) for r in grants):
            # The grant of this retained member is gone, or the group no longer allows its
            # namespace. The membership would normally have ended even without the deletion.
            continue
        is_paused = account.owner is not None and account.active_owner is None
        if is_retained and is_paused and all(each.source is Source.GROUPS for each in grants):
            # The member's LldapUser is paused or in dry-run. Once it is active again, its
            # spec.groups decides whether the account rejoins the group.
            continue
        gives_privileges = isinstance(entry, User) and is_reserved(group.display_name)
        is_lost = account.disabled or gives_privileges or (owner is not None and is_exact(owner))
        (found.lost if is_lost else found.back).append((user, group))
    return found


def _remembered_pairs(
    view: CacheView, entry: Entry, state: RecycleState
) -> Iterator[tuple[User, Group, bool]]:
    """Yield the account, the group and `is_retained` for each membership stored on the entry.

    A membership is skipped if its other side no longer exists, or is an emptied group or an account
    in the recycle bin. Before 0.12.1, an account stored its groups only at its lock-out. Such an
    account is not skipped during its deletion delay, because its membership would be lost.
    """
    if isinstance(entry, User):
        for each in sorted(state.memberships, key=lambda each: each.group_id):
            group = view.mirror.group(each.group_id)
            # Compare the uuid too, because lldap may have reused the id for another group.
            if group is not None and group.uuid == each.uuid and not _is_emptied(group):
                yield entry, group, each.is_retained
    elif noted := {each.uuid: each for each in state.memberships}:
        for user in sorted(view.mirror.users(), key=lambda each: each.id):
            if user.uuid in noted and not (is_past_delay(user) or _noted_in(user, entry)):
                yield user, entry, noted[user.uuid].is_retained


def _is_emptied(group: Group) -> bool:
    state = recycle_state(group)
    return state is not None and state.is_emptied


def _noted_in(entry: Entry, other: Entry) -> Remembered | None:
    state = recycle_state(entry)
    return next((m for m in state.memberships if m.uuid == other.uuid), None) if state else None


def _is_retained(view: CacheView, user: User, group: Group) -> bool | None:
    """Return whether a deleted object left this member in the group.

    False means that the member has no grant, as when it was added in lldap's web UI. None means
    that manifests decide this membership, so the recycle bin need not store it.
    """
    account = view.account(user)
    if not account.record.grants_for(group):
        return False
    # LEFT_BEHIND does not count for an account in the recycle bin, because the LldapUser that
    # restores the account brings back the groups in its spec.groups.
    causes = {Cause.RETAINED} if recycle_state(user) else {Cause.RETAINED, Cause.LEFT_BEHIND}
    owner = account.owner
    if owner is not None and owner.deleting and says_retain(owner):
        # The LldapUser is being deleted with Retain, so its spec.groups will not add the account
        # again. Treat those memberships as retained already.
        causes.add(Cause.GROUPS)
    evaluations = decide_one(view, account, group).evaluations
    return True if any(each.cause in causes for each in evaluations) else None
