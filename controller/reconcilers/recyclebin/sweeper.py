"""Locks out and later deletes the users and groups in the recycle bin.

Each entry is a key of the work queue, so it has the workers, retries and timers of any object.
"""

import logging
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial

from controller.access.declarations import Declarations
from controller.access.privileges import refuse_protected
from controller.api import LLDAP_GROUP, LLDAP_USER, MARK_ATTRIBUTE, Kind
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.api.reasons import Reason
from controller.configuration.config import CredentialsError
from controller.configuration.rules import Rules
from controller.dispatch.errors import closes_gate, explain_probe
from controller.dispatch.uninstall import UninstallGuard
from controller.harness import DONE, NotLeader, ReasonedError, Resource, Result, fail
from controller.kubernetes.cache import Cache
from controller.kubernetes.resource import reserves_name
from controller.ownership.binned import (
    Binned,
    binned,
    deleted_object,
    describe_binned,
    format_time,
)
from controller.ownership.entries import Entry, kind_of
from controller.ownership.mark import Origin
from controller.ownership.ratelimiter import DeletionRateLimiter
from controller.ownership.returning import is_other_person
from controller.ownership.successors import LIST_SECONDS, LiveSuccessors
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.locks import lock_of
from controller.reconcilers.login.generatedsecrets import GeneratedSecrets
from controller.reconcilers.recyclebin.lockout import BinLockOut
from controller.reconcilers.recyclebin.recyclebin import RecycleBin
from controller.telemetry.events import EventReason, EventRecorder
from controller.watching.queues import LONGEST_TIMER_SECONDS, PRIORITY_CHANGED, Queues
from informers import ApiFailure, StatusError, StatusKind
from lldap import Group, LldapError, User
from lldap.names import LLDAP_ADMIN, group_key

CONFIRM_SECONDS = 1.1  # A lock-out is confirmed in the next second.
_TO_EMPTY = -1.0  # In place of a wait: the group's members are to be removed, outside of its lock.

_LOG = logging.getLogger("controller.reconcilers.recyclebin.sweeper")


@dataclass(frozen=True, kw_only=True)
class BinSweeper:
    """Does what is due for an entry in the recycle bin. One thread at a time works on an entry."""

    bin: RecycleBin
    rules: Rules
    cache: Cache
    directory: LiveDirectory
    declarations: Callable[[], Declarations]
    live_successors: LiveSuccessors
    guard: UninstallGuard
    rate_limiter: DeletionRateLimiter
    lock_out: BinLockOut
    generated: GeneratedSecrets
    delete_attribute: Callable[[Entry, str], None]
    """Deletes an attribute of the entry from lldap's schema, unless something else needs it."""
    queues: Queues
    events: EventRecorder

    def reconcile(self, kind: Kind, entry_id: str) -> Result:
        """Do what is due for one entry, and say when to look at it again."""
        try:
            seconds = self._reconcile(kind, entry_id)
        except (LldapError, CredentialsError, ReasonedError, ApiFailure, NotLeader) as error:
            why = explain_probe(error)
            if closes_gate(error):
                self.directory.gate.close(why)
            _LOG.warning(
                "%s %s in the recycle bin has to wait: %s", kind.kind, entry_id, why.message
            )
            return Result(rate_limited=True, error=error)
        return DONE if seconds is None else Result(min(seconds, LONGEST_TIMER_SECONDS))

    def _reconcile(self, kind: Kind, entry_id: str) -> float | None:
        mirror, is_user = self.directory.mirror, kind is LLDAP_USER
        entry = mirror.user(entry_id) if is_user else mirror.group(int(entry_id))
        if entry is not None and (state := self.bin.state_of(entry)):
            if not self._needs_repair(entry, state) and (seconds := self._until_due(state)) > 0:
                return seconds
            with self.directory.writing(deleted_object(entry, state), [lock_of(entry)]):
                live = self.directory.reread(entry)
                state = self.bin.state_of(live) if live else None
                left = self._act(live, state) if live and state else None
            if left is not None:
                return left if is_user else self._empty(int(entry_id), left)
        if entry is not None:
            self.lock_out.forget(entry)
        self.bin.forget(kind, entry_id)
        return None

    def _until_due(self, state: Binned) -> float:
        due = state.delete_at if state.is_locked_out else state.lock_out_at
        return (due - self.declarations().now).total_seconds()

    def _needs_repair(self, entry: Entry, state: Binned) -> bool:
        """Compare the entry with the caches."""
        if not self._is_recorded(entry, state):
            return True
        return state.is_locked_out and (
            not self.lock_out.is_complete(entry, state)
            or bool(state.attributes_to_delete)
            or self._has_secret(entry, state)
        )

    def _act(self, entry: Entry, state: Binned) -> float | None:
        """Take the next step for an entry that was just read, and say when the next is due."""
        if not self._is_recorded(entry, state):
            self._record(entry, state)
            return 0.0
        if not state.is_locked_out:
            return self._seconds_to_wait(entry, state) or self._lock_out(entry, state)
        if self._needs_repair(entry, state) and (seconds := self._repair(entry, state)) is not None:
            return seconds
        if (seconds := self._seconds_to_wait(entry, state)) > 0:
            return seconds
        if self.bin.was_overdue(entry):
            self.bin.postpone(entry, state)
            return 0.0
        self._delete(entry, state)
        return None

    def _is_recorded(self, entry: Entry, state: Binned) -> bool:
        return binned(entry) is not None and state.mark.cluster == self.rules.cluster

    def _record(self, entry: Entry, state: Binned) -> None:
        """Write the state under this cluster's id, since LLDAP_DEAD_CLUSTERS is only temporary."""
        self.bin.write(entry, replace(state, mark=replace(state.mark, cluster=self.rules.cluster)))
        if binned(entry):
            return
        self.events.warning(
            deleted_object(entry, state),
            EventReason.MARK_RESTORED,
            f"somebody removed the attribute {RECYCLE_BIN_ATTRIBUTE} or {MARK_ATTRIBUTE} from "
            f"{describe_binned(entry, state)} in lldap, or restored an older database; it is back "
            f"in the recycle bin until {format_time(state.delete_at)}. To keep it, apply "
            f"{kind_of(entry).kind} {state.mark.key} again",
        )

    # --- the lock-out ----------------------------------------------------------------------

    def _lock_out(self, entry: Entry, state: Binned) -> float:
        if isinstance(entry, Group):
            self.lock_out.rename(entry, state)
            return _TO_EMPTY
        if not self.lock_out.disable(entry, state):
            return CONFIRM_SECONDS
        self._delete_secret(entry, state)
        return 0.0

    def _empty(self, group_id: int, seconds: float) -> float:
        """Remove the members of a group if `_act` has asked for that."""
        if seconds != _TO_EMPTY:
            return seconds
        group = self.directory.mirror.group(group_id)
        if group is not None and (state := binned(group)) and state.is_emptied:
            self.lock_out.empty(group, state)
        return 0.0

    def _repair(self, entry: Entry, state: Binned) -> float | None:
        """Complete the lock-out, which waits for no object. Return None if nothing has changed."""
        refuse_protected(self.declarations(), state.mark.namespace, entry)
        if self.guard.uninstalling(kind_of(entry)):
            return LIST_SECONDS
        if not self.lock_out.is_complete(entry, state):
            return self._lock_out(entry, state)
        if state.attributes_to_delete:
            for name in sorted(state.attributes_to_delete & entry.attributes.keys()):
                self.delete_attribute(entry, name)
            self.bin.write(entry, replace(state, attributes_to_delete=frozenset()))
            return 0.0
        self._delete_secret(entry, state)
        return None  # The informer may show the Secret for a little longer.

    def _has_secret(self, entry: Entry, state: Binned) -> bool:
        return bool(state.secret) and self.generated.may_exist(deleted_object(entry, state))

    def _delete_secret(self, entry: Entry, state: Binned) -> None:
        """Delete the generated Secret, unless an object has come that will write to it."""
        is_ours = state.secret and self.rules.watches(state.mark.namespace)
        if is_ours and not self._has_cached_claimant(entry, state, for_deletion=False):
            self.generated.delete(deleted_object(entry, state))

    # --- waiting ---------------------------------------------------------------------------

    def _seconds_to_wait(self, entry: Entry, state: Binned) -> float:
        """Wait for the due time, for an object that names the entry, and for a turn."""
        seconds, namespace = self._until_due(state), state.mark.namespace
        if seconds > 0:
            return seconds
        if self._has_cached_claimant(entry, state, for_deletion=state.is_locked_out):
            self.rate_limiter.forget(namespace, entry.uuid)
            return LIST_SECONDS
        refuse_protected(self.declarations(), namespace, entry)
        _spare_adopted_admin(self.declarations(), entry, state)
        # The turn goes by the uuid, because the end of the object cancels the turn of its uid.
        waiter = Resource({"metadata": {"namespace": namespace, "uid": entry.uuid}})
        place, wait_seconds = self.rate_limiter.take(waiter)
        if place:
            return wait_seconds
        waits = self._has_live_claimant(entry, state, -seconds)
        return LIST_SECONDS if waits or self.guard.uninstalling(kind_of(entry)) else 0.0

    def _has_cached_claimant(self, entry: Entry, state: Binned, *, for_deletion: bool) -> bool:
        """Tell whether an object exists that may restore the entry, even a paused one."""
        found = self.cache.rivals(kind_of(entry), _claim(entry, state))
        if isinstance(entry, Group):  # After a restore of lldap, its object may have another name.
            groups = self.cache.all(LLDAP_GROUP)
            found += (each for each in groups if each.recorded.get("uuid") == entry.uuid)
        return any(
            reserves_name(each, is_named=each.key == state.successor)
            and not self._is_no_claimant(entry, state, each, for_deletion=for_deletion)
            for each in found
        )

    def _is_no_claimant(
        self, entry: Entry, state: Binned, resource: Resource, *, for_deletion: bool
    ) -> bool:
        """An object with another address holds back the deletion, but not the lock-out."""
        ownership = self.declarations().ownership
        if not ownership.may_restore(resource, entry, state):
            return True
        is_own = ownership.has_signed_status(resource, entry.uuid)
        return not (for_deletion or is_own) and is_other_person(resource, entry)

    def _has_live_claimant(self, entry: Entry, state: Binned, overdue_seconds: float) -> bool:
        """Ask the API server the same, because the informers may lag."""
        kind, claim, namespace = kind_of(entry), _claim(entry, state), state.mark.namespace
        excludes = partial(self._is_no_claimant, entry, state, for_deletion=state.is_locked_out)
        try:
            return bool(
                self.live_successors.find_named(kind, state.successor, claim, excludes)
                or self.live_successors.find_in(namespace, kind, claim, excludes, overdue_seconds)
            )
        except StatusError as error:
            # A RoleBinding goes with its namespace. That must not keep a login open.
            must_know = state.is_locked_out and self.rules.watches(namespace)
            if error.kind is not StatusKind.FORBIDDEN or must_know:
                raise
            return False

    # --- the end ---------------------------------------------------------------------------

    def _delete(self, entry: Entry, state: Binned) -> None:
        """Delete a Secret that is left first, because afterwards nothing would know of it."""
        if isinstance(entry, User):
            self._delete_secret(entry, state)
            self.declarations().records.forget(entry)
        self.directory.delete(entry)
        note = f"{describe_binned(entry, state)} was deleted from the recycle bin"
        self.events.normal(deleted_object(entry, state), EventReason.DELETED, note)
        for each in self.cache.rivals(kind_of(entry), _claim(entry, state)):
            self.queues.add(each.kind, each.key, PRIORITY_CHANGED, overtake=False)


def _spare_adopted_admin(declared: Declarations, entry: Entry, state: Binned) -> None:
    """Raise while the namespace of the built-in groups is gone: somebody has to repair that.

    The object of lldap_admin shows it, because the operator creates that again whenever it can.
    """
    mark, admins = state.mark, declared.mirror.group_by_name(LLDAP_ADMIN)
    is_admin = isinstance(entry, User) and admins and declared.mirror.member(entry.id, admins.id)
    is_adopted = mark.origin is Origin.ADOPTED and declared.rules.hands_out_rights(mark.namespace)
    if admins is None or not (is_admin and is_adopted):
        return
    owner = declared.owner(admins)
    is_back = owner is not None and owner.created >= format_time(state.deleted_at)
    if owner is None or (is_back and declared.restore_seconds_left(owner)):
        raise fail(
            Reason.PROTECTED_ACCOUNT,
            f"user {entry.id} is an adopted admin, and is not disabled while the namespace "
            f"{mark.namespace} is deleted. Create the namespace again",
        )


def _claim(entry: Entry, state: Binned) -> str:
    return entry.id if isinstance(entry, User) else group_key(state.name)
