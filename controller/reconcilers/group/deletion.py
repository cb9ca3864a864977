"""Carries out the deletion of an LldapGroup in lldap.

Members that the object's last spec no longer allows are removed first. Then the group is retained,
handed over to a successor, moved to the recycle bin or deleted.
"""

from dataclasses import dataclass

from controller.access.specs import included_groups
from controller.harness import Resource
from controller.ownership.entries import Entry, describe_entry, is_built_in, name_of
from controller.ownership.status import OwnershipStatus
from controller.reconcilers.common.changes import Change, Leave
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.handler import Effect
from controller.reconcilers.common.telemetry import list_names
from controller.reconcilers.entry.decision import DeletionAction
from controller.reconcilers.entry.deletion import EntryDeletion
from controller.reconcilers.group.access import GRANTS_ACCESS, GroupMembers
from controller.telemetry.events import EventReason, EventRecorder
from lldap import Group


@dataclass(frozen=True, kw_only=True)
class GroupDeletion:
    """Plans and carries out the changes in lldap when an LldapGroup is deleted.

    Only one thread at a time may work on the same object.
    """

    directory: LiveDirectory
    entries: EntryDeletion
    members: GroupMembers
    events: EventRecorder

    def deletion_effect(self, resource: Resource) -> Effect:
        """Return how deleting this LldapGroup affects lldap.

        The result is ACCESS if the deletion must wait until lldap is reachable, for example because
        the group is deleted or a member may have to leave it. Otherwise it is BOOKKEEPING.
        """
        if self.entries.needs_lldap(resource):
            return Effect.ACCESS
        if self.directory.mirror.loaded:
            revokes = bool(self._revocations(resource))
        else:
            uuid = OwnershipStatus(resource.recorded).uuid
            revokes = GRANTS_ACCESS in resource.recorded or uuid is None
        return Effect.ACCESS if revokes else Effect.BOOKKEEPING

    def plan_deletion(self, resource: Resource) -> list[Change]:
        """Return the member removals and the change to the group that a deletion would cause."""
        deletion = self.entries.preview(resource)
        group = self._group_of(resource)
        changes = self._revocations(resource)
        if group and deletion and deletion.action is DeletionAction.RETAIN:
            changes += self.members.leaves_above(resource, group)
        return [*changes, *([Change(deletion.description)] if deletion else [])]

    def finalize(self, resource: Resource) -> None:
        """Remove the members that have to leave, then apply the deletionPolicy to the group.

        The removals come first because the group may be retained, or its deletion may be delayed by
        the rate limit for deletions.
        """
        if (group := self._group_of(resource)) and self._revocations(resource):
            self.members.apply(resource, group)
        self.entries.wait_until_settled(resource)
        retain = self.entries.retains(resource)
        with self.entries.observing(resource) as found:
            for entry in found:
                deletion = self.entries.plan(resource, entry, retain=retain)
                if deletion.refusal and is_built_in(name_of(entry)):
                    self._report_built_in(resource, entry, deletion.refusal[1])
                    continue
                if deletion.is_final:
                    self.entries.wait_for_turn(resource, deletion)
                elif deletion.action is DeletionAction.RETAIN:
                    self.warn_of_remaining_access(resource)
                self.entries.apply(resource, deletion)

    def release(self, resource: Resource) -> None:
        """Keep the group and its members in lldap, and hand it to a successor if there is one.

        Otherwise the group is left without an owner.
        """
        self.entries.release(resource)

    def warn_of_remaining_access(self, resource: Resource) -> None:
        """Send a Warning event that the group stays in lldap with its members.

        The event is sent if the spec sets no deletionPolicy, so that retaining may be a surprise.
        It is also sent if the spec has includeGroups, which the operator no longer applies. A group
        without members gets no event.
        """
        group = self._group_of(resource)
        included = included_groups(resource)
        members = self.directory.mirror.members(group.id) if group else ()
        if group is None or not members or (resource.spec.get("deletionPolicy") and not included):
            return
        note = f"{describe_entry(group)} stays in lldap with its members: {list_names(members, 20)}"
        if included:
            note += f". They now stay in it even when they leave {list_names(included)}"
        self.events.warning(
            resource,
            EventReason.RETAINED,
            f"{note}. To end their access, apply the object again with deletionPolicy: Delete and "
            "delete it",
        )

    def _report_built_in(self, resource: Resource, group: Entry, why: str) -> None:
        """Send a Warning event that the built-in group is not deleted with this LldapGroup.

        The metric of entries left in lldap is not increased. A built-in group is meant to stay, so
        nothing needs cleaning up and no alert should fire.
        """
        if self.entries.refetch_and_check_finalizer(resource):
            note = f"{describe_entry(group)} stays in lldap: {why}"
            self.events.warning(resource, EventReason.LEFT_ALONE, note)

    def _group_of(self, resource: Resource) -> Group | None:
        group = self.entries.entry_of(resource)
        return group if isinstance(group, Group) and not is_built_in(group.display_name) else None

    def _revocations(self, resource: Resource) -> list[Change]:
        group = self._group_of(resource)
        changes = self.members.changes(resource, group) if group else []
        return [each for each in changes if isinstance(each, Leave)]
