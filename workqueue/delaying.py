"""Queues with delays and back-off."""

import math
import threading
from collections.abc import Callable, Hashable
from typing import Generic, Protocol, TypeVar

from workqueue.queue import NOOP, Clock, MetricsProvider, Queue

K = TypeVar("K", bound=Hashable)
K_contra = TypeVar("K_contra", bound=Hashable, contravariant=True)

# Seconds; some ten years. Locks refuse waits of more than 292 years.
_LONGEST_DELAY = 3e8

# Failures are counted up to here: the delay has long reached its cap, and 2.0**1024 overflows.
_MAX_FAILURES = 1_000


class DelayingQueue(Queue[K]):
    """A Queue with `add_after`.

    - A key is either ready or delayed. The earliest time and the highest priority of all calls
      count.
    - No thread is needed: `get`, `try_get`, `head`, `stats` and `len` move due keys to the ready
      ones, in the order of their times. A blocked `get` wakes up for the next one.
    - `shut_down` drops delayed keys.

    A key runs once for several requests: an `add` replaces the delay, and `add_after` does not
    delay a key that is ready (as in controller-runtime; client-go would run it twice). A worker
    that still wants to run the key later asks again at the end of this run.

    `wake` is also called when the next due time becomes earlier, for pools that wait for
    `next_due`.
    """

    def add_after(self, key: K, seconds: float, priority: int = 0) -> None:
        """Add `key` in `seconds`; 0 or less: now. Dropped once the queue is shut down."""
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
        """Add all delayed keys now, in the order of their times and with their priorities."""
        moved = 0
        with self._lock:
            while (key := self._delayed.first()) is not None:
                moved += self._add_locked(key, self._wanted[key][0])
        self._call_wake(moved)

    def next_due(self) -> float | None:
        """Seconds until the next delayed key is ready (0: now); None if no key is delayed."""
        with self._lock:
            due = self._next_due_locked()
            return None if due is None else max(0.0, due - self._clock.monotonic())

    def _delay_locked(self, key: K, seconds: float, priority: int) -> bool:
        """Delay `key`; returns whether the next due time became earlier."""
        next_due = self._next_due_locked()
        due = self._clock.monotonic() + seconds
        before, earlier = self._wanted.get(key, (priority, math.inf))
        self._wanted[key] = max(priority, before), min(due, earlier)
        if due < earlier:
            self._delayed.put(key, due)
        if next_due is not None and next_due <= due:
            return False
        # All waiting getters need the new time: a single one could reach its own timeout before.
        self._condition.notify_all()
        return True


class RateLimiter(Protocol[K_contra]):
    """Determines the delay of each retry. Thread-safe."""

    def when(self, key: K_contra) -> float:
        """Record a failure of `key`; returns the seconds until the next try."""

    def forget(self, key: K_contra) -> None:
        """Reset `key`, which succeeded or was deleted."""

    def num_requeues(self, key: K_contra) -> int:
        """The number of failures of `key` since the last `forget`."""


class ItemExponential(Generic[K]):
    """`base` seconds after the first failure of a key, twice as long after each, at most `cap`.

    Every key counts alone, without jitter. A key that failed is kept until it is forgotten;
    failures beyond 1000 are not counted. Raises ValueError unless 0 < base <= cap < infinity.
    """

    def __init__(self, base: float = 0.005, cap: float = 300.0) -> None:
        if not 0 < base <= cap < float("inf"):
            raise ValueError(f"back-off needs 0 < base <= cap, got base {base} and cap {cap}")
        self._base = base
        self._cap = cap
        self._lock = threading.Lock()  # guards _failures
        self._failures: dict[K, int] = {}

    def when(self, key: K) -> float:
        """Record a failure of `key`; returns the seconds until the next try."""
        with self._lock:
            failures = self._failures.get(key, 0)
            self._failures[key] = min(failures + 1, _MAX_FAILURES)
        return min(self._base * 2.0**failures, self._cap)

    def forget(self, key: K) -> None:
        """Reset `key`, which succeeded or was deleted."""
        with self._lock:
            self._failures.pop(key, None)

    def num_requeues(self, key: K) -> int:
        """The number of failures of `key` since the last `forget`."""
        with self._lock:
            return self._failures.get(key, 0)


class RateLimitingQueue(DelayingQueue[K]):
    """A DelayingQueue with a RateLimiter for retries.

    Call `add_rate_limited` when a key failed and `forget` when it succeeded or was deleted;
    otherwise its delay stays high and the limiter keeps the key. Call `done` in both cases.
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
        """Record a failure of `key` and add it after its back-off."""
        self.add_after(key, self._limiter.when(key), priority)

    def forget(self, key: K) -> None:
        """Reset the back-off of `key`. It stays in the queue."""
        self._limiter.forget(key)

    def num_requeues(self, key: K) -> int:
        """The number of failures of `key` since the last `forget`."""
        return self._limiter.num_requeues(key)
