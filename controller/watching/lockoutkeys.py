"""Finds the keys whose reconciles lock an account out, and their priorities."""

import datetime

from controller.api import LLDAP_USER
from controller.kubernetes.cache import Cache
from controller.kubernetes.resource import may_be_disabled
from controller.ownership.entries import Entry, is_built_in
from controller.ownership.recyclestate import bin_key, recycle_state
from controller.watching.queues import PRIORITY_DELETED, PRIORITY_DUE
from lldap import Mirror, User


def priority_in_bin(mirror: Mirror, entry: Entry) -> int:
    """Return the priority of the lock-out of an account or group in the recycle bin.

    A member of a built-in group gets the same priority as a disabled account, because its open
    session could undo other people's lock-outs.
    """
    group_ids = mirror.groups_of(entry.id) if isinstance(entry, User) else ()
    groups = filter(None, map(mirror.group, group_ids))
    is_privileged = any(is_built_in(group.display_name) for group in groups)
    return PRIORITY_DUE if is_privileged else PRIORITY_DELETED


def lock_out_keys(
    cache: Cache, mirror: Mirror, user: User, now: datetime.datetime
) -> dict[str, int]:
    """Return the keys in the LldapUser queue whose reconcile keeps the account locked out.

    These are the LldapUsers with this username that may be disabled, and the account's recycle bin
    key if its lock-out is due. Each key maps to its priority. Other accounts have no such keys.
    """
    named = cache.by_lldap_name(LLDAP_USER, user.id)
    keys = {each.key: PRIORITY_DUE for each in named if may_be_disabled(each, now)}
    state = recycle_state(user)
    if state is not None and (state.is_locked_out or state.lock_out_at <= now):
        keys[bin_key(user)] = priority_in_bin(mirror, user)
    return keys
