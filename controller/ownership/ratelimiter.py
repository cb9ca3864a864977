"""Limits how many deletions a namespace makes in lldap each minute."""

import bisect
import threading
from collections import deque
from collections.abc import Callable

from controller.api.reasons import Reason
from controller.harness import Resource, fail

WINDOW_SECONDS = 60.0
SOON_SECONDS = 1.0  # a turn that has come is asked for again after this
VARIABLE = "LLDAP_MAX_DELETIONS_PER_MINUTE"


class DeletionRateLimiter:
    """Allows `per_minute` deletions a minute in each namespace; 0 is no limit. It is thread-safe.

    An object over the limit is told when to ask again. Namespaces do not wait for each other.
    """

    def __init__(self, per_minute: int, monotonic: Callable[[], float]) -> None:
        self._per_minute = per_minute
        self._monotonic = monotonic
        self._lock = threading.Lock()  # guards all below
        self._passed: dict[str, str] = {}  # in the last minute: the namespace by uid
        self._recent: dict[str, deque[float]] = {}  # their times, by namespace
        self._tickets: dict[str, int] = {}  # of those that wait, by uid
        self._waiting: dict[str, list[int]] = {}  # the same by namespace, ascending

    def pass_or_wait(self, resource: Resource, label: str, loss: str = "") -> None:
        """Go on with one deletion, or raise ReasonedError Deleting with the place in the queue."""
        place, seconds = self.take(resource)
        if place:
            raise fail(
                Reason.DELETING,
                f"{label} waits at place {place} of namespace {resource.namespace} for its "
                f"deletion in lldap{loss and f' ({loss})'}: {VARIABLE} limits the rate of "
                "deletions",
                after=seconds,
            )

    def take(self, resource: Resource) -> tuple[int, float]:
        """Return the place in the queue and the seconds until its turn; place 0 means now."""
        if not self._per_minute:
            return 0, 0.0
        uid, namespace, now = resource.uid, resource.namespace, self._monotonic()
        with self._lock:
            self._forget_old_locked(now)
            if uid in self._passed:  # This is a retry of a deletion that has had its turn.
                return 0, 0.0
            recent = self._recent.setdefault(namespace, deque())
            if len(recent) < self._per_minute:
                self._passed[uid] = namespace
                recent.append(now)
                self._leave_locked(namespace, uid)
                return 0, 0.0
            waiting = self._waiting.setdefault(namespace, [])
            if uid not in self._tickets:
                self._tickets[uid] = waiting[-1] + 1 if waiting else 0
                waiting.append(self._tickets[uid])
            place = bisect.bisect_left(waiting, self._tickets[uid])
            rounds, slot = divmod(place, self._per_minute)
            turn = recent[slot] + (rounds + 1) * WINDOW_SECONDS
            return place + 1, max(SOON_SECONDS, turn - now)

    def forget(self, namespace: str, uid: str) -> None:
        """Take an object that no longer waits out of the queue."""
        with self._lock:
            self._leave_locked(namespace, uid)

    @property
    def waiting(self) -> int:
        """Count the deletions that wait."""
        with self._lock:
            return len(self._tickets)

    def _leave_locked(self, namespace: str, uid: str) -> None:
        if uid not in self._tickets:
            return
        waiting = self._waiting[namespace]
        del waiting[bisect.bisect_left(waiting, self._tickets.pop(uid))]
        if not waiting:
            del self._waiting[namespace]

    def _forget_old_locked(self, now: float) -> None:
        while self._passed:
            uid, namespace = next(iter(self._passed.items()))
            recent = self._recent[namespace]
            if recent[0] > now - WINDOW_SECONDS:
                return
            del self._passed[uid], recent[0]
            if not recent:
                del self._recent[namespace]
