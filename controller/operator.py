"""Puts the parts of one operator together."""

import math
import random
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from controller.api import KINDS, LLDAP_GROUP
from controller.configuration.rules import Rules
from controller.harness import Handler, Harness
from controller.kubernetes.cache import Cache, IndexFunction, indexes, metadata_only, stub_foreign
from controller.kubernetes.client import GROUP_PATH, Kube
from controller.kubernetes.conditions import ready_of
from controller.kubernetes.resource import Object, Resource, Service, service
from controller.kubernetes.updates import StatusWriter
from controller.lifecycle.config import harness_config
from controller.lifecycle.dispatch import Dispatcher
from controller.lifecycle.errors import explain_probe
from controller.lifecycle.gate import Connection, Gate, WorkKey
from controller.lifecycle.instances import LabelledInstances
from controller.ownership.deletions import Brake, UninstallGuard
from controller.ownership.mark import MarkAttribute, owner_uid
from controller.ownership.ownership import Ownership, moved_command
from controller.ownership.records import Records, Sealer
from controller.process.clock import Clock
from controller.reconcilers.attributes import AttributeDependencies
from controller.reconcilers.attributeschema import AttributeSchemaReconciler
from controller.reconcilers.generated import strong_password
from controller.reconcilers.group import GroupReconciler
from controller.reconcilers.instance import Instance
from controller.reconcilers.membership import MembershipReconciler
from controller.reconcilers.objectclasses import add_object_classes
from controller.reconcilers.user import UserReconciler
from controller.reconcilers.virtualgroups import VirtualGroupReconciler, virtual_groups
from controller.telemetry.events import EventRecorder
from controller.telemetry.metrics import Metrics
from controller.watching.queues import (
    PRIORITY_LISTED,
    PRIORITY_WAITED,
    Queues,
    Reconcile,
    WorkerPool,
)
from controller.watching.watching import KindHandler, SecretHandler
from informers import ListWatch, RestClient, SharedInformer, Transform, by_namespace
from lldap import Client, Mirror, Session
from lldap.passwords import Passwords

SECRETS = "secrets"
WAITED_SECONDS = 0.5  # after lldap is back, until those that waited for it are tried again


@dataclass(frozen=True, kw_only=True)
class Parts:
    """What the operator is made of and does not make itself."""

    rules: Rules
    rest: RestClient
    session: Session
    passwords: Passwords
    hash_key: bytes | None
    events: EventRecorder
    metrics: Metrics
    clock: Clock
    rng: random.Random
    own_namespace: str
    max_deletions_per_minute: int
    resync_seconds: float
    workers: int
    new_password: Callable[[], str] = strong_password


class Operator:
    """Makes and holds the parts; starts nothing.

    `informers`, `gate` and `pool` have the steps; a manager gives each a thread, a test calls them
    in turn.
    """

    def __init__(self, parts: Parts) -> None:
        self._parts = parts
        self.queues = Queues(
            clock=parts.clock, metrics=parts.metrics.workqueue, workers=parts.workers
        )
        instance = parts.rules.instance
        self.informers = {
            kind.kind: self._informer(
                GROUP_PATH, kind.plural, stub_foreign(instance), indexes(kind, instance)
            )
            for kind in KINDS
        }
        self.secrets = self._informer("/api/v1", SECRETS, metadata_only)
        self.instance = self._make_instance()
        self.gate = self.instance.gate
        self._add_handlers()
        self.pool = WorkerPool(self.queues, self._reconcilers())

    # --- informers ---------------------------------------------------------------------------

    def _informer(
        self,
        path: str,
        name: str,
        transform: Transform,
        indexers: Mapping[str, IndexFunction] | None = None,
    ) -> SharedInformer:
        """An informer for the objects `name` under `path`. Of Secrets it reads metadata only."""
        parts = self._parts
        watched = parts.rules.namespaces

        def source(namespace: str | None) -> ListWatch:
            scope = "" if namespace is None else f"/namespaces/{namespace}"
            secrets = name == SECRETS
            return ListWatch(
                parts.rest, f"{path}{scope}/{name}", metadata_only=secrets, never_older=True
            )

        return SharedInformer(
            by_namespace(None if watched is None else sorted(watched), source),
            clock=parts.clock,
            random=parts.rng,
            name=name,
            relist_seconds=parts.resync_seconds or math.inf,
            transform=transform,
            indexers=indexers,
            metrics=parts.metrics.informers,
            last_answer=lambda: parts.rest.last_answer,
        )

    @property
    def all_informers(self) -> Sequence[SharedInformer]:
        """The four kinds' and the Secrets'."""
        return [*self.informers.values(), self.secrets]

    def has_synced(self) -> bool:
        """Whether every handler was told of the first lists."""
        return all(
            registration.has_synced()
            for informer in self.all_informers
            for registration in informer.registrations
        )

    # --- the instance ------------------------------------------------------------------------

    def _make_instance(self) -> Instance:
        parts, rules = self._parts, self._parts.rules
        client = Client(parts.session)
        mirror = Mirror(rules.own_user, owner_uid, clock=parts.clock)
        kube = Kube(parts.rest)
        records = Records(kube, lambda: mirror.server_uuid)
        listers = {name: informer.lister for name, informer in self.informers.items()}
        cache = Cache(listers, self.secrets.lister)
        connection = Connection(
            parts.session,
            client,
            mirror,
            cache.usernames,
            self.compare_all,
            read=lambda: add_object_classes(rules, client),
            period=parts.resync_seconds or math.inf,
            clock=parts.clock,
        )
        sealer = Sealer(parts.hash_key)
        return Instance(
            rules=rules,
            client=client,
            mirror=mirror,
            passwords=parts.passwords,
            gate=Gate(
                connection.probe,
                connection.check,
                explain=explain_probe,
                opened=self._gate_opened,
                clock=parts.clock,
                random=parts.rng,
            ),
            cache=cache,
            kube=kube,
            status=StatusWriter(kube, records.note),
            ownership=Ownership(rules, cache, kube, sealer, mirror),
            dependencies=AttributeDependencies(
                cache, mirror, required=rules.require_attribute_schema
            ),
            sealer=sealer,
            brake=Brake(parts.max_deletions_per_minute, parts.clock.monotonic),
            guard=UninstallGuard(kube, parts.own_namespace),
            records=records,
            events=parts.events,
            metrics=parts.metrics,
            clock=parts.clock,
            new_password=parts.new_password,
            prepare=MarkAttribute(client, mirror).ensure,
            refresh=connection.refresh,
        )

    def _gate_opened(self, waiting: Collection[WorkKey]) -> None:
        """Reconcile every object, those that waited for lldap half a second later.

        One of them may be what closed the gate, and would close it again before others had a turn.
        """
        for kind, key in waiting:
            self.queues[kind].add_after(key, WAITED_SECONDS, PRIORITY_WAITED)
        self.compare_all(but=waiting)

    def compare_all(self, but: Collection[WorkKey] = ()) -> None:
        """Reconcile every object but these, after the changes that people made.

        This also creates the virtual groups that are missing.
        """
        for key in virtual_groups(self.instance.rules):
            self.queues.add(LLDAP_GROUP.kind, key, PRIORITY_LISTED)
        for resource in self._served():
            if (resource.kind, resource.key) not in but:
                self.queues.add(resource.kind, resource.key, PRIORITY_LISTED)

    def _served(self) -> Iterator[Resource]:
        """The objects that concern this instance."""
        for kind in KINDS:
            for resource in self.instance.cache.all(kind):
                if service(resource, self.instance.rules.instance) is not Service.FOREIGN:
                    yield resource

    def is_untouched(self) -> bool:
        """Whether no operator has written any status here."""
        cache = self.instance.cache
        return not any(resource.recorded for kind in KINDS for resource in cache.all(kind))

    def states(self) -> dict[tuple[str, str, str], int]:
        """How many objects there are by kind, status of Ready and reason. For metrics."""
        return Counter(
            (resource.kind, str(ready.get("status", "Unknown")), str(ready.get("reason", "")))
            for resource in self._served()
            for ready in [ready_of(resource.recorded)]
        )

    # --- handlers and controllers ------------------------------------------------------------

    def _add_handlers(self) -> None:
        cache = self.instance.cache
        for kind in KINDS:
            handler = KindHandler(
                kind,
                self.instance.rules.instance,
                cache=cache,
                queues=self.queues,
                wrote=self.instance.kube.wrote,
                gone=self._forget,
            )
            self.informers[kind.kind].add_handler(handler)
        self.secrets.add_handler(SecretHandler(cache, self.queues))

    def _forget(self, gone: Object) -> None:
        """The object is gone."""
        uid = gone["metadata"]["uid"]
        self.instance.brake.forget(gone["metadata"]["namespace"], uid)
        self.instance.records.forget(uid)

    def _harness(self) -> Harness[Instance]:
        instance = self.instance
        instances = LabelledInstances(
            name=instance.rules.instance,
            built_in_groups=virtual_groups(instance.rules),
            events=instance.events,
            metrics=instance.metrics,
            has_mark=instance.ownership.has_any,
            is_contested=instance.records.contested,
            forget=instance.records.forget,
            release_command=moved_command,
        )
        config = harness_config(
            client=instance,
            kube=instance.kube,
            status=instance.status,
            clock=instance.clock,
            gate=instance.gate,
            mirror=instance.mirror,
            instances=instances,
            failures=lambda each: self.queues[each.kind].num_requeues(each.key),
            uninstalling=lambda each: instance.guard.uninstalling(_BY_NAME[each.kind]),
            recorder=self._parts.events.record,
        )
        return Harness(config)

    def _reconcilers(self) -> dict[str, Reconcile]:
        """What the workers call, by kind."""
        instance, harness = self.instance, self._harness()
        virtual, keys = VirtualGroupReconciler(instance), virtual_groups(instance.rules)
        reconcilers: dict[str, Handler[Instance]] = {
            made.kind.kind: made(instance)
            for made in (
                AttributeSchemaReconciler,
                GroupReconciler,
                MembershipReconciler,
                UserReconciler,
            )
        }

        def choose(resource: Resource) -> Handler[Instance]:
            is_virtual = resource.kind == LLDAP_GROUP.kind and resource.key in keys
            return virtual if is_virtual else reconcilers[resource.kind]

        dispatcher = Dispatcher(harness, instance.cache.get, choose, instance.gate, virtual.ensure)
        measured = self._parts.metrics.reconcile.measured
        return {
            kind.kind: measured(kind.kind, partial(dispatcher.reconcile, kind)) for kind in KINDS
        }


_BY_NAME = {kind.kind: kind for kind in KINDS}
