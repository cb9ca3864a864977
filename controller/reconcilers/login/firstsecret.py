"""GenerateOnce: keeps the Secret as long as its first password works, and deletes it then."""

from dataclasses import dataclass

from controller.harness import Outcome, ReasonedError
from controller.login.facts import LoginFacts
from controller.login.failedproof import decide_failed_proof
from controller.login.record import Stage
from controller.login.status import PasswordStatus
from controller.reconcilers.login.generatedsecrets import GeneratedSecrets
from controller.reconcilers.login.passes import LoginPass
from controller.reconcilers.login.secretpassword import SecretPasswords
from controller.telemetry.events import EventReason, EventRecorder


@dataclass(frozen=True, kw_only=True)
class FirstSecrets:
    """Looks after the Secret while no first password is due.

    It is thread-safe. The caller holds the account's lock.
    """

    secret: SecretPasswords
    generated: GeneratedSecrets
    events: EventRecorder

    def check(self, task: LoginPass, facts: LoginFacts) -> Outcome | None:
        """Prove the Secret's password, and delete the Secret if that fails."""
        digest = None
        if self._ensure(task, facts):
            secret = self.secret.read(task)
            if self.secret.is_already_proved(task, secret) or self.secret.prove(task, secret):
                return self.secret.note_first(task, secret, registered=False)
            if facts.stage is not Stage.OWN and not self.secret.check_key(task):
                return None  # The former key would make the password work again.
            digest = secret.digest
        record, is_edited = decide_failed_proof(facts, digest)
        if record is not None:
            self.secret.write_record(task, record)
        self._delete(task, is_edited=is_edited)
        return None

    def keep(self, task: LoginPass, facts: LoginFacts) -> None:
        """Bring the Secret up to date without a proof."""
        if not self.generated.ensure(task, create=False):
            self._delete(task, is_edited=facts.stage is Stage.FIRST)

    def try_out(self, task: LoginPass) -> None:
        """Send a Warning if a reset could not write its Secret."""
        try:
            self.generated.try_out(task)
        except ReasonedError as error:
            words = f"a reset of the password of {task.claim} would fail: {error.message}"
            self.events.warning(task.resource, error.reason, words)

    def _ensure(self, task: LoginPass, facts: LoginFacts) -> bool:
        """Bring the Secret up to date, and return whether it has a password.

        A Secret that cannot get its new name goes all the same once its password does not work.
        """
        try:
            return self.generated.ensure(task, create=False)
        except ReasonedError:
            former = self.generated.password(task)
            if former is None or self.secret.works(task, former):
                raise
            if facts.stage is not Stage.OWN and not self.secret.check_key(task):
                raise
            return False

    def _delete(self, task: LoginPass, *, is_edited: bool) -> None:
        for name in self.generated.names(task.resource) if is_edited else ():
            self.events.warning(
                task.resource,
                EventReason.SECRET_EDITED,
                f"Secret {task.resource.namespace}/{name} is deleted, because it no longer holds "
                f"the password of {task.claim}. With GenerateOnce an edit of the Secret sets no "
                "password, and the former one may still work. For a new one, run "
                + self.secret.observer.facts(task).reset_command(),
            )
        self.generated.delete(task.resource)
        status = PasswordStatus(task.resource.status)
        status.forget_proof()
        status.binding = None
