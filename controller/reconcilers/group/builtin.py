"""Creates and reconciles the objects that stand for lldap's three built-in groups."""

from dataclasses import dataclass

from controller.access.admins import NO_ADMIN_LEFT, WAY_BACK, other_admins
from controller.access.specs import ALLOWED_NAMESPACES, EXACT_MEMBERS
from controller.api import (
    API_VERSION,
    BUILT_IN_ANNOTATION,
    INSTANCE_LABEL,
    LLDAP_GROUP,
)
from controller.api.reasons import Reason
from controller.configuration.settings import Settings
from controller.harness import Object, Outcome, Resource, converged, fail
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import instance_of
from controller.ownership.entries import virtual_groups
from controller.reconcilers.common.changes import Change, describe_changes
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.reading import is_full_reconcile_requested
from controller.reconcilers.common.telemetry import Telemetry
from controller.reconcilers.group.access import MEMBER_COUNT, GroupMembers
from controller.telemetry.events import EventReason
from lldap.names import LLDAP_ADMIN


@dataclass(frozen=True, kw_only=True)
class VirtualGroupReconciler:
    """Keeps the objects of the built-in groups. In lldap it changes only their members."""

    kind = LLDAP_GROUP
    finalizer = ""  # one would hang an uninstall

    settings: Settings
    kube: Kube
    directory: LiveDirectory
    members: GroupMembers
    telemetry: Telemetry

    def ensure(self, key: str) -> None:
        """Create the object if it is one of the three; raises what the REST client raises."""
        if key in virtual_groups(self.settings):
            self._apply(key)

    def _apply(self, key: str) -> Object:
        """Create the object, or undo changes of its spec, label and annotation."""
        settings, (namespace, name) = self.settings, key.split("/")
        body: Object = {
            "apiVersion": API_VERSION,
            "kind": LLDAP_GROUP.kind,
            "metadata": {
                "name": name,
                "namespace": namespace,
                "labels": {INSTANCE_LABEL: settings.instance},
                "annotations": {BUILT_IN_ANNOTATION: "true"},
            },
            "spec": {"displayName": virtual_groups(settings)[key]},
        }
        return self.kube.apply(LLDAP_GROUP.kind, namespace, name, body)

    def converge(self, resource: Resource, _client: object) -> Outcome:
        """Undo edits of the object, and apply what it says about the group's members."""
        group = virtual_groups(self.settings)[resource.key]
        self._restore(resource, group)
        if group == LLDAP_ADMIN and self.directory.gate.outage:
            self.directory.gate.check((resource.kind, resource.key))
        if is_full_reconcile_requested(resource):
            with self.directory.writing(resource, ()):
                self.directory.refresh()
        live = self.directory.mirror.group_by_name(group)
        if live is None:
            raise fail(
                Reason.DEPENDENCY_NOT_READY,
                f"lldap has no group {group}: somebody deleted or renamed it. Create it in lldap "
                "again; the operator does not",
            )
        resource.status["groupId"], resource.status["uuid"] = live.id, live.uuid
        note = self.members.converge(resource, live)
        if group == LLDAP_ADMIN:
            self._warn_of_last_admin(resource)
        self.telemetry.undone.copy_to_status(resource)
        self.telemetry.record_reconcile(resource)
        return converged(Reason.BUILT_IN, f"{group} is a built-in group of lldap{note}")

    def _warn_of_last_admin(self, resource: Resource) -> None:
        """Go by the count of members, so that it does not matter how the last one has left."""
        has_shrunk = resource.recorded.get(MEMBER_COUNT, 0) > resource.status[MEMBER_COUNT]
        if has_shrunk and not other_admins(self.directory.mirror, self.settings.own_user):
            note = f"{NO_ADMIN_LEFT}. Add lldap_admin to a person's spec.groups, or see {WAY_BACK}"
            self.telemetry.events.warning(resource, EventReason.NO_ADMIN_LEFT, note)

    def _restore(self, resource: Resource, group: str) -> None:
        """Undo somebody's change and send an event."""
        spec = {name: value for name, value in resource.spec.items() if value is not None}
        desired = {
            name: value
            for name, value in spec.items()
            if name in {EXACT_MEMBERS, ALLOWED_NAMESPACES}
        }
        desired["displayName"] = group
        foreign = spec != desired
        unmarked = resource.annotations.get(BUILT_IN_ANNOTATION) != "true"
        moved = instance_of(resource.raw) != self.settings.instance
        if not (foreign or unmarked or moved):
            return
        if foreign:  # an apply leaves the fields that others have added
            operations: list[Object] = [
                {"op": "test", "path": "/metadata/uid", "value": resource.uid},
                {"op": "replace", "path": "/spec", "value": desired},
            ]
            resource.refreshed(self.kube.json_patch(resource, operations))
        resource.refreshed(self._apply(resource.key))
        if not (foreign or moved or resource.recorded):
            return  # A manifest has made the object before the operator could.
        self.telemetry.events.warning(
            resource,
            EventReason.SPEC_RESTORED,
            f"the operator manages the object of the built-in group {group}, and undid a change "
            "to it",
        )

    def plan(self, resource: Resource, _client: object) -> list[str]:
        """Describe the changes for a dry run."""
        return describe_changes(self.changes(resource))

    def changes(self, resource: Resource) -> list[Change]:
        """Return what a pass would change."""
        group = self.directory.mirror.group_by_name(virtual_groups(self.settings)[resource.key])
        return [] if group is None else self.members.changes(resource, group)

    def delete(self, _resource: Resource, _client: object) -> None:
        """Do nothing. The objects have no finalizer, so this is never called."""
