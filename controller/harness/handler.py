"""Keeps handlers written for version 0.1.0 working. New code imports `controller.harness`."""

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
    """The handler base class of version 0.1.0. By default, deleting an object deletes nothing."""

    @property
    def finalizer(self) -> str:
        """The name of the finalizer."""
        ...

    def converge(self, resource: Resource, client: C_contra) -> Outcome:
        """Make the external state match the spec."""
        ...

    def plan(self, resource: Resource, client: C_contra) -> list[str]:
        """Describe the changes that `converge` would make, without calling the external system."""
        ...

    def deletion_policy(self, resource: Resource) -> DeletionPolicy:
        """Return Retain, the policy that keeps the external state when the object is deleted.

        The `Harness` in `harness.py` ignores this default if it was given a HarnessConfig.
        """
        del resource
        return DeletionPolicy.RETAIN

    def delete(self, resource: Resource, client: C_contra) -> None:
        """Delete the external state. An override must succeed if that state is already gone."""
        del resource, client

    def let_go(self, resource: Resource) -> None:
        """Do nothing by default. `let_go` is the name that `retain` had in version 0.1.0."""
        del resource

    def owns(self, _resource: Resource) -> bool:
        """Return whether the object has external state to delete, without making a request."""
        return False
