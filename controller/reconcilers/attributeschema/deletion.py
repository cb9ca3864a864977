"""Deletes a custom attribute from lldap when its LldapAttributeSchema is deleted."""

from collections.abc import Iterable
from dataclasses import dataclass, replace

from controller.api import AttributeSchemaSpec, DeletionPolicy, Target
from controller.api.reasons import Reason
from controller.harness import ReasonedError, Resource, StaleObject, fail
from controller.harness.finalizers import TooEarly
from controller.kubernetes.cache import Cache
from controller.kubernetes.resource import can_inherit
from controller.ownership.entries import Entry, describe_entry
from controller.ownership.pending import MadeAttribute, PendingStatuses
from controller.ownership.ratelimiter import DeletionRateLimiter
from controller.ownership.recyclestate import (
    deleted_object,
    describe_recycled,
    describe_time,
    format_time,
    is_past_delay,
    recycle_state,
)
from controller.ownership.transfer import raise_if_successor_suspended
from controller.reconcilers.attributeschema.lookup import (
    competitors,
    label,
    mirrored_attribute,
    winner,
)
from controller.reconcilers.common.changes import Change
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.handler import Effect
from controller.reconcilers.common.locks import attribute_lock, lock_of
from controller.reconcilers.common.reading import read_spec
from controller.reconcilers.common.telemetry import Telemetry, list_names
from controller.reconcilers.entry.attributes import declares, how_to_keep, lldap_target, shape_of
from controller.reconcilers.massdeletion.recentdeletions import RecentDeletions
from controller.reconcilers.recyclebin.recyclebin import RecycleBin
from controller.telemetry.events import EventReason
from controller.watching.queues import PRIORITY_CHANGED, Queues
from lldap import User

SHOWN_HOLDERS = 3
# The time that accounts and groups get to be deleted before their attribute is checked again.
_AFTER_HOLDERS_SECONDS = 1.0


@dataclass(frozen=True, kw_only=True)
class AttributeSchemaDeletion:
    """Implements `KindDeletion` for LldapAttributeSchema objects."""

    cache: Cache
    directory: LiveDirectory
    bin: RecycleBin
    recent: RecentDeletions
    queues: Queues
    pending: PendingStatuses
    rate_limiter: DeletionRateLimiter
    telemetry: Telemetry

    def deletion_effect(self, resource: Resource) -> Effect:
        """Return ACCESS if `spec.deletionPolicy` is Delete, and otherwise NONE.

        The attribute is kept by default, because deleting it also deletes all of its values.
        """
        deletes = resource.spec.get("deletionPolicy") == DeletionPolicy.DELETE
        return Effect.ACCESS if deletes else Effect.NONE

    def plan_deletion(self, resource: Resource) -> list[Change]:
        """List the deletion of the attribute if this object owns it and it matches the spec.

        The list is empty if the object has a successor. The deletion is listed even if `finalize`
        would have to wait, for example because the attribute is in use.
        """
        spec = self._valid_spec(resource)
        if spec is None or self._successor(resource, spec) is not None:
            return []
        owns = self._is_owner(resource, spec) and mirrored_attribute(
            self.directory.mirror, spec
        ) == shape_of(spec)
        return [Change(f"delete the {label(spec)}")] if owns else []

    def release(self, resource: Resource) -> None:
        """Do nothing, because an attribute has no owner in lldap."""

    def warn_of_remaining_access(self, resource: Resource) -> None:
        """Do nothing, because an attribute gives no access."""

    def finalize(self, resource: Resource) -> None:
        """Delete the attribute from lldap if this object owns it and the attribute is unused.

        If another active object declares the attribute with the same type and flags, that object
        takes it over instead. An attribute that differs from the spec stays in lldap, and the
        recycle bin can postpone the deletion (see `_leave_to_recycle_bin`).
        """
        spec = self._valid_spec(resource)
        if spec is None:
            return
        successor = self._successor(resource, spec)
        if successor is not None:
            note = f"{label(spec)} was handed over from {resource.key} to {successor.key}"
            self.telemetry.events.normal(resource, EventReason.HANDED_OVER, note)
        elif self._is_owner(resource, spec):
            self._delete(resource, spec)
        elif mirrored_attribute(self.directory.mirror, spec) is not None:
            self._report_left_alone(resource, spec, Reason.CONFLICT, "this object never owned it")

    def _valid_spec(self, resource: Resource) -> AttributeSchemaSpec | None:
        try:
            return read_spec(AttributeSchemaSpec, resource)
        except ReasonedError:
            return None

    def _successor(self, resource: Resource, spec: AttributeSchemaSpec) -> Resource | None:
        """Return the object that takes over the attribute from the deleted `resource`, or None.

        The successor is the oldest other object that declares an identical attribute and is not
        being deleted, paused or in dry-run.
        """
        return winner(
            self.directory.mirror,
            list(filter(can_inherit, self._successor_candidates(resource, spec))),
            spec,
        )

    def _successor_candidates(
        self, resource: Resource, spec: AttributeSchemaSpec
    ) -> list[Resource]:
        others = competitors(self.cache, resource, spec)
        return [r for r in others if not r.deleting and declares(r, shape_of(spec))]

    def _is_owner(self, resource: Resource, spec: AttributeSchemaSpec) -> bool:
        """Return whether this object owns the attribute in lldap.

        Either this process created the attribute for the object, or `status.server` shows that the
        object has matched the attribute in this lldap before. A status can be forged, so the object
        must also take precedence over its competitors (see `competitors`).
        """
        made = MadeAttribute(self.directory.mirror.server_uuid)
        was_made = self.pending.get(resource) == made
        if not was_made and not made.is_in_status(resource.recorded):
            return False
        return (
            winner(
                self.directory.mirror, [*competitors(self.cache, resource, spec), resource], spec
            )
            is resource
        )

    def _delete(self, resource: Resource, spec: AttributeSchemaSpec) -> None:
        if mirrored_attribute(self.directory.mirror, spec) == shape_of(spec):
            raise_if_successor_suspended(label(spec), self._successor_candidates(resource, spec))
            # Check the cached data first, so that a blocked deletion sends no requests to lldap.
            self._raise_if_in_use(resource, spec)
            if self._leave_to_recycle_bin(resource, spec):
                return
        lock = attribute_lock(spec.target, spec.attribute_name)
        with self.directory.writing(resource, [lock]):
            live = self.directory.read_attribute(lldap_target(spec.target), spec.attribute_name)
            if live == shape_of(spec):
                self._remove_unused(resource, spec)
            elif live is not None:
                self._report_left_alone(
                    resource, spec, Reason.SCHEMA_MISMATCH, "it is not as declared"
                )

    def _report_left_alone(
        self, resource: Resource, spec: AttributeSchemaSpec, reason: Reason, why: str
    ) -> None:
        self.telemetry.report_left_alone(resource, reason, label(spec), why)

    def _remove_unused(self, resource: Resource, spec: AttributeSchemaSpec) -> None:
        self.rate_limiter.pass_or_wait(resource, label(spec))
        # Read all of lldap again, because an account or group may have been given a value for the
        # attribute since the last read.
        self.directory.refresh()
        self._raise_if_in_use(resource, spec)
        if not all(map(is_past_delay, self._holding(spec.target, spec.attribute_name))):
            # The fresh read found a value on an entry in the recycle bin whose deletion delay is
            # not over. Reconcile again, so that the attribute is kept until that delay ends.
            raise StaleObject
        self._remove(resource, spec.target, spec.attribute_name)

    def _leave_to_recycle_bin(self, resource: Resource, spec: AttributeSchemaSpec) -> bool:
        """Postpone the attribute's deletion if the recycle bin needs it, and return True if so.

        An account or group in the recycle bin must keep its values until its deletion delay is
        over. The attribute's name is recorded on each such entry that has a value. When the last of
        these delays ends, `delete_after_delay` deletes the attribute.

        The object's finalizer does not wait for the delays. Waiting would keep a deleted namespace
        Terminating, and the entries could not be restored by applying their objects again.
        """
        name = spec.attribute_name
        ends = []
        for entry in self._holding(spec.target, name):
            if is_past_delay(entry):
                continue
            with self.directory.writing(resource, [lock_of(entry)]):
                live = self.directory.reread(entry, report=True)
                if live is None or (state := recycle_state(live)) is None or state.is_locked_out:
                    raise StaleObject
                names = state.attributes_to_delete | {name}
                self.bin.write(live, replace(state, attributes_to_delete=names))
            ends.append(state)
        if ends:
            last = max(ends, key=lambda each: each.lock_out_at)
            when = "with a held deletion" if last.held else f"at {format_time(last.lock_out_at)}"
            note = (
                f"{label(spec)} is deleted in lldap {when}, unless an entry "
                "of the recycle bin that has a value for it is restored until then"
            )
            self.telemetry.events.normal(resource, EventReason.RECYCLED, note)
        return bool(ends)

    def delete_after_delay(self, entry: Entry, name: str) -> None:
        """Delete the attribute `name`, which was kept for `entry` during its deletion delay.

        `entry` is an account or group in the recycle bin. The attribute stays if an object that is
        not in dry-run declares it again with the same type and flags. It also stays while an
        account or group with a value is outside the recycle bin, or is still within its deletion
        delay. An unwritable attribute stays, because no object can have declared it.
        """
        target = Target.USER if isinstance(entry, User) else Target.GROUP
        state = recycle_state(entry)

        def is_unused() -> bool:
            live = self.directory.mirror.attribute(lldap_target(target), name)
            return (
                live is not None
                and not live.why_unwritable
                and not any(declares(each, live) for each in self.cache.schemas(target, name))
                and all(map(is_past_delay, self._holding(target, name)))
            )

        with self.directory.locks.hold([attribute_lock(target, name)]):
            if state is None or not is_unused():
                return
            # Read all of lldap again, because an account or group may have been given a value for
            # the attribute since the last read.
            self.directory.refresh()
            if is_unused():
                self._remove(deleted_object(entry, state), target, name)
        for each in (r for other in Target for r in self.cache.schemas(other, name)):
            self.queues.add(each.kind, each.key, PRIORITY_CHANGED, overtake=False)

    def _raise_if_in_use(self, resource: Resource, spec: AttributeSchemaSpec) -> None:
        holders = self._holders(spec)
        if holders:
            # Objects that were deleted with the schema only wait for their namespace to be quiet.
            # That is no reason for a Warning. The removal of the last one enqueues the schema.
            named = self.cache.naming_attribute(spec.target, spec.attribute_name)
            if seconds := max((self.recent.judge(each)[0] for each in named), default=0.0):
                raise TooEarly(seconds + _AFTER_HOLDERS_SECONDS)
            raise fail(
                Reason.ATTRIBUTE_IN_USE,
                f"the {label(spec)} is to be deleted, but is in use. {how_to_keep(resource)}. "
                f"Otherwise remove it wherever it is used: {_list_holders(holders)} it",
            )

    def _holders(self, spec: AttributeSchemaSpec) -> list[str]:
        """Describe the objects, accounts and groups that block the deletion of the attribute.

        An object that names the attribute blocks it, unless that object is being deleted. An
        account or group blocks it by having a value. An entry in the recycle bin blocks it only if
        the entry belongs to another operator and its deletion delay is not over.
        """
        named = self.cache.naming_attribute(spec.target, spec.attribute_name)
        holders = [f"{r.kind} {r.key}" for r in named if not r.deleting]
        for entry in self._holding(spec.target, spec.attribute_name):
            if (state := recycle_state(entry)) is None:
                holders.append(f"{describe_entry(entry)} of lldap")
            elif not (state.is_locked_out or state.is_of(self.bin.settings)):
                holders.append(
                    f"{describe_recycled(entry, state)} (in the recycle bin of cluster "
                    f"{state.owner_attr.cluster}, in its delay until "
                    f"{describe_time(state, state.lock_out_at)})"
                )
        return holders

    def _holding(self, target: Target, name: str) -> list[Entry]:
        mirror = self.directory.mirror
        entries = mirror.users() if target is Target.USER else mirror.groups()
        return [each for each in entries if name in each.attributes]

    def _remove(self, resource: Resource, target: Target, name: str) -> None:
        states = ((each, recycle_state(each)) for each in self._holding(target, name))
        losing = [describe_recycled(entry, state) for entry, state in states if state]
        self.directory.delete_attribute(lldap_target(target), name)
        note = f"attribute {name} of {target}s was deleted in lldap"
        if losing:
            note += f", with its values in the recycle bin: {list_names(losing)}"
        self.telemetry.events.normal(resource, EventReason.DELETED, note)


def _list_holders(holders: Iterable[str]) -> str:
    """Format the first few objects or lldap entries that use an attribute, for an error message."""
    names = list(holders)
    if len(names) == 1:
        return f"{names[0]} has or names"
    more = len(names) - SHOWN_HOLDERS
    if more > 0:
        names = [*names[:SHOWN_HOLDERS], f"{more} more"]
    return f"{', '.join(names[:-1])} and {names[-1]} have or name"
