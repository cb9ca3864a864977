"""Locks out and later deletes the users and groups in the recycle bin.

Each entry is a key of the work queue, so it has the workers, retries and timers of any object.
"""

import logging
import secrets
from collections.abc import Callable
from dataclasses import dataclass, replace

from controller.access.declarations import Declarations
from controller.access.privileges import refuse_protected
from controller.access.specs import has_disabled_address, user_id_of
from controller.api import LLDAP_USER, MARK_ATTRIBUTE, Kind
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.configuration.config import CredentialsError
from controller.configuration.rules import Rules
from controller.dispatch.errors import closes_gate, explain_probe
from controller.dispatch.uninstall import UninstallGuard
from controller.harness import DONE, NotLeader, ReasonedError, Resource, Result
from controller.kubernetes.cache import Cache
from controller.kubernetes.resource import reserves_name
from controller.login.record import is_locked_out
from controller.ownership.binned import (
    Binned,
    binned,
    deleted_object,
    describe_binned,
    format_time,
)
from controller.ownership.entries import Entry, kind_of
from controller.ownership.ratelimiter import DeletionRateLimiter
from controller.ownership.successors import LIST_SECONDS, LiveSuccessors
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.locks import group_lock, user_lock
from controller.reconcilers.login.generatedsecrets import GeneratedSecrets
from controller.reconcilers.login.lockout import LockOuts
from controller.reconcilers.membership.writer import Members
from controller.reconcilers.recyclebin.recyclebin import RecycleBin
from controller.telemetry.events import EventReason, EventRecorder
from controller.watching.queues import LONGEST_TIMER_SECONDS, PRIORITY_CHANGED, Queues
from informers import ApiFailure, StatusError, StatusKind
from lldap import Group, LldapError, UniqueViolation, User
from lldap.names import group_key

CONFIRM_SECONDS = 1.1  # A lock-out is confirmed in the next second.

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
    members: Members
    disabling: LockOuts
    generated: GeneratedSecrets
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
            if binned(entry) and (seconds := self._seconds_until_due(entry, state)) > 0:
                return seconds
            lock = user_lock(entry_id) if is_user else group_lock(int(entry_id))
            with self.directory.writing(deleted_object(entry, state), [lock]):
                live = self.directory.reread(entry)
                if live is not None and (state := self.bin.state_of(live)):
                    return self._act(live, state)
        self.bin.forget(kind, entry_id)
        return None

    def _put_back(self, entry: Entry, state: Binned) -> None:
        self.bin.write(entry, state)
        self.events.warning(
            deleted_object(entry, state),
            EventReason.MARK_RESTORED,
            f"somebody removed the attribute {RECYCLE_BIN_ATTRIBUTE} or {MARK_ATTRIBUTE} from "
            f"{describe_binned(entry, state)} in lldap; it was put back. To keep the account, "
            "apply its object again",
        )

    def _seconds_until_due(self, entry: Entry, state: Binned) -> float:
        due = state.delete_at if self._is_locked_out(entry, state) else state.lock_out_at
        return (due - self.declarations().now).total_seconds()

    def _is_locked_out(self, entry: Entry, state: Binned) -> bool:
        if isinstance(entry, Group):
            return state.is_locked_out
        has_groups = bool(self.directory.mirror.groups_of(entry.id))
        is_disabled = is_locked_out(entry) and has_disabled_address(entry) and not has_groups
        return state.is_locked_out and is_disabled

    def _act(self, entry: Entry, state: Binned) -> float | None:
        """Take the next step for an entry that was just read, and say when the next is due."""
        if binned(entry) is None:
            self._put_back(entry, state)
            return 0.0
        if (seconds := self._seconds_to_wait(entry, state)) > 0:
            return seconds
        if self._is_locked_out(entry, state):
            self._delete(entry, state)
            return None
        if isinstance(entry, User):
            return 0.0 if self._disable(entry, state) else CONFIRM_SECONDS
        self._rename(entry, state)
        return 0.0

    def _seconds_to_wait(self, entry: Entry, state: Binned) -> float:
        """Wait for the due time, for an object that may restore the entry, and for a turn."""
        seconds, owner = self._seconds_until_due(entry, state), deleted_object(entry, state)
        if seconds > 0:
            return seconds
        if self._has_cached_claimant(entry, state):
            self.rate_limiter.forget(owner.namespace, entry.uuid)
            return LIST_SECONDS
        refuse_protected(self.declarations(), owner.namespace, entry)
        # The turn goes by the uuid, because the end of the object cancels the turn of its uid.
        waiter = Resource({"metadata": {"namespace": owner.namespace, "uid": entry.uuid}})
        place, wait_seconds = self.rate_limiter.take(waiter)
        if place:
            return wait_seconds
        waits = self._has_live_claimant(entry, state, -seconds)
        return LIST_SECONDS if waits or self.guard.uninstalling(kind_of(entry)) else 0.0

    def _has_cached_claimant(self, entry: Entry, state: Binned) -> bool:
        """Tell whether an object exists that may restore the entry, even a paused one."""
        return any(
            reserves_name(each, is_named=each.key == state.successor)
            and self.declarations().ownership.may_restore(each, entry, state)
            for each in self.cache.rivals(kind_of(entry), _claim(entry, state))
        )

    def _has_live_claimant(self, entry: Entry, state: Binned, overdue_seconds: float) -> bool:
        """Ask the API server the same, because the informers may lag."""
        kind, claim, namespace = kind_of(entry).kind, _claim(entry, state), state.mark.namespace
        try:
            return bool(
                self.live_successors.find_named(kind, state.successor, claim)
                or self.live_successors.find_in(namespace, kind, claim, overdue_seconds)
            )
        except StatusError as error:
            # A RoleBinding goes with its namespace. That must not keep a login open.
            must_know = self._is_locked_out(entry, state) and self.rules.watches(namespace)
            if error.kind is not StatusKind.FORBIDDEN or must_know:
                raise
            return False

    def _disable(self, user: User, state: Binned) -> bool:
        """Disable the account as spec.disabled does, and tell whether lldap has confirmed it."""
        if not state.is_locked_out:
            by_hand = self.members.hand_given_groups(self.declarations(), user)
            groups = frozenset((each.id, each.uuid) for each in by_hand)
            state = replace(state, is_locked_out=True, groups=groups)
            self.bin.write(user, state)
        failures = Failures()
        with failures.deferred():
            self.members.leave_all_groups(self.declarations(), self.directory.latest(user))
        is_done = self.disabling.lock_out(self.directory.latest(user))
        failures.raise_first()
        user = self.directory.latest(user)
        if binned(user) is None:  # A session removed the attribute before it was ended.
            self._put_back(user, state)
        is_done = is_done and self._is_locked_out(user, state)
        if is_done:
            self._report(user, state, EventReason.DISABLED, "was disabled in lldap")
        return is_done

    def _rename(self, group: Group, state: Binned) -> None:
        """Give the group a name that no filter of an application matches."""
        state, name = replace(state, is_locked_out=True), f"recycle-bin-{group.uuid}"
        try:
            self.bin.write(group, state, name)
        except UniqueViolation:  # Anybody can take a name that is foreseen.
            name = f"recycle-bin-{secrets.token_hex(16)}"
            self.bin.write(group, state, name)
        self._report(group, state, EventReason.UPDATED, f"was renamed to {name}")
        self._enqueue_dependents(group_key(state.name))

    def _enqueue_dependents(self, name: str) -> None:
        """Queue the groups that include the group, and the users whose status counts on it."""
        user_ids = dict.fromkeys(map(user_id_of, self.cache.memberships_of_group(name)))
        users = (user for each in user_ids for user in self.cache.rivals(LLDAP_USER, each))
        for each in (*self.cache.groups_above([name]), *users):
            self.queues.add(each.kind, each.key, PRIORITY_CHANGED, overtake=False)

    def _delete(self, entry: Entry, state: Binned) -> None:
        """Delete the Secret first, because afterwards nothing would say that it is left."""
        owner = deleted_object(entry, state)
        if isinstance(entry, User):
            if self.rules.watches(owner.namespace):
                self.generated.delete(owner)
            self.declarations().records.forget(entry)
        self.directory.delete(entry)
        self.bin.forget(kind_of(entry), entry.id)
        note = f"{describe_binned(entry, state)} was deleted from the recycle bin"
        self.events.normal(owner, EventReason.DELETED, note)
        for each in self.cache.rivals(kind_of(entry), _claim(entry, state)):
            self.queues.add(each.kind, each.key, PRIORITY_CHANGED, overtake=False)

    def _report(self, entry: Entry, state: Binned, reason: EventReason, what: str) -> None:
        until = format_time(state.delete_at)
        note = f"{describe_binned(entry, state)} {what}; it is in the recycle bin until {until}"
        self.events.normal(deleted_object(entry, state), reason, note)


def _claim(entry: Entry, state: Binned) -> str:
    return entry.id if isinstance(entry, User) else group_key(state.name)
