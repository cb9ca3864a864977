"""Says which memberships an entry in the recycle bin remembers, and which of them come back.

An account and its group may both be in the bin. Each then remembers the other, whichever is locked
out first, and the one that is restored last gives the membership back. Nothing here does I/O.
"""

from collections.abc import Iterator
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
    """Holds the remembered memberships that a restore gives back, and those that it does not."""

    back: list[Pair]
    lost: list[Pair]


def groups_to_remember(view: CacheView, user: User) -> Iterator[Remembered]:
    """Yield the account's groups that no manifest would bring back."""
    for group in view.groups(view.mirror.groups_of(user.id)):
        if (is_retained := _is_retained(view, user, group)) is not None:
            yield Remembered(group.uuid, group.id, is_retained)
    for group in view.mirror.groups():
        if noted := _noted_in(group, user):
            yield Remembered(group.uuid, group.id, noted.is_retained)


def members_to_remember(view: CacheView, group: Group) -> Iterator[Remembered]:
    """Yield the group's members that no manifest would bring back."""
    for user in filter(None, map(view.mirror.user, view.mirror.members(group.id))):
        if (is_retained := _is_retained(view, user, group)) is not None:
            yield Remembered(user.uuid, is_retained=is_retained)
    for user in view.mirror.users():
        if noted := _noted_in(user, group):
            yield Remembered(user.uuid, is_retained=noted.is_retained)


def plan_return(view: CacheView, entry: Entry, state: RecycleState) -> Returning:
    """Sort the remembered memberships. `view` is for the object that restores the entry."""
    found = Returning([], [])
    for user, group, is_retained in _remembered_pairs(view, entry, state):
        account, owner = view.account(user), view.owner(group)
        grants = account.record.grants_for(group)
        if is_retained and not any(not owner or allows(owner, r.namespace) for r in grants):
            continue  # It has ended meanwhile, as it would have without the deletion.
        is_paused = account.owner is not None and account.active_owner is None
        if is_retained and is_paused and all(each.source is Source.GROUPS for each in grants):
            continue  # Its spec.groups decides when the pause ends.
        gives_privileges = isinstance(entry, User) and is_reserved(group.display_name)
        is_lost = account.disabled or gives_privileges or (owner is not None and is_exact(owner))
        (found.lost if is_lost else found.back).append((user, group))
    return found


def _remembered_pairs(
    view: CacheView, entry: Entry, state: RecycleState
) -> Iterator[tuple[User, Group, bool]]:
    """Yield those whose other end exists, and is not locked out in the bin itself."""
    if isinstance(entry, User):
        for each in sorted(state.memberships, key=lambda each: each.group_id):
            group = view.mirror.group(each.group_id)
            # lldap may have given the number to another group.
            if group is not None and group.uuid == each.uuid and not _is_emptied(group):
                yield entry, group, each.is_retained
    elif noted := {each.uuid: each for each in state.memberships}:
        for user in sorted(view.mirror.users(), key=lambda each: each.id):
            if user.uuid in noted and not is_past_delay(user):
                yield user, entry, noted[user.uuid].is_retained


def _is_emptied(group: Group) -> bool:
    state = recycle_state(group)
    return state is not None and state.is_emptied


def _noted_in(entry: Entry, other: Entry) -> Remembered | None:
    state = recycle_state(entry)
    return next((m for m in state.memberships if m.uuid == other.uuid), None) if state else None


def _is_retained(view: CacheView, user: User, group: Group) -> bool | None:
    """Tell a retained member from one that was added by hand. None means that a manifest asks."""
    account = view.account(user)
    if not account.record.grants_for(group):
        return False
    # The names in spec.groups of an account in the bin come back with its manifest.
    causes = {Cause.RETAINED} if recycle_state(user) else {Cause.RETAINED, Cause.LEFT_BEHIND}
    owner = account.owner
    if owner is not None and owner.deleting and says_retain(owner):
        causes.add(Cause.GROUPS)  # The account is about to be left behind.
    evaluations = decide_one(view, account, group).evaluations
    return True if any(each.cause in causes for each in evaluations) else None
