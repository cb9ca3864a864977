"""Decides which objects this instance of the operator reconciles.

Several instances, each with its own lldap, can share a cluster. A label assigns an object to an
instance, and `status.instance` records which instance has reconciled the object. After the label
changes, the new instance normally waits until the former instance has released the object.
"""

from collections.abc import Callable, Collection
from dataclasses import dataclass

from controller.api import LLDAP_GROUP
from controller.api.reasons import Reason
from controller.harness import ReasonedError, Resource, Service, fail
from controller.kubernetes.resource import service
from controller.telemetry.events import EventReason, EventRecorder
from controller.telemetry.metrics import Metrics


@dataclass(frozen=True, kw_only=True)
class LabelledInstances:
    """Assigns objects to operator instances by their instance label and `status.instance`.

    The class implements the `Instances` protocol of the harness, and is thread-safe.
    """

    name: str
    built_in_groups: Collection[str]
    """The `namespace/name` keys of the LldapGroups that represent lldap's built-in groups."""
    events: EventRecorder
    metrics: Metrics
    owns_entry: Callable[[Resource], bool]
    """Returns whether the mirror of this instance's lldap shows the object as an entry's owner.

    Accounts and groups in the recycle bin do not count.
    """
    is_contested: Callable[[Resource], bool]
    """Returns whether another operator overwrote the status that this process wrote to the object.

    Only an operator that manages a different lldap server counts.
    """
    forget: Callable[[str], None]
    """Drops the in-memory state of an object that belongs to another instance, given its uid."""
    release_command: Callable[[str, Resource], str]
    """Returns the command line that releases an object from an instance whose operator is gone."""

    def is_ours_by_name(self, resource: Resource) -> bool:
        """Return whether the object is this instance's LldapGroup for a built-in group of lldap.

        This instance reconciles such an object regardless of its label and `status.instance`.
        """
        return resource.kind == LLDAP_GROUP.kind and resource.key in self.built_in_groups

    def unwanted_finalizers(self, resource: Resource) -> Collection[str]:
        """Return the finalizers that must be removed from the object.

        The LldapGroup of a built-in group must not have the operator's finalizer, because the
        finalizer would block an uninstall.
        """
        return (LLDAP_GROUP.finalizer,) if self.is_ours_by_name(resource) else ()

    def service(self, resource: Resource) -> Service:
        """Decide whether this instance reconciles, waits for, releases or ignores the object."""
        found = Service.SERVED if self.is_ours_by_name(resource) else service(resource, self.name)
        if found is Service.HELD and self.owns_entry(resource):
            # `status.instance` names another instance, but the object owns an entry in our lldap.
            # Trust lldap, because a status can be forged or restored from a backup.
            found = Service.SERVED
        if found is Service.FOREIGN:
            self.forget(resource.uid)
        elif found is Service.SERVED and self.is_contested(resource):
            self.events.warning(
                resource,
                Reason.CONFLICT,
                f"{resource.key} is served by another operator of instance {self.name} too, with "
                "another lldap: this one leaves it alone. Stop one of the two, then restart the "
                "other",
            )
            return Service.FOREIGN
        return found

    def held_error(self, resource: Resource) -> ReasonedError:
        """Return the error for an object that its former instance has not released yet."""
        holder = str(resource.recorded.get("instance"))
        return fail(
            Reason.HELD_BY_OTHER_INSTANCE,
            f"the operator of instance {holder} has not released {resource.key}: wait for it. If "
            "it is gone for good, run with LLDAP_URL set to its lldap, so that the owner "
            f"attribute is removed too: {self.release_command(holder, resource)}",
        )

    def on_deleted_while_held(self, resource: Resource) -> None:
        """Report that the object was deleted before its former instance released it.

        The object's data, such as its account, stays in the former instance's lldap. A metric
        counts the case, and a Warning event describes it.
        """
        self.metrics.left_in_lldap.labels(resource.kind, Reason.HELD_BY_OTHER_INSTANCE.value).inc()
        self.events.warning(
            resource,
            EventReason.LEFT_ALONE,
            f"{resource.key} was deleted before the operator of instance "
            f"{resource.recorded.get('instance')} released it, so its data stays in lldap as it "
            "is. If the data is no longer needed, delete it in that instance's lldap",
        )

    def on_released(self, resource: Resource) -> None:
        """Emit an event saying that the object no longer belongs to this instance."""
        self.events.normal(
            resource,
            EventReason.RELEASED,
            f"{resource.key} no longer belongs to instance {self.name}; its data stays in lldap",
        )
