"""Runs the operator on the copies, in this thread and on a clock of its own."""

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
from controller.reconcilers.group.exactmembers import PATIENCE_SECONDS
from controller.telemetry.events import EventReason, EventRecorder
from controller.telemetry.metrics import Metrics
from informers import RestClient
from informers.handler import Notification, Registration, notifications
from lldap import Client

MAX_ROUNDS: Final = 100
_RECONCILES_PER_ROUND: Final = 50  # This is for each object, which needs only a few.

_TOLD: Final = frozenset(EventReason) - {
    EventReason.RECORD_LOST,
    EventReason.DELETION_HELD,
    EventReason.RESTORED,
}


class UnsettledError(Exception):
    """The operator finds more and more to do."""


class _Warnings(EventRecorder):
    """Keeps the Warning events that are no failures. Sends nothing."""

    def __init__(self) -> None:
        self.notes: set[str] = set()

    def record(self, _resource: Resource, kind: EventType, reason: str, note: str) -> None:
        if kind == "Warning" and reason in _TOLD:
            # An event tells of what has happened, and a plan has changed nothing.
            self.notes.add(f"the operator would report: {note}")


class Simulation:
    """Runs the operator once. Raises the errors of lldap, ReasonedError and UnsettledError."""

    def __init__(self, sources: Sources, cluster: ClusterCopy, clock: PlanClock) -> None:
        known = (each["spec"]["username"] for each in cluster.objects[LLDAP_USER.kind].values())
        directory, events = (
            Client(sources.session, ids_first=True).read_directory(known),
            _Warnings(),
        )
        self.before = snapshot_of(directory)
        self.lldap = LldapCopy(sources.session, directory, clock)
        self.passwords = PasswordsCopy(sources.passwords, self.lldap)
        self.warnings = events.notes
        self._cluster = cluster
        self._clock = clock
        # The delay and the rate limit change only when something happens, and no manifest
        # declares object classes. The guard has to see all deletions before the first lock-out.
        settings = replace(
            sources.settings,
            deletion_delay_seconds=1 if sources.settings.mass_deletion_threshold else 0,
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
        """Resync all objects, again and again, until waiting changes nothing either."""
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
        """Resync, work until the queue is empty, and return whether anything was written."""
        operator, writes = self._operator, (self.lldap.writes, self._cluster.writes)
        self._without_resync |= set(self._created_and_verified())
        operator.compare_all(but=self._without_resync)
        passes = most = 0
        while operator.pool.try_step():
            operator.gate.check(("", ""))  # It raises if lldap has failed a login or a proof.
            self._deliver_events()
            passes += 1
            most = max(most, sum(map(len, self._cluster.objects.values())))
            if passes > _RECONCILES_PER_ROUND * most:
                raise UnsettledError
        return writes != (self.lldap.writes, self._cluster.writes)

    def _created_and_verified(self) -> Iterator[tuple[str, str]]:
        """Yield the verified objects of the accounts and groups that this run has created.

        A resync looks for changes that others made in lldap, and these entries have none. Watch
        events and timers still reach their objects.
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
            # Only a resync shows such a group that its members have lost their reasons.
            has_rules = is_exact(resource) or included_groups(resource)
            return not has_rules and resource.recorded.get("groupId") not in self.before.groups
        name = lldap_name_of(resource) if resource.kind == LLDAP_USER.kind else user_id_of(resource)
        return name in self.lldap.snapshot.users and name not in self.before.users

    def _inform(self, kind: str, key: str, obj: Object | None) -> None:
        """Update the informer's store at once, and keep the event for its handlers."""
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
