"""Finds the accounts that must be locked out, and checks whether lldap shows them locked out."""

from collections.abc import Iterator

from controller.access.cacheview import CacheView
from controller.access.specs import has_disabled_address
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.api.reasons import Reason
from controller.harness import Resource, ready_of
from controller.kubernetes.resource import in_dry_run
from controller.login.disabled import disabled_reason
from controller.login.keys import keys_to_switch
from controller.login.record import Stage, is_password_revoked, read_record
from controller.ownership.entries import lldap_name_of
from controller.ownership.recyclestate import recycled_entries
from lldap import User


def is_locked_out(user: User) -> bool:
    """Return whether lldap shows the account with a disabled address and a revoked password.

    Such an account can normally be entered neither by password nor by "Forgot password".
    """
    return has_disabled_address(user) and is_password_revoked(user)


def is_being_locked_out(user: User) -> bool:
    """Return whether an unconfirmed lock-out seems to have replaced the address and password.

    Such an account usually waits for the login that ends its sessions. lldap before 0.6.3 has no
    password dates, so there the password may still be the old one.
    """
    record = read_record(user)
    if record is None or record.stage is not Stage.REVOKING or not has_disabled_address(user):
        return False
    return user.password_modified_date is None or record.is_outdated(user)


def seems_locked_out(user: User) -> bool:
    """Return whether reports should show the account as locked out.

    Releases before 0.3.0 wrote no password record for a lock-out, so a disabled e-mail address is
    enough for an account without that record.
    """
    return is_locked_out(user) or (has_disabled_address(user) and read_record(user) is None)


def reports_lock_out(user: Resource) -> bool:
    """Return whether the LldapUser's Ready condition says that its account is locked out."""
    return ready_of(user.recorded).get("reason") in {Reason.DISABLED, Reason.EXPIRED}


def accounts_to_lock_out(view: CacheView) -> Iterator[User]:
    """Yield the accounts of disabled or expired LldapUsers, and those past their deletion delay.

    The latter are in the recycle bin. LldapUsers that are paused or in dry-run are skipped.
    """
    names = set(map(lldap_name_of, _disabled_objects(view)))
    for user in filter(None, map(view.mirror.user, names)):
        if view.active_owner(user) is not None:
            yield user
    yield from _due_in_bin(view)


def count_pending_lock_outs(view: CacheView) -> int:
    """Count the accounts that must be locked out but still have a password, a group or a key.

    An LldapUser is skipped if it is in dry-run, or if its Ready condition already reports Disabled
    or Expired. An LldapUser counts even if it is paused, or does not own the account that it names.
    If lldap has not been read yet, as in an outage, the count relies on the LldapUsers alone.
    """
    mirror = view.mirror

    def is_open(user: User | None) -> bool:
        return user is not None and (
            not is_locked_out(user)
            or bool(mirror.groups_of(user.id) or keys_to_switch(user.attributes, off=True))
        )

    unconfirmed = {
        lldap_name_of(each) for each in _disabled_objects(view) if not reports_lock_out(each)
    }
    if not mirror.loaded:
        return len(unconfirmed)
    return sum(map(is_open, (*map(mirror.user, unconfirmed), *_due_in_bin(view))))


def _disabled_objects(view: CacheView) -> Iterator[Resource]:
    for each in view.cache.users_that_end():
        if disabled_reason(each, view.now) and not in_dry_run(each):
            yield each


def _due_in_bin(view: CacheView) -> Iterator[User]:
    if RECYCLE_BIN_ATTRIBUTE in view.mirror.schema().user:
        for user, state in recycled_entries(view.mirror.users(), view.settings):
            if isinstance(user, User) and state.lock_out_at <= view.now:
                yield user
