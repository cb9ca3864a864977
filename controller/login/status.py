"""Gives typed access to the fields of an LldapUser's status that describe its password."""

import re
from typing import Final

from controller.api import PasswordPolicy
from controller.harness import Object
from controller.kubernetes.statusfield import StatusField

LOST_GROUPS: Final = "lostGroups"
# status.lostGroups is cut off at this many names. The CRD documents this limit but does not enforce
# it.
MAX_LOST_GROUPS: Final = 1000


class PasswordStatus:
    """A view of the password fields in an LldapUser's status. Writes change the given dict."""

    hash = StatusField[str]("passwordHash")
    """The digest of the Secret's password when it was last verified, or None.

    `SecretPasswords.is_already_verified` compares it with the Secret's current password. The policy
    InitialOnly verifies its first password without storing a digest.
    """
    secret = StatusField[Object]("passwordSecret")
    """The uid and resourceVersion of the Secret when its password was last verified.

    If it is None, the Secret has to be read again before its password counts as verified.
    """
    date = StatusField[str]("passwordModifiedDate")
    """The time of the last password change that lldap reported when the password was verified.

    If it is None while `hash` is set, the password must be verified once more. The field can also
    be set without a verification, for example under InitialOnly. It then shows that the account
    has had its first password, even if the password record does not say so.
    """
    revoked_date = StatusField[str]("passwordRevokedDate")
    """The account's password date when this LldapUser confirmed a lock-out, or None.

    lldap before 0.6.3 reports no password date, so the account's creation time is stored there. The
    field can remain after the account is enabled, while it still has the lock-out's password.
    """
    state = StatusField[str]("passwordState")
    """A value of PasswordState, or None until a reconcile has handled the account's password."""
    server_key = StatusField[str]("passwordServerKey")
    """The fingerprint of the lldap private key that the password needs.

    The password record normally holds the same value. For an account without a record, this is the
    only copy.
    """
    invalid_date = StatusField[str]("passwordInvalidDate")
    """The date of the password that stopped working because lldap's private key changed.

    It is None if no such change is recorded. It is cleared when the operator finds that the
    password was replaced or the former key is back.
    """
    reset_at = StatusField[str]("passwordResetAt")
    """The value of the annotation reset-password-at once that reset is done, or else None."""
    resets = StatusField[Object]("passwordResets")
    """The digests of the last handled and the last completed value of reset-password-at.

    They are kept in the status in case lldap loses the password record.
    """
    replaced_at = StatusField[str]("passwordReplacedAt")
    """The time at which the policy Generate replaced the password because its Secret was lost.

    The field is set only when the password is replaced before this LldapUser has verified it, for
    example after a rebuild of the cluster. Once the password has been verified, deleting the Secret
    gives the account a new password but does not set this field.
    """
    binding = StatusField[Object]("binding")
    """A reference `{"name": ...}` to the generated Secret, or None if none is maintained."""

    def __init__(self, fields: Object) -> None:
        self.fields = fields

    @property
    def generated_secret(self) -> str:
        """The name of the generated Secret, or "" if the status names none."""
        return str((self.binding or {}).get("name", ""))

    @property
    def observed_reset(self) -> str | None:
        """The digest of the last handled reset-password-at value, which must not start a reset."""
        return as_word((self.resets or {}).get("observed"))

    @property
    def done_reset(self) -> str | None:
        """The digest of the last reset-password-at value whose reset was completed, or None."""
        return as_word((self.resets or {}).get("done"))

    def note_resets(self, *, observed: str | None, done: str | None) -> None:
        """Store the digests of the last handled and the last completed reset-password-at value."""
        digests = {"observed": observed, "done": done}
        self.resets = {name: digest for name, digest in digests.items() if digest} or None

    def copy(self) -> "PasswordStatus":
        """Return a status that can be changed without changing this one."""
        return PasswordStatus(dict(self.fields))

    def forget_verification(self) -> None:
        """Clear the status fields that say that the Secret's password was verified."""
        self.hash = self.secret = None

    def keep_by_policy(self, policy: PasswordPolicy) -> None:
        """Clear the verification fields that the policy Ignore or InitialOnly does not maintain.

        Otherwise a later change to the policy Manage could rely on a stale verification.
        """
        if policy is PasswordPolicy.IGNORE:
            self.date = None
        if policy is PasswordPolicy.IGNORE or (policy is PasswordPolicy.INITIAL_ONLY and self.date):
            self.forget_verification()

    def forget_account(self) -> None:
        """Clear the password and lock-out fields that describe another lldap account.

        `binding`, `replaced_at` and status.disabledBy are kept.
        """
        self.hash = self.secret = self.date = self.revoked_date = self.state = None
        self.server_key = self.invalid_date = self.reset_at = self.resets = None
        self.fields.pop(LOST_GROUPS, None)


def as_word(text: str | None) -> str | None:
    """Return a status value if it is safe to copy into the password record, or else None.

    The record's fields are separated by spaces, so a value with a space could inject other fields.
    """
    return text if text and re.fullmatch("[0-9A-Za-z:.+-]{1,64}", text) else None


def secret_version(uid: str, resource_version: str) -> Object:
    """Return the value of status.passwordSecret."""
    return {"uid": uid, "resourceVersion": resource_version}
