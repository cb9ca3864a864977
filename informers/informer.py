"""The shared informer, which caches the objects of one kind and notifies handlers of changes."""

import logging
import math
import random
import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from informers.errors import ApiFailure
from informers.handler import Handler, Notification, Registration, notifications
from informers.listwatch import ListerWatcher
from informers.objects import (
    Object,
    Objects,
    Transform,
    compacted,
    drop_managed_fields,
    key_of,
    unchanged,
)
from informers.reflector import Clock, InformerMetrics, NoMetrics, Reflector
from informers.store import IndexFunc, Lister, Store


class Scope(NamedTuple):
    """The callbacks through which one reflector writes to the informer's store.

    A scope covers either one namespace or the whole cluster. It implements ReflectorTarget.
    """

    receive: Callable[[Objects], Objects]
    replace: Callable[[Objects], None]
    upsert: Callable[[Object], None]
    delete: Callable[[Object], None]


class SharedInformer:
    """A cache of the objects of one kind, which reflectors fill and event handlers observe.

    - The cache shows the states of one object in order, but may skip some. No order is guaranteed
      between different objects.
    - The store and its indexes are updated before a handler is called.
    - A handler that is added later first receives `on_add` for every cached object.
    - If a watch misses a deletion, handlers receive it after the next list, with
      `final_state_unknown`. A recreated object (same name, new uid) is reported as a deletion
      followed by an addition.
    - Handlers are not notified of an object that a new list shows unchanged.

    The informer starts no thread. The caller must run `step()` of each reflector and each
    registration. A reflector's step blocks while it waits for events, so each reflector needs its
    own thread. The informer's methods are thread-safe. A stopped informer cannot be restarted.
    Reflector describes the arguments `relist_seconds` and `last_answer`.
    """

    def __init__(
        self,
        listwatch: ListerWatcher | Mapping[str, ListerWatcher],
        *,
        clock: Clock,
        random: random.Random,
        name: str,
        relist_seconds: float = math.inf,
        transform: Transform = drop_managed_fields,
        indexers: Mapping[str, IndexFunc] | None = None,
        metrics: InformerMetrics | None = None,
        logger: logging.Logger | None = None,
        last_answer: Callable[[], float] = lambda: -math.inf,
    ) -> None:
        """Create the store, and one reflector for each source in `listwatch`.

        `listwatch` is either a single source for the whole cluster, or a mapping from each watched
        namespace to its source (see `by_namespace`).
        """
        self.name = name
        self.store = Store(indexers)
        self.lister = Lister(self.store, self._unlisted_namespaces)
        scopes = listwatch if isinstance(listwatch, Mapping) else {"": listwatch}
        self._transform = transform
        self._metrics: InformerMetrics = metrics or NoMetrics()
        self._logger = logger or logging.getLogger("informers")
        # This lock guards `_registrations`, `_unlisted` and `_stopped`. It is also held from each
        # update of the store until the notifications are queued. That keeps notifications in order,
        # and a handler that is added concurrently sees each change exactly once.
        self._lock = threading.Lock()
        self._registrations: list[Registration] = []
        self._unlisted = set(scopes)
        self._stopped = False
        self.reflectors = tuple(
            Reflector(
                source,
                Scope(self._receive, partial(self._replace, namespace), self._upsert, self._delete),
                clock=clock,
                random=random,
                name=f"{name} in {namespace}" if namespace else name,
                relist_seconds=relist_seconds,
                metrics=self._metrics,
                logger=self._logger,
                last_answer=last_answer,
            )
            for namespace, source in scopes.items()
        )

    @property
    def registrations(self) -> tuple[Registration, ...]:
        """The registrations of all handlers that were added with `add_handler`."""
        with self._lock:
            return tuple(self._registrations)

    @property
    def last_error(self) -> ApiFailure | None:
        """The `last_error` of the first reflector that has an error, or None if none has."""
        errors = (reflector.last_error for reflector in self.reflectors)
        return next((error for error in errors if error is not None), None)

    @property
    def last_contact(self) -> float | None:
        """The oldest `last_contact` of the reflectors, or None until every reflector has one.

        That is the monotonic time of a reflector's last list page, opened watch or event. An error
        response does not count.
        """
        known = [at for each in self.reflectors if (at := each.last_contact) is not None]
        return min(known) if len(known) == len(self.reflectors) else None

    def has_synced(self) -> bool:
        """Return whether every reflector has stored its first list.

        Handlers may not have received those objects yet. `Registration.has_synced` checks that.
        """
        with self._lock:
            return not self._unlisted

    def _unlisted_namespaces(self) -> frozenset[str]:
        with self._lock:
            return frozenset(filter(None, self._unlisted))

    def add_handler(self, handler: Handler, *, name: str = "") -> Registration:
        """Register `handler`, which first receives all cached objects and then later changes.

        Raises RuntimeError if the informer has been stopped.
        """
        registration = Registration(handler, name or self.name, self._metrics, self._logger)
        with self._lock:
            if self._stopped:
                raise RuntimeError(f"{registration.name} has been stopped")
            self._registrations.append(registration)
            registration.enqueue_locked(
                Notification("on_add", obj, True) for obj in self.store.list()
            )
            if not self._unlisted:
                registration.synced_locked()
        return registration

    def stop(self) -> None:
        """Stop all reflectors and notifications."""
        for reflector in self.reflectors:
            reflector.stop()
        with self._lock:
            self._stopped = True
            for registration in self._registrations:
                registration.stop()

    def _receive(self, objects: list[Object]) -> list[Object]:
        """Transform one page of a list, and return the objects to cache. This empties `objects`.

        For an unchanged object, return the instance that is already in the store, so that the new
        copy can be freed. This saves memory during a relist, when most objects are unchanged.
        """
        listed = _by_key([self._transform(obj) for obj in objects])
        objects.clear()
        known = {
            key: old
            for key, obj in listed.items()
            if (old := self.store.get(key)) is not None and unchanged(old, obj)
        }
        news = [key for key in listed if key not in known]
        return [*known.values(), *compacted([listed.pop(key) for key in news])]

    def _replace(self, namespace: str, objects: list[Object]) -> None:
        """Replace the cached objects of `namespace` with a full list, and notify the handlers.

        An empty `namespace` means all namespaces.
        """
        fresh = _by_key(objects)
        prefix = f"{namespace}/" if namespace else ""
        with self._lock:
            initial = namespace in self._unlisted
            known = self.store.snapshot(prefix)
            gone = known.keys() - fresh.keys()
            found = [Notification("on_delete", known[key], True) for key in gone]
            for key, obj in fresh.items():
                found += notifications(known.get(key), obj, initial=initial)
            self.store.replace(fresh, prefix)
            self._notify_locked(found)
            self._unlisted.discard(namespace)
            if initial and not self._unlisted:
                self._notify_locked([None])
        self._wake_handlers()

    def _upsert(self, obj: Object) -> None:
        """Store an object, and notify the handlers if it is new or differs from the cached copy."""
        obj = self._transform(obj)
        key = key_of(obj)
        with self._lock:
            found = notifications(self.store.get(key), obj)
            if found:
                self.store.set(key, obj)
                self._notify_locked(found)
        self._wake_handlers()

    def _delete(self, obj: Object) -> None:
        """Remove an object from the store and notify the handlers, unless it is not cached."""
        obj = self._transform(obj)
        key = key_of(obj)
        with self._lock:
            if self.store.get(key) is not None:
                self.store.delete(key)
                self._notify_locked([Notification("on_delete", obj, False)])
        self._wake_handlers()

    def _notify_locked(self, found: Sequence[Notification | None]) -> None:
        for registration in self._registrations:
            registration.enqueue_locked(found)

    def _wake_handlers(self) -> None:
        """Signal to every handler's registration that notifications may be waiting.

        The caller must not hold the informer's lock. A wake callback may run the handler or wait
        for another thread, and would deadlock if that code needed the lock.
        """
        for registration in self.registrations:
            registration.wake()


def by_namespace(
    namespaces: Sequence[str] | None, listwatch: Callable[[str | None], ListerWatcher]
) -> ListerWatcher | dict[str, ListerWatcher]:
    """Build the `listwatch` argument of a SharedInformer that watches `namespaces`.

    None means all namespaces. `listwatch` is called with each namespace, or once with None, to
    create the source. Raises ValueError if `namespaces` is empty or contains an empty name.
    """
    if namespaces is None:
        return listwatch(None)
    if not namespaces or not all(namespaces):
        raise ValueError("name the namespaces to watch, or None for all")
    return {namespace: listwatch(namespace) for namespace in namespaces}


def _by_key(objects: Iterable[Object]) -> dict[str, Object]:
    return {key_of(obj): obj for obj in objects}
