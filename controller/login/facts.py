"""All that the decisions about an account's password and lock-out rest on."""

from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from controller.api import PasswordPolicy
from controller.api.names import PASSWORD_ATTRIBUTE
from controller.harness import Object
from controller.login.record import (
    ENFORCING,
    SETTING_ONCE,
    PasswordRecord,
    Stage,
    has_exact_date,
    password_date,
    read_record,
    reset_digest,
)
from controller.login.status import PasswordStatus
from controller.ownership.mark import Mark, Origin, mark_of
from lldap import User

WITHOUT_PASSWORD: Final = frozenset({Stage.NONE, Stage.DUE, Stage.LOST})
_DESCRIBING_ONE_DATE: Final = WITHOUT_PASSWORD | {Stage.RESET, Stage.FIRST}


@dataclass(frozen=True, kw_only=True)
class LoginFacts:
    """An LldapUser and its account at one moment. Gather them again after each change."""

    uid: str
    namespace: str
    policy: PasswordPolicy
    is_disabled: bool = False
    reset_value: str | None = None
    """The value of the annotation reset-password-at."""
    is_new_spec: bool = False
    is_full_pass: bool = False
    """Whether the annotation reconcile-at has a new value."""

    user: User
    has_disabled_address: bool = False
    has_declared_address: bool = True
    server_key: str | None = None

    status: PasswordStatus
    """The status as this reconcile has drafted it so far."""
    stored: PasswordStatus
    """The status that the API server has."""
    is_stored_for_account: bool = True

    secret_version: Object | None = None
    """The version of the Secret that the spec names, by the cache."""
    has_generated_secret: bool = False
    is_secret_checked: bool = True
    """Whether this process has compared a generated Secret with its settings."""
    is_proved_since_resync: bool = True
    is_locked_since_resync: bool = True

    @classmethod
    def without_object(cls, user: User) -> "LoginFacts":
        """Return the facts about an account that is to be locked out and has no LldapUser."""
        return cls(
            uid="",
            namespace="",
            policy=PasswordPolicy.IGNORE,
            is_disabled=True,
            user=user,
            status=PasswordStatus({}),
            stored=PasswordStatus({}),
        )

    def with_record(self, record: PasswordRecord) -> "LoginFacts":
        """Return the facts as they would be once lldap has this record."""
        attributes = {**self.user.attributes, PASSWORD_ATTRIBUTE: (str(record),)}
        return replace(self, user=replace(self.user, attributes=attributes))

    @property
    def sets_once(self) -> bool:
        """Return whether the operator is to set a first password, and then leave it alone."""
        return self.policy in SETTING_ONCE and not self.is_disabled

    @property
    def enforces(self) -> bool:
        """Return whether the operator is to keep the password equal to the Secret."""
        return self.policy in ENFORCING and not self.is_disabled

    @cached_property
    def record(self) -> PasswordRecord | None:
        """Return the account's password record, if it has one."""
        return read_record(self.user)

    @property
    def date(self) -> str:
        """Return lldap's date of the password, or of the account if lldap has no such dates."""
        return password_date(self.user)

    @property
    def has_dates(self) -> bool:
        """Return whether lldap says when a password was set, as it does from 0.6.3 on."""
        return self.user.password_modified_date is not None

    @property
    def is_created(self) -> bool:
        """Return whether the owner attribute says that the operator created the account."""
        mark = mark_of(self.user.attributes)
        return isinstance(mark, Mark) and mark.origin is Origin.CREATED

    @cached_property
    def stage(self) -> Stage | None:
        """Return the record's stage as far as lldap's dates and the status agree, or None."""
        user, record, status = self.user, self.record, self.status
        was_never_set = has_exact_date(user) and self.date == user.creation_date
        if was_never_set and (record is None or record.stage is Stage.MANAGED) and self.is_created:
            return Stage.NONE
        if record is None:
            return Stage.LOST if status.revoked_date == self.date else None
        if record.stage in _DESCRIBING_ONE_DATE and record.is_outdated(user):
            return Stage.OWN
        # During a rollback an earlier release sets passwords, and notes that in the status alone.
        is_noted = status.hash is not None or status.date is not None
        is_contradicted = is_noted and not record.date and not has_exact_date(user)
        if record.stage in {Stage.NONE, Stage.DUE} and is_contradicted:
            return None
        return None if record.stage is Stage.UNKNOWN else record.stage

    @property
    def is_first_password_due(self) -> bool:
        """Return whether InitialOnly or GenerateOnce has to set a password, or finish that."""
        stage, record = self.stage, self.record
        if stage in {Stage.RESET, Stage.SETTING}:
            return True
        if not self.has_dates:
            # Anybody may have set a password while this object did not ask for one.
            return stage is Stage.DUE and record is not None and record.by == self.uid
        is_generated = self.policy is PasswordPolicy.GENERATE_ONCE
        return stage in {Stage.NONE, Stage.DUE} or (stage is Stage.LOST and is_generated)

    @property
    def awaited_first_password(self) -> bool:
        """Return whether an earlier release left an account of InitialOnly without its password.

        Equal dates do not prove that, so ask only for a disabled account, which keeps no password.
        """
        return (
            self.policy is PasswordPolicy.INITIAL_ONLY
            and self.is_created
            and self.is_stored_for_account
            and self.stored.date is None
            and self.date == self.user.creation_date
        )

    @property
    def is_revoked(self) -> bool:
        """Return whether the password is the one that was set to lock the account out."""
        is_recorded = self.record is None or self.record.stage is Stage.REVOKED
        return is_recorded and self.status.revoked_date == self.date

    @property
    def is_reset_asked(self) -> bool:
        """Return whether the annotation reset-password-at has a value that is new.

        The value that an object has when it first sees its account is not new: the object may be a
        restored one, or one that adopts the account.
        """
        value, status = self.reset_value, self.status
        if not value or status.state is None or value == status.reset_at:
            return False
        return self.record is None or reset_digest(value) not in self.record.resets

    @property
    def is_proof_recent(self) -> bool:
        """Return whether lldap still has the password that was proved last."""
        if self.is_full_pass or self.status.date != self.date:
            return False
        if self.server_key not in {None, self.status.server_key}:
            return False
        return self.has_dates or self.is_proved_since_resync

    @property
    def is_secret_settled(self) -> bool:
        """Return whether the Secret is as it should be, and its password is known to work."""
        return (
            self.secret_version is not None
            and self.status.secret == self.secret_version
            and self.status.hash is not None
            and self.is_proof_recent
            and self.is_secret_checked
        )
