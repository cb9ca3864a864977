"""The recycle bin, which keeps users and groups for a while after their objects were deleted.

Its state is in lldap (see `controller.ownership.binned`). `sweeper` acts when an entry's time has
come, and `restoring` takes an entry out.
"""

import datetime
import math
from dataclasses import dataclass, field

from controller.api import MARK_ATTRIBUTE, Kind
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.api.passwordsecret import password_secret_ref
from controller.configuration.rules import Rules
from controller.dispatch.dispatch import RECYCLE_BIN_NAMESPACE
from controller.harness import Resource
from controller.kubernetes.resource import expiry_of
from controller.login.record import GENERATING, is_locked_out, policy_of
from controller.ownership.binned import (
    BIN_SHAPE,
    Binned,
    binned,
    binned_entries,
    describe_binned,
    format_time,
)
from controller.ownership.entries import Entry, kind_of
from controller.ownership.mark import Mark, mark_of
from controller.ownership.ratelimiter import DeletionRateLimiter
from controller.process.clock import Clock
from controller.reconcilers.common.changes import Update
from controller.reconcilers.common.directory import LiveDirectory
from controller.telemetry.events import EventReason, EventRecorder
from controller.watching.queues import PRIORITY_CHANGED, Queues
from lldap import Group, User


@dataclass(frozen=True, kw_only=True)
class RecycleBin:
    """Puts entries into the recycle bin and finds them. Whoever writes holds the entry's lock."""

    rules: Rules
    directory: LiveDirectory
    clock: Clock
    rate_limiter: DeletionRateLimiter
    queues: Queues
    events: EventRecorder
    # lldap lets people remove attributes from their own account. The uuid and the state of each
    # entry are kept here by kind and id, so that nobody escapes the lock-out in that way.
    _seen: dict[tuple[str, str], tuple[str, Binned]] = field(default_factory=dict)

    def put(self, resource: Resource, entry: Entry, mark: Mark, successor: str) -> None:
        """Move the entry of a deleted object into the bin."""
        rules, now = self.rules, self.clock.now()
        lock_out_at = _after(now, rules.deletion_delay_seconds)
        state = Binned(
            mark=mark,
            name=entry.id if isinstance(entry, User) else entry.display_name,
            deleted_at=now,
            lock_out_at=min(lock_out_at, expiry_of(resource) or lock_out_at),
            delete_at=max(lock_out_at, _after(now, rules.recycle_bin_seconds)),
            successor=successor,
            secret=_generated_secret(resource),
        )
        self.write(entry, state)
        self.enqueue(entry)
        self.events.normal(
            resource,
            EventReason.RECYCLED,
            f"{describe_binned(entry, state)} was moved to the recycle bin: it is "
            f"{'disabled' if isinstance(entry, User) else 'renamed'} at "
            f"{format_time(state.lock_out_at)} and deleted at {format_time(state.delete_at)}. To "
            "get it back until then, apply the object again",
        )

    def entries(self) -> list[Entry]:
        """List what the cache shows in this operator's bin."""
        mirror = self.directory.mirror
        schema = mirror.schema()
        users = mirror.users() if RECYCLE_BIN_ATTRIBUTE in schema.user else ()
        groups = mirror.groups() if RECYCLE_BIN_ATTRIBUTE in schema.group else ()
        return [entry for entry, _ in binned_entries([*users, *groups], self.rules)]

    def enqueue(self, entry: Entry, priority: int = PRIORITY_CHANGED) -> None:
        """Have a worker look at an entry in the bin."""
        key = f"{RECYCLE_BIN_NAMESPACE}/{entry.id}"
        self.queues.add(kind_of(entry).kind, key, priority, overtake=False)

    def state_of(self, entry: Entry) -> Binned | None:
        """Return what lldap records, or what it recorded before the person removed it."""
        if (state := binned(entry)) is not None:
            if not state.is_of(self.rules):
                return None
            self._seen[_key(entry)] = (entry.uuid, state)
            return state
        uuid, state = self._seen.get(_key(entry), ("", None))
        if state is None or uuid != entry.uuid or isinstance(entry, Group) or is_locked_out(entry):
            return None
        return state if mark_of(entry.attributes) in {None, state.mark} else None

    def write(self, entry: Entry, state: Binned, name: str = "") -> None:
        """Record the state in lldap. With `name`, rename the group in the same call."""
        values = {MARK_ATTRIBUTE: (str(state.mark),), RECYCLE_BIN_ATTRIBUTE: state.values()}
        update = Update({"display_name": name} if name else {}, values)
        self.directory.write_own(entry, BIN_SHAPE, update)
        self._seen[_key(entry)] = (entry.uuid, state)
        self.directory.reread(entry)

    def forget(self, kind: Kind, entry_id: object) -> None:
        """Drop what is kept in memory for an entry that has left the bin."""
        if (seen := self._seen.pop((kind.kind, str(entry_id)), None)) is not None:
            self.rate_limiter.forget(seen[1].mark.namespace, uid=seen[0])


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
