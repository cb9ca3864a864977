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
import re
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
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


class ResetResult(enum.StrEnum):
    """What has become of the present value of the annotation reset-password-at."""

    BEGUN = "begun"
    DONE = "done"
    OLD = "old"  # It was used before, or the object had it when it first saw its account.
    DISABLED = "disabled"
    POLICY = "policy"  # The policy has no first password.
    INTERRUPTED = "interrupted"
    UNDONE = "undone"  # It was done, and lldap has an older database by now.


_STAGES: Final = frozenset(Stage)
_RESULTS: Final = frozenset(ResetResult)


@dataclass(frozen=True, slots=True)
class PasswordRecord:
    """The value of the attribute, such as `first by=<uid> date=<time> key=<fingerprint>`.

    A release skips the words that it does not know, and drops them when it writes the record.
    """

    stage: Stage
    by: str = ""
    """The uid of the object that created the account or replaced its password."""
    date: str = ""
    """lldap's date of the password that the stage describes. Empty means the account's creation."""
    was: str = ""
    """The stage before a lock-out, before SETTING in a reset, or before the dates appeared."""
    resets: tuple[str, ...] = ()
    """The digests of the last values of the annotation reset-password-at, the newest last."""
    result: ResetResult | None = None
    """The result of the newest of these values. None: the annotation was removed."""
    key: str = ""
    """The fingerprint of lldap's key that the password belongs to."""
    invalid: str = ""
    """lldap's date of the password when the operator saw that lldap no longer has that key."""
    secret: str = ""
    """The generated Secret's resourceVersion at the last proof, if lldap has no exact dates."""
    since: int = 0
    """When a first password became due, in Unix time by the operator's clock."""
    sessions: str = ""
    """Why a lock-out could not end the sessions: `mfa` or `replicas`."""
    disabled_by: str = ""
    """The uid of the object whose spec.disabled caused the lock-out."""
    is_undated: bool = False
    """Whether lldap had no dates of passwords when the record was written."""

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
        """Return the record as it is written now, with whether lldap has dates."""
        return replace(self, is_undated=user.password_modified_date is None)

    def is_outdated(self, user: User) -> bool:
        """Return whether lldap's date shows that somebody has set a password since."""
        return not is_same_date(self.date or user.creation_date, password_date(user))


def read_record(user: User) -> PasswordRecord | None:
    """Return the account's record, or None if it has none that this release understands."""
    values = user.attributes.get(PASSWORD_ATTRIBUTE)
    return _parse(values[0]) if values else None


@functools.lru_cache(maxsize=256)
def _parse(text: str) -> PasswordRecord | None:
    stage, *words = text.split() or [""]
    if stage not in _STAGES:
        return None
    values = {name: value for name, _, value in (word.partition("=") for word in words)}
    result, since = values.get("result", ""), values.get("since", "")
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
    """Return what the record keeps of a value of the annotation reset-password-at."""
    return hashlib.sha256(value.encode()).hexdigest()[:12]


def password_date(user: User) -> str:
    """Return when the password was last changed, or the creation date before lldap 0.6.3."""
    return user.password_modified_date or user.creation_date


def is_same_date(noted: str | None, shown: str) -> bool:
    """Return whether lldap still shows a date that was noted earlier.

    A migration from SQLite to PostgreSQL rounds nanoseconds to microseconds.
    """
    if noted is None or len(noted) <= len(shown) or "." not in shown:
        return noted == shown
    try:  # Python cuts the nanoseconds off.
        rounded_by = datetime.fromisoformat(shown) - datetime.fromisoformat(noted)
    except (TypeError, ValueError):
        return False
    return rounded_by in {timedelta(0), timedelta(microseconds=1)}


def has_exact_date(user: User) -> bool:
    """Return whether the password's date has a fraction, so that no two changes share it."""
    return "." in (user.password_modified_date or "")


def is_password_revoked(user: User) -> bool:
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
