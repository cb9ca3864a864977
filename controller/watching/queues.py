"""The work queues of all kinds, and the workers that serve them."""

import logging
import threading
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from controller.api import (
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
)
from controller.harness import Resource, Result
from controller.kubernetes.resource import expiry_of
from controller.process.clock import Clock, ClockSteps
from workqueue import DelayingQueue, ItemExponential, MetricsProvider, RateLimitingQueue

NAMED_FIRST = (LLDAP_ATTRIBUTE_SCHEMA, LLDAP_GROUP, LLDAP_USER, LLDAP_MEMBERSHIP)
"""The kinds in the order in which they refer to each other: who comes before what it names waits.
"""

PRIORITY_DUE = 100  # access ends now
PRIORITY_CHANGED = 0  # somebody changed something and waits for it
PRIORITY_WAITED = -50  # waited for lldap or another object: before what nobody changed
PRIORITY_LISTED = -100  # start-up lists, resyncs, and what nobody waits for

RESERVE = 8  # of so many workers one takes only keys that somebody waits for
HURRY_SECONDS = 0.5  # after such a key only one of RESERVE takes others: calls slow each other down
IDLE_SECONDS = 20.0  # An idle worker wakes this often, to notice a step of the wall clock.

LONGEST_TIMER_SECONDS = 3600.0  # then the wall clock is read again: it may have jumped
QUICK_RETRIES = 5  # so many failures in a row keep a key's priority

Reconcile = Callable[[str], Result]

_LOG = logging.getLogger("controller.watching.queues")


@dataclass(frozen=True, slots=True)
class Work:
    """A key that one worker has until it is `done`."""

    kind: str
    key: str
    priority: int
    clock_steps: int = field(default=0, compare=False)
    """How often the wall clock had been stepped forward when the worker took the key."""

    @property
    def urgent(self) -> bool:
        """Whether somebody waits for it."""
        return self.priority >= PRIORITY_CHANGED


class Queues:
    """A work queue for each kind, and which key comes next. It is thread-safe.

    The highest priority of all comes first. Of equal keys that somebody waits for, the kinds take
    turns. Of others the kind comes first that is named by those after it.

    Keys that nobody waits for never have all of the `workers`: a change finds a free one. After it
    they have few for a moment, because a change is rarely alone.

    Delays run on the monotonic clock, but many are computed from a time of day, such as an expiry
    or the end of a stay in the recycle bin. When the wall clock is stepped forward, all delays
    therefore end at once, and each reconcile computes its delay again.
    """

    def __init__(self, *, clock: Clock, metrics: MetricsProvider, workers: int) -> None:
        self._clock = clock
        self.workers = workers
        self._queues = {
            kind.kind: RateLimitingQueue[str](
                clock=clock,
                limiter=ItemExponential(),
                name=kind.kind,
                metrics=metrics,
                wake=self._wake,
            )
            for kind in NAMED_FIRST
        }
        # Apart from the retries, whose time and priority would merge with a timer's.
        self._timers = DelayingQueue[tuple[str, str]](clock=clock, wake=self._wake)
        self._condition = threading.Condition()  # guards all below
        self._background = 0  # keys in work that nobody waits for
        self._hurry_until = clock.monotonic()
        self._clock_steps = ClockSteps(clock)
        self._turn = 0
        self._stopping = False
        # For each queued key, and each in work, this has the time before which it changes nothing.
        self._not_before: dict[tuple[str, str], float | None] = {}
        self._deferred: dict[tuple[str, str], float] = {}

    def __getitem__(self, kind: str) -> RateLimitingQueue[str]:
        return self._queues[kind]

    def add(self, kind: str, key: str, priority: int, *, overtake: bool = True) -> None:
        """Add `namespace/name`.

        Without `overtake` a key that is queued keeps its place, and no other work is slowed down.
        """
        if overtake and priority >= PRIORITY_CHANGED:
            with self._condition:
                self._hurry_until = self._clock.monotonic() + HURRY_SECONDS
        self._not_before[kind, key] = None
        self._queues[kind].add(key, priority, overtake=overtake)

    def defer(self, kind: str, key: str, seconds: float, priority: int) -> None:
        """Add a key that only reports for `seconds`, unless something else adds the key too."""
        until = self._clock.monotonic() + seconds
        with self._condition:
            if (earlier := self._not_before.setdefault((kind, key), until)) is not None:
                self._not_before[kind, key] = min(earlier, until)
        self._queues[kind].add(key, priority)

    def deferred_seconds(self, resource: Resource) -> float:
        """Return for how long the object that a worker has now is to change nothing."""
        until = self._deferred.get((resource.kind, resource.key)) if self._deferred else None
        return 0.0 if until is None else max(0.0, until - self._clock.monotonic())

    def set_timer(self, resource: Resource, seconds: float) -> None:
        """Reconcile the object before all others, in `seconds` at the latest.

        An object has one timer, the earliest: each pass sets those that it still needs.
        """
        self._timers.add_after((resource.kind, resource.key), min(seconds, LONGEST_TIMER_SECONDS))

    def set_expiry_timer(self, resource: Resource, *, overdue: bool = False) -> None:
        """The same for spec.expiresAt; one that has passed counts only with `overdue`."""
        expiry = expiry_of(resource)
        if expiry is not None:
            seconds = (expiry - self._clock.now()).total_seconds()
            if seconds > 0 or overdue:
                self.set_timer(resource, seconds)

    def get(self, *, wait: bool) -> Work | None:
        """The next key, for which `done` is called later; None if there is none.

        With `wait` None comes only after a while, or when something has happened.
        """
        with self._condition:
            work = None if self._stopping else self._next()
            if work is not None:
                self._background += not work.urgent
                if until := self._not_before.pop((work.kind, work.key), None):
                    self._deferred[work.kind, work.key] = until
            elif wait and not self._stopping:
                self._clock.wait(self._condition, self._pause())
            return work

    def done(self, work: Work, result: Result) -> None:
        """Decide what becomes of the key: the whole of the retry rules.

        | result | failures | comes back |
        |---|---|---|
        | rate limited | counted | after the queue's back-off |
        | requeue after | forgotten | after that time |
        | done | forgotten | when something happens |

        A failure that lasts loses its priority, so that it holds up nobody else.
        """
        queue = self._queues[work.kind]
        is_quick = result.rate_limited and queue.num_requeues(work.key) < QUICK_RETRIES
        lasts = result.error is not None and not is_quick
        priority = min(work.priority, PRIORITY_WAITED) if lasts else work.priority
        if result.rate_limited:
            queue.add_rate_limited(work.key, priority)
        else:
            queue.forget(work.key)
            if result.requeue_after is not None:
                queue.add_after(work.key, result.requeue_after, priority)
        if self._deferred:
            self._deferred.pop((work.kind, work.key), None)
        queue.done(work.key)
        with self._condition:
            self._background -= not work.urgent
            was_stepped = work.clock_steps != self._clock_steps.count
        if was_stepped:  # The reconcile may have computed its delays from the time before the step.
            queue.add(work.key, work.priority)

    def stop(self) -> None:
        """Give out no more keys."""
        with self._condition:
            self._stopping = True
            self._condition.notify_all()

    def _next(self) -> Work | None:
        if self._clock_steps.detect():
            _LOG.info("the wall clock was stepped forward, so all deadlines are checked again")
            self._timers.end_delays()
            for queue in self._queues.values():
                queue.end_delays()
        while (due := self._timers.try_get()) is not None:
            self._timers.done(due.key)
            self.add(*due.key, PRIORITY_DUE)
        heads = {kind: queue.head() for kind, queue in self._queues.items()}
        ready = {kind: head for kind, head in heads.items() if head is not None}
        if not ready:
            return None
        priority = max(ready.values())
        kinds = [kind for kind, head in ready.items() if head == priority]
        if priority >= PRIORITY_CHANGED:
            self._turn += 1
            kind = kinds[self._turn % len(kinds)]
        elif self._background < self._most_background():
            kind = kinds[0]
        else:
            return None
        item = self._queues[kind].try_get()
        steps = self._clock_steps.count
        return None if item is None else Work(kind, item.key, item.priority, steps)

    def _most_background(self) -> int:
        few = max(1, self.workers // RESERVE)
        hurry = self._clock.monotonic() < self._hurry_until
        return few if hurry else max(1, self.workers - few)

    def _pause(self) -> float:
        """Seconds until a delayed key is due, or more workers may take what nobody waits for."""
        calm = self._hurry_until - self._clock.monotonic()
        dues = [queue.next_due() for queue in self._queues.values()]
        dues.append(self._timers.next_due())
        return min([calm if calm > 0 else IDLE_SECONDS, *(due for due in dues if due is not None)])

    def _wake(self) -> None:
        """A key has become ready, or will earlier than any before."""
        with self._condition:
            self._condition.notify()


class WorkerPool:
    """Reconciles the keys that the queues give. Any number of threads call `step`."""

    def __init__(self, queues: Queues, reconcilers: Mapping[str, Reconcile]) -> None:
        """`reconcilers` take `namespace/name`, by kind."""
        self._queues = queues
        self._reconcilers = reconcilers

    def step(self) -> float:
        """Work on one key, or wait a while for one; 0 always."""
        self.try_step(wait=True)
        return 0.0

    def try_step(self, *, wait: bool = False) -> bool:
        """Work on one key if one is ready; False if not."""
        work = self._queues.get(wait=wait)
        if work is not None:
            self._queues.done(work, self._reconcile(work))
        return work is not None

    def _reconcile(self, work: Work) -> Result:
        try:
            return self._reconcilers[work.kind](work.key)
        except Exception as error:  # noqa: BLE001 - one object never ends a worker
            _LOG.exception("%s %s: a reconcile ended in an unexpected way", work.kind, work.key)
            return Result(rate_limited=True, error=error)
