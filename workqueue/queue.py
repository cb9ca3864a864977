"""The basic queue."""

import threading
from collections import Counter
from collections.abc import Callable, Hashable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from heapq import heappop, heappush
from itertools import count
from typing import Final, Generic, Protocol, TypeVar

K = TypeVar("K", bound=Hashable)


_SLACK: Final = 64  # so many invalid entries of a heap are always accepted


class ShutDown(Exception):  # noqa: N818 - expected, as queue.Empty
    """The queue is shut down and empty."""


class NotProcessing(Exception):  # noqa: N818 - named as ShutDown
    """`done` was called for a key that no worker has, which is an error of the caller."""


class Clock(Protocol):
    """The time, passed in so that tests can control it. Thread-safe.

    It is called under the queue's lock and must not call the queue.
    """

    def monotonic(self) -> float:
        """Seconds since any fixed moment."""

    def wait(self, condition: threading.Condition, timeout: float | None) -> None:
        """Wait on `condition`, which the caller holds, for `timeout` seconds or without limit.

        It may return early.
        """


@dataclass(frozen=True, slots=True)
class QueueStats:
    """A consistent snapshot of a queue, taken for each scrape.

    depth: keys that wait for a worker, by priority: ready ones and those that were added while
        they are processed, not delayed ones (workqueue_depth). A priority without keys is
        absent; whoever exports it keeps the series at 0.
    adds: adds so far that were not merged with an earlier one (workqueue_adds_total). A
        delayed add counts when it is due.
    retries: calls of `add_after` and `add_rate_limited` so far (workqueue_retries_total).
    unfinished_seconds: ages of all keys in process, summed (workqueue_unfinished_work_seconds).
    longest_running_seconds: the oldest of them (workqueue_longest_running_processor_seconds).
    """

    depth: Mapping[int, int]
    adds: int
    retries: int
    unfinished_seconds: float
    longest_running_seconds: float


class QueueObserver(Protocol):
    """Receives the durations of one queue, from any thread and without the queue's lock.

    It must neither block for long nor raise: a worker is waiting for its key.
    """

    def queue_duration(self, seconds: float) -> None:
        """From the first add of a key to its get (workqueue_queue_duration_seconds)."""

    def work_duration(self, seconds: float) -> None:
        """From the get of a key to its done (workqueue_work_duration_seconds)."""


class MetricsProvider(Protocol):
    """Receives the metrics of all queues that have a name."""

    def register(self, name: str, stats: Callable[[], QueueStats]) -> QueueObserver | None:
        """Called once for each named queue, when it is made; None: durations are not wanted.

        `stats` may be called by any thread, from now on.
        """


class _NoMetrics:
    def register(self, name: str, stats: Callable[[], QueueStats]) -> None:
        """Ignore the queue."""


NOOP: Final[MetricsProvider] = _NoMetrics()


@dataclass(frozen=True, slots=True)
class Item(Generic[K]):
    """A key for a worker. No other worker gets it until `done(key)`."""

    key: K
    priority: int


class KeyHeap(Generic[K]):
    """Keys by rank: the lowest first, and the oldest within a rank. Not thread-safe."""

    def __init__(self) -> None:
        self._entries: dict[K, tuple[float, int]] = {}  # rank and sequence number
        self._keys: dict[int, K] = {}  # by sequence number: an invalid entry keeps no key alive
        self._heap: list[tuple[float, int]] = []  # entries, and some that are no longer valid
        self._sequence = count()

    def __len__(self) -> int:
        return len(self._entries)

    def __contains__(self, key: K) -> bool:
        return key in self._entries

    def put(self, key: K, rank: float) -> None:
        """Add `key`, or move it to the end of its new rank."""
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
        """The oldest key of the lowest rank."""
        while self._heap:
            if (key := self._keys.get(self._heap[0][1])) is not None:
                return key
            heappop(self._heap)
        return None


class Queue(Generic[K]):
    """A set of keys for workers, ordered by priority.

    It behaves as client-go's work queue, with the priorities of controller-runtime's:
    - Only one worker has a key at a time. Each `add` is followed by a run; several adds before that
      run are merged.
    - A key that is added while a worker has it becomes ready after `done`.
    - The highest priority comes first, and the oldest key within a priority. Merged adds get the
      highest priority of all. If it rises, the key moves to the end of its new priority.
    - After `shut_down` new keys are dropped; queued ones can still be taken.

    Low priorities can wait forever while there are higher ones.

    All methods are thread-safe; only `get` and `shut_down_with_drain` block. Call `done` once for
    each item. Signal handlers must not use the queue: they may interrupt a thread with the lock.

    `wake` is called once for each key that becomes ready, so that a pool can wait for several
    queues; with `wake_on_rise` also when the priority of a ready key rises. It runs without the
    lock, in the thread that called the queue, and must not block or raise.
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
        # Guards all fields below. A key of _wanted is delayed, ready or with a worker.
        self._lock = threading.Lock()
        self._condition = threading.Condition(self._lock)  # getters wait on it
        self._wanted: dict[K, tuple[int, float]] = {}  # keys to run: priority, since or from when
        self._delayed: KeyHeap[K] = KeyHeap()  # by due time
        self._ready: KeyHeap[K] = KeyHeap()  # by negative priority
        self._processing: dict[K, float] = {}  # keys of workers: since when
        self._adds = 0
        self._retries = 0
        self._shutting_down = False
        self._draining = False
        self._observer = metrics.register(name, self.stats) if name else None

    def add(self, key: K, priority: int = 0, *, overtake: bool = True) -> None:
        """Queue `key`, unless the queue is shut down.

        Without `overtake` a key that is queued already keeps its priority and its place.
        """
        with self._lock:
            if self._shutting_down or (not overtake and self._is_queued_locked(key)):
                return
            news = self._add_locked(key, priority)
        if news:
            self._call_wake(1)

    def try_get(self) -> Item[K] | None:
        """Take the next key without waiting; None if no key is ready."""
        if not self._wanted:  # a pool asks many queues that are empty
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
        """Wait for the next key, at most `timeout` seconds; None after that time.

        Raises ShutDown when the queue is shut down and empty.
        """
        deadline = None if timeout is None else self._clock.monotonic() + timeout
        while (item := self.try_get()) is None:
            with self._lock:
                if self._ready:  # it was added since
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
        """Finish `key`. If it was added meanwhile, it is ready again.

        Raises NotProcessing if no worker has the key.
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
            if self._draining:
                self._condition.notify_all()
        if self._observer is not None:
            self._observer.work_duration(seconds)
        if ready:
            self._call_wake(1)

    def shut_down(self) -> None:
        """Drop delayed keys and new ones, and end waiting calls of `get` and of a drain."""
        with self._lock:
            self._shut_down_locked(draining=False)

    def shut_down_with_drain(self, timeout: float) -> bool:
        """Shut down and wait up to `timeout` seconds until all queued keys are done.

        False if the time ran out first, or another thread called `shut_down`. Workers must go on
        taking keys.
        """
        with self._lock:
            self._shut_down_locked(draining=True)
            deadline = self._clock.monotonic() + timeout
            while self._draining and not self._idle_locked():
                left = deadline - self._clock.monotonic()
                if left <= 0:
                    break
                self._clock.wait(self._condition, left)
            return self._idle_locked()

    @property
    def shutting_down(self) -> bool:
        """Whether the queue was shut down."""
        with self._lock:
            return self._shutting_down

    def head(self) -> int | None:
        """The priority of the next key; None if no key is ready."""
        if not self._wanted:
            return None
        with self._due_made_ready():
            key = self._ready.first()
            return None if key is None else self._wanted[key][0]

    def __len__(self) -> int:
        """The number of ready keys."""
        with self._due_made_ready():
            return len(self._ready)

    def idle(self) -> bool:
        """Whether no key is queued, delayed or with a worker."""
        with self._lock:
            return self._idle_locked()

    def stats(self) -> QueueStats:
        """A snapshot for metrics."""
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
        """Take the lock, move the due keys to the ready ones, and return the time."""
        moved = 0
        with self._lock:
            now = self._clock.monotonic()
            while (key := self._delayed.first()) is not None and self._wanted[key][1] <= now:
                moved += self._add_locked(key, self._wanted[key][0])
            yield now
        self._call_wake(moved)

    def _shut_down_locked(self, *, draining: bool) -> None:
        self._shutting_down, self._draining = True, draining
        while (key := self._delayed.first()) is not None:
            self._delayed.remove(key)
            del self._wanted[key]
        self._condition.notify_all()

    def _idle_locked(self) -> bool:
        return not self._wanted and not self._processing

    def _is_queued_locked(self, key: K) -> bool:
        """Whether `key` is to run now, or as soon as its worker is done."""
        return key in self._wanted and key not in self._delayed

    def _next_due_locked(self) -> float | None:
        key = self._delayed.first()
        return None if key is None else self._wanted[key][1]

    def _add_locked(self, key: K, priority: int) -> bool:
        """Queue `key`, also if it is delayed; returns whether a worker should look for it."""
        queued = self._is_queued_locked(key)
        now = self._clock.monotonic()
        before, since = self._wanted.get(key, (priority, now))
        if queued and priority <= before:
            return False
        self._delayed.remove(key)
        # A delayed key waits since its due time, also if no worker has called the queue since then.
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
        """Call `wake` so many times, without the lock."""
        if self._wake is not None:
            for _ in range(times):
                self._wake()
