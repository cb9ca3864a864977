"""GenerateOnce: keeps the Secret as long as its first password works, and deletes it then."""

from dataclasses import dataclass

from controller.harness import Outcome, ReasonedError
from controller.login.facts import LoginFacts
from controller.login.failedverification import decide_failed_verification
from controller.login.record import Stage
from controller.login.status import PasswordStatus
from controller.reconcilers.login.context import LoginContext
from controller.reconcilers.login.generatedsecrets import GeneratedSecrets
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

    def check(self, ctx: LoginContext, facts: LoginFacts) -> Outcome | None:
        """Prove the Secret's password, and delete the Secret if that fails."""
        digest = None
        if self._ensure(ctx, facts):
            secret = self.secret.read(ctx)
            if self.secret.is_already_verified(ctx, secret) or self.secret.verify(ctx, secret):
                return self.secret.note_first(ctx, secret, registered=False)
            if facts.stage is not Stage.OWN and not self.secret.check_key(ctx):
                return None  # The former key would make the password work again.
            digest = secret.digest
        record, is_edited = decide_failed_verification(facts, digest)
        if record is not None:
            self.secret.write_record(ctx, record)
        self._delete(ctx, is_edited=is_edited)
        return None

    def keep(self, ctx: LoginContext, facts: LoginFacts) -> None:
        """Bring the Secret up to date without a proof."""
        if not self.generated.ensure(ctx, create=False):
            self._delete(ctx, is_edited=facts.stage is Stage.FIRST)

    def try_out(self, ctx: LoginContext) -> None:
        """Send a Warning if a reset could not write its Secret."""
        try:
            self.generated.try_out(ctx)
        except ReasonedError as error:
            message = f"a reset of the password of {ctx.lldap_name} would fail: {error.message}"
            self.events.warning(ctx.resource, error.reason, message)

    def _ensure(self, ctx: LoginContext, facts: LoginFacts) -> bool:
        """Bring the Secret up to date, and return whether it has a password.

        A Secret that cannot get its new name goes all the same once its password does not work.
        """
        try:
            return self.generated.ensure(ctx, create=False)
        except ReasonedError:
            former = self.generated.password(ctx)
            if former is None or self.secret.works(ctx, former):
                raise
            if facts.stage is not Stage.OWN and not self.secret.check_key(ctx):
                raise
            return False

    def _delete(self, ctx: LoginContext, *, is_edited: bool) -> None:
        for name in self.generated.names(ctx.resource) if is_edited else ():
            self.events.warning(
                ctx.resource,
                EventReason.SECRET_EDITED,
                f"Secret {ctx.resource.namespace}/{name} is deleted, because it no longer holds "
                f"the password of {ctx.lldap_name}. With GenerateOnce an edit of the Secret sets "
                "no password, and the former one may still work. For a new one, run "
                + self.secret.observer.facts(ctx).reset_command(),
            )
        self.generated.delete(ctx.resource)
        status = PasswordStatus(ctx.resource.status)
        status.forget_verification()
        status.binding = None
