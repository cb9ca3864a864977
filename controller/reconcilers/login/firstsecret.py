"""Keeps the Secret of the policy GenerateOnce while its password works, and then deletes it."""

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
    """Maintains the Secret of the policy GenerateOnce while no first password needs to be set.

    It is thread-safe. The caller must hold the account's lock.
    """

    secret: SecretPasswords
    generated: GeneratedSecrets
    events: EventRecorder

    def check(self, ctx: LoginContext, facts: LoginFacts) -> Outcome | None:
        """Verify the generated Secret's password, and delete the Secret if the password fails.

        The Secret is kept if a change of lldap's private key explains the failure.
        """
        digest = None
        if self._ensure(ctx, facts):
            secret = self.secret.read(ctx)
            if self.secret.is_already_verified(ctx, secret) or self.secret.verify(ctx, secret):
                return self.secret.note_first(ctx, secret, registered=False)
            if facts.stage is not Stage.OWN and not self.secret.check_key(ctx):
                # lldap's private key has changed. Keep the Secret, because restoring the former key
                # would make its password work again.
                return None
            digest = secret.digest
        record, is_edited = decide_failed_verification(facts, digest)
        if record is not None:
            self.secret.write_record(ctx, record)
        self._delete(ctx, is_edited=is_edited)
        return None

    def keep(self, ctx: LoginContext, facts: LoginFacts) -> None:
        """Update the generated Secret without verifying its password.

        If the Secret no longer holds a password, delete it.
        """
        if not self.generated.ensure(ctx, create=False):
            self._delete(ctx, is_edited=facts.stage is Stage.FIRST)

    def try_out(self, ctx: LoginContext) -> None:
        """Send a Warning if a future password reset could not write the generated Secret."""
        try:
            self.generated.try_out(ctx)
        except ReasonedError as error:
            message = f"a reset of the password of {ctx.lldap_name} would fail: {error.message}"
            self.events.warning(ctx.resource, error.reason, message)

    def _ensure(self, ctx: LoginContext, facts: LoginFacts) -> bool:
        """Update the generated Secret, and return whether it holds a password.

        The update can fail, for example if the Secret's new name is taken. If the password has
        stopped working anyway, return False instead of raising, so that the caller still deletes
        the Secret. The error is still raised if a change of lldap's private key explains why the
        password fails.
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
