"""Decides whether an account is locked out or enabled, and which record says so."""

from dataclasses import dataclass, replace

from controller.api import PasswordPolicy
from controller.login.facts import LoginFacts
from controller.login.record import (
    PasswordRecord,
    Stage,
    is_password_revoked,
    may_be_locked_out,
)
from controller.login.transitions import Transition, advance


@dataclass(frozen=True, slots=True)
class LockOut:
    """Replace the account's e-mail address and password, and revoke its tokens."""


@dataclass(frozen=True, slots=True)
class Enable:
    """Warn that the account is enabled again, and record which password it needs."""

    transition: Transition


@dataclass(frozen=True, slots=True)
class ClearLockOut:
    """Record that somebody else has enabled the account."""


LockAction = LockOut | Enable | ClearLockOut


def decide_lock(facts: LoginFacts) -> LockAction | None:
    """Decide before the e-mail address is restored, because that address is the evidence."""
    if facts.is_disabled:
        return None if _is_lock_out_confirmed(facts) else LockOut()
    if _is_still_locked_out(facts):
        return Enable(_enabling_transition(facts))
    return ClearLockOut() if may_be_locked_out(facts.user) else None


def revoking_record(facts: LoginFacts) -> PasswordRecord:
    """Return the record that begins a lock-out. It remembers an account without a password."""
    record = facts.record
    if record is not None and may_be_locked_out(facts.user):
        was = record.was
    elif record is None and facts.awaited_first_password:
        was = Stage.DUE
    else:
        was = facts.stage if facts.stage in {Stage.NONE, Stage.DUE} else ""
    revoking = advance(record, Transition.BEGIN_LOCK_OUT, date=facts.date, was=was)
    return replace(revoking, disabled_by=facts.disabled_by)


def what_was_set(facts: LoginFacts) -> str:
    """Name what somebody has set on a locked-out account. An older database has set nothing."""
    revoked = facts.stored.revoked_date or ""
    if facts.has_dates and not facts.has_date(revoked):
        # The dates of an upgrade of lldap are newer too. ISO dates in UTC sort as texts.
        return "password" if facts.date > revoked and not facts.have_dates_appeared else ""
    return "email" if may_be_locked_out(facts.user) and not facts.has_disabled_address else ""


def after_enabling(facts: LoginFacts, action: Enable) -> LoginFacts:
    """Return the facts with the record and the status that enabling leaves."""
    record, status = advance(facts.record, action.transition, date=facts.date), facts.status.copy()
    status.hash = None
    if record.stage in {Stage.DUE, Stage.RESET}:
        record = replace(record, since=facts.now)
    if record.stage in {Stage.NONE, Stage.DUE}:  # Nobody has a password, as in a new account.
        record, status.date = replace(record, by=facts.uid), None
    return replace(facts.with_record(record), status=status)


def voids_generated_password(facts: LoginFacts, action: Enable) -> bool:
    """Return whether the password in a generated Secret must not come back with the account."""
    # The recycle bin locks an account out without marking its Secret as void. The replaced
    # address shows a lock-out that was not confirmed yet.
    is_void = action.transition is Transition.ENABLE_WITHOUT_PASSWORD
    return is_void or facts.has_disabled_address or facts.policy is PasswordPolicy.GENERATE_ONCE


def _is_lock_out_confirmed(facts: LoginFacts) -> bool:
    if not facts.has_disabled_address or facts.is_full_reconcile:
        return False
    # Without dates lldap does not show a new password, so each resync replaces the password.
    return (facts.has_dates or facts.is_locked_since_resync) and facts.is_revoked


def _is_still_locked_out(facts: LoginFacts) -> bool:
    """Return whether lldap still shows the lock-out, or a part of it."""
    record = facts.record
    has_address = facts.has_disabled_address and not facts.has_declared_address
    if record is None:  # An earlier release disables an account without a record.
        return has_address
    is_current = not record.is_outdated(facts.user)
    if record.stage is Stage.REVOKED:
        return has_address or (facts.has_dates and is_current)
    # The address is replaced first. A newer password without it shows a record that arrived late.
    return record.stage is Stage.REVOKING and (has_address or is_current)


def _enabling_transition(facts: LoginFacts) -> Transition:
    record, policy = facts.record, facts.policy
    if record is None:
        is_revoked, had_none = facts.is_revoked, facts.awaited_first_password
    else:
        is_revoked = is_password_revoked(facts.user)
        had_none = bool(record.was) and (is_revoked or record.stage is Stage.REVOKING)
    if had_none and policy is PasswordPolicy.IGNORE:
        return Transition.ENABLE_AS_NEW
    if had_none or (policy is PasswordPolicy.GENERATE_ONCE and is_revoked):
        return Transition.ENABLE_FOR_FIRST
    if policy is PasswordPolicy.GENERATE_ONCE and record is not None:
        return Transition.ENABLE_FOR_RESET
    return Transition.ENABLE_WITHOUT_PASSWORD if is_revoked else Transition.ENABLE_AS_FOUND
