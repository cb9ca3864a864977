"""What the reconcilers of one lldap share."""

import threading
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from typing import Any, Protocol, Self, TypeVar
from weakref import WeakValueDictionary

from controller.api import RECONCILE_AT_ANNOTATION, InvalidSpec
from controller.api.reasons import Reason
from controller.configuration.rules import Rules
from controller.harness.handler import fail
from controller.kubernetes.cache import Cache
from controller.kubernetes.client import Kube
from controller.kubernetes.conditions import bounded, is_ready, ready_of
from controller.kubernetes.resource import Resource
from controller.kubernetes.updates import StatusWriter
from controller.lifecycle.gate import Gate
from controller.ownership.deletions import Brake, UninstallGuard
from controller.ownership.ownership import Ownership, Target
from controller.ownership.records import Records, Sealer
from controller.process.clock import Clock
from controller.reconcilers.attributes import AttributeDependencies
from controller.telemetry.events import EventReason, EventRecorder
from controller.telemetry.metrics import Metrics
from lldap import Client, Group, Mirror, NotFound, User
from lldap.names import BUILT_IN_GROUPS, group_key
from lldap.passwords import Passwords

SHOWN_NAME_BYTES = 128  # of a group's name in a message, which has to say more than that


Key = tuple[str, str]


class KeyedLocks:
    """Lets one thread at a time change a user or group of lldap. Any thread; not reentrant.

    MariaDB reports deadlocks when one group is changed by two calls. And a difference between spec
    and lldap only counts while nobody else changes lldap. So a lock is held from the last read
    until the change is confirmed.
    """

    def __init__(self) -> None:
        self._guard = threading.Lock()  # guards _locks
        self._locks: WeakValueDictionary[Key, threading.Lock] = WeakValueDictionary()

    @contextmanager
    def hold(self, keys: Iterable[Key]) -> Iterator[None]:
        """Hold all keys, taken in sorted order: so two callers never wait for each other."""
        with self._guard:
            locks = [self._locks.setdefault(key, threading.Lock()) for key in sorted(set(keys))]
        with ExitStack() as held:
            for lock in locks:
                held.enter_context(lock)
            yield


@dataclass(frozen=True, kw_only=True)
class Instance:
    """The parts, made once a process. Every part may be used from any thread."""

    rules: Rules
    client: Client
    mirror: Mirror
    passwords: Passwords
    gate: Gate
    locks: KeyedLocks = field(default_factory=KeyedLocks)
    cache: Cache
    kube: Kube
    status: StatusWriter
    ownership: Ownership
    dependencies: AttributeDependencies
    sealer: Sealer
    brake: Brake
    guard: UninstallGuard
    records: Records
    events: EventRecorder
    metrics: Metrics
    clock: Clock
    new_password: Callable[[], str]
    """Makes a password for a program."""
    prepare: Callable[[], None]
    """Makes sure that lldap has the mark attribute; before any other write."""
    refresh: Callable[[], None]
    """Reads all of lldap into the mirror, now."""

    # --- reading one target again --------------------------------------------------------

    def read_user(self, user_id: str) -> User | None:
        """The account as it is now; the mirror learns of it and its groups. Hold its lock."""
        try:
            user, groups = self.client.user_with_groups(user_id)
        except NotFound:
            self.mirror.drop_user(user_id)
            return None
        if any(not self._is_shown(*group) for group in groups.items()):
            self.refresh()  # a group is new or renamed: by its name it may hand out rights
        self.mirror.put_user(user)
        self.mirror.set_groups(user.id, groups)
        return user

    def _is_shown(self, group_id: int, name: str) -> bool:
        group = self.mirror.group(group_id)
        return group is not None and group.display_name == name

    def read_group(self, group_id: int) -> Group | None:
        """The group as it is now; the mirror learns of it. Hold its lock."""
        try:
            group = self.client.group(group_id)
        except NotFound:
            self.mirror.drop_group(group_id)
            return None
        self.mirror.put_group(group)
        return group

    # --- targets ---------------------------------------------------------------------------

    def target(self, live: User | Group) -> Target:
        """The user or group, as the rules of ownership need it."""
        if isinstance(live, User):
            rights = "is in a built-in group of lldap" if self.is_privileged(live) else ""
            return Target(f"user {live.id}", live.id, live.uuid, live.attributes, rights)
        rights = "has members" if self.mirror.has_members(live.id) else ""
        words = f"group {bounded(live.display_name, SHOWN_NAME_BYTES)}"
        return Target(words, group_key(live.display_name), live.uuid, live.attributes, rights)

    def is_privileged(self, live: User | Group) -> bool:
        """Whether it is an account in a built-in group, also a read-only one."""
        if isinstance(live, Group):
            return False
        groups = map(self.mirror.group, self.mirror.groups_of(live.id))
        return any(each and group_key(each.display_name) in BUILT_IN_GROUPS for each in groups)

    def refuse_own_account(self, user_id: str) -> None:
        """No object may manage the operator's own account."""
        if user_id == self.rules.own_user:
            raise fail(
                Reason.PROTECTED_ACCOUNT,
                f"{user_id} is the operator's own account in lldap, which no object manages: "
                "use another account",
            )

    def may_write(self, resource: Resource, live: User | Group) -> bool:
        """A privileged account is written only from the virtual groups' namespace."""
        return self.rules.may_write_privileged(resource.namespace) or not self.is_privileged(live)

    def refuse_privileged(self, resource: Resource, live: User | Group) -> None:
        """Raise ProtectedAccount unless the object may write it."""
        if self.may_write(resource, live):
            return
        raise fail(
            Reason.PROTECTED_ACCOUNT,
            f"user {live.id} is in a built-in group of lldap and is changed only from the "
            f"namespace {self.rules.virtual_group_namespace}: move the object there, or take the "
            "account out of the group",
        )

    # --- what is told ------------------------------------------------------------------

    def record_pass(self, resource: Resource) -> None:
        """Write into the status who has served the object, and the value of reconcile-at."""
        resource.status["instance"] = self.rules.instance
        resource.status["server"] = self.mirror.server_uuid
        asked = resource.annotations.get(RECONCILE_AT_ANNOTATION)
        if asked is not None:
            resource.status["reconcileAt"] = asked

    def leave(self, resource: Resource, reason: Reason, what: str, why: str) -> None:
        """Report and count that `what` stays in lldap although the object is deleted.

        No rule keeps an object from being deleted, so people have to learn what it leaves behind.
        """
        self.metrics.left_in_lldap.labels(resource.kind, reason.value).inc()
        self.events.warning(
            resource, EventReason.LEFT_ALONE, f"{what} stays in lldap as it is: {why}"
        )

    @contextmanager
    def writing(self, resource: Resource, locks: Iterable[Key]) -> Iterator[None]:
        """For all changes in lldap: checks that lldap works, and holds the locks."""
        self.gate.check((resource.kind, resource.key))
        with self.locks.hold(locks):
            self.prepare()
            yield


def user_lock(user_id: str) -> Key:
    """The lock of an account."""
    return ("user", user_id)


def group_lock(group_id: int) -> Key:
    """The lock of a group."""
    return ("group", str(group_id))


def group_name_lock(name: str) -> Key:
    """The lock of a group's name, taken or given."""
    return ("groupname", group_key(name))


def attribute_lock(target: str, name: str) -> Key:
    """The lock of an attribute, while it is made or deleted."""
    return ("attribute", f"{target}/{name}")


class _Spec(Protocol):
    @classmethod
    def parse(cls, obj: Mapping[str, Any]) -> Self: ...


S = TypeVar("S", bound=_Spec)


def read_spec(spec: type[S], resource: Resource) -> S:
    """The spec; raises ReasonedError InvalidSpec naming the field."""
    try:
        return spec.parse(resource.raw)
    except InvalidSpec as error:
        raise fail(Reason.INVALID_SPEC, f"{resource.key}: {error}") from None


def full_pass_asked(resource: Resource) -> bool:
    """Whether somebody has set a new value of the annotation reconcile-at."""
    asked = resource.annotations.get(RECONCILE_AT_ANNOTATION)
    return asked is not None and asked != resource.status.get("reconcileAt")


_AS_DECLARED = frozenset({Reason.VERIFIED, Reason.PAUSED})


@dataclass(slots=True)
class Drift:
    """Whether somebody has changed lldap after it was made as declared. One thread."""

    resource: Resource
    metrics: Metrics
    is_found: bool = False

    def differs(self) -> None:
        """Lldap differs from the spec. That is drift if it was as declared before."""
        if not self.is_found and self._was_verified():
            self.is_found = True
            self.metrics.drift_found.labels(self.resource.kind).inc()

    def repaired(self) -> None:
        """Lldap is as declared again: count the repair."""
        if self.is_found:
            self.metrics.drift_repaired.labels(self.resource.kind).inc()

    def _was_verified(self) -> bool:
        """Whether lldap was as this spec declares before.

        A paused object keeps the status from before the pause.
        """
        seen = ready_of(self.resource.recorded).get("reason") in _AS_DECLARED
        return seen and is_ready(self.resource.raw)
