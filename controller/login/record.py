"""The password record: an attribute in lldap that says what the operator did to a password.

lldap does not say whether an account has a password, and its dates cannot prove it: releases before
0.6.3 have none, and MariaDB keeps whole seconds. So the operator writes the record before each call
that it describes. The record is in lldap, where it survives a restore of the objects.

People can remove the attribute from their own account, and any LDAP reader can read it. So it holds
nothing secret, and a missing record never allows more than a present one.
"""

import enum
import functools
import hashlib
from dataclasses import dataclass
from typing import Final

from controller.api import PasswordPolicy
from controller.api.names import PASSWORD_ATTRIBUTE
from controller.harness import Resource
from controller.login.status import PasswordStatus
from lldap import AttributeSchema, AttributeType, User

PASSWORD_SHAPE: Final = AttributeSchema(PASSWORD_ATTRIBUTE, AttributeType.STRING)

# With these policies the Secret is always the password.
ENFORCING: Final = frozenset({PasswordPolicy.MANAGE, PasswordPolicy.GENERATE})
# With these policies the operator sets a first password, and the person owns it from then on.
SETTING_ONCE: Final = frozenset({PasswordPolicy.INITIAL_ONLY, PasswordPolicy.GENERATE_ONCE})
# With these policies the operator writes the Secret.
GENERATING: Final = frozenset({PasswordPolicy.GENERATE, PasswordPolicy.GENERATE_ONCE})


class Stage(enum.StrEnum):
    """The first word of the record."""

    NONE = "none"  # The account has no password, and the policy asked for none.
    DUE = "due"  # The first password is still to be set.
    RESET = "reset"  # A new first password is to replace the present one.
    SETTING = "setting"  # The first password is being sent, and may have arrived.
    FIRST = "first"  # The first password was set and proved.
    OWN = "own"  # The password is the person's own.
    UNKNOWN = "unknown"  # The password may be the person's own, or there may be none.
    MANAGED = "managed"  # The password follows a Secret.
    REVOKING = "revoking"  # The account is being locked out.
    REVOKED = "revoked"  # The account is locked out: nobody knows its password.
    LOST = "lost"  # The account was enabled again, and nobody knows its password.


@dataclass(frozen=True, slots=True)
class PasswordRecord:
    """The value of the attribute, such as `first by=<uid> date=<time>`.

    `by` is the uid of the object that created the account or replaced its password. `date` is
    lldap's date of the password that the stage describes; empty means the account's creation.
    `was` is the stage to return to after a lock-out, or RESET while a reset is being set. `resets`
    has digests of the last values of the annotation reset-password-at.
    """

    stage: Stage
    by: str = ""
    date: str = ""
    was: str = ""
    resets: tuple[str, ...] = ()

    def __str__(self) -> str:
        values = {"by": self.by, "date": self.date, "was": self.was}
        values["resets"] = ",".join(self.resets)
        return " ".join([self.stage, *(f"{name}={text}" for name, text in values.items() if text)])

    def is_outdated(self, user: User) -> bool:
        """Return whether lldap's date shows that somebody has set a password since."""
        return password_date(user) != (self.date or user.creation_date)


def read_record(user: User) -> PasswordRecord | None:
    """Return the account's record, or None if it has none that this release understands."""
    values = user.attributes.get(PASSWORD_ATTRIBUTE)
    return _parse(values[0]) if values else None


@functools.lru_cache(maxsize=256)
def _parse(text: str) -> PasswordRecord | None:
    stage, *words = text.split() or [""]
    if stage not in set(Stage):
        return None
    values = {name: value for name, _, value in (word.partition("=") for word in words)}
    by, date, was, resets = (values.get(name, "") for name in ("by", "date", "was", "resets"))
    return PasswordRecord(Stage(stage), by, date, was, tuple(filter(None, resets.split(","))))


def reset_digest(value: str) -> str:
    """Return what the record keeps of a value of the annotation reset-password-at."""
    return hashlib.sha256(value.encode()).hexdigest()[:12]


def password_date(user: User) -> str:
    """Return when the password was last changed, or the creation date before lldap 0.6.3."""
    return user.password_modified_date or user.creation_date


def has_exact_date(user: User) -> bool:
    """Return whether the password's date has a fraction, so that no two changes share it."""
    return "." in (user.password_modified_date or "")


def is_locked_out(user: User) -> bool:
    """Return whether the record says that the password is revoked, and no date contradicts it."""
    record = read_record(user)
    return record is not None and record.stage is Stage.REVOKED and not record.is_outdated(user)


def may_be_locked_out(user: User) -> bool:
    """Return whether a lock-out was begun or finished, and the account not enabled since."""
    record = read_record(user)
    return record is not None and record.stage in {Stage.REVOKING, Stage.REVOKED}


def policy_of(user: Resource) -> str:
    """Return spec.passwordPolicy of an LldapUser, whether the spec is valid or not."""
    return str(user.spec.get("passwordPolicy", PasswordPolicy.MANAGE))


def awaits_new_password(owner: Resource, user: User) -> bool:
    """Return whether `owner` took the account over and has not yet replaced its password.

    Until then the former holder can log in, so the account must join no group. This applies to
    Manage and Generate only: the other policies are there to keep a person's password.
    """
    if policy_of(owner) not in ENFORCING:
        return False
    record = read_record(user)
    if record is not None and record.by == owner.uid:
        return False
    # An account of an earlier release has no record, but the status has its proof.
    status = owner.recorded
    return not (status.get("uuid") == user.uuid and PasswordStatus(status).hash)
