"""The fields of an LldapUser's status that describe its password."""

import re
from typing import Final, Generic, TypeVar

from controller.api import PasswordPolicy
from controller.harness import Object

LOST_GROUPS: Final = "lostGroups"

T = TypeVar("T")


class _Field(Generic[T]):
    """One field of the status. None stands for a field that is absent."""

    def __init__(self, name: str) -> None:
        self.name = name

    def __get__(self, status: "PasswordStatus", _owner: object) -> T | None:
        value: T | None = status.fields.get(self.name)
        return value

    def __set__(self, status: "PasswordStatus", value: T | None) -> None:
        if value is None:
            status.fields.pop(self.name, None)
        else:
            status.fields[self.name] = value


class PasswordStatus:
    """Reads and writes the password's fields in the status that it is given."""

    hash = _Field[str]("passwordHash")
    """The digest of the Secret's password when it was last proved. None: there is no proof."""
    secret = _Field[Object]("passwordSecret")
    """The version of the Secret at that proof. None: the Secret has to be read again."""
    date = _Field[str]("passwordModifiedDate")
    """lldap's date at that proof. None beside a hash: the password has to be proved once more.

    Under InitialOnly it tells a release without the record that the first password was set.
    """
    revoked_date = _Field[str]("passwordRevokedDate")
    """lldap's date of the password that locks the account out. None: that is not confirmed."""
    state = _Field[str]("passwordState")
    """A PasswordState. None: the object has not seen its account yet."""
    server_key = _Field[str]("passwordServerKey")
    """The record's `key`. For an account without a record it is only here."""
    invalid_date = _Field[str]("passwordInvalidDate")
    """The record's `invalid`. None: no change of lldap's key has made the password useless."""
    reset_at = _Field[str]("passwordResetAt")
    """The value of the annotation reset-password-at. None: that reset is not done."""
    resets = _Field[Object]("passwordResets")
    """Digests of that annotation's values, for the case that lldap loses the record."""
    replaced_at = _Field[str]("passwordReplacedAt")
    """When Generate made a new password because the Secret of an earlier object was lost."""
    binding = _Field[Object]("binding")
    """The name of the generated Secret. None: the operator keeps no Secret."""

    def __init__(self, fields: Object) -> None:
        self.fields = fields

    @property
    def generated_secret(self) -> str:
        """Return the name of the generated Secret, or an empty text."""
        return str((self.binding or {}).get("name", ""))

    @property
    def observed_reset(self) -> str | None:
        """Return the digest of the last value that must not begin a reset."""
        return as_word((self.resets or {}).get("observed"))

    @property
    def done_reset(self) -> str | None:
        """Return the digest of the last value that has reset the password."""
        return as_word((self.resets or {}).get("done"))

    def note_resets(self, *, observed: str | None, done: str | None) -> None:
        """Write both digests."""
        digests = {"observed": observed, "done": done}
        self.resets = {name: digest for name, digest in digests.items() if digest} or None

    def copy(self) -> "PasswordStatus":
        """Return a status that can be changed without changing this one."""
        return PasswordStatus(dict(self.fields))

    def forget_verification(self) -> None:
        """Stop saying that the Secret's password works."""
        self.hash = self.secret = None

    def keep_by_policy(self, policy: PasswordPolicy) -> None:
        """Drop the proof that the policy does not keep up, so that Manage never relies on it."""
        if policy is PasswordPolicy.IGNORE:
            self.date = None
        if policy is PasswordPolicy.IGNORE or (policy is PasswordPolicy.INITIAL_ONLY and self.date):
            self.forget_verification()

    def forget_account(self) -> None:
        """Drop what is said of password and lock-out, which was about another account."""
        self.hash = self.secret = self.date = self.revoked_date = self.state = None
        self.server_key = self.invalid_date = self.reset_at = self.resets = None
        self.fields.pop(LOST_GROUPS, None)


def as_word(text: str | None) -> str | None:
    """Return a value of the status if it can go into the record without adding words to it."""
    return text if text and re.fullmatch("[0-9A-Za-z:.+-]{1,64}", text) else None


def secret_version(uid: str, resource_version: str) -> Object:
    """Return the value of status.passwordSecret."""
    return {"uid": uid, "resourceVersion": resource_version}
