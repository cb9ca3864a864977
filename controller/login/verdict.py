"""Reports the state of an account's password in the status, the Ready condition and Warnings."""

import enum
from typing import Final, NamedTuple

from controller.api import PasswordPolicy, webui
from controller.api.commands import password_command
from controller.api.names import PasswordState
from controller.login.facts import WITHOUT_PASSWORD, LoginFacts
from controller.login.record import SETTING_ONCE, ResetResult, Stage, reset_digest
from controller.login.resets import describe_result
from controller.login.status import PasswordStatus

SESSIONS_REMAIN: Final = {
    "mfa": (
        "Its sessions were not ended, because lldap asks it for a second factor. They keep their "
        "rights for up to a day, unless you change lldap's JWT secret"
    ),
    "replicas": (
        "Its sessions were not ended in every replica of lldap. They keep their rights for up to a "
        "day, unless you restart all replicas"
    ),
}
"""The message for each cause that can keep the operator from ending an account's sessions.

The keys are the non-empty values of `PasswordRecord.sessions`.
"""


class PasswordSyncState(enum.Enum):
    """Whether the account's password is in the state that the LldapUser's spec requires."""

    AS_DECLARED = enum.auto()
    """The password matches the spec. For a disabled account, the lock-out has replaced it."""
    DUE = enum.auto()
    """The operator still has to set or verify the password."""
    NOT_REVOKED = enum.auto()
    """The account must be locked out, but its password may still work."""
    KEY_CHANGED = enum.auto()
    """The person's password no longer works, because lldap's private key has changed."""


class PasswordVerdict(NamedTuple):
    """The state of the password, and text for the message of the Ready condition.

    `note` has no final full stop.
    """

    sync_state: PasswordSyncState
    note: str = ""
    command: str = ""
    """A sentence that suggests a command. It is omitted if the Ready message has no room."""


def derive_status(facts: LoginFacts) -> PasswordStatus:
    """Return a copy of the status, updated with the fields that derive from the password record."""
    status = facts.status.copy()
    stage = facts.stage
    status.state = password_state(facts).value
    if not facts.enforces:
        status.server_key = facts.key
        status.invalid_date = facts.invalid_date
    _derive_resets(facts, status)
    if not facts.is_disabled and (stage not in {Stage.LOST, Stage.REVOKED} or status.hash):
        status.revoked_date = None
    is_open = facts.is_first_password_due or stage in {Stage.NONE, Stage.DUE}
    if facts.sets_once and facts.policy is PasswordPolicy.INITIAL_ONLY and not is_open:
        status.date = facts.date
        status.forget_verification()
    return status


def _derive_resets(facts: LoginFacts, status: PasswordStatus) -> None:
    value = facts.reset_value
    is_done = facts.reset_result is ResetResult.DONE
    observed = facts.observed_reset
    if value and not (facts.sets_once and facts.is_reset_requested):
        observed = reset_digest(value)
    done = observed if is_done else status.done_reset
    is_replaced = facts.enforces or facts.is_disabled
    status.note_resets(observed=observed, done=None if is_replaced else done)
    status.reset_at = value if is_done else None


def password_state(facts: LoginFacts) -> PasswordState:
    """Return the value of status.passwordState."""
    status = facts.status
    stage = facts.stage
    if facts.is_disabled:
        return PasswordState.REVOKED if facts.is_revoked else PasswordState.UNKNOWN
    if facts.enforces and status.hash:
        return PasswordState.MANAGED
    if stage in WITHOUT_PASSWORD and (facts.has_dates or stage is Stage.DUE):
        return PasswordState.NOT_SET
    if stage is Stage.FIRST and not facts.invalid_date and (facts.has_dates or status.hash):
        return PasswordState.INITIAL
    return PasswordState.CHANGED if stage is Stage.OWN else PasswordState.UNKNOWN


def judge_password(facts: LoginFacts) -> PasswordVerdict:
    """Return whether the password matches the spec, using the password record and the status."""
    status = facts.status
    if facts.is_disabled:
        is_done = facts.is_revoked
        sync_state = PasswordSyncState.AS_DECLARED if is_done else PasswordSyncState.NOT_REVOKED
        return PasswordVerdict(sync_state, SESSIONS_REMAIN.get(facts.implied_record.sessions, ""))
    if facts.enforces:
        is_verified = status.hash and facts.has_date(status.date)
        return PasswordVerdict(
            PasswordSyncState.AS_DECLARED if is_verified else PasswordSyncState.DUE
        )
    if facts.sets_once and facts.is_first_password_due:
        return PasswordVerdict(PasswordSyncState.DUE)
    if facts.invalid_date:
        return PasswordVerdict(PasswordSyncState.KEY_CHANGED, key_changed_note(facts))
    if facts.stage is Stage.FIRST and facts.policy is PasswordPolicy.GENERATE_ONCE:
        return _judge_generated_password(facts)
    return PasswordVerdict(PasswordSyncState.AS_DECLARED, _describe_password(facts))


def describe_obstacles(facts: LoginFacts) -> str:
    """Return text for the Ready message about problems with a password reset, or "".

    The text reports a reset that was ignored, interrupted or undone. It also says if a reset would
    fail because the spec names a Secret that was not generated for this account.
    """
    notes = [describe_result(facts, facts.reset_result)]
    if facts.sets_once and facts.is_secret_foreign and not facts.has_generated_secret:
        notes.append(
            "A reset would fail, because spec.passwordSecretRef names a Secret that was not "
            "generated for this account: name another Secret, or delete that one"
        )
    return ". ".join(filter(None, notes))


def why_not_set(facts: LoginFacts) -> str:
    """Return a Warning's text on why the operator sets no first password, or "" for no Warning.

    For example, the policy has just changed to InitialOnly, but the person may already have chosen
    a password.
    """
    if not (facts.sets_once and facts.is_new_spec):
        return ""
    is_older = facts.record is None and facts.is_created and facts.stored.date is None
    return judge_password(facts).note if is_older or facts.stage in {Stage.NONE, Stage.DUE} else ""


def key_changed_note(facts: LoginFacts) -> str:
    """Return the message that a change of lldap's private key has invalidated the password."""
    return (
        "The private key of lldap has changed, so a password that was set before no longer works. "
        f"Restore the former key, or set a new password: {_how_to_get_password(facts)}"
    )


def _describe_password(facts: LoginFacts) -> str:
    stage = facts.stage
    policy = facts.policy
    advice = _how_to_get_password(facts)
    if stage is Stage.LOST:
        return f"Its password was replaced when it was disabled. For a new one, {advice}"
    if policy is PasswordPolicy.IGNORE:
        message = f"It has no password yet. For a first one, {advice}"
        if not facts.has_dates:
            message = f"The operator created it without a password. If it still has none, {advice}"
        return message if stage in WITHOUT_PASSWORD else ""
    if stage in {Stage.FIRST, Stage.OWN, Stage.MANAGED} or facts.implied_record.was == Stage.FIRST:
        return ""
    if not facts.is_created and stage not in WITHOUT_PASSWORD:
        return f"It keeps its old password. If its owner forgot that, {advice}"
    message = f"The account may have a password of its own, so {policy} sets none"
    return f"{message}. If it needs one, {advice}"


def _judge_generated_password(facts: LoginFacts) -> PasswordVerdict:
    if not facts.status.generated_secret:
        advice = _how_to_get_password(facts)
        note = (
            "The Secret with its first password is gone, or has stayed in the namespace from which "
            f"the account was moved. If it needs a new one, {advice}"
        )
        return PasswordVerdict(PasswordSyncState.AS_DECLARED, note)
    show = password_command(facts.namespace, facts.status.generated_secret)
    return PasswordVerdict(
        PasswordSyncState.AS_DECLARED, command=f"For its first password, run {show}"
    )


def _how_to_get_password(facts: LoginFacts) -> str:
    if facts.policy in SETTING_ONCE:
        # With InitialOnly, a reset would otherwise bring back the old first password.
        is_read = facts.policy is PasswordPolicy.INITIAL_ONLY
        first = "put a new password into its Secret, and " if is_read else ""
        return f"{first}run {facts.reset_command()}"
    return (
        f'{webui.FORGOT_PASSWORD}, have an admin click "Modify password" on the user\'s page, '
        f"or {how_to_generate(facts)}"
    )


def how_to_generate(facts: LoginFacts) -> str:
    """Return advice on how to get a generated password for the account.

    The advice includes a reset, because a change to GenerateOnce alone leaves an existing password
    as it is. The reset is left out if the account does not exist yet, or if lldap's password date
    confirms that the account has no usable password.
    """
    message = "set passwordPolicy to GenerateOnce"
    # A dry run uses a placeholder without a uuid for an account that does not exist yet.
    is_imagined = not facts.user.uuid
    is_enough = is_imagined or (facts.has_dates and facts.stage in WITHOUT_PASSWORD)
    return message if is_enough else f"{message} and run {facts.reset_command()}"
