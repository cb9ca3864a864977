"""Compares what is known of an account's password with the spec. It calls nothing."""

import enum
from typing import Final, NamedTuple

from controller.api import PasswordPolicy
from controller.kubernetes.resource import Resource
from controller.ownership.passwordrecord import ENFORCING, password_date, policy_of
from lldap import User

# Fields of an LldapUser's status.
HASH: Final = "passwordHash"
DATE: Final = "passwordModifiedDate"
REVOKED: Final = "passwordRevokedDate"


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


def judge_password(resource: Resource, user: User, *, disabled: bool) -> PasswordVerdict:
    """Say what is known of the password, by the record and the status that this pass drafted."""
    status, date = resource.status, password_date(user)
    if disabled:
        awaits_first = policy_of(resource) == PasswordPolicy.INITIAL_ONLY and DATE not in status
        if status.get(REVOKED) == date or awaits_first:
            return PasswordVerdict(PasswordStanding.AS_DECLARED)
        return PasswordVerdict(PasswordStanding.NOT_REVOKED, "Its password is not revoked yet")
    if policy_of(resource) in ENFORCING:
        if status.get(HASH) and status.get(DATE) == date:
            return PasswordVerdict(PasswordStanding.AS_DECLARED)
        return PasswordVerdict(PasswordStanding.DUE, "Its password is not proved yet")
    note = (
        'Its password was replaced when it was disabled: for a new one, use "Forgot password" '
        "in lldap, or have an lldap admin set it"
    )
    return PasswordVerdict(
        PasswordStanding.AS_DECLARED, note if status.get(REVOKED) == date else ""
    )
