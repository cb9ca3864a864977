"""Counts the accounts that are about to expire, so that an admin can extend them in time."""

import datetime
from typing import Final

from controller.access.cacheview import CacheView
from controller.kubernetes.resource import has_expired, in_dry_run
from controller.login.disabled import disabled_reason
from controller.ownership.entries import lldap_name_of

_NOTICE: Final = datetime.timedelta(days=7)


def count_expiring_accounts(view: CacheView) -> int:
    """Count the enabled accounts whose spec.expiresAt is at most seven days away.

    The count relies on the LldapUsers alone, so it is the same on a standby replica and during an
    outage of lldap. An LldapUser is skipped if it is in dry-run or is being deleted.
    """
    users = (each for each in view.cache.users_that_end() if has_expired(each, view.now + _NOTICE))
    enabled = (each for each in users if not disabled_reason(each, view.now))
    return len({lldap_name_of(e) for e in enabled if not (e.deleting or in_dry_run(e))})
