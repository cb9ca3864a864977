"""Runs the operator on the copies, in this thread and on a clock of its own."""

import datetime
import random
import threading
from dataclasses import dataclass, replace
from typing import Final

from controller.access.declarations import RESTORE_SECONDS
from controller.api import KINDS, LLDAP_USER
from controller.commands.plan.clustercopy import SECRET, ClusterCopy
from controller.commands.plan.lldapcopy import LldapCopy, PasswordsCopy, picture_of
from controller.configuration.rules import Rules
from controller.harness import EventType
from controller.kubernetes.cache import metadata_only, stub_foreign
from controller.kubernetes.resource import Object, Resource
from controller.operator import Operator, Parts
from controller.reconcilers.group.exactmembers import PATIENCE_SECONDS
from controller.telemetry.events import EventReason, EventRecorder
from controller.telemetry.metrics import Metrics
from informers import RestClient
from lldap import Client, Session
from lldap.passwords import Passwords

MAX_ROUNDS: Final = 100
_PASSES_A_ROUND: Final = 50  # for each object: a few are needed

_TOLD: Final = frozenset(EventReason) - {EventReason.RECORD_LOST}


class UnsettledError(Exception):
    """The operator finds more and more to do."""


@dataclass(frozen=True, kw_only=True)
class Sources:
    """The real cluster and lldap, behind clients that refuse writes, and the settings."""

    rules: Rules
    rest: RestClient
    session: Session
    passwords: Passwords
    hash_key: bytes | None
    now: datetime.datetime


class PlanClock:
    """Moves when it is told to. Wall time stops after the operator's minute of grace."""

    def __init__(self, start: datetime.datetime) -> None:
        self._start = start
        self.seconds = 0.0

    def monotonic(self) -> float:
        """See Clock."""
        return self.seconds

    def now(self) -> datetime.datetime:
        """See Clock."""
        return self._start + datetime.timedelta(seconds=min(self.seconds, RESTORE_SECONDS + 1))

    def wait(self, _condition: threading.Condition, timeout: float | None) -> None:
        """See Clock."""
        self.seconds += timeout or 0.0


class _Warnings(EventRecorder):
    """Keeps the Warning events that are no failures. Sends nothing."""

    def __init__(self) -> None:
        self.notes: set[str] = set()

    def record(self, _resource: Resource, kind: EventType, reason: str, note: str) -> None:
        if kind == "Warning" and reason in _TOLD:
            self.notes.add(note)


class Simulation:
    """One run. Raises the errors of lldap, ReasonedError and UnsettledError."""

    def __init__(self, sources: Sources, cluster: ClusterCopy, clock: PlanClock) -> None:
        known = (each["spec"]["username"] for each in cluster.objects[LLDAP_USER.kind].values())
        directory, events = (
            Client(sources.session, ids_first=True).read_directory(known),
            _Warnings(),
        )
        self.before = picture_of(directory)
        self.lldap = LldapCopy(sources.session, directory, clock)
        self.passwords = PasswordsCopy(sources.passwords, self.lldap)
        self.warnings = events.notes
        self._cluster = cluster
        self._clock = clock
        # Delay and brake change when something happens, and object classes come from no manifest.
        rules = replace(
            sources.rules, deletion_delay_seconds=0, user_object_classes=(), group_object_classes=()
        )
        parts = Parts(
            rules=rules,
            rest=RestClient(cluster, call_seconds=1.0),
            session=sources.session,
            client=self.lldap,
            passwords=self.passwords,
            hash_key=sources.hash_key,
            events=events,
            metrics=Metrics(kinds=[kind.kind for kind in KINDS]),
            clock=clock,
            rng=random.Random(0),  # noqa: S311 - jitter
            own_namespace=rules.virtual_group_namespace,
            max_deletions_per_minute=0,
            resync_seconds=0,
            workers=1,
        )
        self._operator = Operator(parts)
        self._transform = stub_foreign(rules.instance)
        cluster.watch(self._inform)

    def run(self) -> None:
        """Reconcile all objects, again and again, until waiting changes nothing either."""
        self._operator.gate.step()
        has_waited = False
        for _ in range(MAX_ROUNDS):
            has_changed = self._reconcile_all()
            if has_waited and not has_changed:
                return
            has_waited = not has_changed
            self._clock.seconds += PATIENCE_SECONDS + 1 if has_waited else 0.001
        raise UnsettledError

    def _reconcile_all(self) -> bool:
        operator, writes = self._operator, (self.lldap.writes, self._cluster.writes)
        operator.compare_all()
        passes = most = 0
        while operator.pool.try_step():
            operator.gate.check(("", ""))  # lldap has failed a login or a proof
            passes += 1
            most = max(most, sum(map(len, self._cluster.objects.values())))
            if passes > _PASSES_A_ROUND * most:
                raise UnsettledError
        return writes != (self.lldap.writes, self._cluster.writes)

    def _inform(self, kind: str, key: str, obj: Object | None) -> None:
        store = self._operator.informers.get(kind, self._operator.secrets).store
        if obj is None:
            store.delete(key)
        else:
            store.set(key, metadata_only(obj) if kind == SECRET else self._transform(dict(obj)))
