"""Says which accounts must stay locked out. `controller.access.lockout` says whether they are."""

import datetime

from controller.api import LLDAP_USER
from controller.api.names import DISABLED_BY
from controller.kubernetes.cache import Cache
from controller.kubernetes.resource import expiry_of
from controller.ownership.binned import bin_key, is_past_delay
from lldap import User


def lock_out_keys(cache: Cache, user: User, now: datetime.datetime) -> list[str]:
    """Return the keys of the work queue whose reconcile keeps the account locked out, if any."""
    keys = [
        each.key
        for each in cache.rivals(LLDAP_USER, user.id)
        if each.spec.get("disabled")
        or DISABLED_BY in each.recorded
        or ((expiry := expiry_of(each)) and expiry <= now)
    ]
    return [*keys, bin_key(user)] if is_past_delay(user) else keys
