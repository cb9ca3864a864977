"""Defines the password record, an lldap attribute that says what the operator did to a password.

lldap does not report whether an account has a password. The time of the last password change is not
enough to tell, because lldap before 0.6.3 does not report it and MariaDB stores only whole seconds.
So the operator writes its intent into the attribute `kubernetes-password-state` before it sets a
first password or locks an account out. The record is stored in lldap, so it survives a restore of
the Kubernetes objects.

Applications can read the attribute over LDAP, so it holds nothing secret. Before lldap 0.6.4,
people can remove it from their own account, so a missing record must never allow more than an
existing record would.
"""

import enum
import functools
import hashlib
import re
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Final

from controller.api import PasswordPolicy
from controller.api.names import PASSWORD_ATTRIBUTE
from controller.harness import Resource
from controller.login.status import PasswordStatus
from controller.ownership.status import OwnershipStatus
from lldap import AttributeSchema, AttributeType, User

PASSWORD_SHAPE: Final = AttributeSchema(PASSWORD_ATTRIBUTE, AttributeType.STRING)

# With these policies, the operator keeps the account's password equal to the Secret.
ENFORCING: Final = frozenset({PasswordPolicy.MANAGE, PasswordPolicy.GENERATE})
# With these policies, the operator sets a first password and leaves later changes to the person.
SETTING_ONCE: Final = frozenset({PasswordPolicy.INITIAL_ONLY, PasswordPolicy.GENERATE_ONCE})
# With these policies, the operator generates the password and writes it into a Secret.
GENERATING: Final = frozenset({PasswordPolicy.GENERATE, PasswordPolicy.GENERATE_ONCE})


class Stage(enum.StrEnum):
    """The state of an account's password, which is stored as the first word of the record.

    A stored stage can be out of date, for example after a person has set a password in lldap.
    """

    NONE = "none"
    """The account has no usable password. A change of the policy can make a first password due."""
    DUE = "due"
    """The operator still has to set the account's first password."""
    RESET = "reset"
    """A reset has begun, so a new first password must replace the current password."""
    SETTING = "setting"
    """The operator is setting the first password, and lldap may already have stored it."""
    FIRST = "first"
    """The operator has set and verified the first password."""
    OWN = "own"
    """The password was changed outside the operator, usually by the person who uses the account."""
    UNKNOWN = "unknown"
    """The operator cannot tell whether the person has set a password."""
    MANAGED = "managed"
    """The operator keeps the password equal to a Secret."""
    REVOKING = "revoking"
    """A lock-out has begun, but is not confirmed yet."""
    REVOKED = "revoked"
    """The account is locked out with a random password that the operator has discarded."""
    LOST = "lost"
    """The account was enabled again, but still has the random password from its lock-out."""


class ResetResult(enum.StrEnum):
    """The result of the reset that a value of the annotation reset-password-at requests."""

    BEGUN = "begun"
    DONE = "done"
    OLD = "old"
    """The value of reset-password-at was ignored because it is not new.

    Either the value was used before, or the LldapUser already had it when it found its account.
    """
    DISABLED = "disabled"
    POLICY = "policy"
    """The value was ignored because the policy is neither InitialOnly nor GenerateOnce."""
    INTERRUPTED = "interrupted"
    UNDONE = "undone"
    """The reset was done, but then went missing from the password record.

    For example, lldap's database was restored from an older backup.
    """


_STAGES: Final = frozenset(Stage)
_RESULTS: Final = frozenset(ResetResult)


@dataclass(frozen=True, slots=True)
class PasswordRecord:
    """The parsed value of the lldap attribute `kubernetes-password-state`.

    The stored text is the stage, followed by a word `name=value` for each field that is not empty.
    An example is `first by=<uid> date=<time> key=<fingerprint>`. Each word has its field's name,
    except that `disabled_by` is stored as `disabled`, and `is_undated` as `dates=no`. Commas
    separate the values of `resets`.

    Unknown words, such as those of a newer operator release, are ignored on reading and dropped on
    writing.
    """

    stage: Stage
    by: str = ""
    """The uid of the LldapUser that created the account, or last set or verified its password.

    Enabling an account into the stage NONE or DUE counts as creating it. Empty means unknown.
    """
    date: str = ""
    """The password date (see `password_date`) to which the stage refers.

    Some stages, such as MANAGED, store no date. `is_outdated` treats an empty date as the time at
    which the account was created.
    """
    was: str = ""
    """An earlier stage that later decisions need, or empty.

    - During a lock-out, NONE or DUE means that the account had no usable password before.
    - In the stage SETTING, it is RESET if the password is being set for a reset.
    - In the stage UNKNOWN, FIRST means that the account seems to have got its first password.
    """
    resets: tuple[str, ...] = ()
    """The digests of the recent values of the annotation reset-password-at, oldest first."""
    result: ResetResult | None = None
    """The result of the newest value in `resets`, or None if reset-password-at is not set."""
    key: str = ""
    """The fingerprint of the lldap private key that the password needs, or empty if unknown."""
    invalid: str = ""
    """The date of the password that stopped working because lldap's private key changed.

    It is empty if no such change is recorded. It is cleared when the operator finds that the
    password was replaced or the former key is back.
    """
    secret: str = ""
    """The resourceVersion of the generated Secret when its password was last verified.

    It is recorded only if lldap's password date is missing or has no fraction of a second.
    """
    since: int = 0
    """The Unix time on the operator's clock at which a first password became due, or 0."""
    sessions: str = ""
    """Why a lock-out could not end the account's sessions, or empty if no failure is recorded.

    `mfa` means that lldap demanded a second factor. `replicas` means that the logout may not have
    reached every replica of lldap.
    """
    disabled_by: str = ""
    """The uid of the LldapUser whose spec.disabled caused the lock-out, if that is recorded."""
    is_undated: bool = False
    """Whether the record was written while lldap reported no password dates (before 0.6.3)."""

    def __str__(self) -> str:
        values = {
            "by": self.by,
            "date": self.date,
            "was": self.was,
            "resets": ",".join(self.resets),
            "result": self.result,
            "key": self.key,
            "invalid": self.invalid,
            "secret": self.secret,
            "since": self.since,
            "sessions": self.sessions,
            "disabled": self.disabled_by,
            "dates": "no" if self.is_undated else "",
        }
        return " ".join([self.stage, *(f"{name}={text}" for name, text in values.items() if text)])

    def for_account(self, user: User) -> "PasswordRecord":
        """Return a copy with `is_undated` set if lldap reports no password date for `user`."""
        return replace(self, is_undated=user.password_modified_date is None)

    def is_outdated(self, user: User) -> bool:
        """Return whether lldap's password date differs from the date in this record.

        A record without a date is compared with the account's creation time, so it can be outdated
        as soon as it is written.
        """
        return not is_same_date(self.date or user.creation_date, password_date(user))


def read_record(user: User) -> PasswordRecord | None:
    """Return the account's password record, or None if it is missing or has an unknown stage."""
    values = user.attributes.get(PASSWORD_ATTRIBUTE)
    return _parse(values[0]) if values else None


@functools.lru_cache(maxsize=256)
def _parse(text: str) -> PasswordRecord | None:
    stage, *words = text.split() or [""]
    if stage not in _STAGES:
        return None
    values = {name: value for name, _, value in (word.partition("=") for word in words)}
    result = values.get("result", "")
    since = values.get("since", "")
    return PasswordRecord(
        Stage(stage),
        by=values.get("by", ""),
        date=values.get("date", ""),
        was=values.get("was", ""),
        resets=tuple(filter(None, values.get("resets", "").split(","))),
        result=ResetResult(result) if result in _RESULTS else None,
        key=values.get("key", ""),
        invalid=values.get("invalid", ""),
        secret=values.get("secret", ""),
        since=int(since) if re.fullmatch("[0-9]{1,12}", since) else 0,
        sessions=values.get("sessions", ""),
        disabled_by=values.get("disabled", ""),
        is_undated=values.get("dates") == "no",
    )


def reset_digest(value: str) -> str:
    """Return the short digest under which a value of the annotation reset-password-at is stored."""
    return hashlib.sha256(value.encode()).hexdigest()[:12]


def password_date(user: User) -> str:
    """Return the time of the last password change.

    lldap before 0.6.3 does not report that time, so the account's creation time is used there.
    """
    return user.password_modified_date or user.creation_date


def is_same_date(noted: str | None, shown: str) -> bool:
    """Return whether the date that lldap reports now (`shown`) equals a stored date (`noted`).

    Migrating lldap from SQLite to PostgreSQL rounds nanoseconds to microseconds, so a date that was
    rounded in this way counts as equal.
    """
    if noted is None or len(noted) <= len(shown) or "." not in shown:
        return noted == shown
    # Python truncates nanoseconds, whereas PostgreSQL may have rounded them up by one microsecond.
    try:
        rounded_by = datetime.fromisoformat(shown) - datetime.fromisoformat(noted)
    except (TypeError, ValueError):
        return False
    return rounded_by in {timedelta(0), timedelta(microseconds=1)}


def has_exact_date(user: User) -> bool:
    """Return whether lldap reports the last password change with a fraction of a second.

    Without the fraction, two password changes within the same second have the same date.
    """
    return "." in (user.password_modified_date or "")


def is_password_revoked(user: User) -> bool:
    """Return whether the record's stage is REVOKED, and lldap shows no password change since."""
    record = read_record(user)
    return record is not None and record.stage is Stage.REVOKED and not record.is_outdated(user)


def may_be_locked_out(user: User) -> bool:
    """Return whether the password record shows a lock-out that is in progress or complete."""
    record = read_record(user)
    return record is not None and record.stage in {Stage.REVOKING, Stage.REVOKED}


def is_without_password(user: User) -> bool:
    """Return whether lldap's dates or the password record show that no password is usable."""
    if has_exact_date(user) and password_date(user) == user.creation_date:
        return True
    record = read_record(user)
    stages = {Stage.NONE, Stage.DUE, Stage.LOST, Stage.REVOKED}
    return record is not None and record.stage in stages and not record.is_outdated(user)


def policy_of(user: Resource) -> str:
    """Return spec.passwordPolicy of an LldapUser, whether the spec is valid or not."""
    return str(user.spec.get("passwordPolicy", PasswordPolicy.MANAGE))


def awaits_new_password(owner: Resource, user: User) -> bool:
    """Return whether the LldapUser `owner` has yet to set or verify the account's password.

    For example, the LldapUser has just adopted the account. The account's previous holder may still
    be able to log in, so the account must not be added to any group. This applies only to the
    policies Manage and Generate, because the other policies are meant to keep a person's password.
    """
    if policy_of(owner) not in ENFORCING:
        return False
    record = read_record(user)
    if record is not None and record.by == owner.uid:
        return False
    # Earlier operator releases wrote no password record. For their accounts, status.passwordHash
    # shows that the Secret's password was verified.
    status = owner.recorded
    return not (OwnershipStatus(status).uuid == user.uuid and PasswordStatus(status).hash)
