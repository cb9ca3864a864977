"""Decides what happens to an account's password."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from controller.api import PasswordPolicy
from controller.login.amendments import Amend, Notice, decide_amendment, undone_notice
from controller.login.facts import WITHOUT_PASSWORD, LoginFacts
from controller.login.record import GENERATING, PasswordRecord, Stage


@dataclass(frozen=True, slots=True)
class ReportUndone:
    """Warn once of an undone reset that no annotation asks for. Only the status knows of it."""

    warnings: tuple[Notice, ...]


@dataclass(frozen=True, slots=True)
class FollowKey:
    """Note lldap's present key, or warn that the password belongs to another key."""

    former_key: str | None = None
    """The key that lldap must still accept. None: no password of the account depends on one."""


@dataclass(frozen=True, slots=True)
class Enforce:
    """Prove the Secret's password, and set it if lldap has another one."""


@dataclass(frozen=True, slots=True)
class SetFirst:
    """Set a first password, or finish setting one. Only a reset replaces a person's password."""

    begins_reset: bool = False


@dataclass(frozen=True, slots=True)
class CheckGenerated:
    """Keep the Secret of GenerateOnce as long as its password works, and delete it then."""


@dataclass(frozen=True, slots=True)
class KeepGenerated:
    """Bring the Secret of GenerateOnce up to date, while lldap's key allows no proof."""


@dataclass(frozen=True, slots=True)
class TryOutSecret:
    """Warn now if GenerateOnce could not write its Secret at a later reset."""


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
    """The actions in their order, and the facts with the record that an amendment would leave."""

    actions: list[PasswordAction]
    facts: LoginFacts


def plan_password(facts: LoginFacts) -> PasswordPlan:
    """Return what a reconcile would do, as far as that is known before lldap answers."""
    actions = []
    for decide in PASSWORD_DECISIONS:
        if (action := decide(facts)) is not None:
            actions.append(action)
            if isinstance(action, Amend):
                facts = facts.with_record(action.record)
    return PasswordPlan(actions, facts)


def decide_undone(facts: LoginFacts) -> ReportUndone | None:
    """Return what remains of an undone reset once the record is amended."""
    return (
        ReportUndone((undone_notice(facts),))
        if facts.is_reset_undone and not facts.reset_value
        else None
    )


def decide_by_policy(facts: LoginFacts) -> PasswordAction | None:
    """Return what the policy asks for, once the record is amended."""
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
    """Return the words of a dry run. An action that only keeps records has none."""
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
    """Return the record that createUser carries, so that it costs no call of its own."""
    if policy is PasswordPolicy.IGNORE:
        return PasswordRecord(Stage.NONE, by=uid, key=key or "")
    return PasswordRecord(Stage.DUE, by=uid, key=key or "", since=now)


def decide_key(facts: LoginFacts) -> FollowKey | None:
    """Follow the key for a password that the operator cannot set again by itself."""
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
    """Return whether the account has no password that could be from before the key changed."""
    invalid_date = facts.invalid_date
    if facts.is_disabled:
        return True
    if not facts.has_dates:  # Only a person can say that the password works again.
        return invalid_date is not None and facts.is_full_reconcile
    return not facts.has_date(invalid_date or facts.date) or facts.stage in WITHOUT_PASSWORD


def _decide_secret(facts: LoginFacts) -> CheckGenerated | KeepGenerated | TryOutSecret | None:
    if not facts.has_generated_secret:
        return TryOutSecret() if facts.is_new_spec else None
    if facts.invalid_date is None or facts.stage is Stage.OWN:
        return None if facts.stage is Stage.FIRST and facts.is_secret_settled else CheckGenerated()
    is_kept = facts.secret_version and facts.is_secret_checked and not facts.is_secret_renamed
    return None if is_kept and not facts.is_new_spec else KeepGenerated()
