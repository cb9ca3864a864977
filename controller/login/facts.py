"""Defines LoginFacts, the input of the decisions about an account's password and lock-out."""

from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from controller.api import PasswordPolicy
from controller.api.commands import reset_command
from controller.api.names import PASSWORD_ATTRIBUTE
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
from controller.ownership.ownerattribute import OwnerAttribute, OwnerOrigin, parse_owner
from lldap import User

WITHOUT_PASSWORD: Final = frozenset({Stage.NONE, Stage.DUE, Stage.LOST})
"""The stages of the password record in which an enabled account has no usable password."""
DESCRIBING_ONE_DATE: Final = WITHOUT_PASSWORD | {Stage.RESET, Stage.FIRST}
"""The recorded stages that `LoginFacts.stage` discards if lldap reports another password date."""


@dataclass(frozen=True, kw_only=True)
class LoginFacts:
    """A snapshot of an LldapUser, its lldap account and its Secret.

    Gather the facts again after each change to the account, the Secret or the status.
    """

    uid: str
    namespace: str
    name: str = ""
    policy: PasswordPolicy
    is_disabled: bool = False
    disabled_by: str = ""
    """The uid of the LldapUser to record as the cause of the lock-out, or empty to record none."""
    reset_value: str | None = None
    """The value of the annotation reset-password-at, or None if the LldapUser lacks it."""
    is_new_spec: bool = False
    """Whether the LldapUser's metadata.generation counts as not reconciled, as after a dry run."""
    is_full_reconcile: bool = False
    """Whether the annotation reconcile-at has a new value."""
    now: int = 0
    """The current time on the operator's clock, in Unix seconds."""

    user: User
    has_disabled_address: bool = False
    has_declared_address: bool = True
    server_key: str | None = None

    status: PasswordStatus
    """The password fields of the status, including this reconcile's unsaved changes."""
    stored: PasswordStatus
    """The password fields of the status as it was last received from the API server."""
    is_stored_for_account: bool = True

    secret_version: Object | None = None
    """The uid and resourceVersion of the password's Secret in the informer cache.

    None means that the cache has no such Secret, or that the policy is Ignore.
    """
    has_generated_secret: bool = False
    is_secret_renamed: bool = False
    """Whether the policy generates a Secret that the status does not list under the spec's name."""
    is_secret_foreign: bool = False
    """Whether the spec names an existing Secret that was not generated for this account.

    It is false if the policy generates no Secret, or if the Secret is a generated one that is tied
    to no account.
    """
    is_secret_checked: bool = True
    """Whether the generated Secret was compared with the settings since the operator started.

    It is also true if the policy generates no Secret.
    """
    is_verified_since_resync: bool = True
    is_locked_since_resync: bool = True

    @classmethod
    def without_object(cls, user: User) -> "LoginFacts":
        """Return the facts for locking an account out, using only the account's state in lldap.

        For example, an account in the recycle bin has no LldapUser to supply the other facts.
        """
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
        """Return a copy of the facts in which the account has the given password record."""
        attributes = {
            **self.user.attributes,
            PASSWORD_ATTRIBUTE: (str(record.for_account(self.user)),),
        }
        return replace(self, user=replace(self.user, attributes=attributes))

    def reset_command(self) -> str:
        """Return the command that gives the account a new first password."""
        return reset_command(self.namespace, self.name)

    @property
    def sets_once(self) -> bool:
        """Whether the account is enabled and its policy sets only a first password."""
        return self.policy in SETTING_ONCE and not self.is_disabled

    @property
    def enforces(self) -> bool:
        """Whether the account is enabled and its policy keeps the password equal to the Secret."""
        return self.policy in ENFORCING and not self.is_disabled

    @cached_property
    def record(self) -> PasswordRecord | None:
        """The account's password record, or None if it has no readable record."""
        return read_record(self.user)

    @property
    def implied_record(self) -> PasswordRecord:
        """The account's password record or, if it has none, a record inferred from other facts."""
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
        """The fingerprint of the lldap private key that the password needs, or None if unknown."""
        return (self.record and self.record.key) or as_word(self.status.server_key)

    @property
    def invalid_date(self) -> str | None:
        """The date of the password that stopped working because lldap's private key changed.

        None means that no such key change has been recorded.
        """
        if self.record is not None and self.record.key:
            return self.record.invalid or None
        return as_word(self.status.invalid_date)

    @cached_property
    def date(self) -> str:
        """The time of the last password change.

        lldap before 0.6.3 does not report that time, so the account's creation time is used there.
        """
        return password_date(self.user)

    def has_date(self, noted: str | None) -> bool:
        """Return whether the time of the last password change still equals the `noted` time."""
        return is_same_date(noted, self.date)

    @cached_property
    def has_dates(self) -> bool:
        """Whether lldap reports when a password was set, which it does from 0.6.3 on."""
        return self.user.password_modified_date is not None

    @property
    def have_dates_appeared(self) -> bool:
        """Whether the password record shows that it predates lldap's upgrade to 0.6.3 or later."""
        record = self.record
        created = self.user.creation_date
        if record is None or not self.has_dates:
            return False
        # Operator release 0.3.0 did not write `is_undated`. If lldap reported no password dates,
        # that release recorded the account's creation time instead. A password that was really set
        # never has exactly that time, to a fraction of a second.
        is_evident = record.stage is Stage.FIRST and record.date == created and "." in created
        return record.is_undated or is_evident

    @property
    def is_created(self) -> bool:
        """Whether the owner attribute says that the operator created the account."""
        owner_attr = parse_owner(self.user.attributes)
        return isinstance(owner_attr, OwnerAttribute) and owner_attr.origin is OwnerOrigin.CREATED

    @cached_property
    def stage(self) -> Stage | None:
        """The stage of the password record, corrected by lldap's password date and the status.

        For example, a recorded FIRST becomes OWN if lldap shows that the password was changed
        afterwards. None means that the stage is unknown.
        """
        user = self.user
        record = self.record
        status = self.status
        was_never_set = has_exact_date(user) and self.date == user.creation_date
        if was_never_set and (record is None or record.stage is Stage.MANAGED) and self.is_created:
            return Stage.NONE
        if record is None:
            return Stage.LOST if self.has_date(status.revoked_date) else None
        if record.stage in DESCRIBING_ONE_DATE and record.is_outdated(user):
            return None if self.have_dates_appeared else Stage.OWN
        # If the operator was rolled back, the older release may have set a password and noted that
        # only in the status. A password record that says "no password" is then wrong.
        is_of_other_password = self.has_dates and not self.has_date(status.date or self.date)
        is_noted = (status.hash is not None or status.date is not None) and not is_of_other_password
        is_contradicted = is_noted and not record.date and not has_exact_date(user)
        if record.stage in {Stage.NONE, Stage.DUE} and is_contradicted:
            return None
        return None if record.stage is Stage.UNKNOWN else record.stage

    @property
    def is_first_password_due(self) -> bool:
        """Whether InitialOnly or GenerateOnce must set a first password, or finish setting it.

        It can also be true under other policies, so check `sets_once` as well.
        """
        stage = self.stage
        record = self.record
        if stage in {Stage.RESET, Stage.SETTING}:
            return True
        if not self.has_dates:
            # lldap before 0.6.3 does not show whether a person has set a password. So set a first
            # password only if this same LldapUser recorded that it is due.
            return stage is Stage.DUE and record is not None and record.by == self.uid
        is_generated = self.policy is PasswordPolicy.GENERATE_ONCE
        return stage in {Stage.NONE, Stage.DUE} or (stage is Stage.LOST and is_generated)

    @property
    def awaited_first_password(self) -> bool:
        """Whether an earlier operator release seems not to have set the InitialOnly password.

        A password date that equals the creation date does not guarantee that. So use this property
        only for a locked-out account, whose password is replaced in any case.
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
        """Whether the status shows a confirmed lock-out, and lldap shows no password change since.

        It is false if the password record has a stage other than REVOKED.
        """
        is_recorded = self.record is None or self.record.stage is Stage.REVOKED
        return is_recorded and self.has_date(self.status.revoked_date)

    @property
    def is_reset_requested(self) -> bool:
        """Whether the annotation reset-password-at has a new value that requests a reset.

        A value does not count as new if the LldapUser already had it when it first found its
        account, because the LldapUser may have been restored from a backup or may be adopting the
        account. No reset is needed either if lldap's password date confirms the stage NONE or DUE,
        because the account's first password then counts as the reset.
        """
        value = self.reset_value
        status = self.status
        if not value or status.state is None or value == status.reset_at:
            return False
        if self.has_dates and self.stage in {Stage.NONE, Stage.DUE}:
            return False
        return reset_digest(value) != self.observed_reset and not self.has_recorded_reset

    @property
    def observed_reset(self) -> str | None:
        """The digest of the last reset-password-at value that the status shows as handled."""
        # Release 0.3.0 stored the last handled value in status.passwordResetAt instead.
        status = self.status
        return status.observed_reset or (status.reset_at and reset_digest(status.reset_at))

    @property
    def has_recorded_reset(self) -> bool:
        """Whether the password record lists the current value of reset-password-at."""
        value = self.reset_value
        record = self.record
        return bool(value and record and reset_digest(value) in record.resets)

    @property
    def is_reset_newest(self) -> bool:
        """Whether the current value of reset-password-at is the newest in the password record."""
        value = self.reset_value
        record = self.record
        return bool(value and record and record.resets[-1:] == (reset_digest(value),))

    @property
    def reset_result(self) -> ResetResult | None:
        """The recorded result of the current reset-password-at value, or None if there is none."""
        return self.record.result if self.record and self.is_reset_newest else None

    @property
    def is_reset_undone(self) -> bool:
        """Whether the status shows a completed reset that is missing from the password record.

        For example, lldap's database was restored from a backup that is older than the reset.
        """
        done = self.status.done_reset
        return done is not None and not (self.record and done in self.record.resets)

    @property
    def is_recently_verified(self) -> bool:
        """Whether a verification that the status shows still holds and need not be repeated.

        The caller must check that the status shows one, and that it is of the Secret's password.
        """
        if self.is_full_reconcile or not self.has_date(self.status.date):
            return False
        if self.server_key not in {None, self.status.server_key}:
            return False
        return self.has_dates or self.is_verified_since_resync

    @property
    def is_secret_settled(self) -> bool:
        """Whether the Secret is up to date and its password is known to work."""
        return (
            self.secret_version is not None
            and self.status.secret == self.secret_version
            and self.status.hash is not None
            and self.is_recently_verified
            and self.is_secret_checked
        )
