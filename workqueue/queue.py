"""The basic work queue, which merges repeated adds of a key and orders keys by priority."""

import threading
from collections import Counter
from collections.abc import Callable, Hashable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from heapq import heappop, heappush
from itertools import count
from typing import Final, Generic, Protocol, TypeVar

K = TypeVar("K", bound=Hashable)


# A KeyHeap removes entries lazily. `put` rebuilds the heap when its stale entries outnumber the
# live entries by more than this number, which keeps a small heap from being rebuilt constantly.
_SLACK: Final = 64


class ShutDown(Exception):  # noqa: N818 - This is an expected signal, like queue.Empty.
    """Raised by `get` when the queue is shut down and no key is ready."""


class NotProcessing(Exception):  # noqa: N818 - The name follows the style of ShutDown.
    """Raised when `done` is called for a key that is not being processed: a bug in the caller."""


class Clock(Protocol):
    """The queue's source of time, which is injected so that tests can control it.

    An implementation must be thread-safe. It must not call the queue, because the queue may hold
    its lock while it calls the clock.
    """

    def monotonic(self) -> float:
        """Return the monotonic time in seconds, like `time.monotonic`."""

    def wait(self, condition: threading.Condition, timeout: float | None) -> None:
        """Wait on `condition` for up to `timeout` seconds, or without a limit if that is None.

        The caller holds the condition's lock. The method may return early.
        """


@dataclass(frozen=True, slots=True)
class QueueStats:
    """A consistent snapshot of a queue's statistics, taken for each scrape of the metrics.

    - `depth` is the number of keys that wait for a worker, by priority (workqueue_depth). It counts
      ready keys, and keys that were added again while being processed, but not delayed keys. A
      priority without keys is left out, so the exporter has to set that series to 0.
    - `adds` counts the adds that were not merged with an earlier add (workqueue_adds_total). A
      delayed add is counted when its delay ends, even if it ends early.
    - `retries` counts the calls of `add_after` and `add_rate_limited` until the queue is shut down
      (workqueue_retries_total).
    - `unfinished_seconds` is the total time that workers have spent on the keys that they are still
      processing (workqueue_unfinished_work_seconds).
    - `longest_running_seconds` is the longest such time of a single key
      (workqueue_longest_running_processor_seconds).
    """

    depth: Mapping[int, int]
    adds: int
    retries: int
    unfinished_seconds: float
    longest_running_seconds: float


class QueueObserver(Protocol):
    """A receiver of metrics on how long the keys of one queue wait and are processed.

    The methods are called in the workers' threads, without the queue's lock. They must not raise or
    block for long, because they run inside a worker's call of `get`, `try_get` or `done`.
    """

    def queue_duration(self, seconds: float) -> None:
        """Record how long a key waited for a worker (workqueue_queue_duration_seconds)."""

    def work_duration(self, seconds: float) -> None:
        """Record the time from `get` to `done` for a key (workqueue_work_duration_seconds)."""


class MetricsProvider(Protocol):
    """A metrics backend with which each queue that has a name registers itself."""

    def register(self, name: str, stats: Callable[[], QueueStats]) -> QueueObserver | None:
        """Register a new queue, and return its observer, or None if durations are not needed.

        Each named queue calls this once, in its constructor. From then on, any thread may call
        `stats` to read the queue's statistics.
        """


class _NoMetrics:
    def register(self, name: str, stats: Callable[[], QueueStats]) -> None:
        """Register nothing, so that the queue reports no metrics."""


NOOP: Final[MetricsProvider] = _NoMetrics()


@dataclass(frozen=True, slots=True)
class Item(Generic[K]):
    """A key that was handed to a worker. No other worker gets the key until `done(key)`."""

    key: K
    priority: int


class KeyHeap(Generic[K]):
    """A heap of unique keys, ordered by a numeric rank. It is not thread-safe.

    The lowest rank comes first. Keys of equal rank keep the order in which they were put.
    """

    def __init__(self) -> None:
        # This maps each key to its heap entry, which is a rank and a sequence number.
        self._entries: dict[K, tuple[float, int]] = {}
        # This maps sequence numbers to keys. The heap holds numbers instead of keys, so that a
        # stale heap entry does not keep a removed key in memory.
        self._keys: dict[int, K] = {}
        # The heap also holds stale entries, because `remove` does not search it.
        self._heap: list[tuple[float, int]] = []
        self._sequence = count()

    def __len__(self) -> int:
        return len(self._entries)

    def __contains__(self, key: K) -> bool:
        return key in self._entries

    def put(self, key: K, rank: float) -> None:
        """Insert `key`, or move it, so that it comes after all other keys of the same `rank`."""
        self.remove(key)
        self._entries[key] = entry = (rank, next(self._sequence))
        self._keys[entry[1]] = key
        heappush(self._heap, entry)
        if len(self._heap) > 2 * len(self._entries) + _SLACK:
            self._heap = sorted(self._entries.values())

    def remove(self, key: K) -> None:
        """Remove `key` if it is there."""
        if entry := self._entries.pop(key, None):
            del self._keys[entry[1]]

    def first(self) -> K | None:
        """Return the oldest key of the lowest rank without removing it, or None if empty."""
        while self._heap:
            if (key := self._keys.get(self._heap[0][1])) is not None:
                return key
            heappop(self._heap)
        return None


class Queue(Generic[K]):
    """A queue of unique keys for worker threads, ordered by priority.

    It behaves like client-go's work queue, with priorities as in controller-runtime:

    - Only one worker processes a key at a time. Repeated adds of a waiting key are merged.
    - A key that is added while it is being processed becomes ready again after `done`.
    - The highest priority comes first, and the oldest key comes first within a priority. Keys of a
      low priority can starve while keys of a higher priority keep arriving.
    - A key that is added several times gets the highest of those priorities. When its priority
      rises, the key moves behind the keys that already have the new priority.
    - After `shut_down`, new keys are dropped, but workers can still take the queued keys.

    All methods are thread-safe, and only `get` blocks. Call `done` once for each item. Do not use
    the queue in a signal handler, because the handler would deadlock if it interrupted a thread
    that holds the queue's lock.

    The `wake` callback is called once for each key that becomes ready, so that one worker pool can
    wait for several queues. With `wake_on_rise`, it is also called when the priority of a ready key
    rises. It runs in the thread that called the queue, without the queue's lock, and must not block
    or raise.
    """

    def __init__(
        self,
        *,
        clock: Clock,
        name: str = "",
        metrics: MetricsProvider = NOOP,
        wake: Callable[[], None] | None = None,
        wake_on_rise: bool = True,
    ) -> None:
        self._clock = clock
        self._name = name
        self._wake = wake
        self._wake_on_rise = wake_on_rise
        # This lock guards the mutable state below. Only the checks for an empty `_wanted` in
        # `try_get` and `head` do not take it.
        self._lock = threading.Lock()
        # `get` waits on this condition.
        self._condition = threading.Condition(self._lock)
        # This maps each key that still has to be processed to its priority and a time. The time is
        # when the key was queued or, for a delayed key, when it is due. Each of these keys is also
        # in `_delayed`, `_ready` or `_processing`.
        self._wanted: dict[K, tuple[int, float]] = {}
        # The delayed keys are ranked by their due time.
        self._delayed: KeyHeap[K] = KeyHeap()
        # The ready keys are ranked by their negated priority, so the highest priority is first.
        self._ready: KeyHeap[K] = KeyHeap()
        # This maps each key that is being processed to the time when a worker took it.
        self._processing: dict[K, float] = {}
        self._adds = 0
        self._retries = 0
        self._shutting_down = False
        self._observer = metrics.register(name, self.stats) if name else None

    def add(self, key: K, priority: int = 0, *, overtake: bool = True) -> None:
        """Enqueue `key`, unless the queue is shut down.

        If the key is already queued with a lower priority, its priority is raised. With
        `overtake=False`, an already queued key keeps its priority and its position instead.
        """
        with self._lock:
            if self._shutting_down or (not overtake and self._is_queued_locked(key)):
                return
            news = self._add_locked(key, priority)
        if news:
            self._call_wake(1)

    def try_get(self) -> Item[K] | None:
        """Take the next key without waiting, or return None if no key is ready."""
        # Skip the lock if the queue is empty, because a worker pool polls many empty queues.
        if not self._wanted:
            return None
        with self._due_made_ready() as now:
            key = self._ready.first()
            if key is None:
                return None
            self._ready.remove(key)
            priority, since = self._wanted.pop(key)
            self._processing[key] = now
        if self._observer is not None:
            self._observer.queue_duration(now - since)
        return Item(key, priority)

    def get(self, timeout: float | None = None) -> Item[K] | None:
        """Wait for the next key and take it, or return None after `timeout` seconds.

        Raises ShutDown when the queue is shut down and no key is ready.
        """
        deadline = None if timeout is None else self._clock.monotonic() + timeout
        while (item := self.try_get()) is None:
            with self._lock:
                # Another thread may have made a key ready since `try_get` returned None.
                if self._ready:
                    continue
                if self._shutting_down:
                    raise ShutDown(f"work queue {self._name!r} is shut down and empty")
                now = self._clock.monotonic()
                if deadline is not None and now >= deadline:
                    return None
                ends = [end for end in (deadline, self._next_due_locked()) if end is not None]
                self._clock.wait(self._condition, min(ends) - now if ends else None)
        return item

    def done(self, key: K) -> None:
        """Mark `key` as processed, and make it ready if it was added again in the meantime.

        A key that is still delayed keeps its delay. Raises NotProcessing if no worker is processing
        the key.
        """
        with self._lock:
            since = self._processing.pop(key, None)
            if since is None:
                raise NotProcessing(
                    f"work queue {self._name!r}: done({key!r}) without a get of that key; "
                    "call done exactly once for each item"
                )
            seconds = self._clock.monotonic() - since
            ready = self._is_queued_locked(key)
            if ready:
                self._make_ready_locked(key)
        if self._observer is not None:
            self._observer.work_duration(seconds)
        if ready:
            self._call_wake(1)

    def shut_down(self) -> None:
        """Stop accepting keys, and drop the delayed keys.

        Threads that are blocked in `get` stop waiting.
        """
        with self._lock:
            self._shutting_down = True
            while (key := self._delayed.first()) is not None:
                self._delayed.remove(key)
                del self._wanted[key]
            self._condition.notify_all()

    def head(self) -> int | None:
        """Return the priority of the next ready key, or None if no key is ready."""
        if not self._wanted:
            return None
        with self._due_made_ready():
            key = self._ready.first()
            return None if key is None else self._wanted[key][0]

    def __len__(self) -> int:
        """Return the number of keys that are ready for a worker."""
        with self._due_made_ready():
            return len(self._ready)

    def idle(self) -> bool:
        """Return whether no key is queued, delayed or being processed."""
        with self._lock:
            return not self._wanted and not self._processing

    def stats(self) -> QueueStats:
        """Return a snapshot of the queue's statistics, for metrics."""
        with self._due_made_ready() as now:
            ages = [now - since for since in self._processing.values()]
            return QueueStats(
                depth=Counter(
                    self._wanted[key][0] for key in self._wanted if key not in self._delayed
                ),
                adds=self._adds,
                retries=self._retries,
                unfinished_seconds=sum(ages),
                longest_running_seconds=max(ages, default=0.0),
            )

    @contextmanager
    def _due_made_ready(self) -> Iterator[float]:
        """Hold the lock, enqueue the delayed keys that are due, and yield the current time."""
        moved = 0
        with self._lock:
            now = self._clock.monotonic()
            while (key := self._delayed.first()) is not None and self._wanted[key][1] <= now:
                moved += self._add_locked(key, self._wanted[key][0])
            yield now
        self._call_wake(moved)

    def _is_queued_locked(self, key: K) -> bool:
        """Return whether `key` is ready, or will be ready as soon as its worker calls `done`."""
        return key in self._wanted and key not in self._delayed

    def _next_due_locked(self) -> float | None:
        key = self._delayed.first()
        return None if key is None else self._wanted[key][1]

    def _add_locked(self, key: K, priority: int) -> bool:
        """Enqueue `key`, cancelling any delay, and return whether to call the `wake` callback."""
        queued = self._is_queued_locked(key)
        now = self._clock.monotonic()
        before, since = self._wanted.get(key, (priority, now))
        if queued and priority <= before:
            return False
        self._delayed.remove(key)
        # Keep the earlier time, so that the queue duration of an overdue key is measured from its
        # due time, and not from the later call that noticed that the key was due.
        self._wanted[key] = max(priority, before), min(since, now)
        self._adds += not queued
        if key in self._processing:
            return False
        self._make_ready_locked(key)
        return self._wake_on_rise or not queued

    def _make_ready_locked(self, key: K) -> None:
        self._ready.put(key, -self._wanted[key][0])
        self._condition.notify()

    def _call_wake(self, times: int) -> None:
        """Call the `wake` callback `times` times. The caller must not hold the lock."""
        if self._wake is not None:
            for _ in range(times):
                self._wake()
