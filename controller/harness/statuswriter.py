"""Writes a status: the whole of ours, only when it changed, never over a newer object."""

from collections.abc import Callable, Collection

from controller.harness.client import ObjectClient
from controller.harness.conditions import DEGRADED, PROGRESSING, READY, is_ready
from controller.harness.finalizers import StaleObject, reread
from controller.harness.resource import Object, Resource
from informers import ApiFailure, StatusError, StatusKind

__all__ = [
    "NoStatusSubresource",
    "OnStatusWrite",
    "StatusWriter",
    "is_ready",
    "ours",
    "status_update_best_effort",
]

_USUAL_TYPES = (READY, PROGRESSING, DEGRADED, "Reconciling", "Stalled")

OnStatusWrite = Callable[[Resource, BaseException | None], None]


class NoStatusSubresource(ApiFailure):
    """The API server has the object, but answers 404 for its status."""

    def __init__(self, resource: Resource) -> None:
        super().__init__(
            f"the CRD of {resource.kind} has no status subresource: add "
            "`subresources: {status: {}}` to its version"
        )


def ours(status: Object, types: Collection[str] | None = _USUAL_TYPES) -> Object:
    """Return our part of a status: its fields, and the conditions of `types` (None for all)."""
    conditions = [
        c for c in status.get("conditions") or [] if types is None or c.get("type") in types
    ]
    rest = {k: v for k, v in status.items() if k != "conditions" and v is not None}
    return {**rest, "conditions": conditions} if conditions else rest


class StatusWriter:
    """Writes statuses by server-side apply. It is thread-safe.

    `on_status_write` observes the result of every write: None, or the error.
    """

    def __init__(self, kube: ObjectClient, on_status_write: OnStatusWrite | None = None) -> None:
        self._kube = kube
        self._observe = on_status_write or (lambda _resource, _error: None)

    def observed_by(self, observer: OnStatusWrite) -> "StatusWriter":
        """Return a writer that tells `observer` too."""

        def tell_both(resource: Resource, error: BaseException | None) -> None:
            self._observe(resource, error)
            observer(resource, error)

        return StatusWriter(self._kube, tell_both)

    def persist(self, resource: Resource) -> bool:
        """Write the draft of the status if it differs from what the server has. True if it did.

        After a conflict the object is read and the status sent once more, if the spec is still the
        same. Raises ObjectGone, StaleObject and what the REST client raises.
        """
        if resource.status != resource.recorded:  # Most passes find nothing to do.
            wanted = ours(resource.status, self._kube.condition_types)
            if wanted != ours(resource.recorded, self._kube.condition_types):
                self._apply_and_report(resource, wanted)
                return True
        if self._kube.has_replaced(resource):
            raise StaleObject  # The cache lacks our last write, whose event queues nothing.
        return False

    def clear(self, resource: Resource) -> None:
        """Remove our part of the status. Fields that others own stay."""
        if resource.recorded:
            self._apply_and_report(resource, None)
        resource.status = {}

    def _apply_and_report(self, resource: Resource, wanted: Object | None) -> None:
        try:
            self._apply(resource, wanted)
        except Exception as error:
            self._observe(resource, error)
            raise
        self._observe(resource, None)

    def _apply(self, resource: Resource, wanted: Object | None) -> None:
        for last in (False, True):
            try:
                resource.refreshed(self._kube.apply_status(resource, wanted))
            except StatusError as error:
                if error.kind is StatusKind.NOT_FOUND:
                    reread(self._kube, resource)  # raises ObjectGone, which is the usual cause
                    raise NoStatusSubresource(resource) from None
                if error.kind is not StatusKind.CONFLICT:
                    raise
                if last:
                    raise StaleObject from None
            else:
                return
            reread(self._kube, resource)


def status_update_best_effort(
    writer: StatusWriter, resource: Resource
) -> ApiFailure | StaleObject | None:
    """Call `persist` and return its error instead of raising it. Only ObjectGone is raised."""
    try:
        writer.persist(resource)
    except (StaleObject, ApiFailure) as error:
        return error
    return None
