"""Says what is known of an account's password, and compares that with the spec. It does no I/O."""

import enum
from typing import Final, NamedTuple

from controller.api import PasswordPolicy
from controller.api.names import RESET_PASSWORD_ANNOTATION, PasswordState
from controller.harness import Object, Resource
from controller.login.record import (
    ENFORCING,
    SETTING_ONCE,
    Stage,
    has_exact_date,
    password_date,
    policy_of,
    read_record,
)
from controller.ownership.mark import Mark, Origin, mark_of
from lldap import User

# These are the fields of an LldapUser's status that describe its password.
HASH: Final = "passwordHash"
SECRET: Final = "passwordSecret"  # noqa: S105 - the name of a field
DATE: Final = "passwordModifiedDate"
REVOKED: Final = "passwordRevokedDate"
STATE: Final = "passwordState"
KEY: Final = "passwordServerKey"
INVALID: Final = "passwordInvalidDate"
RESET_AT: Final = "passwordResetAt"
BINDING: Final = "binding"

_DESCRIBING_ONE_DATE: Final = frozenset(
    {Stage.NONE, Stage.DUE, Stage.RESET, Stage.FIRST, Stage.LOST}
)
WITHOUT_PASSWORD: Final = frozenset({Stage.NONE, Stage.DUE, Stage.LOST})


class PasswordStanding(enum.Enum):
    """How the password compares with the spec."""

    AS_DECLARED = enum.auto()  # For a disabled account this means that the password is revoked.
    DUE = enum.auto()  # The operator still has to set or prove it.
    NOT_REVOKED = enum.auto()  # The account is to be disabled, and its password may still work.
    KEY_CHANGED = enum.auto()  # It is the person's own, from before lldap's key changed.


class PasswordVerdict(NamedTuple):
    """A standing, and sentences for the Ready message. The note has no final period."""

    standing: PasswordStanding
    note: str = ""


def known_stage(status: Object, user: User) -> Stage | None:
    """Return the record's stage as far as lldap's dates and the status agree, or None."""
    record = read_record(user)
    was_never_set = has_exact_date(user) and password_date(user) == user.creation_date
    if was_never_set and (record is None or record.stage is Stage.MANAGED) and is_created(user):
        return Stage.NONE
    if record is None:
        return Stage.LOST if status.get(REVOKED) == password_date(user) else None
    if record.stage in _DESCRIBING_ONE_DATE and record.is_outdated(user):
        return Stage.OWN
    # During a rollback an earlier release sets passwords, and notes that in the status alone.
    is_noted = HASH in status or DATE in status
    is_contradicted = is_noted and not record.date and not has_exact_date(user)
    if record.stage in {Stage.NONE, Stage.DUE} and is_contradicted:
        return None
    return None if record.stage is Stage.UNKNOWN else record.stage


def is_created(user: User) -> bool:
    """Return whether the owner attribute says that the operator created the account."""
    mark = mark_of(user.attributes)
    return isinstance(mark, Mark) and mark.origin is Origin.CREATED


def is_first_password_due(resource: Resource, user: User) -> bool:
    """Return whether InitialOnly or GenerateOnce has to set a password, or finish setting one."""
    stage, record = known_stage(resource.status, user), read_record(user)
    if stage in {Stage.RESET, Stage.SETTING}:
        return True
    if user.password_modified_date is None:
        # Without dates, anybody may have set a password while this object did not ask for one.
        return stage is Stage.DUE and record is not None and record.by == resource.uid
    is_generated = policy_of(resource) == PasswordPolicy.GENERATE_ONCE
    return stage in {Stage.NONE, Stage.DUE} or (stage is Stage.LOST and is_generated)


def awaited_first_password(resource: Resource, user: User) -> bool:
    """Return whether an earlier release left an account of InitialOnly without its password.

    Equal dates do not prove that, so ask only for a disabled account, which keeps no password.
    """
    return (
        policy_of(resource) == PasswordPolicy.INITIAL_ONLY
        and is_created(user)
        and resource.recorded.get("uuid") == user.uuid
        and DATE not in resource.recorded
        and password_date(user) == user.creation_date
    )


def is_revoked(status: Object, user: User) -> bool:
    """Return whether the password is the one that was set to lock the account out."""
    record = read_record(user)
    is_recorded = record is None or record.stage is Stage.REVOKED
    return is_recorded and status.get(REVOKED) == password_date(user)


def password_state(resource: Resource, user: User, *, disabled: bool) -> PasswordState:
    """Return the value of status.passwordState."""
    status = resource.status
    stage, has_dates = known_stage(status, user), user.password_modified_date is not None
    if disabled:
        return PasswordState.REVOKED if is_revoked(status, user) else PasswordState.UNKNOWN
    if policy_of(resource) in ENFORCING and HASH in status:
        return PasswordState.MANAGED
    if stage in WITHOUT_PASSWORD and (has_dates or stage is Stage.DUE):
        return PasswordState.NOT_SET
    if stage is Stage.FIRST and INVALID not in status and (has_dates or HASH in status):
        return PasswordState.INITIAL
    return PasswordState.CHANGED if stage is Stage.OWN else PasswordState.UNKNOWN


def judge_password(resource: Resource, user: User, *, disabled: bool) -> PasswordVerdict:
    """Say what is known of the password, by the record and the status that this pass drafted."""
    status, policy = resource.status, policy_of(resource)
    if disabled:
        is_done = is_revoked(status, user)
        standing = PasswordStanding.AS_DECLARED if is_done else PasswordStanding.NOT_REVOKED
        return PasswordVerdict(standing)
    if policy in ENFORCING:
        is_proved = HASH in status and status.get(DATE) == password_date(user)
        return PasswordVerdict(PasswordStanding.AS_DECLARED if is_proved else PasswordStanding.DUE)
    if policy in SETTING_ONCE and is_first_password_due(resource, user):
        return PasswordVerdict(PasswordStanding.DUE)
    if INVALID in status:
        return PasswordVerdict(PasswordStanding.KEY_CHANGED, key_changed_note(resource))
    return PasswordVerdict(PasswordStanding.AS_DECLARED, _describe_password(resource, user))


def key_changed_note(resource: Resource) -> str:
    """Return what to tell of a person's password after lldap's key has changed."""
    return (
        "The private key of lldap has changed, so a password that was set before no longer works. "
        f"Restore the former key, or set a new password: {_how_to_get_password(resource)}"
    )


def _describe_password(resource: Resource, user: User) -> str:
    stage, policy = known_stage(resource.status, user), policy_of(resource)
    advice = _how_to_get_password(resource)
    if stage is Stage.LOST:
        return f"Its password was replaced when it was disabled. For a new one, {advice}"
    if policy == PasswordPolicy.IGNORE:
        words = f"It has no password yet. For a first one, {advice}"
        if user.password_modified_date is None:
            words = f"The operator created it without a password. If it still has none, {advice}"
        return words if stage in WITHOUT_PASSWORD else ""
    if stage is Stage.FIRST and policy == PasswordPolicy.GENERATE_ONCE:
        return _describe_generated_password(resource)
    was_set = user.password_modified_date not in {None, user.creation_date}
    is_older = read_record(user) is None and is_created(user) and was_set
    if stage in {Stage.FIRST, Stage.OWN, Stage.MANAGED} or is_older:
        return ""
    return f"It may have a password of its own, so {policy} sets none. If it needs one, {advice}"


def _describe_generated_password(resource: Resource) -> str:
    name = (resource.status.get(BINDING) or {}).get("name")
    if name is None:
        advice = _how_to_get_password(resource)
        return f"The Secret with its first password is gone. If it needs a new one, {advice}"
    return (
        f"To show its first password, run: kubectl -n {resource.namespace} get secret {name} "
        "-o jsonpath='{.data.password}' | base64 -d"
    )


def _how_to_get_password(resource: Resource) -> str:
    if policy_of(resource) in SETTING_ONCE:
        return f"give the annotation {RESET_PASSWORD_ANNOTATION} a new value"
    return (
        'use "Forgot password" in lldap, have an lldap admin set it, or change passwordPolicy to '
        "GenerateOnce"
    )
