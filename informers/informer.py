"""A cache of one kind, shared by several handlers."""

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
    """Receives the objects of one reflector, for one namespace or for all."""

    receive: Callable[[Objects], Objects]
    replace: Callable[[Objects], None]
    upsert: Callable[[Object], None]
    delete: Callable[[Object], None]


class SharedInformer:
    """Joins a store, the reflectors that fill it, and the handlers that receive its changes.

    - The cache shows states of an object in their order and may skip some. There is no order across
      objects.
    - The store and its indexes are updated before a handler is called.
    - A handler that is added later first receives all objects in the cache.
    - If a deletion was missed, the handler receives it after the next list, with
      `final_state_unknown`. A new uid with an old name is a deletion and an addition.
    - An object that did not change is not notified again.

    No thread is started: call `step()` of each reflector and registration in a thread of its own.
    The methods here are thread-safe. A stopped informer cannot be started again. For
    `relist_seconds` and `last_answer` see Reflector.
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
        """Take one `listwatch` for all namespaces, or one for each (see `by_namespace`)."""
        self.name = name
        self.store = Store(indexers)
        self.lister = Lister(self.store)
        scopes = listwatch if isinstance(listwatch, Mapping) else {"": listwatch}
        self._transform = transform
        self._metrics: InformerMetrics = metrics or NoMetrics()
        self._logger = logger or logging.getLogger("informers")
        # Guards the three below. A change holds it from the store's update until its notifications
        # are queued: this keeps their order, and a handler that is added meanwhile gets each one
        # exactly once.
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
        """Return the handlers that were added."""
        with self._lock:
            return tuple(self._registrations)

    @property
    def last_error(self) -> ApiFailure | None:
        """Return the last error of a reflector, or None if all are watching."""
        errors = (reflector.last_error for reflector in self.reflectors)
        return next((error for error in errors if error is not None), None)

    @property
    def last_contact(self) -> float | None:
        """Return the oldest `last_contact` of the reflectors, or None until each has one."""
        known = [at for each in self.reflectors if (at := each.last_contact) is not None]
        return min(known) if len(known) == len(self.reflectors) else None

    def has_synced(self) -> bool:
        """Tell whether every reflector has stored its first list.

        A handler may still be behind: see `has_synced` of its registration.
        """
        with self._lock:
            return not self._unlisted

    def add_handler(self, handler: Handler, *, name: str = "") -> Registration:
        """Notify `handler` of all cached objects, then of changes. RuntimeError after stop."""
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
        """Return the objects to keep of one page of a list. Empties `objects`.

        Returns the stored object where it did not change, which is the case for most objects when
        a list is repeated; the new copies are freed.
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
        """Replace all objects in `namespace` ("": in all) by those that `receive` returned."""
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
            self._tell_locked(found)
            self._unlisted.discard(namespace)
            if initial and not self._unlisted:
                self._tell_locked([None])
        self._wake_handlers()

    def _upsert(self, obj: Object) -> None:
        """Add or update an object; the store shows which of the two it is."""
        obj = self._transform(obj)
        key = key_of(obj)
        with self._lock:
            found = notifications(self.store.get(key), obj)
            if found:
                self.store.set(key, obj)
                self._tell_locked(found)
        self._wake_handlers()

    def _delete(self, obj: Object) -> None:
        """Delete an object. Nothing happens if the store does not have it."""
        obj = self._transform(obj)
        key = key_of(obj)
        with self._lock:
            if self.store.get(key) is not None:
                self.store.delete(key)
                self._tell_locked([Notification("on_delete", obj, False)])
        self._wake_handlers()

    def _tell_locked(self, found: Sequence[Notification | None]) -> None:
        for registration in self._registrations:
            registration.enqueue_locked(found)

    def _wake_handlers(self) -> None:
        """Wake the handlers.

        Do not hold the lock: a woken thread may wait for one that needs it.
        """
        for registration in self.registrations:
            registration.wake()


def by_namespace(
    namespaces: Sequence[str] | None, listwatch: Callable[[str | None], ListerWatcher]
) -> ListerWatcher | dict[str, ListerWatcher]:
    """Make the `listwatch` of a SharedInformer for some namespaces, or for all (None).

    `listwatch` creates the source for one namespace, or for all (None). Raises ValueError if the
    sequence is empty.
    """
    if namespaces is None:
        return listwatch(None)
    if not namespaces or not all(namespaces):
        raise ValueError("name the namespaces to watch, or None for all")
    return {namespace: listwatch(namespace) for namespace in namespaces}


def _by_key(objects: Iterable[Object]) -> dict[str, Object]:
    return {key_of(obj): obj for obj in objects}
