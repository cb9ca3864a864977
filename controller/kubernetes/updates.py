"""Keeps the import path and signatures that the finalizer and status helpers had in 0.1.0.

The implementation is in `controller.harness`.
"""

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
    """Return the part of a status that the operator writes, without other tools' conditions."""
    return statuswriter.ours(status, CONDITION_TYPES)


class StatusWriter(statuswriter.StatusWriter):
    """Writes an object's status, and calls the `written` callbacks after each successful write."""

    def __init__(self, kube: ObjectClient, *written: Callable[[Resource], None]) -> None:
        def on_status_write(resource: Resource, error: BaseException | None) -> None:
            if error is None:
                for tell in written:
                    tell(resource)

        super().__init__(kube, on_status_write)
