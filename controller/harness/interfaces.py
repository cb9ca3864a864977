"""What an operator implements. Only `Handler` is required."""

import enum
from typing import Protocol, TypeVar, runtime_checkable

from controller.harness.outcome import Outcome
from controller.harness.reasoned import ReasonedError
from controller.harness.resource import Resource

C_contra = TypeVar("C_contra", contravariant=True)


class Handler(Protocol[C_contra]):
    """What differs between kinds.

    Each method may be called again at any time, after a crash too, but never for one object from
    two threads. It fails by raising ReasonedError or an error that `HarnessConfig.explain` knows.
    It may change `resource.status`, except for Ready; that is stored after a failure too.
    """

    @property
    def finalizer(self) -> str:
        """Return the name of the finalizer, or "" if a deletion needs no work."""

    def converge(self, resource: Resource, client: C_contra, /) -> Outcome:
        """Bring the external state to what the spec says. The finalizer is stored by now.

        Return `converged` only after that state was seen, otherwise `progressing`.
        """

    def delete(self, resource: Resource, client: C_contra, /) -> None:
        """Delete the external state. If there is none, that is success."""


@runtime_checkable
class PlanHandler(Protocol[C_contra]):
    """A handler that can fill the message of a dry run."""

    def plan(self, resource: Resource, client: C_contra, /) -> list[str]:
        """Describe what `converge` would do, and change nothing."""


class DeletionPolicy(enum.StrEnum):
    """What becomes of the external state when its object is deleted."""

    DELETE = "Delete"
    RETAIN = "Retain"


@runtime_checkable
class DeletionPolicyProvider(Protocol):
    """A handler whose objects have a deletion policy. Without one it is Delete.

    Instead, a subclass of Resource may have a method `deletion_policy()`.
    """

    def deletion_policy(self, resource: Resource) -> str:
        """Return a DeletionPolicy or its text. Only "Delete" deletes."""


@runtime_checkable
class RetainHandler(Protocol):
    """A handler with work to do when the external state outlives its object."""

    def retain(self, resource: Resource, /) -> None:
        """Keep the external state, in place of `delete` or when the object changes instance.

        An error keeps the finalizer. The method may have its former name, `let_go`.
        """


@runtime_checkable
class CleanupHandler(Protocol):
    """A handler that removes what it made in Kubernetes, whatever the deletion policy."""

    def cleanup(self, resource: Resource) -> None:
        """Clean up before the finalizer goes, in dry-run too. An error keeps the finalizer."""


@runtime_checkable
class DryRunDeletion(Protocol):
    """A handler that lets an object in dry-run go if it has no external state."""

    def owns(self, resource: Resource) -> bool:
        """Tell whether `delete` would delete something."""


@runtime_checkable
class PlanDeletionHandler(Protocol[C_contra]):
    """A handler that says what a deletion would change. It takes the place of `owns`."""

    def plan_deletion(self, resource: Resource, client: C_contra, /) -> list[str]:
        """Describe what `delete` or `retain` would do. In dry-run, any entry holds the object."""


@runtime_checkable
class MigrateHandler(Protocol):
    """A handler that updates what an earlier version of the operator stored in Kubernetes."""

    def migrate(self, resource: Resource, /) -> None:
        """Migrate first in each reconcile, in pause, dry-run and deletion too. It may raise.

        It must not need the external system.
        """


class Service(enum.Enum):
    """What this instance of the operator is to an object."""

    SERVED = enum.auto()  # assigned to us, and nobody else holds it
    HELD = enum.auto()  # assigned to us, but its former instance has not released it
    TO_RELEASE = enum.auto()  # we served it, and it is assigned to another instance now
    FOREIGN = enum.auto()  # none of our business


class Instances(Protocol):
    """Divides the objects among several instances of an operator in one cluster."""

    def service(self, resource: Resource, /) -> Service:
        """Return how this instance relates to the object."""

    def held_error(self, resource: Resource, /) -> ReasonedError:
        """Return the error that an object shows while it is HELD."""

    def on_deleted_while_held(self, resource: Resource, /) -> None:
        """Report that the object is gone, and the former instance keeps its external state."""

    def on_released(self, resource: Resource, /) -> None:
        """Report that the object was left to its new instance."""


class CircuitBreaker(Protocol):
    """Lets objects wait for the external system, and queues them when it is back."""

    def defer_until_synced(self, resource: Resource, /) -> bool:
        """Let the object wait, and return True, if the external system was never read."""

    def trip(self, resource: Resource, error: Exception, /) -> bool:
        """Note a failure. Return True if it concerns the whole system and the object waits."""
