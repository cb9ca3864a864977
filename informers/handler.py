"""The handlers of an informer and what waits for them."""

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
    """Receives the changes of an informer's objects.

    Calls to one handler are sequential; those about one object come in the order of its changes.
    The store is updated before the call, so in `on_delete` it no longer has the object (but may
    have a new one of the same name). Handlers should only enqueue keys: notifications for a slow
    handler pile up in memory. Objects are shared and read-only.
    """

    def on_add(self, obj: Object, initial: bool) -> None:
        """Handle a new object. If `initial`, it existed before the informer or handler started."""

    def on_update(self, old: Object, new: Object) -> None:
        """Handle a change of an object. Both states have the same uid."""

    def on_delete(self, obj: Object, final_state_unknown: bool) -> None:
        """Handle a deletion.

        If `final_state_unknown`, its event was missed and `obj` may be old.
        """


class Notification(NamedTuple):
    """Holds one call to a handler."""

    call: str
    obj: Object
    more: Object | bool


def notifications(old: Object | None, new: Object, *, initial: bool = False) -> list[Notification]:
    """Return the calls that tell of `new` replacing `old`. There are none without a change.

    If the uid differs, the old object was deleted and another one created with its name.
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
    """Queues the notifications of one handler of an informer, and delivers them.

    Each notification is delivered once and in order, also after the handler raised. A slow handler
    delays no other one. The queue is not bounded.

    Call `step` in one thread at a time, and `*_locked` under the informer's lock. The rest is
    thread-safe.
    """

    def __init__(
        self, handler: Handler, name: str, metrics: InformerMetrics, logger: logging.Logger
    ) -> None:
        self.name = name
        self._handler = handler
        self._metrics = metrics
        self._logger = logger
        # Its own operations are atomic. None stands behind the first list.
        self._pending: deque[Notification | None] = deque()
        self._wake: Callable[[], None] = lambda: None
        self._synced = False
        self._stopped = False

    @property
    def pending(self) -> int:
        """Return how many notifications wait for the handler."""
        return len(self._pending)

    def has_synced(self) -> bool:
        """Tell whether the handler has received the whole first list."""
        return self._synced

    def on_pending(self, wake: Callable[[], None]) -> None:
        """Call `wake` when there may be something to deliver.

        It runs in the reflector's thread and must not block.
        """
        self._wake = wake
        wake()

    def wake(self) -> None:
        """Call what `on_pending` was given."""
        self._wake()

    def step(self) -> float:
        """Deliver what is queued; returns inf (see `on_pending`)."""
        while self._pending and not self._stopped:
            notification = self._pending.popleft()
            if notification is None:
                self._synced = True
            else:
                self._tell(notification)
        return math.inf

    def stop(self) -> None:
        """Deliver nothing more."""
        self._stopped = True

    def enqueue_locked(self, found: Iterable[Notification | None]) -> bool:
        """Queue `found`; True if `wake` is due, because nothing older is left to deliver."""
        new = () if self._stopped else tuple(found)
        self._pending.extend(new)
        return bool(new) and len(self._pending) <= len(new)

    def synced_locked(self) -> None:
        """Mark what has been queued so far as the first list."""
        self._pending.append(None)

    def _tell(self, notification: Notification) -> None:
        try:
            getattr(self._handler, notification.call)(notification.obj, notification.more)
        except Exception as error:  # noqa: BLE001 - a faulty handler still gets the next call
            # The error's message may quote the object, so only the places are logged.
            frames = traceback.extract_tb(error.__traceback__)
            self._logger.error(  # noqa: TRY400
                "%s: handler raised %s for %s at %s",
                self.name,
                type(error).__name__,
                key_of(notification.obj),
                ", called from ".join(f"{each.filename}:{each.lineno}" for each in frames[::-1]),
            )
            self._metrics.handler_failed(self.name)
