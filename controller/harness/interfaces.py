"""The protocols that an operator implements for the harness. Only `Handler` is required."""

import enum
from typing import Protocol, TypeVar, runtime_checkable

from controller.harness.outcome import Outcome
from controller.harness.reasoned import ReasonedError
from controller.harness.resource import Resource

C_contra = TypeVar("C_contra", contravariant=True)


class Handler(Protocol[C_contra]):
    """The code that reconciles the objects of one kind with the external system.

    Methods must be idempotent, because they can be called again at any time, including after a
    crash. They are never called from two threads at once for the same object.

    A method reports a failure by raising ReasonedError, or an error that `HarnessConfig.explain`
    knows. It may change `resource.status`, but should leave the Ready condition to the harness. The
    harness writes those changes together with Ready, also when Ready reports a failure.
    """

    @property
    def finalizer(self) -> str:
        """The name of the finalizer, or "" if deleting an object needs no cleanup."""

    def converge(self, resource: Resource, client: C_contra, /) -> Outcome:
        """Make the external state match the spec.

        The harness has already added the finalizer, if the object needs one.

        Return `converged(...)` only after verifying the external state. Otherwise return
        `progressing(...)`.
        """

    def delete(self, resource: Resource, client: C_contra, /) -> None:
        """Delete the external state. This must succeed if that state is already gone."""


@runtime_checkable
class PlanHandler(Protocol[C_contra]):
    """A handler that can list its planned changes, for the Ready message of a dry run."""

    def plan(self, resource: Resource, client: C_contra, /) -> list[str]:
        """Describe the changes that `converge` would make, without making them."""


class DeletionPolicy(enum.StrEnum):
    """Whether the external state is deleted or kept when its object is deleted."""

    DELETE = "Delete"
    RETAIN = "Retain"


@runtime_checkable
class DeletionPolicyProvider(Protocol):
    """A handler that decides the deletion policy of each object.

    For other handlers, the harness calls `deletion_policy()` on the Resource if a subclass defines
    that method. Otherwise the policy is Delete.
    """

    def deletion_policy(self, resource: Resource) -> str:
        """Return the object's DeletionPolicy. Any value but "Delete" keeps the external state."""


@runtime_checkable
class RetainHandler(Protocol):
    """A handler that needs to act when an object is deleted but its external state is kept."""

    def retain(self, resource: Resource, /) -> None:
        """Stop managing the external state, without deleting it.

        This is called instead of `delete` under the policy Retain, and when the object moves to
        another instance of the operator. If it raises, the finalizer stays.
        """


@runtime_checkable
class CleanupHandler(Protocol):
    """A handler that removes the Kubernetes objects that it created, under any deletion policy."""

    def cleanup(self, resource: Resource) -> None:
        """Clean up as the last step of a deletion, before the harness removes the finalizer.

        This also runs for an object in dry-run, unless the dry run blocks the deletion. If this
        method raises, the finalizer stays.
        """


@runtime_checkable
class DryRunDeletion(Protocol):
    """A handler that allows an object in dry-run to be deleted if it has no external state."""

    def owns(self, resource: Resource) -> bool:
        """Return whether the object has external state that `delete` would remove."""


@runtime_checkable
class PlanDeletionHandler(Protocol[C_contra]):
    """A handler that can list the changes of a deletion. The harness then does not call `owns`."""

    def plan_deletion(self, resource: Resource, client: C_contra, /) -> list[str]:
        """Describe the changes that `delete` or `retain` would make, without making them.

        An object in dry-run keeps its finalizer while this list is not empty, unless the operator
        is being uninstalled.
        """


@runtime_checkable
class MigrateHandler(Protocol):
    """A handler that updates data that an earlier version of the operator stored in Kubernetes."""

    def migrate(self, resource: Resource, /) -> None:
        """Update the object's stored data at the start of a reconcile.

        This also runs for objects that are paused, in dry-run or being deleted. It may raise, but
        it must not depend on the external system.
        """


class Service(enum.Enum):
    """Whether this instance of the operator is responsible for an object."""

    SERVED = enum.auto()
    """The object is assigned to this instance, and no other instance still manages it."""
    HELD = enum.auto()
    """The object is assigned to this instance, but its former instance has not released it yet."""
    TO_RELEASE = enum.auto()
    """This instance has managed the object, which is now assigned to another instance."""
    FOREIGN = enum.auto()
    """This instance ignores the object, usually because it belongs to another instance."""


class Instances(Protocol):
    """Divides the objects among several instances of an operator in one cluster."""

    def service(self, resource: Resource, /) -> Service:
        """Return whether this instance should manage, wait for, release or ignore the object."""

    def held_error(self, resource: Resource, /) -> ReasonedError:
        """Return the error to show in Ready until the former instance has released the object."""

    def on_deleted_while_held(self, resource: Resource, /) -> None:
        """Report that the object was deleted before its former instance had released it.

        The external state that the former instance managed is left in place.
        """

    def on_released(self, resource: Resource, /) -> None:
        """Report that this instance has released the object to its newly assigned instance."""


class CircuitBreaker(Protocol):
    """Holds objects back while the external system is down, and enqueues them when it recovers."""

    def defer_until_synced(self, resource: Resource, /) -> bool:
        """Return whether the object must wait for the first successful read of the external system.

        If the result is True, the circuit breaker enqueues the object later.
        """

    def trip(self, resource: Resource, error: Exception, /) -> bool:
        """Record a failed reconcile, and return whether the object now waits for an outage to end.

        If the result is True, the circuit breaker enqueues the object later, so the harness
        schedules no retry.
        """
