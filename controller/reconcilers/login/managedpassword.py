"""Manage and Generate: the operator keeps the password equal to the Secret."""

from dataclasses import dataclass

from controller.access.privileges import refuse_protected
from controller.api import PasswordPolicy
from controller.api.names import UndoneType
from controller.harness import Outcome
from controller.kubernetes.cache import Cache
from controller.login.facts import LoginFacts
from controller.login.record import Stage, awaits_new_password, read_record
from controller.login.status import PasswordStatus
from controller.login.transitions import Transition, advance
from controller.ownership.binned import format_time
from controller.reconcilers.login.generatedsecrets import GeneratedSecrets
from controller.reconcilers.login.passes import LoginPass
from controller.reconcilers.login.secretpassword import SecretPasswords
from controller.telemetry.events import EventReason
from controller.watching.handlers import queue_waiting_groups
from controller.watching.queues import PRIORITY_CHANGED, Queues

_AWAITING_FIRST = frozenset({Stage.NONE, Stage.DUE, Stage.RESET, Stage.SETTING, Stage.LOST})


@dataclass(frozen=True, kw_only=True)
class ManagedPasswords:
    """Carries Enforce out. It is thread-safe, and the caller holds the account's lock."""

    secret: SecretPasswords
    generated: GeneratedSecrets
    cache: Cache
    queues: Queues

    def enforce(self, task: LoginPass, facts: LoginFacts) -> Outcome | None:
        """Prove the password and set it if it differs. Return what to wait for, if anything."""
        resource = task.resource
        if facts.policy is PasswordPolicy.GENERATE:
            self.generated.ensure(task)
        secret, was_waiting = self.secret.read(task), awaits_new_password(resource, task.user)
        is_proved = self.secret.is_already_proved(task, secret) or (
            not task.created and self.secret.prove(task, secret)
        )
        if not is_proved:
            if is_drift := secret.digest == facts.status.hash:
                task.drift.differs()
            if facts.stage in _AWAITING_FIRST:
                refuse_protected(task.declarations, resource.namespace, task.user)
                self.secret.write_record(task, advance(facts.record, Transition.MANAGE))
            self.secret.register(task, secret)
            if (
                was_waiting
                and facts.policy is PasswordPolicy.GENERATE
                and facts.stage is Stage.MANAGED
            ):
                self._report_lost_secret(task)
            # After a change of lldap's key the password fails although nobody has set one.
            if is_drift and not (facts.has_dates and facts.has_date(facts.stored.date)):
                task.drift.undid(UndoneType.PASSWORD_SET)
        if was_waiting and task.user.email != task.spec.email:
            return None  # "Forgot password" still reaches the former holder, so the wait goes on.
        record = read_record(task.user)
        if was_waiting or record is not None:
            self.secret.write_proved(task, advance(record, Transition.MANAGE))
        if was_waiting:
            self._wake_waiting(task)
        return self.secret.note_proof(task, secret, registered=not is_proved)

    def _report_lost_secret(self, task: LoginPass) -> None:
        resource = task.resource
        PasswordStatus(resource.status).replaced_at = format_time(task.declarations.now)
        self.secret.publisher.events.warning(
            resource,
            EventReason.PASSWORD_REPLACED,
            f"{task.words} has a new password, because the Secret with the former one was lost. "
            "If the application keeps the password in its own settings, enter the new one from "
            f"Secret {resource.namespace}/{task.secret.name} there",
        )

    def _wake_waiting(self, task: LoginPass) -> None:
        """Queue the objects that may have waited for the new password to add the account."""
        for each in self.cache.memberships_of_user(task.claim):
            self.queues.add(each.kind, each.key, PRIORITY_CHANGED, overtake=False)
        queue_waiting_groups(self.queues, self.cache, task.declarations.mirror, task.claim)
