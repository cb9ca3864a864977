"""InitialOnly and GenerateOnce: the operator sets a first password, and the person then owns it.

The record in lldap goes from DUE or RESET through SETTING to FIRST. Each stage is written before
the call that follows it, so the next reconcile can go on after a crash at any point.
"""

from contextlib import suppress
from dataclasses import dataclass, replace

from controller.api import PasswordPolicy
from controller.harness import Outcome
from controller.login.facts import LoginFacts
from controller.login.record import (
    PasswordRecord,
    ResetResult,
    Stage,
    password_date,
    read_record,
)
from controller.login.resets import with_result
from controller.login.status import PasswordStatus
from controller.login.transitions import Transition, advance
from controller.reconcilers.login.generatedsecrets import GeneratedSecrets
from controller.reconcilers.login.passes import LoginPass
from controller.reconcilers.login.secretpassword import SecretPassword, SecretPasswords
from controller.reconcilers.login.sessions import Sessions
from controller.telemetry.events import EventReason, EventRecorder
from lldap import LldapError


@dataclass(frozen=True, kw_only=True)
class FirstPasswords:
    """Sets first passwords.

    It is thread-safe. The caller holds the account's lock.
    """

    secret: SecretPasswords
    generated: GeneratedSecrets
    sessions: Sessions
    events: EventRecorder

    def begin_reset(self, task: LoginPass, facts: LoginFacts) -> None:
        """Record that a new first password is to replace the present one.

        The Secret comes first, so that a reset which cannot be done leaves nothing behind.
        """
        if _is_generated(task):
            self.generated.refuse_if_foreign(task.resource)
            self.generated.revoke_password(task.resource)
            PasswordStatus(task.resource.status).forget_proof()
            self.generated.ensure(task)
        else:
            self.secret.read(task)
        record = advance(facts.record, Transition.BEGIN_RESET, date=facts.date)
        self.secret.write_record(task, with_result(record, facts, ResetResult.BEGUN))

    def set(self, task: LoginPass) -> Outcome | None:
        """Set the first password, and return what to wait for, if anything."""
        before = read_record(task.user) or PasswordRecord(Stage.DUE)
        is_resumed = before.stage is Stage.SETTING
        is_reset = Stage.RESET in {before.stage, before.was}
        if is_resumed and self._has_lost_secret(task, before):
            return self._give_up(task)
        if _is_generated(task):
            # A Secret that this object has not written may be left from a namesake, who knows it.
            is_written = is_resumed or is_reset or PasswordStatus(task.resource.status).binding
            self.generated.ensure(task, renew=not is_written)
        secret = self.secret.read(task)
        is_set = is_resumed and self.secret.prove(task, secret)
        if not is_set:
            if is_resumed and not self._may_register_again(task, before, secret):
                return self._give_up(task)
            self._register(task, before, secret, is_reset=is_reset)
        if is_reset:
            self._end_sessions(task, secret)
        return self.secret.note_first(task, secret, registered=not is_set)

    def _end_sessions(self, task: LoginPass, secret: SecretPassword) -> None:
        words = f"the password of {task.claim} was reset"
        if remaining := self.sessions.log_out(task.user, secret.value):
            self.sessions.warn(task.resource, words, remaining)
        else:
            words += (
                ", and its tokens were revoked. A browser that is logged in to lldap stays logged "
                "in: its refresh token lasts up to 30 days"
            )
        self.events.normal(task.resource, EventReason.PASSWORD_RESET, words)

    def _register(
        self, task: LoginPass, before: PasswordRecord, secret: SecretPassword, *, is_reset: bool
    ) -> None:
        date, was = password_date(task.user), Stage.RESET if is_reset else ""
        self.secret.write_record(
            task, advance(read_record(task.user), Transition.SEND_FIRST, date=date, was=was)
        )
        try:
            self.secret.register(task, secret)
        except LldapError:
            # Without dates, only now can a failed proof show that nothing was registered.
            if task.user.password_modified_date is None:
                with suppress(LldapError):
                    if not self.secret.prove(task, secret):
                        self.secret.write_record(task, before)
            raise

    def _has_lost_secret(self, task: LoginPass, record: PasswordRecord) -> bool:
        """Return whether the password may be set, and its Secret has been deleted since."""
        if _is_unchanged(task, record) or self.generated.password(task):
            return False  # A generated Secret may still have its former name.
        name = task.secret.name
        return self.secret.secrets.read(task.resource.namespace, name) is None

    def _may_register_again(
        self, task: LoginPass, record: PasswordRecord, secret: SecretPassword
    ) -> bool:
        """Return whether a failed proof shows that the account has no password of a person."""
        return _is_unchanged(task, record) or self.secret.passwords.is_misregistered(
            task.claim, secret.value
        )

    def _give_up(self, task: LoginPass) -> Outcome | None:
        """Leave the password alone: the person may have logged in and changed it meanwhile."""
        is_key_accepted = self.secret.check_key(task)
        record = advance(read_record(task.user), Transition.GIVE_UP)
        if record.result is ResetResult.BEGUN:
            record = replace(record, result=ResetResult.INTERRUPTED)
        self.secret.write_record(task, record)
        if is_key_accepted:  # Otherwise the former key may make the Secret's password work again.
            self.generated.delete(task.resource)
        self.events.warning(
            task.resource,
            EventReason.PASSWORD_NOT_SET,
            f"the operator was interrupted while it set the first password of {task.claim}, and "
            "the account may have another one by now, so it is left alone. If it needs one, run "
            + self.secret.observer.facts(task).reset_command(),
        )
        return None


def _is_generated(task: LoginPass) -> bool:
    return task.spec.password_policy is PasswordPolicy.GENERATE_ONCE


def _is_unchanged(task: LoginPass, record: PasswordRecord) -> bool:
    return task.user.password_modified_date is not None and not record.is_outdated(task.user)
