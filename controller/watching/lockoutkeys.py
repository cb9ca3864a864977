"""Finds the keys to enqueue when an account that must stay locked out changes in lldap."""

import datetime

from controller.api import LLDAP_USER
from controller.kubernetes.cache import Cache
from controller.kubernetes.resource import may_be_disabled
from controller.ownership.recyclestate import bin_key, recycle_state
from controller.watching.queues import PRIORITY_DELETED, PRIORITY_DUE
from lldap import User


def lock_out_keys(cache: Cache, user: User, now: datetime.datetime) -> dict[str, int]:
    """Return the keys in the LldapUser queue whose reconcile keeps the account locked out.

    These are the LldapUsers with this username that may be disabled, and the account's recycle bin
    key if its lock-out is due. Each key maps to its priority. Other accounts have no such keys.
    """
    named = cache.by_lldap_name(LLDAP_USER, user.id)
    keys = {each.key: PRIORITY_DUE for each in named if may_be_disabled(each, now)}
    state = recycle_state(user)
    if state is not None and (state.is_locked_out or state.lock_out_at <= now):
        keys[bin_key(user)] = PRIORITY_DELETED
    return keys
