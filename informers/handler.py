"""The interface of an informer's event handlers, and the queue of notifications for each."""

import logging
import math
import traceback
from collections import deque
from collections.abc import Callable, Iterable
from typing import NamedTuple, Protocol

from informers.objects import (
    Object,
    key_of,
    same_identity,
    unchanged,
)
from informers.reflector import InformerMetrics


class Handler(Protocol):
    """An event handler that an informer calls when objects are added, updated or deleted.

    Calls to one handler never overlap. Calls about one object arrive in the order of its changes.
    The store is updated before the call, so during `on_delete` the store no longer has the object,
    although it may have a new object of the same name.

    A handler should do little more than enqueue keys, because the notifications for a slow handler
    pile up in memory. It must not modify the objects, which are shared with the store.
    """

    def on_add(self, obj: Object, initial: bool) -> None:
        """Handle an object that is new to this handler.

        `initial` is True if the object came from the informer's first list, or was already cached
        when the handler was added.
        """

    def on_update(self, old: Object, new: Object) -> None:
        """Handle a change of an object. `old` and `new` have the same uid."""

    def on_delete(self, obj: Object, final_state_unknown: bool) -> None:
        """Handle the deletion of an object.

        `final_state_unknown` is True if the informer missed the DELETED event. `obj` is then the
        last cached state, which may be out of date.
        """


class Notification(NamedTuple):
    """One pending call to a handler: the name of the method, and its two arguments."""

    call: str
    obj: Object
    more: Object | bool


def notifications(old: Object | None, new: Object, *, initial: bool = False) -> list[Notification]:
    """Return the handler calls that report the change from `old` to `new`.

    The list is empty if nothing changed. If the uid differs, the object was deleted and recreated
    under the same name, so the list has a deletion followed by an addition.
    """
    added = Notification("on_add", new, initial)
    if old is None:
        return [added]
    if unchanged(old, new):
        return []
    if same_identity(old, new):
        return [Notification("on_update", old, new)]
    return [Notification("on_delete", old, True), added]


class Registration:
    """The queue of notifications for one handler of an informer.

    `step` delivers each notification once and in order, even if the handler raised on an earlier
    notification. Each handler has its own unbounded queue, so a slow handler does not delay
    handlers that are run in other threads.

    Only one thread at a time may call `step`. The `*_locked` methods require the informer's lock.
    The other methods are thread-safe.
    """

    def __init__(
        self, handler: Handler, name: str, metrics: InformerMetrics, logger: logging.Logger
    ) -> None:
        self.name = name
        self._handler = handler
        self._metrics = metrics
        self._logger = logger
        # The deque needs no lock, because its operations are atomic. A None entry marks the end of
        # the notifications from the informer's first list.
        self._pending: deque[Notification | None] = deque()
        self._wake: Callable[[], None] = lambda: None
        self._synced = False
        self._stopped = False

    @property
    def pending(self) -> int:
        """The number of undelivered notifications, plus the first list's end marker if queued."""
        return len(self._pending)

    def has_synced(self) -> bool:
        """Return whether the handler has received all objects of the informer's first list."""
        return self._synced

    def on_pending(self, wake: Callable[[], None]) -> None:
        """Set the callback that signals that there may be notifications to deliver.

        `wake` is called once immediately. After that it runs in the reflector's thread, so the
        reflector reads no further events until `wake` returns.
        """
        self._wake = wake
        wake()

    def wake(self) -> None:
        """Call the callback that was set with `on_pending`."""
        self._wake()

    def step(self) -> float:
        """Deliver all queued notifications to the handler.

        Returns infinity as the time until the next step, because polling is not needed. The
        callback that was set with `on_pending` signals new notifications.
        """
        while self._pending and not self._stopped:
            notification = self._pending.popleft()
            if notification is None:
                self._synced = True
            else:
                self._notify(notification)
        return math.inf

    def stop(self) -> None:
        """Stop delivering notifications, including those that are already queued."""
        self._stopped = True

    def enqueue_locked(self, found: Iterable[Notification | None]) -> bool:
        """Queue the notifications in `found`, unless the registration has been stopped.

        Returns True if something was queued and no older notification is still waiting. This method
        does not call the callback that was set with `on_pending`.
        """
        new = () if self._stopped else tuple(found)
        self._pending.extend(new)
        return bool(new) and len(self._pending) <= len(new)

    def synced_locked(self) -> None:
        """Queue a marker that makes `has_synced` true once all earlier entries are delivered."""
        self._pending.append(None)

    def _notify(self, notification: Notification) -> None:
        try:
            getattr(self._handler, notification.call)(notification.obj, notification.more)
        except Exception as error:  # noqa: BLE001 - A handler's bug must not stop later calls.
            # Log only the exception's type and stack locations, because its message could quote the
            # contents of the object.
            frames = traceback.extract_tb(error.__traceback__)
            self._logger.error(  # noqa: TRY400
                "%s: handler raised %s for %s at %s",
                self.name,
                type(error).__name__,
                key_of(notification.obj),
                ", called from ".join(f"{each.filename}:{each.lineno}" for each in frames[::-1]),
            )
            self._metrics.handler_failed(self.name)
