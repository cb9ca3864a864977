"""Decides which actions a reconcile takes for an account's password."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from controller.api import PasswordPolicy
from controller.login.amendments import Amend, Notice, decide_amendment, undone_notice
from controller.login.facts import WITHOUT_PASSWORD, LoginFacts
from controller.login.record import GENERATING, PasswordRecord, Stage


@dataclass(frozen=True, slots=True)
class ReportUndone:
    """The action that warns once that restoring lldap's database has undone a password reset.

    It applies if the annotation reset-password-at has been removed since the reset, so that only
    the LldapUser's status still shows the reset.
    """

    warnings: tuple[Notice, ...]


@dataclass(frozen=True, slots=True)
class FollowKey:
    """The action that handles a change of lldap's private key, on which all passwords depend.

    It records the fingerprint of the current key. If lldap no longer accepts `former_key`, it warns
    instead that the password has stopped working.
    """

    former_key: str | None = None
    """The fingerprint of the key under which the password was set.

    None means that no password is known to depend on an earlier key.
    """


@dataclass(frozen=True, slots=True)
class Enforce:
    """The action that verifies the Secret's password, and sets it if lldap has another password."""


@dataclass(frozen=True, slots=True)
class SetFirst:
    """The action that sets the account's first password, or resumes an interrupted attempt.

    With `begins_reset`, it starts a password reset, which replaces the person's current password.
    """

    begins_reset: bool = False


@dataclass(frozen=True, slots=True)
class CheckGenerated:
    """The action that verifies the password in the Secret of the policy GenerateOnce.

    A password that no longer works is deleted with its Secret, unless the cause is a change of
    lldap's private key.
    """


@dataclass(frozen=True, slots=True)
class KeepGenerated:
    """The action that updates the Secret of GenerateOnce without verifying its password.

    It applies after lldap's private key has changed. The password cannot be verified then, but
    would work again if the former key were restored.
    """


@dataclass(frozen=True, slots=True)
class TryOutSecret:
    """The action that warns if a later reset under GenerateOnce could not write its Secret."""


PasswordAction = (
    Amend
    | ReportUndone
    | FollowKey
    | Enforce
    | SetFirst
    | CheckGenerated
    | KeepGenerated
    | TryOutSecret
)


class PasswordPlan(NamedTuple):
    """The password actions in order, and the facts as they would be after any `Amend` action."""

    actions: list[PasswordAction]
    facts: LoginFacts


def plan_password(facts: LoginFacts) -> PasswordPlan:
    """Return the password actions that a reconcile would take, without calling lldap.

    The real actions can differ, because the result of FollowKey depends on lldap's response.
    """
    actions = []
    for decide in PASSWORD_DECISIONS:
        if (action := decide(facts)) is not None:
            actions.append(action)
            if isinstance(action, Amend):
                facts = facts.with_record(action.record)
    return PasswordPlan(actions, facts)


def decide_undone(facts: LoginFacts) -> ReportUndone | None:
    """Return a Warning action if a restore of lldap has undone a reset whose annotation is gone.

    While the annotation reset-password-at is still set, `decide_amendment` decides whether to warn.
    """
    return (
        ReportUndone((undone_notice(facts),))
        if facts.is_reset_undone and not facts.reset_value
        else None
    )


def decide_by_policy(facts: LoginFacts) -> PasswordAction | None:
    """Return the action that spec.passwordPolicy requires, or None if there is nothing to do.

    If the action is to be carried out, the password record in `facts` must already include the
    update from `decide_amendment`.
    """
    if facts.enforces:
        return None if facts.is_secret_settled else Enforce()
    if not facts.sets_once:
        return None
    if facts.is_reset_requested:
        return SetFirst(begins_reset=True)
    if facts.is_first_password_due:
        return SetFirst()
    return _decide_secret(facts) if facts.policy is PasswordPolicy.GENERATE_ONCE else None


def describe(facts: LoginFacts, action: PasswordAction) -> str:
    """Return a short description of the action for a dry run's plan, or "" if it has none."""
    is_generated = facts.policy in GENERATING
    match action:
        case Amend() | ReportUndone():
            return "; ".join(f"warn {each.reason}" for each in action.warnings)
        case Enforce() if is_generated:
            return "make a password and its Secret if there is none, and set it if it differs"
        case Enforce():
            return "compare the password with the Secret and set it if it differs"
        case SetFirst():
            description = "make a first password and its Secret"
            description = description if is_generated else "set the first password from the Secret"
            reset = f"reset the password: {description}, and revoke its tokens"
            return reset if action.begins_reset else description
    return ""


def initial_record(policy: PasswordPolicy, uid: str, key: str | None, now: int) -> PasswordRecord:
    """Return the password record for a new account.

    The record is sent as part of lldap's createUser request, so it needs no separate write.
    """
    if policy is PasswordPolicy.IGNORE:
        return PasswordRecord(Stage.NONE, by=uid, key=key or "")
    return PasswordRecord(Stage.DUE, by=uid, key=key or "", since=now)


def decide_key(facts: LoginFacts) -> FollowKey | None:
    """Return FollowKey if the recorded fingerprint of lldap's private key needs to be rechecked.

    A password stops working when that key changes. An enabled account with the policy Manage or
    Generate needs no action here, because those policies set the Secret's password again.
    """
    if facts.server_key is None or facts.enforces:
        return None
    is_same = facts.server_key == facts.key
    if is_same and facts.invalid_date is None:
        return None
    if _has_left_former_key(facts):
        return FollowKey()
    is_reported = facts.invalid_date is not None and not is_same
    return None if is_reported else FollowKey(facts.key)


PASSWORD_DECISIONS: Final[Sequence[Callable[[LoginFacts], PasswordAction | None]]] = (
    decide_amendment,
    decide_undone,
    decide_key,
    decide_by_policy,
)
"""The decisions in the order in which a reconcile carries them out."""


def _has_left_former_key(facts: LoginFacts) -> bool:
    """Return whether the account is known not to need lldap's former key for its password."""
    invalid_date = facts.invalid_date
    if facts.is_disabled:
        return True
    # lldap before 0.6.3 does not show that a new password was set. An admin confirms a new password
    # by changing the annotation reconcile-at.
    if not facts.has_dates:
        return invalid_date is not None and facts.is_full_reconcile
    return not facts.has_date(invalid_date or facts.date) or facts.stage in WITHOUT_PASSWORD


def _decide_secret(facts: LoginFacts) -> CheckGenerated | KeepGenerated | TryOutSecret | None:
    if not facts.has_generated_secret:
        return TryOutSecret() if facts.is_new_spec else None
    if facts.invalid_date is None or facts.stage is Stage.OWN:
        return None if facts.stage is Stage.FIRST and facts.is_secret_settled else CheckGenerated()
    is_kept = facts.secret_version and facts.is_secret_checked and not facts.is_secret_renamed
    return None if is_kept and not facts.is_new_spec else KeepGenerated()
