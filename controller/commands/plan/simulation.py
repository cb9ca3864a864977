"""Runs the real operator code on in-memory copies of the cluster and of lldap.

The operator runs in the calling thread and uses a simulated clock, so its delays take no real time.
"""

import random
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from controller.access.cacheview import CacheView
from controller.access.specs import included_groups, is_exact, user_id_of
from controller.api import KINDS, LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER
from controller.api.reasons import Reason
from controller.commands.plan.clustercopy import SECRET, ClusterCopy
from controller.commands.plan.lldapcopy import LldapCopy, PasswordsCopy, snapshot_of
from controller.commands.sources import PlanClock, Sources
from controller.harness import EventType, Object, Resource, ready_of
from controller.kubernetes.cache import metadata_only, stub_foreign
from controller.operator import Dependencies, Operator
from controller.ownership.entries import lldap_name_of
from controller.ownership.status import OwnershipStatus
from controller.reconcilers.group.exactmembers import PATIENCE_SECONDS
from controller.telemetry.events import EventReason, EventRecorder
from controller.telemetry.metrics import Metrics
from informers import RestClient
from informers.handler import Notification, Registration, notifications
from lldap import Client

MAX_ROUNDS: Final = 100
# The simulation raises UnsettledError if one round takes more than this many reconciles per object.
# An object normally needs only a few.
_RECONCILES_PER_ROUND: Final = 50

# A Warning event of the simulated operator is shown in the plan if it has one of these reasons.
_TOLD: Final = frozenset(EventReason) - {
    EventReason.RECORD_LOST,
    EventReason.DELETION_DELAYED,
    EventReason.DELETION_HELD,
    EventReason.RESTORED,
}


class UnsettledError(Exception):
    """The simulated operator was still busy when it reached the limit on rounds or reconciles."""


class _PlanEvents(EventRecorder):
    """An event recorder that collects Warning events for the plan instead of sending them.

    It ignores the events for failed reconciles, because the plan lists those objects as blocked. It
    also notes the uid of each object whose account or group goes to the recycle bin.
    """

    def __init__(self) -> None:
        self.notes: set[str] = set()
        self.recycled: set[str] = set()

    def record(self, resource: Resource, kind: EventType, reason: str, note: str) -> None:
        if reason == EventReason.RECYCLED:
            self.recycled.add(resource.uid)
        if kind == "Warning" and reason in _TOLD:
            # The event's text describes something that has already happened. Add a prefix to make
            # clear that this is only a prediction.
            self.notes.add(f"the operator would report: {note}")


class Simulation:
    """One run of the operator on in-memory copies of the cluster and of lldap.

    The constructor reads the real lldap to make its copy, and can raise LldapError. `run` can raise
    ReasonedError and UnsettledError.
    """

    def __init__(self, sources: Sources, cluster: ClusterCopy, clock: PlanClock) -> None:
        known = (each["spec"]["username"] for each in cluster.objects[LLDAP_USER.kind].values())
        directory = Client(sources.session, ids_first=True).read_directory(known)
        events = _PlanEvents()
        self.before = snapshot_of(directory)
        self.lldap = LldapCopy(sources.session, directory, clock)
        self.passwords = PasswordsCopy(sources.passwords, self.lldap)
        self.warnings = events.notes
        self.recycled = events.recycled
        self._cluster = cluster
        self._clock = clock
        # Turn off the deletion delays and the rate limit for deletions, because they affect only
        # the timing of a change. If the hold is on, keep a delay of one second, so that the hold
        # counts all deletions before the first account is locked out. Ignore the configured LDAP
        # object classes, because they do not depend on any manifest.
        settings = replace(
            sources.settings,
            deletion_delay_seconds=1 if sources.settings.mass_deletion_threshold else 0,
            default_undo_seconds=0,
            mass_deletion_seconds=sources.settings.deletion_delay_seconds,
            user_object_classes=(),
            group_object_classes=(),
        )
        parts = Dependencies(
            settings=settings,
            rest=RestClient(cluster, call_seconds=1.0),
            session=sources.session,
            client=self.lldap,
            passwords=self.passwords,
            hash_key=sources.hash_key,
            events=events,
            metrics=Metrics(kinds=[kind.kind for kind in KINDS]),
            clock=clock,
            rng=random.Random(0),  # noqa: S311 - jitter
            own_namespace=settings.virtual_group_namespace,
            max_deletions_per_minute=0,
            resync_seconds=0,
            workers=1,
        )
        self._operator = Operator(parts)
        self._transform = stub_foreign(settings.instance)
        self._behind: dict[Registration, None] = {}
        self._without_resync: set[tuple[str, str]] = set()
        self._is_watching = False
        cluster.may_create_secrets = sources.may_create_secrets
        cluster.watch(self._inform)
        self._is_watching = True

    def run(self) -> None:
        """Reconcile the objects in rounds until the operator has nothing left to do.

        After a round without writes, the clock advances by just over a minute, so that delayed work
        such as a removal by exactMembers becomes due. The simulation ends if the next round writes
        nothing either. Raises UnsettledError after MAX_ROUNDS rounds.
        """
        self._operator.gate.step()
        self._deliver_events()
        has_waited = False
        for _ in range(MAX_ROUNDS):
            has_changed = self._reconcile_all()
            if has_waited and not has_changed:
                return
            has_waited = not has_changed
            self._clock.seconds += PATIENCE_SECONDS + 1 if has_waited else 0.001
        raise UnsettledError

    def cache_view(self) -> CacheView:
        """Return the objects and lldap as the simulated operator sees them now."""
        return self._operator.reconcilers.cache_view()

    def _reconcile_all(self) -> bool:
        """Start a resync, drain the work queue, and return whether the operator wrote anything."""
        operator = self._operator
        writes = (self.lldap.writes, self._cluster.writes)
        self._without_resync |= set(self._created_and_verified())
        operator.compare_all(but=self._without_resync)
        passes = most = 0
        while operator.pool.try_step():
            # Passwords are verified against the real lldap. If such a request has tripped the
            # circuit breaker for lldap (`gate`), this call raises and ends the simulation.
            operator.gate.check(("", ""))
            self._deliver_events()
            passes += 1
            most = max(most, sum(map(len, self._cluster.objects.values())))
            if passes > _RECONCILES_PER_ROUND * most:
                raise UnsettledError
        return writes != (self.lldap.writes, self._cluster.writes)

    def _created_and_verified(self) -> Iterator[tuple[str, str]]:
        """Yield the kind and key of each object that later resyncs can skip to save time.

        These objects have the Ready reason Verified, and their account or group was created by this
        simulation. A resync looks for changes made directly in lldap, which a simulated account or
        group cannot have. Watch events and timers still enqueue the objects.
        """
        for kind in (LLDAP_USER, LLDAP_GROUP, LLDAP_MEMBERSHIP):
            for key, obj in self._cluster.objects[kind.kind].items():
                if (kind.kind, key) in self._without_resync:
                    continue
                resource = Resource(obj)
                is_verified = ready_of(resource.recorded).get("reason") == Reason.VERIFIED
                if is_verified and self._is_created(resource):
                    yield kind.kind, key

    def _is_created(self, resource: Resource) -> bool:
        if resource.kind == LLDAP_GROUP.kind:
            # Keep resyncing a group that has exactMembers or includeGroups, because it takes a
            # resync to notice that a member no longer belongs in such a group.
            has_rules = is_exact(resource) or included_groups(resource)
            group_id = OwnershipStatus(resource.recorded).group_id
            return not has_rules and group_id not in self.before.groups
        name = lldap_name_of(resource) if resource.kind == LLDAP_USER.kind else user_id_of(resource)
        return name in self.lldap.snapshot.users and name not in self.before.users

    def _inform(self, kind: str, key: str, obj: Object | None) -> None:
        """Update the informer cache with a changed object, and queue the event for the handlers.

        `obj` is None if the object was deleted. The handlers run later, in `_deliver_events`.
        """
        informer = self._operator.informers.get(kind, self._operator.secrets)
        old = informer.store.get(key)
        if obj is None:
            informer.store.delete(key)
            events = [Notification("on_delete", old, False)] if old else []
        else:
            new = metadata_only(obj) if kind == SECRET else self._transform(dict(obj))
            informer.store.set(key, new)
            events = list(notifications(old, new, initial=not self._is_watching))
        for registration in informer.registrations:
            registration.enqueue_locked(events)
            self._behind[registration] = None

    def _deliver_events(self) -> None:
        while self._behind:
            registration, _ = self._behind.popitem()
            registration.step()
