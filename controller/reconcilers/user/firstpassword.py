"""InitialOnly and GenerateOnce: the operator sets a first password, and the person then owns it.

The record in lldap goes from DUE or RESET through SETTING to FIRST. Each stage is written before
the call that follows it, so the next reconcile can go on after a crash at any point.
"""

import hashlib
from contextlib import suppress
from dataclasses import dataclass, replace

from controller.access.privileges import refuse_protected
from controller.api import PasswordPolicy
from controller.api.names import RESET_PASSWORD_ANNOTATION
from controller.harness import Outcome, ReasonedError
from controller.login.record import (
    PasswordRecord,
    Stage,
    has_exact_date,
    password_date,
    read_record,
)
from controller.login.status import PasswordStatus
from controller.login.verdict import (
    INVALID,
    RESET_AT,
    STATE,
    is_first_password_due,
    known_stage,
)
from controller.reconcilers.common.changes import SetPassword
from controller.reconcilers.entry.passes import UserPass
from controller.reconcilers.user.generatedsecrets import GeneratedSecrets
from controller.reconcilers.user.recordwriter import next_record
from controller.reconcilers.user.secretpassword import SecretPassword, SecretPasswords
from controller.reconcilers.user.sessions import Sessions
from controller.telemetry.events import EventReason, EventRecorder
from lldap import LldapError

REMEMBERED_RESETS = 8


def is_reset_asked(task: UserPass) -> bool:
    """Return whether the annotation reset-password-at has a value that is new.

    The value that an object has when it first sees its account is not new: the object may be a
    restored one, or one that adopts the account.
    """
    status, record = task.resource.status, read_record(task.user)
    value = task.resource.annotations.get(RESET_PASSWORD_ANNOTATION)
    if not value or STATE not in status or value == status.get(RESET_AT):
        return False
    return record is None or _digest(value) not in record.resets


@dataclass(frozen=True, kw_only=True)
class FirstPasswords:
    """Sets first passwords, and deletes a generated Secret once the person has a new password.

    It is thread-safe. The caller of `apply` holds the account's lock.
    """

    secret: SecretPasswords
    generated: GeneratedSecrets
    sessions: Sessions
    events: EventRecorder

    def plan(self, task: UserPass) -> list[SetPassword]:
        """Return what has to be done. Raises ProtectedAccount if it may not be done."""
        words = "make a first password and its Secret"
        if not _is_generated(task):
            words = "set the first password from the Secret"
        if is_reset_asked(task):
            words = f"reset the password: {words}, and end the sessions"
        elif not (task.created or is_first_password_due(task.resource, task.user)):
            return [SetPassword("")] if self._is_check_due(task) else []
        refuse_protected(task.declarations, task.resource.namespace, task.user)
        return [SetPassword(words)]

    def apply(self, task: UserPass) -> Outcome | None:
        """Do what `plan` names, and return what to wait for, if anything."""
        if is_reset_asked(task):
            self._begin_reset(task)
        if is_first_password_due(task.resource, task.user):
            return self._set(task)
        return self._check_generated(task) if self._is_check_due(task) else None

    # --- setting it --------------------------------------------------------------------------

    def _begin_reset(self, task: UserPass) -> None:
        resource = task.resource
        if _is_generated(task):
            self.generated.revoke_password(resource)
        else:
            self.secret.read(task)  # Without a Secret the request stays one that can be withdrawn.
        record = next_record(task.user, Stage.RESET, date=password_date(task.user))
        values = (resource.status.get(RESET_AT), resource.annotations[RESET_PASSWORD_ANNOTATION])
        resets = dict.fromkeys([*record.resets, *map(_digest, filter(None, values))])
        self.secret.write_record(task, replace(record, resets=(*resets,)[-REMEMBERED_RESETS:]))

    def _set(self, task: UserPass) -> Outcome | None:
        before = read_record(task.user) or PasswordRecord(Stage.DUE)
        is_resumed = before.stage is Stage.SETTING
        is_reset = Stage.RESET in {before.stage, before.was}
        if is_resumed and self._has_lost_secret(task, before):
            return self._give_up(task, before)
        if _is_generated(task):
            self.generated.ensure(task)
        secret = self.secret.read(task)
        is_set = is_resumed and self.secret.prove(task, secret)
        if not is_set:
            if is_resumed and not self._may_register_again(task, before, secret):
                return self._give_up(task, before)
            self._register(task, before, secret, is_reset=is_reset)
        if is_reset:
            self.sessions.log_out(task.user, secret.value)
            words = f"the password of {task.claim} was reset, and its sessions in lldap were ended"
            self.events.normal(task.resource, EventReason.PASSWORD_RESET, words)
        return self._note_first(task, secret, registered=not is_set)

    def _register(
        self, task: UserPass, before: PasswordRecord, secret: SecretPassword, *, is_reset: bool
    ) -> None:
        date, was = password_date(task.user), Stage.RESET if is_reset else ""
        self.secret.write_record(task, next_record(task.user, Stage.SETTING, date=date, was=was))
        try:
            self.secret.register(task, secret)
        except LldapError:
            # Without dates, only now can a failed proof show that nothing was registered.
            if task.user.password_modified_date is None:
                with suppress(LldapError):
                    if not self.secret.prove(task, secret):
                        self.secret.write_record(task, before)
            raise

    def _has_lost_secret(self, task: UserPass, record: PasswordRecord) -> bool:
        """Return whether the password may be set, and its Secret has been deleted since."""
        if _is_unchanged(task, record):
            return False
        name = task.secret.name
        return self.secret.secrets.read(task.resource.namespace, name) is None

    def _may_register_again(
        self, task: UserPass, record: PasswordRecord, secret: SecretPassword
    ) -> bool:
        """Return whether a failed proof shows that the account has no password of a person."""
        return _is_unchanged(task, record) or self.secret.passwords.is_misregistered(
            task.claim, secret.value
        )

    def _give_up(self, task: UserPass, record: PasswordRecord) -> Outcome | None:
        """Leave the password alone: the person may have logged in and changed it meanwhile."""
        self.secret.write_record(task, replace(record, stage=Stage.UNKNOWN, date="", was=""))
        self.generated.delete(task.resource)
        self.events.warning(
            task.resource,
            EventReason.PASSWORD_NOT_SET,
            f"the operator was interrupted while it set the first password of {task.claim}, and "
            "the account may have another one by now, so it is left alone. If it needs one, give "
            f"the annotation {RESET_PASSWORD_ANNOTATION} a new value",
        )
        return None

    def _note_first(
        self, task: UserPass, secret: SecretPassword, *, registered: bool
    ) -> Outcome | None:
        record = next_record(task.user, Stage.FIRST, date=password_date(task.user))
        self.secret.write_record(task, replace(record, by=task.resource.uid))
        if _is_generated(task):
            return self.secret.note_proof(task, secret, registered=registered)
        self.secret.note_key(task)
        PasswordStatus(task.resource.status).date = password_date(task.user)
        return None

    # --- while a generated first password is in use ------------------------------------------

    def _is_check_due(self, task: UserPass) -> bool:
        if not _is_generated(task) or not self.generated.may_exist(task.resource):
            return False
        stage = known_stage(task.resource.status, task.user)
        if INVALID in task.resource.status:
            # A proof would fail because of lldap's key, so only the date can tell of a change.
            return stage is Stage.OWN
        is_first = stage is Stage.FIRST
        return not (is_first and self.secret.is_up_to_date(task) and self.generated.settled(task))

    def _check_generated(self, task: UserPass) -> Outcome | None:
        """Keep the Secret as long as its password works, and delete it then."""
        status = PasswordStatus(task.resource.status)
        if self._keep_secret(task):
            secret = self.secret.read(task)
            if self.secret.is_already_proved(task, secret) or self.secret.prove(task, secret):
                return self._note_first(task, secret, registered=False)
            # The proof also fails if somebody has edited the Secret. An exact date tells by itself.
            is_edited = status.hash not in {None, secret.digest}
            if not (is_edited or has_exact_date(task.user)):
                self.secret.write_record(task, next_record(task.user, Stage.OWN))
        self.generated.delete(task.resource)
        status.forget_proof()
        status.binding = None
        return None

    def _keep_secret(self, task: UserPass) -> bool:
        """Bring the Secret up to date, and return whether it has a password.

        A Secret that cannot get its new name goes all the same once its password does not work.
        """
        try:
            return self.generated.ensure(task, create=False)
        except ReasonedError:
            former = self.generated.former_password(task)
            if former is None or self.secret.works(task, former):
                raise
            return False


def _is_generated(task: UserPass) -> bool:
    return task.spec.password_policy is PasswordPolicy.GENERATE_ONCE


def _is_unchanged(task: UserPass, record: PasswordRecord) -> bool:
    return task.user.password_modified_date is not None and not record.is_outdated(task.user)


def _digest(value: str) -> str:
    return hashlib.sha256(value.encode()).hexdigest()[:12]
