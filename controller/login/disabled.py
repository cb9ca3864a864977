"""Decides whether the account of an LldapUser must be locked out. `lock` decides the next step."""

import datetime

from controller.api.names import DISABLED_BY
from controller.api.reasons import Reason
from controller.harness import Resource
from controller.kubernetes.resource import has_expired
from controller.login.record import read_record
from controller.login.status import as_word
from controller.ownership.entries import is_disabled_address
from lldap import User


def disabled_reason(
    user: Resource, now: datetime.datetime, account: User | None = None, *, is_signed: bool = True
) -> Reason | None:
    """Return Disabled or Expired, if the account is to have no access."""
    spec = user.spec
    if spec.get("disabled") is True or inherited_lock_out(user, account, is_signed=is_signed):
        return Reason.DISABLED
    return Reason.EXPIRED if "expiresAt" in spec and has_expired(user, now) else None


def inherited_lock_out(
    user: Resource, account: User | None = None, *, is_signed: bool = True
) -> str:
    """Return the uid of an earlier object whose spec.disabled still holds, or else "".

    For example, a command disables bob, and a rebuilt cluster gets his file without that field.
    The password record names the earlier object, and counts until an admin gives the account its
    address back. status.disabledBy is a copy, because an open session can remove the record.
    Reports trust that copy; a caller that writes to lldap checks whether it `is_signed`.
    """
    if user.spec.get("disabled") is not None:
        return ""
    record = read_record(account) if account and is_disabled_address(account.email) else None
    if record and record.disabled_by not in {"", user.uid}:
        return record.disabled_by
    return (is_signed and as_word(user.recorded.get(DISABLED_BY))) or ""


def disabled_by(user: Resource, account: User, inherited: str, *, is_guarded: bool) -> str:
    """Return the uid of the object that the password record names as the cause of the lock-out.

    `is_guarded` means LLDAP_RECREATE_DELETED_ACCOUNTS=false. Only then does a record get a cause,
    but a record that has one keeps it when the setting changes.
    """
    if not user.spec.get("disabled"):
        return inherited
    record = read_record(account)
    return user.uid if is_guarded or (record and record.disabled_by) else ""
