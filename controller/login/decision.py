"""Decides what happens to an account's password."""

from dataclasses import dataclass, replace

from controller.api import PasswordPolicy
from controller.login.facts import WITHOUT_PASSWORD, LoginFacts
from controller.login.record import PasswordRecord, Stage
from controller.login.transitions import Transition, advance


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
class Withdraw:
    """Record that a first password is no longer due."""

    record: PasswordRecord


PasswordAction = FollowKey | Enforce | SetFirst | CheckGenerated | Withdraw


def decide_password(facts: LoginFacts) -> PasswordAction | None:
    """Return the next thing to do. After FollowKey, gather the facts and decide again."""
    return _decide_key(facts) or decide_by_policy(facts)


def decide_by_policy(facts: LoginFacts) -> PasswordAction | None:
    """Return what the policy asks for, whatever has become of lldap's key."""
    if facts.is_disabled:
        return None
    if facts.enforces:
        return None if facts.is_secret_settled else Enforce()
    if not facts.sets_once:
        return _decide_withdrawal(facts)
    if facts.is_reset_asked:
        return SetFirst(begins_reset=True)
    if facts.is_first_password_due:
        return SetFirst()
    return CheckGenerated() if _is_check_due(facts) else None


def describe(facts: LoginFacts, action: PasswordAction | None) -> str:
    """Return the words of a dry run. An action that only keeps records has none."""
    match action, facts.policy:
        case Enforce(), PasswordPolicy.GENERATE:
            return "make a password and its Secret if there is none, and set it if it differs"
        case Enforce(), _:
            return "compare the password with the Secret and set it if it differs"
        case SetFirst(begins_reset=True), _:
            return f"reset the password: {describe(facts, SetFirst())}, and end the sessions"
        case SetFirst(), PasswordPolicy.GENERATE_ONCE:
            return "make a first password and its Secret"
        case SetFirst(), _:
            return "set the first password from the Secret"
    return ""


def initial_record(policy: PasswordPolicy, uid: str) -> PasswordRecord:
    """Return the record that createUser carries, so that it costs no call of its own."""
    is_ignored = policy is PasswordPolicy.IGNORE
    return PasswordRecord(Stage.NONE if is_ignored else Stage.DUE, by=uid)


def _decide_key(facts: LoginFacts) -> FollowKey | None:
    """Follow the key for a password that the operator cannot set again by itself."""
    status, key = facts.status, facts.server_key
    if key is None or facts.enforces:
        return None
    if status.invalid_date is None and key == status.server_key:
        return None
    if _has_left_former_key(facts):
        return FollowKey()
    is_reported = status.invalid_date is not None and key != status.server_key
    return None if is_reported else FollowKey(status.server_key)


def _has_left_former_key(facts: LoginFacts) -> bool:
    """Return whether the account has no password that could be from before the key changed."""
    invalid_date = facts.status.invalid_date
    if facts.is_disabled:
        return True
    if not facts.has_dates:  # Only a person can say that the password works again.
        return invalid_date is not None and facts.is_full_pass
    return invalid_date not in {None, facts.date} or facts.stage in WITHOUT_PASSWORD


def _decide_withdrawal(facts: LoginFacts) -> Withdraw | None:
    record = facts.record
    if record is None or record.stage not in {Stage.DUE, Stage.RESET}:
        return None
    is_first = record.stage is Stage.DUE
    transition = Transition.WITHDRAW_FIRST if is_first else Transition.WITHDRAW_RESET
    return Withdraw(replace(advance(record, transition), date=record.date, was=record.was))


def _is_check_due(facts: LoginFacts) -> bool:
    if facts.policy is not PasswordPolicy.GENERATE_ONCE or not facts.has_generated_secret:
        return False
    if facts.status.invalid_date is not None:
        # A proof would fail because of lldap's key, so only the date can tell of a change.
        return facts.stage is Stage.OWN
    return not (facts.stage is Stage.FIRST and facts.is_secret_settled)
