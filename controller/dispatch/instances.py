"""Which objects belong to this instance of the operator."""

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
    """The harness's `Instances`, by the instance label and `status.instance`. It is thread-safe."""

    name: str
    built_in_groups: Collection[str]
    """The keys of their LldapGroups."""
    events: EventRecorder
    metrics: Metrics
    owns_entry: Callable[[Resource], bool]
    """Whether an account or group of our lldap names the object as its owner."""
    is_contested: Callable[[Resource], bool]
    """Whether a second operator of this instance, with another lldap, writes the status."""
    forget: Callable[[str], None]
    """Told the uid of an object of another instance."""
    release_command: Callable[[str, Resource], str]
    """The command that frees an object of an instance that has no operator any more."""

    def is_ours_by_name(self, resource: Resource) -> bool:
        """Whether it is the object of a built-in group. Then label and status do not count."""
        return resource.kind == LLDAP_GROUP.kind and resource.key in self.built_in_groups

    def unwanted_finalizers(self, resource: Resource) -> Collection[str]:
        """On the object of a built-in group a finalizer would hang an uninstall."""
        return (LLDAP_GROUP.finalizer,) if self.is_ours_by_name(resource) else ()

    def service(self, resource: Resource) -> Service:
        """Say whether this instance serves the object, or leaves it to another."""
        found = Service.SERVED if self.is_ours_by_name(resource) else service(resource, self.name)
        if found is Service.HELD and self.owns_entry(resource):
            found = Service.SERVED  # a status can be forged, or restored from a backup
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
        """Return the error that names the instance which holds the object."""
        holder = str(resource.recorded.get("instance"))
        return fail(
            Reason.HELD_BY_OTHER_INSTANCE,
            f"the operator of instance {holder} has not released {resource.key}: wait for it. If "
            "it is gone for good, run with LLDAP_URL set to its lldap, so that the owner "
            f"attribute is removed too: {self.release_command(holder, resource)}",
        )

    def on_deleted_while_held(self, resource: Resource) -> None:
        """Count and report an entry that stays in lldap because another instance holds it."""
        self.metrics.left_in_lldap.labels(resource.kind, Reason.HELD_BY_OTHER_INSTANCE.value).inc()
        self.events.warning(
            resource,
            EventReason.LEFT_ALONE,
            f"what {resource.key} stood for stays in lldap as it is: it is in the lldap of "
            f"instance {resource.recorded.get('instance')}, whose operator never released it",
        )

    def on_released(self, resource: Resource) -> None:
        """Report that this instance has let go of the object."""
        self.events.normal(
            resource,
            EventReason.RELEASED,
            f"{resource.key} no longer belongs to instance {self.name}; what it stood for stays "
            "in lldap",
        )
