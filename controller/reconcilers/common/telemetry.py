"""What reconcilers tell people: in events, in metrics and in the status."""

from collections.abc import Collection
from dataclasses import dataclass

from controller.api import RECONCILE_AT_ANNOTATION
from controller.api.reasons import Reason
from controller.harness import Resource
from controller.reconcilers.common.drift import Drift, UndoneChanges
from controller.telemetry.events import EventReason, EventRecorder
from controller.telemetry.metrics import Metrics
from lldap import Mirror


@dataclass(frozen=True)
class Telemetry:
    """Writes events, metrics and the status fields that all kinds share. It is thread-safe."""

    events: EventRecorder
    metrics: Metrics
    instance: str
    mirror: Mirror
    undone: UndoneChanges

    def drift(self, resource: Resource) -> Drift:
        """Begin to look for drift in one reconcile."""
        return Drift(resource, self.metrics, self.undone)

    def record_server(self, resource: Resource) -> None:
        """Write into the status who serves the object, and with which lldap."""
        resource.status["instance"] = self.instance
        resource.status["server"] = self.mirror.server_uuid

    def record_reconcile(self, resource: Resource) -> None:
        """The same, and that the value of reconcile-at is done."""
        self.record_server(resource)
        asked = resource.annotations.get(RECONCILE_AT_ANNOTATION)
        if asked is not None:
            resource.status["reconcileAt"] = asked

    def report_left_alone(self, resource: Resource, reason: Reason, what: str, why: str) -> None:
        """Report and count that `what` stays in lldap although the object is deleted.

        No rule keeps an object from being deleted, so people have to learn what it leaves behind.
        """
        self.metrics.left_in_lldap.labels(resource.kind, reason.value).inc()
        self.events.warning(resource, EventReason.LEFT_ALONE, f"{what} stays in lldap: {why}")


def list_names(names: Collection[str], most: int = 5) -> str:
    """The first names, for a message."""
    first, more = sorted(names)[:most], len(names) - most
    return ", ".join([*first, f"{more} others"] if more > 0 else first)
