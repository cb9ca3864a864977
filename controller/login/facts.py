"""All that the decisions about an account's password and lock-out rest on."""

from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from controller.api import PasswordPolicy
from controller.api.commands import user_command
from controller.api.names import DEFAULT_INSTANCE, PASSWORD_ATTRIBUTE
from controller.harness import Object
from controller.login.record import (
    ENFORCING,
    SETTING_ONCE,
    PasswordRecord,
    ResetResult,
    Stage,
    has_exact_date,
    is_same_date,
    password_date,
    read_record,
    reset_digest,
)
from controller.login.status import PasswordStatus, as_word
from controller.ownership.ownerattribute import Origin, OwnerAttribute, parse_owner
from lldap import User

WITHOUT_PASSWORD: Final = frozenset({Stage.NONE, Stage.DUE, Stage.LOST})
DESCRIBING_ONE_DATE: Final = WITHOUT_PASSWORD | {Stage.RESET, Stage.FIRST}


@dataclass(frozen=True, kw_only=True)
class LoginFacts:
    """An LldapUser and its account at one moment. Gather them again after each change."""

    uid: str
    namespace: str
    instance: str = DEFAULT_INSTANCE
    policy: PasswordPolicy
    is_disabled: bool = False
    disabled_by: str = ""
    """What the record's word of that name has to say."""
    reset_value: str | None = None
    """The value of the annotation reset-password-at."""
    is_new_spec: bool = False
    """Whether no reconcile has acted on this generation of the object."""
    is_full_reconcile: bool = False
    """Whether the annotation reconcile-at has a new value."""
    now: int = 0
    """The operator's clock, in Unix time."""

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
    is_secret_renamed: bool = False
    """Whether the status names another generated Secret than the spec does."""
    is_secret_foreign: bool = False
    """Whether the spec names a Secret that was not generated for this account."""
    is_secret_checked: bool = True
    """Whether this process has compared a generated Secret with its settings."""
    is_verified_since_resync: bool = True
    is_locked_since_resync: bool = True

    @classmethod
    def without_object(cls, user: User) -> "LoginFacts":
        """Return the facts about an account that is to be locked out and has no LldapUser."""
        record = read_record(user)
        return cls(
            uid="",
            namespace="",
            policy=PasswordPolicy.IGNORE,
            is_disabled=True,
            disabled_by=record.disabled_by if record else "",
            user=user,
            status=PasswordStatus({}),
            stored=PasswordStatus({}),
        )

    def with_record(self, record: PasswordRecord) -> "LoginFacts":
        """Return the facts as they would be once lldap has this record."""
        attributes = {
            **self.user.attributes,
            PASSWORD_ATTRIBUTE: (str(record.for_account(self.user)),),
        }
        return replace(self, user=replace(self.user, attributes=attributes))

    def reset_command(self) -> str:
        """Return the command that gives the account a new first password."""
        return user_command("reset-password", self.user.id, self.namespace, self.instance)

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
    def implied_record(self) -> PasswordRecord:
        """Return the record, or one that says what is known of an account without a record."""
        if self.record is not None:
            return self.record
        if self.is_revoked and self.has_disabled_address:
            was = Stage.DUE if self.awaited_first_password else ""
            return PasswordRecord(Stage.REVOKED, date=self.date, was=was)
        if self.stage is not None:
            return PasswordRecord(self.stage, date=self.date)
        was_set = self.is_created and self.date != self.user.creation_date
        return PasswordRecord(Stage.UNKNOWN, was=Stage.FIRST if was_set else "")

    @property
    def key(self) -> str | None:
        """Return the fingerprint of the key that the password belongs to, if that is known."""
        return (self.record and self.record.key) or as_word(self.status.server_key)

    @property
    def invalid_date(self) -> str | None:
        """Return the date of a password that a change of lldap's key has made useless."""
        if self.record is not None and self.record.key:
            return self.record.invalid or None
        return as_word(self.status.invalid_date)

    @cached_property
    def date(self) -> str:
        """Return lldap's date of the password, or of the account if lldap has no such dates."""
        return password_date(self.user)

    def has_date(self, noted: str | None) -> bool:
        """Return whether the password still has a date that the record or the status has noted."""
        return is_same_date(noted, self.date)

    @cached_property
    def has_dates(self) -> bool:
        """Return whether lldap says when a password was set, as it does from 0.6.3 on."""
        return self.user.password_modified_date is not None

    @property
    def have_dates_appeared(self) -> bool:
        """Return whether the record is from before an upgrade of lldap to 0.6.3."""
        record, created = self.record, self.user.creation_date
        if record is None or not self.has_dates:
            return False
        # Release 0.3.0 does not say so, but no password has the very date of its account.
        is_evident = record.stage is Stage.FIRST and record.date == created and "." in created
        return record.is_undated or is_evident

    @property
    def is_created(self) -> bool:
        """Return whether the owner attribute says that the operator created the account."""
        owner_attr = parse_owner(self.user.attributes)
        return isinstance(owner_attr, OwnerAttribute) and owner_attr.origin is Origin.CREATED

    @cached_property
    def stage(self) -> Stage | None:
        """Return the record's stage as far as lldap's dates and the status agree, or None."""
        user, record, status = self.user, self.record, self.status
        was_never_set = has_exact_date(user) and self.date == user.creation_date
        if was_never_set and (record is None or record.stage is Stage.MANAGED) and self.is_created:
            return Stage.NONE
        if record is None:
            return Stage.LOST if self.has_date(status.revoked_date) else None
        if record.stage in DESCRIBING_ONE_DATE and record.is_outdated(user):
            return None if self.have_dates_appeared else Stage.OWN
        # During a rollback an earlier release sets passwords, and notes that in the status alone.
        is_of_other_password = self.has_dates and not self.has_date(status.date or self.date)
        is_noted = (status.hash is not None or status.date is not None) and not is_of_other_password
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
        return is_recorded and self.has_date(self.status.revoked_date)

    @property
    def is_reset_requested(self) -> bool:
        """Return whether the annotation reset-password-at has a value that is new.

        The value that an object has when it first sees its account is not new: the object may be a
        restored one, or one that adopts the account. And an account that is known to have no
        password needs no reset: its first password answers the value.
        """
        value, status = self.reset_value, self.status
        if not value or status.state is None or value == status.reset_at:
            return False
        if self.has_dates and self.stage in {Stage.NONE, Stage.DUE}:
            return False
        return reset_digest(value) != self.observed_reset and not self.has_recorded_reset

    @property
    def observed_reset(self) -> str | None:
        """Return the digest of the last value that the object has answered."""
        status = self.status  # Release 0.3.0 keeps that value in passwordResetAt.
        return status.observed_reset or (status.reset_at and reset_digest(status.reset_at))

    @property
    def has_recorded_reset(self) -> bool:
        """Return whether the record has the annotation's value."""
        value, record = self.reset_value, self.record
        return bool(value and record and reset_digest(value) in record.resets)

    @property
    def is_reset_newest(self) -> bool:
        """Return whether the annotation's value is the last one that the record has."""
        value, record = self.reset_value, self.record
        return bool(value and record and record.resets[-1:] == (reset_digest(value),))

    @property
    def reset_result(self) -> ResetResult | None:
        """Return what the record says of the annotation's value."""
        return self.record.result if self.record and self.is_reset_newest else None

    @property
    def is_reset_undone(self) -> bool:
        """Return whether the status knows of a reset that the record no longer has."""
        done = self.status.done_reset
        return done is not None and not (self.record and done in self.record.resets)

    @property
    def is_recently_verified(self) -> bool:
        """Return whether lldap still has the password that was proved last."""
        if self.is_full_reconcile or not self.has_date(self.status.date):
            return False
        if self.server_key not in {None, self.status.server_key}:
            return False
        return self.has_dates or self.is_verified_since_resync

    @property
    def is_secret_settled(self) -> bool:
        """Return whether the Secret is as it should be, and its password is known to work."""
        return (
            self.secret_version is not None
            and self.status.secret == self.secret_version
            and self.status.hash is not None
            and self.is_recently_verified
            and self.is_secret_checked
        )
