"""Writes an object's status by server-side apply.

Each write contains all of the operator's status fields. The write is skipped if nothing has
changed, and is abandoned if the object's spec has changed since it was read.
"""

from collections.abc import Callable, Collection

from controller.harness.client import ObjectClient
from controller.harness.finalizers import StaleObject, reread
from controller.harness.resource import Object, Resource
from informers import ApiFailure, StatusError, StatusKind

OnStatusWrite = Callable[[Resource, BaseException | None], None]


class NoStatusSubresource(ApiFailure):
    """The CRD has no status subresource, so the object exists but its `/status` returns 404."""

    def __init__(self, resource: Resource) -> None:
        super().__init__(
            f"the CRD of {resource.kind} has no status subresource: add "
            "`subresources: {status: {}}` to its version"
        )


def ours(status: Object, types: Collection[str] | None) -> Object:
    """Return the part of a status that this operator writes.

    That is all fields that are not None, and the conditions whose type is in `types`. If `types` is
    None, all conditions are included.
    """
    conditions = [
        c for c in status.get("conditions") or [] if types is None or c.get("type") in types
    ]
    rest = {k: v for k, v in status.items() if k != "conditions" and v is not None}
    return {**rest, "conditions": conditions} if conditions else rest


class StatusWriter:
    """A thread-safe writer of object statuses, which uses server-side apply.

    `on_status_write` is called after each write, with the object and the error or None.
    """

    def __init__(self, kube: ObjectClient, on_status_write: OnStatusWrite | None = None) -> None:
        self._kube = kube
        self._observe = on_status_write or (lambda _resource, _error: None)

    def observed_by(self, observer: OnStatusWrite) -> "StatusWriter":
        """Return a copy of this writer that also calls `observer` after each write."""

        def tell_both(resource: Resource, error: BaseException | None) -> None:
            self._observe(resource, error)
            observer(resource, error)

        return StatusWriter(self._kube, tell_both)

    def persist(self, resource: Resource) -> bool:
        """Write `resource.status` if it has changed, and return whether a write was needed.

        After a conflict, the object is read again and the write is retried once, unless the spec
        has changed or the deletion has begun. Raises ObjectGone, StaleObject, NoStatusSubresource
        and the errors of the REST client.
        """
        # Compare the whole status first, because that is cheap and most reconciles change nothing.
        if resource.status != resource.recorded:
            wanted = ours(resource.status, self._kube.condition_types)
            if wanted != ours(resource.recorded, self._kube.condition_types):
                self._apply_and_report(resource, wanted)
                return True
        if self._kube.has_replaced(resource):
            # The comparison above used a cached copy that predates the operator's last status
            # write. Request a retry, because the watch event for that write will not enqueue the
            # object.
            raise StaleObject
        return False

    def clear(self, resource: Resource) -> None:
        """Remove this operator's fields from the status. Fields of other field managers stay."""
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
                    # A 404 usually means that the object was deleted, and `reread` then raises
                    # ObjectGone. If the object still exists, its CRD has no status subresource.
                    reread(self._kube, resource)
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
    """Write the status, and return an ApiFailure or StaleObject instead of raising it.

    Return None on success. Other errors, such as ObjectGone and NotLeader, are still raised.
    """
    try:
        writer.persist(resource)
    except (StaleObject, ApiFailure) as error:
        return error
    return None
