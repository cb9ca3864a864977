"""Takes access away for an LldapUser whose spec is invalid.

An object can break a rule of a CRD that is newer than the object. Its groups, `spec.disabled` and
`spec.expiresAt` are read from the raw spec, so that such a mistake cannot keep a leaver's access.
"""

from collections.abc import Callable
from dataclasses import dataclass

from controller.access.cacheview import CacheView
from controller.api import PasswordPolicy, UserSpec
from controller.harness import Resource
from controller.login.status import PasswordStatus
from controller.login.verdict import password_state
from controller.ownership.entries import lldap_name_of
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.locks import user_lock
from controller.reconcilers.common.telemetry import Telemetry
from controller.reconcilers.entry.attributes import DesiredAttributes
from controller.reconcilers.entry.context import UserContext
from controller.reconcilers.login.logins import Logins
from controller.reconcilers.membership.writer import MembershipWriter
from controller.watching.queues import Queues


@dataclass(frozen=True, kw_only=True)
class InvalidSpecs:
    """Runs the steps of a reconcile that need no valid spec. It is thread-safe."""

    cache_view: Callable[[], CacheView]
    directory: LiveDirectory
    members: MembershipWriter
    logins: Logins
    queues: Queues
    telemetry: Telemetry

    def converge(self, resource: Resource) -> None:
        """Update the groups of the LldapUser's account, and lock the account out if that is due.

        Nothing happens if the LldapUser owns no account.

        An LldapUser can own the operator's account if LLDAP_ADMIN_USERNAME was changed to its
        username. That account is never locked out, because the operator would lose its login.
        """
        view = self.cache_view()
        if not view.ownership.entries(resource):
            return
        failures = Failures()
        with failures.deferred():
            self.members.converge(view.of(resource), lldap_name_of(resource), None)
        if lldap_name_of(resource) != view.settings.own_user:
            with failures.deferred():
                self._lock_out(self._context(view, resource))
        failures.raise_first()

    def _lock_out(self, ctx: UserContext) -> None:
        resource = ctx.resource
        if ctx.observed is None or not self.logins.plan_lock_out(ctx):
            return
        with self.directory.writing(resource, [user_lock(ctx.lldap_name)]):
            ctx.observe(self.directory.read_user(ctx.lldap_name))
            is_ours = ctx.cache_view.ownership.is_ours(resource, ctx.observed_user)
            if not is_ours or not (changes := self.logins.plan_lock_out(ctx)):
                return
            if (waiting := self.logins.apply_lock_out(ctx, changes)) and waiting.requeue_after:
                self.queues.set_timer(resource, waiting.requeue_after)
        state = password_state(self.logins.observer.facts(ctx))
        PasswordStatus(resource.status).state = state.value

    def _context(self, view: CacheView, resource: Resource) -> UserContext:
        """Return a context whose spec asks for nothing, which is enough for a lock-out."""
        name = lldap_name_of(resource)
        spec = UserSpec(
            username=name,
            email=str(resource.spec.get("email")),
            display_name=None,
            first_name=None,
            last_name=None,
            attributes={},
            password_policy=PasswordPolicy.IGNORE,
            password_secret=None,
            deletion_policy=None,
        )
        return UserContext(
            resource=resource,
            spec=spec,
            lldap_name=name,
            label=f"user {name}",
            desired=DesiredAttributes(),
            drift=self.telemetry.drift(resource),
            cache_view=view.of(resource),
            observed=view.mirror.user(name),
        )
