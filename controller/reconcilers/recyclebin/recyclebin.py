"""The recycle bin, which keeps users and groups for a while after their objects were deleted.

Its state is in lldap (see `controller.ownership.recyclestate`). `sweeper` acts when an entry's
time has come, `lockout` ends its access, and `restorer` takes it out.
"""

import datetime
import math
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import NamedTuple

from controller.access.admins import is_last_admin
from controller.access.specs import has_disabled_address
from controller.api import LLDAP_USER, MARK_ATTRIBUTE, Kind
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.api.passwordsecret import password_secret_ref
from controller.api.shared import parse_expiry
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.kubernetes.resource import expiry_of
from controller.login.record import GENERATING, is_password_revoked, policy_of
from controller.login.status import LOST_GROUPS
from controller.ownership.entries import Entry, kind_of
from controller.ownership.formerowner import is_retained
from controller.ownership.losses import describe_loss
from controller.ownership.ownerattribute import OwnerAttribute, parse_owner
from controller.ownership.ratelimiter import DeletionRateLimiter
from controller.ownership.recyclestate import (
    BIN_SHAPE,
    RecycleState,
    bin_key,
    deleted_object,
    deletions_command,
    describe_recycled,
    describe_stay,
    format_time,
    purge_command,
    recycle_state,
    recycled_entries,
)
from controller.ownership.returning import real_addresses
from controller.process.clock import Clock
from controller.reconcilers.common.changes import Update
from controller.reconcilers.common.directory import E, LiveDirectory
from controller.reconcilers.recyclebin.massdeletion import deleted_near, is_among_many
from controller.telemetry.events import EventReason, EventRecorder
from controller.watching.queues import PRIORITY_CHANGED, Queues
from lldap import User


class _Seen(NamedTuple):
    uuid: str
    state: RecycleState
    was_overdue: bool
    """Its time was over already when this process first saw it."""


@dataclass(frozen=True, kw_only=True)
class RecycleBin:
    """Puts entries into the recycle bin and finds them. Whoever writes holds the entry's lock."""

    settings: Settings
    directory: LiveDirectory
    clock: Clock
    rate_limiter: DeletionRateLimiter
    queues: Queues
    events: EventRecorder
    # People can remove attributes from their own account, and an older database lacks them. So the
    # state of each entry is kept here too, by kind and id.
    _seen: dict[tuple[str, str], _Seen] = field(default_factory=dict)

    def put(
        self,
        resource: Resource,
        entry: Entry,
        owner_attr: OwnerAttribute,
        successor: str,
        managed: frozenset[str],
    ) -> None:
        """Move the entry of a deleted object into the bin."""
        settings, now, expiry = self.settings, self.clock.now(), expiry_of(resource)
        lock_out_at = _after(now, settings.deletion_delay_seconds)
        state = RecycleState(
            owner_attr=owner_attr,
            name=entry.id if isinstance(entry, User) else entry.display_name,
            deleted_at=self.counted_at(resource) or now,
            lock_out_at=min(lock_out_at, expiry or lock_out_at),
            delete_at=max(lock_out_at, _after(now, settings.recycle_bin_seconds)),
            expires_at=expiry if expiry and expiry.year < datetime.MAXYEAR else None,
            successor=successor,
            secret=_generated_secret(resource),
            emails=real_addresses(resource.spec.get("email")),
            managed=managed,
            lost_groups=frozenset(resource.recorded.get(LOST_GROUPS) or ()),
        )
        self.write(entry, state)
        self.enqueue(entry)
        unless = " unless the deletion is held" if self.settings.mass_deletion_threshold else ""
        loss = self.describe_loss(entry, f"at {format_time(state.lock_out_at)}{unless}")
        self.events.normal(
            resource,
            EventReason.RECYCLED,
            f"{describe_recycled(entry, state)} was moved to the recycle bin: {loss}, and it is "
            f"deleted for good at {format_time(state.delete_at)}. To get it back until then, "
            "apply the object again",
        )

    def describe_loss(self, entry: Entry, when: str) -> str:
        """Say what the entry's deletion destroys, as the cache shows the entry now."""
        if isinstance(entry, User):
            return describe_loss(self.directory.latest(entry), 0, when)
        return describe_loss(entry, len(self.directory.mirror.members(entry.id)), when)

    def entries(self) -> list[Entry]:
        """List what the cache shows in this operator's bin, and what has to be put back there."""
        mirror = self.directory.mirror
        schema = mirror.schema()
        users = mirror.users() if RECYCLE_BIN_ATTRIBUTE in schema.user else ()
        groups = mirror.groups() if RECYCLE_BIN_ATTRIBUTE in schema.group else ()
        found = [each for each, _ in recycled_entries([*users, *groups], self.settings)]
        for kind, key in list(self._seen):
            entry = mirror.user(key) if kind == LLDAP_USER.kind else mirror.group(int(key))
            if entry is None:
                self._forget(kind, key)
            elif not recycle_state(entry) and self._remembered(entry):
                found.append(entry)
        return found

    def enqueue(self, entry: Entry, priority: int = PRIORITY_CHANGED) -> None:
        """Have a worker look at an entry in the bin."""
        self.queues.add(kind_of(entry).kind, bin_key(entry), priority, overtake=False)

    def state_of(self, entry: Entry) -> RecycleState | None:
        """Return what lldap records, or else what it recorded before."""
        if (state := recycle_state(entry)) is None:
            return self._remembered(entry)
        if not state.is_of(self.settings):
            return None
        self._see(entry, state)
        return state

    def _remembered(self, entry: Entry) -> RecycleState | None:
        seen, owner_attr = self._seen.get(_key(entry)), parse_owner(entry.attributes)
        if seen is None or seen.uuid != entry.uuid:
            return None
        if owner_attr is None:
            # Only an admin, or the command release, removes the owner of a locked-out entry.
            is_open = isinstance(entry, User) and not is_password_revoked(entry)
            return seen.state if is_open and not is_retained(entry) else None
        return seen.state if owner_attr == seen.state.owner_attr else None

    def _see(self, entry: Entry, state: RecycleState) -> None:
        seen, is_overdue = self._seen.get(_key(entry)), state.delete_at < self.clock.now()
        if seen is not None and (seen.uuid, seen.state.delete_at) == (entry.uuid, state.delete_at):
            is_overdue = seen.was_overdue
        self._seen[_key(entry)] = _Seen(entry.uuid, state, is_overdue)

    def states(self) -> list[RecycleState]:
        """List the last seen state of each entry. That is far cheaper than `entries`."""
        return [each.state for each in list(self._seen.values())]

    def holds(self, entry: Entry) -> bool:
        """Tell whether the entry was seen in the bin, and no restore has begun since."""
        return _key(entry) in self._seen

    def was_overdue(self, entry: Entry) -> bool:
        """Tell whether this process has only ever seen the entry after its time was over."""
        seen = self._seen.get(_key(entry))
        return seen is None or seen.was_overdue

    def write(self, entry: E, state: RecycleState, name: str = "") -> E:
        """Record the state in lldap. With `name`, rename the group in the same call."""
        values = {MARK_ATTRIBUTE: (str(state.owner_attr),), RECYCLE_BIN_ATTRIBUTE: state.values()}
        update = Update({"display_name": name} if name else {}, values)
        written = self.directory.write_own(entry, BIN_SHAPE, update)
        self._see(entry, state)
        self.directory.reread(entry)
        return written

    def postpone(self, entry: Entry, state: RecycleState, why: str) -> None:
        """Give the entry a new period, as long as its first one if the bin is switched off."""
        seconds = self.settings.recycle_bin_seconds
        seconds = seconds or (state.delete_at - state.deleted_at).total_seconds()
        later = replace(state, delete_at=_after(self.clock.now(), max(seconds, 1.0)))
        self.write(entry, later)
        self.events.warning(
            deleted_object(entry, state),
            EventReason.DELETION_POSTPONED,
            f"{describe_stay(entry, later)}. {why}. To keep it, apply its object again. To "
            f"delete it now, run {purge_command(entry, state)}",
        )

    # --- the guard against mass deletion -------------------------------------------------------

    def counted_at(self, resource: Resource) -> datetime.datetime | None:
        """Return when the object was deleted, if the guard is on. An outage does not move that."""
        moment = resource.metadata.get("deletionTimestamp")
        return parse_expiry(moment) if self.settings.mass_deletion_threshold else None

    def enqueue_deleted_with(self, resource: Resource) -> None:
        """Queue the entries that this deletion may have made one of many, or the last admin."""
        if (moment := self.counted_at(resource)) is None:
            return
        for entries in self._by_kind():
            near = deleted_near(self.settings, entries, moment)
            for _, other in islice(near, 2 * self.settings.mass_deletion_threshold):
                if (state := recycle_state(other)) and not state.held:
                    self.enqueue(other)

    def needs_confirmation(self, entry: Entry, state: RecycleState) -> bool:
        """Tell whether the entry has something to lose, and is one of many or the last admin."""
        if not self.settings.mass_deletion_threshold or state.is_confirmed or state.is_locked_out:
            return False
        if isinstance(entry, User):
            has_expired = state.expires_at is not None and state.expires_at <= self.clock.now()
            if has_expired or has_disabled_address(entry):
                return False
            if is_last_admin(self.directory.mirror, self.settings.own_user, entry.id):
                return True
        return any(is_among_many(self.settings, each, state.deleted_at) for each in self._by_kind())

    def _by_kind(self) -> tuple[tuple[Entry, ...], ...]:
        return self.directory.mirror.users(), self.directory.mirror.groups()

    def warn_of_hold(self, entry: Entry, state: RecycleState) -> None:
        """Say that the entry still gives access. Each resync says so again."""
        self.events.warning(
            deleted_object(entry, state),
            EventReason.DELETION_HELD,
            f"{describe_recycled(entry, state)} "
            f"{'can still log in' if isinstance(entry, User) else 'keeps its members'}: the "
            "deletion of many objects at once, or of the last admin, is held. To undo it, apply "
            f"the objects again. Otherwise {self.describe_loss(entry, 'when you confirm')}: see "
            + deletions_command(state),
        )

    def count_held(self) -> int:
        """Count the entries whose deletion waits for a confirmation."""
        return sum(bool(state.held) for state in map(recycle_state, self.entries()) if state)

    def forget(self, kind: Kind, entry_id: object) -> None:
        """Drop what is kept in memory for an entry that has left the bin."""
        self._forget(kind.kind, str(entry_id))

    def _forget(self, kind: str, entry_id: str) -> None:
        if (seen := self._seen.pop((kind, entry_id), None)) is not None:
            self.rate_limiter.forget(seen.state.owner_attr.namespace, uid=seen.uuid)


def _generated_secret(resource: Resource) -> str:
    reference = password_secret_ref(resource.raw)
    return str(reference.get("name", "")) if policy_of(resource) in GENERATING else ""


def _key(entry: Entry) -> tuple[str, str]:
    return kind_of(entry).kind, str(entry.id)


def _after(moment: datetime.datetime, seconds: float) -> datetime.datetime:
    """Add the seconds and round up, because lldap gets whole seconds. No wait stays no wait."""
    later = moment.timestamp() + seconds
    return datetime.datetime.fromtimestamp(
        math.ceil(later) if seconds else int(later), datetime.UTC
    )
