"""The fields of an LldapUser's status that describe its password."""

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
    """The fingerprint of the key that the password belongs to. None: it is not known."""
    invalid_date = _Field[str]("passwordInvalidDate")
    """lldap's date of a password that a new key has made useless. None: there is no such one."""
    reset_at = _Field[str]("passwordResetAt")
    """The last value of the annotation reset-password-at that was handled."""
    binding = _Field[Object]("binding")
    """The name of the generated Secret. None: the operator keeps no Secret."""

    def __init__(self, fields: Object) -> None:
        self.fields = fields

    @property
    def generated_secret(self) -> str:
        """Return the name of the generated Secret, or an empty text."""
        return str((self.binding or {}).get("name", ""))

    def copy(self) -> "PasswordStatus":
        """Return a status that can be changed without changing this one."""
        return PasswordStatus(dict(self.fields))

    def forget_proof(self) -> None:
        """Stop saying that the Secret's password works."""
        self.hash = self.secret = None

    def keep_by_policy(self, policy: PasswordPolicy) -> None:
        """Drop the proof that the policy does not keep up, so that Manage never relies on it."""
        if policy is PasswordPolicy.IGNORE:
            self.date = None
        if policy is PasswordPolicy.IGNORE or (policy is PasswordPolicy.INITIAL_ONLY and self.date):
            self.forget_proof()

    def forget_account(self) -> None:
        """Drop what is said of password and lock-out, which was about another account."""
        self.hash = self.secret = self.date = self.revoked_date = self.state = None
        self.server_key = self.invalid_date = self.reset_at = None
        self.fields.pop(LOST_GROUPS, None)


def secret_version(uid: str, resource_version: str) -> Object:
    """Return the value of status.passwordSecret."""
    return {"uid": uid, "resourceVersion": resource_version}
