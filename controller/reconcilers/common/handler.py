"""The one path by which users, groups, memberships and attribute schemas are deleted.

The harness has already asked about a pause and a dry run. This path asks about an uninstall, and
decides whether a deletion waits while lldap is down. Each kind says only what it changes in lldap.
"""

import enum
import logging
from dataclasses import dataclass
from typing import Protocol

from controller.api import Kind
from controller.api.commands import command_line
from controller.api.reasons import Reason
from controller.configuration.config import CredentialsError
from controller.dispatch.errors import closes_gate, explain_probe
from controller.dispatch.uninstall import UninstallGuard
from controller.harness import UNTIL_WOKEN, Outcome, ReasonedError, Resource, fail
from controller.kubernetes.resource import instance_of
from controller.reconcilers.common.backoff import report_back_off
from controller.reconcilers.common.changes import Change, describe_changes
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.telemetry import Telemetry
from controller.watching.queues import Queues
from lldap import LldapError

_LOG = logging.getLogger("controller.reconcilers.common.handler")


class Effect(enum.Enum):
    """What the deletion of an object changes in lldap, as far as the caches show."""

    NONE = enum.auto()
    BOOKKEEPING = enum.auto()  # Only the operator's own attributes change. That does not wait.
    ACCESS = enum.auto()  # Something is deleted, or access changes. That waits for lldap.


class KindDeletion(Protocol):
    """Says what the deletion of an object of one kind does in lldap."""

    def deletion_effect(self, resource: Resource) -> Effect:
        """Classify the deletion without any call, even if lldap has never been read."""

    def plan_deletion(self, resource: Resource) -> list[Change]:
        """List what `finalize` would change, and write nothing. A dry run shows the list."""

    def finalize(self, resource: Resource) -> None:
        """Change lldap as the deletion policy says. An error keeps the finalizer."""

    def release(self, resource: Resource) -> None:
        """Give up ownership, and delete nothing and change nobody's access."""

    def warn_of_remaining_access(self, resource: Resource) -> None:
        """Send a Warning if access outlives the object in a way that people may not expect."""


class KindReconciler(Protocol):
    """Says what a reconcile of a living object of one kind does in lldap."""

    @property
    def kind(self) -> Kind:
        """Return the kind of its objects."""

    def converge(self, resource: Resource, client: object, /) -> Outcome:
        """Make lldap match the spec."""

    def plan(self, resource: Resource, client: object, /) -> list[str]:
        """Describe what `converge` would change."""


@dataclass(frozen=True)
class FinalizingHandler:
    """Joins the reconciler and the deletion of one kind into a handler for the harness.

    It is thread-safe as long as only one thread at a time works on an object.
    """

    reconciler: KindReconciler
    deletion: KindDeletion
    guard: UninstallGuard
    directory: LiveDirectory
    queues: Queues
    telemetry: Telemetry

    @property
    def finalizer(self) -> str:
        """Return the name of the kind's finalizer."""
        return self.reconciler.kind.finalizer

    def migrate(self, resource: Resource) -> None:
        """Update what an older release stored in Kubernetes, if the kind has such data."""
        if hasattr(self.reconciler, "migrate"):
            self.reconciler.migrate(resource)

    def converge(self, resource: Resource, client: object) -> Outcome:
        """Make lldap match the spec."""
        try:
            if (seconds := self.queues.deferred_seconds(resource)) and (
                waiting := report_back_off(
                    resource, lambda each: self.plan(each, client), seconds, self.telemetry.events
                )
            ):
                return waiting
            return self.reconciler.converge(resource, client)
        finally:
            self.telemetry.undone.copy_to_status(resource)

    def plan(self, resource: Resource, client: object) -> list[str]:
        """Describe what `converge` would change, for a dry run."""
        return self.reconciler.plan(resource, client)

    def delete(self, resource: Resource, _client: object) -> None:
        """Carry out the deletion in lldap, whatever its policy. An error keeps the finalizer."""
        effect = self.deletion.deletion_effect(resource)
        if effect is Effect.NONE:
            return
        if self._is_uninstall(resource, effect):
            self.retain(resource)
            return
        try:
            self._require_cache(resource)
            self.deletion.finalize(resource)
        except (LldapError, CredentialsError, ReasonedError) as error:
            if isinstance(error, ReasonedError) and error.reason is Reason.DELETING:
                raise
            # A read before the failure may have shown that access has to change after all.
            if self.deletion.deletion_effect(resource) is Effect.ACCESS:
                self._wait_if_down(resource, error)
                raise
            self._skip_bookkeeping(resource, error)
            self.deletion.warn_of_remaining_access(resource)

    def plan_deletion(self, resource: Resource, _client: object) -> list[str]:
        """Describe what `delete` would change. An object in dry-run waits if there is anything."""
        effect = self.deletion.deletion_effect(resource)
        if effect is Effect.NONE or self._is_uninstall(resource, effect):
            return []
        if effect is Effect.BOOKKEEPING and not self.directory.mirror.loaded:
            return []
        self._require_cache(resource)
        return describe_changes(self.deletion.plan_deletion(resource))

    def retain(self, resource: Resource) -> None:
        """Leave everything in lldap, in an uninstall or when the object changes its instance."""
        try:
            self.deletion.release(resource)
        except (LldapError, CredentialsError, ReasonedError) as error:
            self._skip_bookkeeping(resource, error)

    def _is_uninstall(self, resource: Resource, effect: Effect) -> bool:
        """Ask the API server. Without a clear answer, only bookkeeping may go ahead."""
        try:
            return self.guard.is_deleted_by_uninstall(self.reconciler.kind, resource)
        except ReasonedError:
            if effect is Effect.ACCESS:
                raise
            return True

    def _require_cache(self, resource: Resource) -> None:
        if not self.directory.mirror.loaded:
            self.directory.gate.check((resource.kind, resource.key))

    def _wait_if_down(self, resource: Resource, error: Exception) -> None:
        """Raise if lldap is down, and name the way out: lldap may be waiting for this object."""
        gate, why = self.directory.gate, explain_probe(error)
        if closes_gate(error):
            gate.close(why)
        if why.reason is Reason.LLDAP_UNAVAILABLE and gate.wait((resource.kind, resource.key)):
            command_args = "--namespace", resource.namespace
            release = command_line("release", *command_args, instance=instance_of(resource.raw))
            advice = f"If this namespace is Terminating and lldap ran in it, run {release}"
            raise fail(why.reason, f"{why.message}. {advice}", after=UNTIL_WOKEN) from error

    def _skip_bookkeeping(self, resource: Resource, error: Exception) -> None:
        why = explain_probe(error)
        if closes_gate(error):
            self.directory.gate.close(why)
        _LOG.warning(
            "%s %s: any owner attribute stays in lldap: %s",
            resource.kind,
            resource.key,
            why.message,
        )
