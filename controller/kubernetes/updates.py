"""Finalizers and statuses of `controller.harness`, under the path and signatures of 0.1.0."""

from collections.abc import Callable

from controller.api import CONDITION_TYPES
from controller.harness import Object, ObjectClient, Resource, statuswriter
from controller.harness.finalizers import (
    ATTEMPTS,
    ObjectGone,
    StaleObject,
    ensure_finalizer,
    remove_finalizer,
    reread,
)

__all__ = [
    "ATTEMPTS",
    "ObjectGone",
    "StaleObject",
    "StatusWriter",
    "ensure_finalizer",
    "ours",
    "remove_finalizer",
    "reread",
]


def ours(status: Object) -> Object:
    """Return the part of a status that the operator applies, without the conditions of others."""
    return statuswriter.ours(status, CONDITION_TYPES)


class StatusWriter(statuswriter.StatusWriter):
    """Calls each of `written` after a status was stored."""

    def __init__(self, kube: ObjectClient, *written: Callable[[Resource], None]) -> None:
        def on_status_write(resource: Resource, error: BaseException | None) -> None:
            if error is None:
                for tell in written:
                    tell(resource)

        super().__init__(kube, on_status_write)
