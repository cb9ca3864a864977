"""Decides whether the account of an LldapUser must be locked out.

`lock.py` then decides which action the account needs.
"""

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
    """Return the reason Disabled or Expired if the account must be locked out, or else None."""
    spec = user.spec
    if spec.get("disabled") is True or inherited_lock_out(user, account, is_signed=is_signed):
        return Reason.DISABLED
    return Reason.EXPIRED if "expiresAt" in spec and has_expired(user, now) else None


def inherited_lock_out(
    user: Resource, account: User | None = None, *, is_signed: bool = True
) -> str:
    """Return the uid of an earlier LldapUser whose spec.disabled still applies, or else "".

    For example, a command sets spec.disabled on the LldapUser bob. Unless
    LLDAP_RECREATE_DELETED_ACCOUNTS is true, the password record in lldap names that LldapUser as
    the cause. The cluster is then rebuilt from a manifest that lacks the field, but bob stays
    disabled until the new LldapUser sets spec.disabled to false. The password record counts only
    while the account has the placeholder e-mail address of a lock-out.

    status.disabledBy holds a copy of the uid, because a person who is still logged in to an lldap
    before 0.6.4 can remove the password record. A caller that writes to lldap passes `is_signed`,
    which says whether the status has a valid signature. Other callers, such as `doctor`, skip that
    check.
    """
    if user.spec.get("disabled") is not None:
        return ""
    record = read_record(account) if account and is_disabled_address(account.email) else None
    if record and record.disabled_by not in {"", user.uid}:
        return record.disabled_by
    return (is_signed and as_word(user.recorded.get(DISABLED_BY))) or ""


def disabled_by(user: Resource, account: User, inherited: str, *, is_guarded: bool) -> str:
    """Return the uid of the LldapUser to record as the cause of the lock-out, or "" for none.

    `inherited` is the result of `inherited_lock_out`. `is_guarded` is true if
    LLDAP_RECREATE_DELETED_ACCOUNTS is false. A cause is first recorded only with that setting, but
    a password record that already has a cause keeps one after the setting changes.
    """
    if not user.spec.get("disabled"):
        return inherited
    record = read_record(account)
    return user.uid if is_guarded or (record and record.disabled_by) else ""


def how_to_enable(user: Resource) -> str:
    """Return advice on how to end a lock-out that is not an expiry, with kubectl alone.

    Only an inherited lock-out needs `disabled: false`. Otherwise that value is not advised, because
    in a manifest it would let a GitOps tool undo a later lock-out by `kubectl patch`.
    """
    if user.spec.get("disabled"):
        return "remove spec.disabled from the LldapUser and from its manifest"
    return "set spec.disabled to false"
