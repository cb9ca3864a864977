"""Remembers each namespace's recent deletions, so that a mass deletion can be recognised.

Every replica learns of deletions from its informers. A new process also finds the objects that are
still Terminating, and the times that lldap stores on retained entries and in the recycle bin. Only
deletions that are already final leave no trace.
"""

import math
import threading
from dataclasses import dataclass, field
from itertools import islice
from typing import Final

from controller.api import LLDAP_GROUP, LLDAP_USER, DeletionPolicy
from controller.api.shared import parse_expiry
from controller.configuration.settings import Settings
from controller.harness import Object, Resource, Service
from controller.harness.client import PAGE_SIZE
from controller.kubernetes.cache import Cache
from controller.kubernetes.client import Kube, is_forbidden
from controller.kubernetes.resource import deleted_at, in_dry_run, service
from controller.ownership.entries import Entry, kind_of, lldap_name_of, name_of, virtual_groups
from controller.ownership.formerowner import noted_owner, retained_at
from controller.ownership.ownership import Ownership
from controller.ownership.recyclestate import lldap_name_in_bin, recycle_state
from controller.process.clock import Clock
from controller.reconcilers.common.locks import KeyedLocks
from controller.reconcilers.massdeletion.shrinking import (
    FEWEST_OBJECTS,
    WINDOW_SECONDS,
    Lifetime,
    find_mass_deletions,
)
from controller.reconcilers.massdeletion.wait import (
    LONGEST_WAIT_SECONDS,
    QUIET_SECONDS,
    end_of_wait,
)
from controller.watching.queues import PRIORITY_CHANGED, PRIORITY_WAITED, Queues
from informers import StatusError
from lldap import Mirror
from lldap.names import email_key

# The deletions that are due within this time share one count and one list from the API server. It
# must be shorter than QUIET_SECONDS, so that the shared result includes each of these deletions.
_COUNT_SECONDS: Final = 1.0
_RECHECK_SECONDS: Final = 15.0
# A finished deletion can count together with one that begins a minute later, and then waits.
_MEMORY_SECONDS: Final = 2 * WINDOW_SECONDS
_KINDS: Final = (LLDAP_USER, LLDAP_GROUP)


@dataclass(slots=True)
class _Deletion:
    lifetime: Lifetime
    seen_at: float
    """The monotonic time at which this process learnt of the deletion."""
    is_terminating: bool = True
    is_retained: bool = False
    is_mass: bool = False
    is_confirmed: bool = False
    """Whether the API server has listed the deletions that came together with this one."""
    was_told_otherwise: bool = False
    """Whether a reconcile was told that this deletion is not part of a mass deletion."""


@dataclass(slots=True)
class _Namespace:
    deletions: dict[str, _Deletion] = field(default_factory=dict)
    """The deletions by the uid of their object."""
    names: dict[tuple[str, str], str] = field(default_factory=dict)
    """The metadata.name of these deleted objects, by their kind and their name in lldap."""
    last_seen_at: float = -math.inf
    renamed_at: float = -math.inf
    counted_at: float = -math.inf
    listed_at: float = -math.inf


class RecentDeletions:
    """Handles the informer events of LldapUsers and LldapGroups, and says which deletions are many.

    It records nothing if LLDAP_RECYCLE_BIN_SECONDS is set. It is thread-safe.
    """

    def __init__(
        self,
        settings: Settings,
        *,
        cache: Cache,
        kube: Kube,
        ownership: Ownership,
        queues: Queues,
        clock: Clock,
    ) -> None:
        self._settings = settings
        self._cache = cache
        self._kube = kube
        self._ownership = ownership
        self._queues = queues
        self._clock = clock
        self._built_in_keys = virtual_groups(settings)
        # A namespace's lock is held during `confirm`, so that its deletions which are due together
        # share a list, and a slow list delays no other namespace.
        self._listing = KeyedLocks()
        # This lock guards the fields below, and the objects in them.
        self._lock = threading.Lock()
        self._namespaces: dict[str, _Namespace] = {}
        self._forgotten_at = clock.monotonic()
        self._has_read_lldap = False

    # --- learning of deletions -------------------------------------------------------------

    def on_add(self, obj: Object, initial: bool) -> None:
        """Record the object if it is Terminating, or extend the wait if it renames a deleted one.

        Argo CD prunes all renamed objects first, and can take several seconds to create the new
        ones. The last of them would otherwise come too late to take its account over.
        """
        self.on_update(obj, obj)
        new = Resource(obj)
        with self._lock:
            if not initial and (namespace := self._namespaces.get(new.namespace)):
                old_name = namespace.names.get((new.kind, lldap_name_of(new)), new.name)
                if old_name != new.name:
                    namespace.renamed_at = self._clock.monotonic()

    def on_update(self, old: Object, new: Object) -> None:
        """Record the object if it is Terminating."""
        del old
        if "deletionTimestamp" in new["metadata"]:
            with self._lock:
                self._record_locked(Resource(new))

    def on_delete(self, obj: Object, final_state_unknown: bool) -> None:
        """Record that the object is gone, and forget the deletions that no longer count."""
        del final_state_unknown
        resource = Resource(obj)
        with self._lock:
            self._record_locked(resource)
            namespace = self._namespaces.get(resource.namespace)
            if namespace and (deletion := namespace.deletions.get(resource.uid)):
                deletion.is_terminating = False
            self._forget_old_locked()

    def read_lldap_once(self, mirror: Mirror) -> None:
        """Record the deletions that an earlier leader has stored on accounts and groups.

        Call this before the first reconcile, because a restore erases the stored time.
        """
        if self._has_read_lldap or not self._settings.recycles_mass_deletions:
            return
        with self._lock:
            self._has_read_lldap = True
            entries: list[Entry] = [*mirror.users(), *mirror.groups()]
            for entry in entries:
                self._record_entry_locked(entry)

    def _record_entry_locked(self, entry: Entry) -> None:
        state = recycle_state(entry)
        if state and state.is_of(self._settings):
            owner = state.owner_attr
            moment = state.deleted_at
            name = lldap_name_in_bin(entry, state)
        elif (former := noted_owner(entry)) and (noted := retained_at(self._settings, entry)):
            owner = former
            moment = noted
            name = name_of(entry)
        else:
            return
        lifetime = Lifetime(kind_of(entry).kind, owner.name, name, deleted=moment.timestamp())
        found = _Deletion(lifetime, self._clock.monotonic(), is_terminating=False)
        namespace = self._namespaces.setdefault(owner.namespace, _Namespace())
        namespace.deletions.setdefault(owner.uid, found).is_mass |= state is not None
        namespace.counted_at = -math.inf

    def _record_locked(self, resource: Resource) -> _Deletion | None:
        """Return the record of the object's deletion, or None if that deletion does not count.

        A reconcile calls this too, because a worker can see a deletion before the handler does.
        """
        if not (self._settings.recycles_mass_deletions and resource.deleting):
            return None
        if not self._is_counted(resource):
            return None
        namespace = self._namespaces.setdefault(resource.namespace, _Namespace())
        if (deletion := namespace.deletions.get(resource.uid)) is None:
            namespace.last_seen_at = self._clock.monotonic()
            deletion = _Deletion(_lifetime(resource), namespace.last_seen_at)
            namespace.deletions[resource.uid] = deletion
            namespace.names[resource.kind, deletion.lifetime.lldap_name] = resource.name
        policy = self._ownership.deletion_policy(resource, None)
        deletion.is_retained = policy is DeletionPolicy.RETAIN
        return deletion

    def _is_counted(self, resource: Resource) -> bool:
        is_served = service(resource, self._settings.instance) is not Service.FOREIGN
        return is_served and resource.key not in self._built_in_keys

    def _forget_old_locked(self) -> None:
        """Forget the old deletions, except those that count together with a Terminating object."""
        now = self._clock.monotonic()
        if now < self._forgotten_at + _MEMORY_SECONDS:
            return
        self._forgotten_at = now
        for name, namespace in list(self._namespaces.items()):
            deletions = namespace.deletions
            waiting = {each.lifetime.deleted for each in deletions.values() if each.is_terminating}
            namespace.deletions = {
                uid: each
                for uid, each in deletions.items()
                if now < each.seen_at + _MEMORY_SECONDS
                or any(abs(each.lifetime.deleted - other) <= WINDOW_SECONDS for other in waiting)
            }
            kept = [each.lifetime for each in namespace.deletions.values()]
            namespace.names = {(each.kind, each.lldap_name): each.name for each in kept}
            if not kept:
                del self._namespaces[name]

    # --- deciding --------------------------------------------------------------------------

    def judge(self, resource: Resource) -> tuple[float, bool]:
        """Return how many seconds the deletion must still wait, and whether it is one of many.

        The second value is False as long as the deletion waits. Once it is True, it stays True.
        """
        with self._lock:
            if (deletion := self._record_locked(resource)) is None:
                return 0.0, False
            if not deletion.is_mass:
                if seconds := self._wait_locked(resource.namespace, deletion):
                    return seconds, False
                self._count_locked(resource.namespace)
                deletion.was_told_otherwise = not deletion.is_mass
            return 0.0, deletion.is_mass

    def confirm(self, resource: Resource) -> bool:
        """Return whether the API server confirms that the informer cache has missed nothing.

        Call this before a final deletion, because a namespace also seems quiet if a watch has
        stalled in the middle of a prune or rename. The deletions that the API server has are
        recorded, so call `judge` again afterwards. Errors of the REST client are raised.
        """
        with self._listing.hold([("namespace", resource.namespace)]):
            with self._lock:
                if (deletion := self._record_locked(resource)) is None:
                    return True
                namespace = self._namespaces[resource.namespace]
            now = self._clock.monotonic()
            if not deletion.is_confirmed and now >= namespace.listed_at + _COUNT_SECONDS:
                listed = self._list(resource.namespace)
                with self._lock:
                    self._compare_locked(namespace, listed, now)
            return deletion.is_confirmed

    def _list(self, namespace: str) -> list[Resource]:
        """Read one page of each kind, so that a deletion costs no more in a large namespace.

        Forbidden gives no objects, because deleting a namespace also deletes the operator's
        RoleBinding there, and that must not keep the namespace's accounts.
        """
        pages = (islice(self._kube.iter_objects(e.kind, namespace), PAGE_SIZE) for e in _KINDS)
        try:
            return [Resource(each) for page in pages for each in page]
        except StatusError as error:
            if is_forbidden(error):
                return []
            raise

    def _compare_locked(self, namespace: _Namespace, listed: list[Resource], now: float) -> None:
        """Confirm the deletions whose wait was over at `now`, and which have no unseen successor.

        A listed deletion that was unknown starts the wait again, within the usual limit.
        """
        known = len(namespace.deletions)
        unseen = set()
        for each in listed:
            self._record_locked(each)
            cached = self._cache.get(kind_of(each), each.namespace, each.name)
            if cached is None and not each.deleting:
                unseen.add((each.kind, lldap_name_of(each)))
        wait = QUIET_SECONDS
        if len(namespace.deletions) > known:
            wait = LONGEST_WAIT_SECONDS
            namespace.counted_at = -math.inf
        namespace.listed_at = self._clock.monotonic()
        for deletion in namespace.deletions.values():
            is_awaited = (deletion.lifetime.kind, deletion.lifetime.lldap_name) in unseen
            deletion.is_confirmed |= deletion.seen_at + wait <= now and not is_awaited

    def is_needed_for_count(self, resource: Resource) -> bool:
        """Return whether a retained object must stay Terminating until lldap has its deletion time.

        That is the case while a deletion that could be final counts together with it, or may soon.
        Otherwise a restart during an outage of lldap would lose the retained objects of a prune,
        and the prune's other deletions would seem to be few.
        """
        with self._lock:
            if (deletion := self._record_locked(resource)) is None:
                return False
            seconds = self._wait_locked(resource.namespace, deletion)
            is_needed = bool(seconds) or any(
                each.is_terminating
                and not each.is_retained
                and abs(each.lifetime.deleted - deletion.lifetime.deleted) <= WINDOW_SECONDS
                for each in self._namespaces[resource.namespace].deletions.values()
            )
        if is_needed:
            # The object gets no watch event when the wait or the other deletion ends.
            seconds = seconds or _RECHECK_SECONDS
            self._queues.set_timer_for_key(resource.kind, resource.key, seconds, PRIORITY_WAITED)
        return is_needed

    def _wait_locked(self, name: str, deletion: _Deletion) -> float:
        namespace = self._namespaces[name]
        end = end_of_wait(deletion.seen_at, namespace.last_seen_at, namespace.renamed_at)
        return max(0.0, end - self._clock.monotonic())

    def _count_locked(self, name: str) -> None:
        """Mark the namespace's mass deletions, and enqueue the objects whose decision has changed.

        Such an object waited for something else, such as the deletion delay or a dry run.
        """
        namespace = self._namespaces[name]
        deletions = namespace.deletions.values()
        now = self._clock.monotonic()
        if now < namespace.counted_at + _COUNT_SECONDS:
            return
        namespace.counted_at = now
        known = [each.lifetime for each in deletions if each.is_mass]
        if not known and len(deletions) < FEWEST_OBJECTS:
            return
        cached = (each for kind in _KINDS for each in self._cache.all(kind))
        living = [
            _lifetime(each)
            for each in cached
            if each.namespace == name and self._is_counted(each)
            if not each.deleting and each.uid not in namespace.deletions
        ]
        found = find_mass_deletions(living, [each.lifetime for each in deletions], known)
        for each in deletions:
            if not each.is_mass and each.lifetime in found:
                each.is_mass = True
                if each.is_terminating and each.was_told_otherwise:
                    key = f"{name}/{each.lifetime.name}"
                    self._queues.add(each.lifetime.kind, key, PRIORITY_CHANGED, overtake=False)


def _lifetime(resource: Resource) -> Lifetime:
    created = parse_expiry(resource.created)
    deleted = deleted_at(resource)
    return Lifetime(
        resource.kind,
        resource.name,
        lldap_name_of(resource),
        email_key(str(resource.spec.get("email") or "")),
        created.timestamp() if created else -math.inf,
        deleted.timestamp() if deleted else math.inf,
        in_dry_run(resource),
    )
