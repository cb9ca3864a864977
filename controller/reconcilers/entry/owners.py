"""Changes which object owns an account or group in lldap, by writing its owner attribute."""

import datetime
from dataclasses import dataclass

from controller.access.specs import says_retain
from controller.api import webui
from controller.api.names import FORMER_OWNER_ATTRIBUTE, OWNER_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.ownership.adoption import AdoptionState
from controller.ownership.entries import Entry, describe_entry
from controller.ownership.formerowner import (
    FORMER_OWNER_SHAPE,
    TAKEN_FROM,
    deletion_values,
    former_cluster_values,
    former_owner,
    former_owner_values,
)
from controller.ownership.ownerattribute import Invitation, OwnerOrigin
from controller.ownership.ownership import Ownership
from controller.ownership.recyclestate import describe_stay, recycle_state
from controller.ownership.returning import real_addresses
from controller.ownership.status import OwnershipStatus
from controller.ownership.transfer import successor_key
from controller.reconcilers.common.changes import Update
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.recyclebin.restorer import Restorer
from controller.telemetry.events import EventReason, EventRecorder
from lldap import Group


@dataclass(frozen=True, kw_only=True)
class OwnerWriter:
    """Writes the owner attribute of an account or group, in one lldap request for each change.

    The caller must hold the lock of that account or group.
    """

    settings: Settings
    directory: LiveDirectory
    ownership: Ownership
    restorer: Restorer
    events: EventRecorder

    def adopt(
        self,
        resource: Resource,
        entry: Entry,
        adoption_state: AdoptionState,
        dropped: Update | None = None,
    ) -> Entry | None:
        """Make `resource` the owner of the account or group, and return it as read back from lldap.

        For a restore from the recycle bin, `dropped` clears the values that the spec no longer has.
        It is sent in the same request as the new owner, so that a crash cannot leave an old value,
        such as an SSH key, on the restored account.
        """
        former = former_owner(resource, entry)
        state = recycle_state(entry)
        origin = self.ownership.signed_origin(resource, entry)
        if self.ownership.is_named_as_owner(resource, entry):
            origin = self.ownership.origin(resource, entry)
        if (
            origin is None
            and former
            and adoption_state in {AdoptionState.TAKE_BACK, AdoptionState.RESTORE}
        ):
            origin = former.origin
        taken_from = self.ownership.taken_from(resource, entry)
        owner_attr = self.ownership.new_owner_attribute(resource, origin or OwnerOrigin.ADOPTED)
        if state is None:
            cluster = former_cluster_values(resource, entry) if taken_from else ()
            self._write(entry, str(owner_attr), (*former_owner_values(None, taken_from), *cluster))
            self._report_adoption(resource, entry, adoption_state, taken_from)
            if adoption_state is AdoptionState.ADOPT and isinstance(entry, Group):
                self._warn_of_namesake_in_bin(resource, entry)
            adopted = self.directory.reread(entry)
        else:
            with self.restorer.restore(resource, entry, state, dropped or Update()) as also:
                self._write(entry, str(owner_attr), former_owner_values(None, taken_from), also)
                adopted = self.directory.reread(entry)
        if taken_from is None:
            resource.status.pop(TAKEN_FROM, None)
        if adoption_state not in {AdoptionState.OWNER_OUTDATED, AdoptionState.RESTORE}:
            # The object did not own this entry until now, so an existing `status.managed` may not
            # describe it.
            OwnershipStatus(resource.status).managed = None
        return adopted

    def hand_over(self, resource: Resource, entry: Entry, successor: Resource) -> None:
        """Make `successor` the owner of the account or group that `resource` owns."""
        origin = self._origin_for(successor, resource, entry)
        note = former_owner_values(None, self.ownership.taken_from(resource, entry))
        self._write(entry, str(self.ownership.new_owner_attribute(successor, origin)), note)

    def disown(
        self,
        resource: Resource,
        entry: Entry,
        invitation: Invitation | None,
        deleted_at: datetime.datetime | None,
        heir: Resource | None,
    ) -> None:
        """Remove the object as the owner, and record it in the attribute `kubernetes-former-owner`.

        If there is an `invitation`, write it to the owner attribute. It reserves the account or
        group for the object that the successor annotation names. `heir` is the paused object that
        will take the account or group when it is resumed, or None.
        """
        origin = self._origin_for(heir, resource, entry)
        owner_attr = self.ownership.new_owner_attribute(resource, origin)
        email = min(real_addresses(resource.spec.get("email")), default="")
        note = former_owner_values(owner_attr, self.ownership.taken_from(resource, entry), email)
        self._write(entry, str(invitation or ""), (*note, *deletion_values(deleted_at)))

    def _origin_for(self, heir: Resource | None, owner: Resource, entry: Entry) -> OwnerOrigin:
        """Return the origin (created or adopted) that `owner` passes on with its account or group.

        An object without a deletion policy deletes an entry whose origin is `created`. So an heir
        that would drop the owner's Retain gets the origin `adopted`, unless the successor
        annotation names that heir. Otherwise deleting a forgotten copy of a manifest would delete
        an account that its owner had retained.
        """
        origin = self.ownership.origin(owner, entry) or OwnerOrigin.ADOPTED
        if heir is None or heir.key == successor_key(owner):
            return origin
        drops_retain = says_retain(owner) and not says_retain(heir)
        return OwnerOrigin.ADOPTED if drops_retain else origin

    def _write(
        self,
        entry: Entry,
        owner: str,
        note: tuple[str, ...],
        also: Update | None = None,
    ) -> None:
        desired = {
            OWNER_ATTRIBUTE: (owner,) if owner else (),
            FORMER_OWNER_ATTRIBUTE: note,
            RECYCLE_BIN_ATTRIBUTE: (),
        }
        insert = {name: values for name, values in desired.items() if values}
        remove = tuple(name for name in desired if name in entry.attributes and name not in insert)
        also = also or Update()
        update = Update(also.fields, insert, (*remove, *also.remove))
        if not update.remove and all(entry.attributes.get(k) == v for k, v in insert.items()):
            # lldap already has these values, for example from an earlier attempt.
            return
        if note:
            self.directory.write_own(entry, FORMER_OWNER_SHAPE, update)
        else:
            self.directory.update(entry, update)

    def _warn_of_namesake_in_bin(self, resource: Resource, group: Group) -> None:
        """Warn if the object adopted a new group while its original group is in the recycle bin.

        After an accidental deletion, an admin may create a group of the same name by hand. When the
        LldapGroup is applied again, it may adopt that group instead of restoring the original.
        """
        if original := self.ownership.namesake_in_bin(resource, group):
            self.events.warning(
                resource,
                EventReason.NOT_RESTORED,
                f"{resource.key} has adopted a new {describe_entry(group)}. The former "
                f"{describe_stay(*original)}. To restore the former group with its members, "
                + webui.delete_entry("Groups", "the new group"),
            )

    def _report_adoption(
        self,
        resource: Resource,
        entry: Entry,
        adoption_state: AdoptionState,
        taken_from: str | None,
    ) -> None:
        events = self.events
        label = describe_entry(entry)
        if former_id := self.ownership.former_cluster_id(resource, entry):
            change = f"from {former_id} to {self.settings.cluster}"
            note = f"the cluster id of {label} in lldap was changed {change}"
            events.normal(resource, EventReason.UPDATED, note)
        elif adoption_state is AdoptionState.OWNER_OUTDATED:
            note = (
                f"somebody removed the attribute {OWNER_ATTRIBUTE} from {label} in lldap, or "
                "restored an older database; it was put back"
            )
            events.warning(resource, EventReason.MARK_RESTORED, note)
        elif adoption_state is AdoptionState.TAKE_BACK:
            events.normal(resource, EventReason.TAKEN_BACK, f"{label} was taken back in lldap")
        elif taken_from is not None:
            note = (
                f"{label} was adopted in lldap. It comes from another namespace or cluster, so it "
                "joins no built-in group until this object is invited. If spec.groups names one, "
                "the condition GroupsReady gives the command"
            )
            events.warning(resource, EventReason.ADOPTED, note)
        else:
            events.normal(resource, EventReason.ADOPTED, f"{label} was adopted in lldap")
