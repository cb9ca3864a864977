"""Holds deletions in the recycle bin until an admin confirms them.

LLDAP_MASS_DELETION_THRESHOLD turns the hold on. `holdthreshold.py` decides whether enough objects
were deleted together.
"""

from dataclasses import dataclass
from itertools import islice

from controller.access.admins import is_last_admin, other_admins
from controller.access.specs import has_disabled_address
from controller.api import LLDAP_GROUP, LLDAP_USER
from controller.harness import Resource
from controller.kubernetes.resource import deleted_at
from controller.ownership.entries import Entry
from controller.ownership.recyclestate import (
    RecycleState,
    deleted_object,
    deletions_command,
    describe_recycled,
    recycle_state,
)
from controller.reconcilers.recyclebin.holdthreshold import (
    deleted_near,
    describe_threshold,
    reaches_threshold,
)
from controller.reconcilers.recyclebin.recyclebin import RecycleBin
from controller.telemetry.events import EventReason
from lldap import User


@dataclass(frozen=True)
class Hold:
    """Says which entries of the recycle bin need a confirmation, and warns of the held ones."""

    bin: RecycleBin

    def enqueue_deleted_with(self, resource: Resource) -> None:
        """Enqueue the entries in the recycle bin that this object's deletion may put on hold.

        This deletion may have reached the hold's threshold, or left an admin of any
        namespace as the last admin. The search stops after twice the threshold for each kind, and
        entries that are already held are not enqueued.
        """
        settings = self.bin.settings
        if not settings.mass_deletion_threshold or (moment := deleted_at(resource)) is None:
            return
        admins = map(self.bin.directory.mirror.user, self._admins())
        affected: list[Entry] = [each for each in admins if each]
        for entries in self._by_kind().values():
            near = deleted_near(settings, entries, moment, resource.namespace)
            affected += (each for _, each in islice(near, 2 * settings.mass_deletion_threshold))
        for other in affected:
            if (state := recycle_state(other)) and not state.held:
                self.bin.enqueue(other)

    def needs_confirmation(self, entry: Entry, state: RecycleState) -> bool:
        """Return whether the entry's deletion must be held until an admin confirms it.

        If the hold is on, that applies to deletions that reach its threshold, and to the last
        admin. A confirmed deletion is not held again. An entry that is already locked out, disabled
        or expired is not held either, because its access has ended or is meant to end.
        """
        settings = self.bin.settings
        if not settings.mass_deletion_threshold or state.is_confirmed or state.is_locked_out:
            return False
        if isinstance(entry, User):
            has_expired = state.expires_at is not None and state.expires_at <= self.bin.clock.now()
            if has_expired or has_disabled_address(entry):
                return False
        return self._is_last_admin(entry) or bool(self._reached_threshold(state))

    def _is_last_admin(self, entry: Entry) -> bool:
        mirror = self.bin.directory.mirror
        return isinstance(entry, User) and is_last_admin(
            mirror, self.bin.settings.own_user, entry.id
        )

    def _reached_threshold(self, state: RecycleState) -> str:
        """Describe the threshold that this deletion helped to reach, or return "" otherwise."""
        for kind, entries in self._by_kind().items():
            if reaches_threshold(self.bin.settings, entries, state):
                return describe_threshold(self.bin.settings, kind, state.owner_attr.namespace)
        return ""

    def _by_kind(self) -> dict[str, tuple[Entry, ...]]:
        mirror = self.bin.directory.mirror
        return {LLDAP_USER.kind: mirror.users(), LLDAP_GROUP.kind: mirror.groups()}

    def warn(self, entry: Entry, state: RecycleState) -> None:
        """Send a Warning event that says why the deletion is held, and how to end the hold.

        The sweeper repeats this event at each resync. A team cannot confirm a deletion, so the
        event also says how to end the access with kubectl alone, except for the last admin.
        """
        if self._is_last_admin(entry):
            remedy = ""
        elif isinstance(entry, User):
            remedy = "To end its access now, apply the LldapUser again with disabled: true. "
        else:
            remedy = "To empty it, apply the LldapGroup again, and later delete it by itself. "
        loss = self.bin.describe_loss(entry, "when an admin confirms the deletion")
        self.bin.events.warning(
            deleted_object(entry, state),
            EventReason.DELETION_HELD,
            f"{describe_recycled(entry, state)} "
            f"{'can still log in' if isinstance(entry, User) else 'keeps its members'}, because "
            f"its deletion is held: {self._cause(entry, state)}. To undo the deletion, "
            f"apply the object again. {remedy}"
            f"Otherwise {loss}: see {deletions_command(state)}",
        )

    def _cause(self, entry: Entry, state: RecycleState) -> str:
        """Return a clause that says why the entry's deletion is held.

        The cause is not stored, so it is worked out again. It may have passed, because the other
        objects were applied again or the settings have changed. The hold stays then, since a revert
        that brings back only some objects of a mistaken prune must not destroy the others.
        """
        if self._is_last_admin(entry):
            return "lldap would have no admin left"
        if cause := self._reached_threshold(state):
            return cause
        past = "it was one of many deletions"
        if entry.id in self._admins():
            past += " or affected the last admin"
        return f"{past}, and a hold stays after its cause has passed"

    def _admins(self) -> set[str]:
        return other_admins(self.bin.directory.mirror, self.bin.settings.own_user)

    def count(self) -> int:
        """Return the number of entries whose deletion is held until an admin confirms it."""
        states = map(recycle_state, self.bin.entries())
        return sum(bool(state.held) for state in states if state)
