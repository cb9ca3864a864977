"""Work queues that can add a key after a delay, and retry a failed key with back-off."""

import math
import threading
from collections.abc import Callable, Hashable
from typing import Generic, Protocol, TypeVar

from workqueue.queue import NOOP, Clock, MetricsProvider, Queue

K = TypeVar("K", bound=Hashable)
K_contra = TypeVar("K_contra", bound=Hashable, contravariant=True)

# Delays are capped at this many seconds (about ten years), because Python's locks reject timeouts
# of more than 292 years.
_LONGEST_DELAY = 3e8

# The failure count of a key stops at this number, because 2.0**1024 overflows a float. The back-off
# reaches its cap long before that.
_MAX_FAILURES = 1_000


class DelayingQueue(Queue[K]):
    """A Queue that can also add a key after a delay, with `add_after`.

    - If a key is delayed several times, it gets the earliest due time and the highest priority of
      those calls.
    - There is no timer thread. Instead, `get`, `try_get`, `head`, `stats` and `len` first add all
      due keys, in the order of their due times. A blocked `get` wakes up at the next due time.
    - `shut_down` drops the delayed keys.

    A key is never both ready and delayed. `add` cancels the delay of a key, and `add_after` sets no
    delay for a key that is already ready. The key is therefore processed once, as in
    controller-runtime's priority queue, whereas client-go would process it twice. If the key is
    still needed later, the worker must call `add_after` again when it has processed the key.

    The `wake` callback is also called when the next due time moves earlier, so that a worker pool
    that sleeps for `next_due()` seconds can shorten its sleep.
    """

    def add_after(self, key: K, seconds: float, priority: int = 0) -> None:
        """Add `key` after `seconds`, or immediately if `seconds` is zero or negative.

        A key that is already queued is not delayed, and a key that is due earlier keeps its due
        time. The call does nothing after a shutdown.
        """
        with self._lock:
            if self._shutting_down:
                return
            self._retries += 1
            if seconds > 0 and not self._is_queued_locked(key):
                news = self._delay_locked(key, min(seconds, _LONGEST_DELAY), priority)
            else:
                news = self._add_locked(key, priority)
        if news:
            self._call_wake(1)

    def end_delays(self) -> None:
        """Add all delayed keys now, in the order of their due times. Each keeps its priority."""
        moved = 0
        with self._lock:
            while (key := self._delayed.first()) is not None:
                moved += self._add_locked(key, self._wanted[key][0])
        self._call_wake(moved)

    def next_due(self) -> float | None:
        """Return the seconds until the next delayed key is due, or None if no key is delayed.

        The result is 0 if a key is already due.
        """
        with self._lock:
            due = self._next_due_locked()
            return None if due is None else max(0.0, due - self._clock.monotonic())

    def _delay_locked(self, key: K, seconds: float, priority: int) -> bool:
        """Delay `key`, and return whether this made the queue's next due time earlier."""
        next_due = self._next_due_locked()
        due = self._clock.monotonic() + seconds
        before, earlier = self._wanted.get(key, (priority, math.inf))
        self._wanted[key] = max(priority, before), min(due, earlier)
        if due < earlier:
            self._delayed.put(key, due)
        if next_due is not None and next_due <= due:
            return False
        # Wake every thread that is blocked in `get`, so that each sees the new due time. If only
        # one thread were woken, its own timeout could expire before the key is due, and the other
        # threads would sleep past the due time.
        self._condition.notify_all()
        return True


class RateLimiter(Protocol[K_contra]):
    """A policy for how long a failed key waits before its retry. It must be thread-safe."""

    def when(self, key: K_contra) -> float:
        """Record a failure of `key`, and return the seconds to wait before the retry."""

    def forget(self, key: K_contra) -> None:
        """Reset the failure count of `key`."""

    def num_requeues(self, key: K_contra) -> int:
        """Return the failure count of `key`, which `forget` resets."""


class ItemExponential(Generic[K]):
    """A rate limiter with exponential back-off for each key, without jitter.

    A key waits `base` seconds after its first failure. Each further failure doubles the delay, up
    to `cap` seconds. The failure count of a key stops at 1000, and stays in memory until `forget`.

    The constructor raises ValueError unless 0 < base <= cap < infinity.
    """

    def __init__(self, base: float = 0.005, cap: float = 300.0) -> None:
        if not 0 < base <= cap < float("inf"):
            raise ValueError(f"back-off needs 0 < base <= cap, got base {base} and cap {cap}")
        self._base = base
        self._cap = cap
        # This lock guards `_failures`.
        self._lock = threading.Lock()
        self._failures: dict[K, int] = {}

    def when(self, key: K) -> float:
        """Record a failure of `key`, and return the seconds to wait before the retry."""
        with self._lock:
            failures = self._failures.get(key, 0)
            self._failures[key] = min(failures + 1, _MAX_FAILURES)
        return min(self._base * 2.0**failures, self._cap)

    def forget(self, key: K) -> None:
        """Reset the failure count of `key`."""
        with self._lock:
            self._failures.pop(key, None)

    def num_requeues(self, key: K) -> int:
        """Return the number of failures of `key` since the last `forget`, up to 1000."""
        with self._lock:
            return self._failures.get(key, 0)


class RateLimitingQueue(DelayingQueue[K]):
    """A DelayingQueue that uses a RateLimiter to delay the retries of failed keys.

    Call `add_rate_limited` when processing a key has failed. Call `forget` when it has succeeded or
    the object was deleted. Without `forget`, the key's back-off stays long and the limiter keeps
    the key in memory. In both cases, the worker must also call `done`.
    """

    def __init__(
        self,
        *,
        clock: Clock,
        limiter: RateLimiter[K],
        name: str = "",
        metrics: MetricsProvider = NOOP,
        wake: Callable[[], None] | None = None,
        wake_on_rise: bool = True,
    ) -> None:
        super().__init__(
            clock=clock, name=name, metrics=metrics, wake=wake, wake_on_rise=wake_on_rise
        )
        self._limiter = limiter

    def add_rate_limited(self, key: K, priority: int = 0) -> None:
        """Record a failure of `key`, and call `add_after` with the key's back-off delay."""
        self.add_after(key, self._limiter.when(key), priority)

    def forget(self, key: K) -> None:
        """Reset the back-off of `key`. This does not remove the key from the queue."""
        self._limiter.forget(key)

    def num_requeues(self, key: K) -> int:
        """Return the limiter's failure count for `key`, which `forget` resets."""
        return self._limiter.num_requeues(key)
