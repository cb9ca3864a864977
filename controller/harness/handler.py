"""The imports of a handler of 0.1.0. New code imports from `controller.harness`."""

from typing import Protocol

from controller.api import DeletionPolicy
from controller.harness.interfaces import (
    C_contra,
    CleanupHandler,
    DeletionPolicyProvider,
    DryRunDeletion,
)
from controller.harness.outcome import DONE, LATER, Outcome, Result, converged, progressing
from controller.harness.reasoned import UNTIL_WOKEN, ReasonedError, fail
from controller.harness.resource import Resource

__all__ = [
    "DONE",
    "LATER",
    "UNTIL_WOKEN",
    "C_contra",
    "CleanupHandler",
    "DeletionPolicyProvider",
    "DryRunDeletion",
    "Handler",
    "Outcome",
    "ReasonedError",
    "Result",
    "converged",
    "fail",
    "progressing",
]


class Handler(Protocol[C_contra]):
    """Gives a handler defaults with which its objects leave nothing to delete."""

    @property
    def finalizer(self) -> str:
        """Return the name of the finalizer."""
        ...

    def converge(self, resource: Resource, client: C_contra) -> Outcome:
        """Bring the external state to what the spec says."""
        ...

    def plan(self, resource: Resource, client: C_contra) -> list[str]:
        """Describe what `converge` would do, without changing or calling anything."""
        ...

    def deletion_policy(self, resource: Resource) -> DeletionPolicy:
        """Return Retain, so that deleting the object deletes nothing."""
        del resource
        return DeletionPolicy.RETAIN

    def delete(self, resource: Resource, client: C_contra) -> None:
        """Undo it; what is not there is success."""
        del resource, client

    def let_go(self, resource: Resource) -> None:
        """Do nothing. This is the former name of `retain`."""
        del resource

    def owns(self, _resource: Resource) -> bool:
        """Tell whether deleting the object would delete something, without calling anything."""
        return False
