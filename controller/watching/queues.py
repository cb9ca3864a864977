"""The work queues of all kinds, which `workers.py` serves."""

import logging
import threading
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace

from controller.api import (
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
)
from controller.api.reasons import PROGRESSING_SECONDS
from controller.harness import Resource, Result
from controller.kubernetes.resource import expiry_of
from controller.process.clock import Clock, ClockSteps
from controller.watching.logouts import LogoutLine
from controller.watching.timeouts import TimeOuts, may_have_caused_outage
from workqueue import DelayingQueue, ItemExponential, MetricsProvider, RateLimitingQueue

NAMED_FIRST = (LLDAP_ATTRIBUTE_SCHEMA, LLDAP_GROUP, LLDAP_USER, LLDAP_MEMBERSHIP)
"""The kinds, ordered so that each kind comes before the kinds that refer to it.

Background work of equal priority follows this order, because an object that is reconciled before
its dependencies may have to wait for them.
"""

PRIORITY_TURN = 200
"""The priority of the one key whose turn in the line of logouts has come."""
PRIORITY_DUE = 100
"""The priority of objects' timers and of urgent access changes, such as a lock-out or an expiry."""
PRIORITY_DELETED = 75
"""The priority of deletions of accounts, and of most lock-outs in the recycle bin.

It is below PRIORITY_DUE, so that a disabled or expired account does not wait for a mass deletion.
"""
PRIORITY_CHANGED = 0
"""The priority of most changes in Kubernetes and their follow-up work, which people wait for."""
PRIORITY_WAITED = -50
"""The priority of most changes found in lldap, and of retries after an outage of lldap.

A key that keeps failing is also retried at this priority, unless its priority was already lower.
"""
PRIORITY_LISTED = -100
"""The priority of work such as reconciling all objects at startup or at a resync."""
PRIORITY_LAST = -150
"""The priority of writes of managedFields. It is the lowest, as any reconcile may end access."""

RESERVE = 8
"""One in this many workers is kept free for urgent keys (PRIORITY_CHANGED or higher).

The number is rounded down, but at least one worker is kept free if there are several.
"""
HURRY_SECONDS = 0.5
"""How long background work is throttled after `Queues.add` adds an urgent key with `overtake`.

During that time, only one in RESERVE workers, but at least one, takes background keys. Concurrent
requests slow each other down, so this lets the urgent reconcile finish sooner.
"""
IDLE_SECONDS = 20.0
"""How often an idle worker wakes up to check whether the wall clock has jumped forward."""

LONGEST_TIMER_SECONDS = 3600.0
"""The limit for a timer, after which its deadline is recomputed in case the wall clock jumped."""
QUICK_RETRIES = 5
"""The number of consecutive retries with back-off for which a failing key keeps its priority.

A failure that is retried after a fixed delay lowers the priority at once.
"""

_LOG = logging.getLogger("controller.watching.queues")


@dataclass(frozen=True, slots=True)
class Work:
    """A key that one worker has taken, and holds until it calls `Queues.done`."""

    kind: str
    key: str
    priority: int
    clock_steps: int = field(default=0, compare=False)
    """The number of forward jumps of the wall clock seen before the worker took the key."""

    @property
    def urgent(self) -> bool:
        """Whether the priority is PRIORITY_CHANGED or higher. Other keys are background work."""
        return self.priority >= PRIORITY_CHANGED


class Queues:
    """Holds a work queue for each kind, and picks the next key for a worker. It is thread-safe.

    The key with the highest priority in any queue comes first. Among urgent keys (PRIORITY_CHANGED
    or higher) of equal priority, the kinds take turns. Among background keys of equal priority, the
    kinds follow the order of NAMED_FIRST.

    If there are several workers, background keys never occupy all of them, so some workers remain
    for urgent keys. Just after an urgent key is added, background keys may get even fewer workers
    (see HURRY_SECONDS), because more changes usually follow.

    The logins that end sessions wait in a `LogoutLine` while other lock-outs (keys from
    PRIORITY_DELETED to PRIORITY_DUE) are queued or running, and while lldap is down.

    Delays run on the monotonic clock, but many are computed from a time of day, such as an expiry
    or the end of a stay in the recycle bin. When the wall clock jumps forward, all delays therefore
    end at once, and each reconcile computes its delay again.
    """

    def __init__(
        self,
        *,
        clock: Clock,
        metrics: MetricsProvider,
        workers: int,
        is_lldap_usable: Callable[[], bool] = lambda: True,
    ) -> None:
        self._clock = clock
        self._is_lldap_usable = is_lldap_usable
        self.time_outs = TimeOuts(clock)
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
        # Timers have their own queue. In a kind's queue, a timer and a retry of the same key would
        # be merged into one entry with a single time and priority.
        self._timers = DelayingQueue[tuple[str, str]](clock=clock, wake=self._wake)
        # The condition guards the fields below. Single operations on the dicts do not take it.
        self._condition = threading.Condition()
        # This counts the background (not urgent) keys that workers are reconciling now.
        self._background = 0
        # This maps each key that a worker is reconciling now to its priority.
        self._running: dict[tuple[str, str], int] = {}
        # This has the priority of each lock-out that waits for `resume`.
        self._interrupted: dict[tuple[str, str], int] = {}
        # Until this time, such keys are resumed but not ready yet.
        self._resuming_until = clock.monotonic()
        self._logouts = LogoutLine(clock)
        # This maps each key that has PRIORITY_TURN to the priority that it had in the line of
        # logouts. The key returns to that priority after its turn.
        self._before_turn: dict[str, int] = {}
        self._hurry_until = clock.monotonic()
        self._clock_steps = ClockSteps(clock)
        self._turn = 0
        self._stopping = False
        # Both dicts map a key to the time before which its reconcile should not correct drift.
        # `_not_before` is for queued keys, where None means no restriction. `_deferred` is for
        # keys that a worker has taken.
        self._not_before: dict[tuple[str, str], float | None] = {}
        self._deferred: dict[tuple[str, str], float] = {}

    def __getitem__(self, kind: str) -> RateLimitingQueue[str]:
        return self._queues[kind]

    def add(self, kind: str, key: str, priority: int, *, overtake: bool = True) -> None:
        """Enqueue the key `namespace/name` in the queue of `kind`.

        If `overtake` is false, a key that is already queued keeps its place, and background work is
        not throttled for this key.
        """
        if overtake and priority >= PRIORITY_CHANGED:
            with self._condition:
                self._hurry_until = self._clock.monotonic() + HURRY_SECONDS
        self._not_before[kind, key] = None
        self._queues[kind].add(key, priority, overtake=overtake)

    def defer(self, kind: str, key: str, seconds: float, priority: int) -> None:
        """Enqueue a key, and ask its reconcile to only report drift for the next `seconds`.

        The request is dropped if `add` also enqueues the key before a worker takes it. The
        reconcile can also ignore it (see `report_back_off`).
        """
        until = self._clock.monotonic() + seconds
        with self._condition:
            if (earlier := self._not_before.setdefault((kind, key), until)) is not None:
                self._not_before[kind, key] = min(earlier, until)
        self._queues[kind].add(key, priority)

    def deferred_seconds(self, resource: Resource) -> float:
        """Return for how many more seconds `defer` asks this reconcile not to correct drift."""
        until = self._deferred.get((resource.kind, resource.key)) if self._deferred else None
        return 0.0 if until is None else max(0.0, until - self._clock.monotonic())

    def resume(self, keys: Iterable[tuple[str, str]], seconds: float) -> None:
        """Enqueue the keys that have waited for the end of an outage, after `seconds`.

        A lock-out keeps its priority, and the line of logouts waits for that key. Any other key
        becomes background work, so groups come before the objects that refer to them.
        """
        with self._condition:
            self._logouts.renew_patience()
            for kind, key in sorted(keys, key=lambda each: list(self._queues).index(each[0])):
                priority = self._interrupted.get((kind, key), PRIORITY_WAITED)
                self._queues[kind].add_after(key, seconds, priority)
                if priority >= PRIORITY_DELETED:
                    self._resuming_until = self._clock.monotonic() + seconds

    def forget(self, kind: str, key: str) -> None:
        """Reset the back-off of a key whose object is gone."""
        self._queues[kind].forget(key)
        self.time_outs.forget((kind, key))
        self._interrupted.pop((kind, key), None)

    def may_log_out(self, key: str) -> bool:
        """Return whether the reconcile of this key in the LldapUser queue may log in to lldap now.

        If not, the reconcile must end without that login. The key is then reconciled again when its
        turn in the `LogoutLine` has come.
        """
        with self._condition:
            own = (LLDAP_USER.kind, key)
            priority = self._running.get(own, PRIORITY_DUE)
            return self._logouts.ask(key, priority, must_yield=self._is_locking_out(but=own))

    def set_timer(self, resource: Resource, seconds: float) -> None:
        """Enqueue the object with PRIORITY_DUE after at most `seconds`.

        Only the earliest timer of an object is kept, so each reconcile must set the timers that it
        still needs again.
        """
        self.set_timer_for_key(resource.kind, resource.key, seconds, PRIORITY_DUE)

    def set_timer_for_key(self, kind: str, key: str, seconds: float, priority: int) -> None:
        """Set a timer like `set_timer`, for any key and with any priority."""
        self._timers.add_after((kind, key), min(seconds, LONGEST_TIMER_SECONDS), priority)

    def set_expiry_timer(self, resource: Resource, *, overdue: bool = False) -> None:
        """Set a timer for spec.expiresAt. A time in the past is ignored unless `overdue` is set."""
        expiry = expiry_of(resource)
        if expiry is not None:
            seconds = (expiry - self._clock.now()).total_seconds()
            if seconds > 0 or overdue:
                self.set_timer(resource, seconds)

    def get(self, *, wait: bool) -> Work | None:
        """Take the next key, or return None if none is available. The caller must call `done`.

        If `wait` is set and no key is available, block until a key may have become available. The
        result is then still None, so the caller has to call again.
        """
        with self._condition:
            work = None if self._stopping else self._next()
            if work is not None:
                self._background += not work.urgent
                self._running[work.kind, work.key] = work.priority
                self.time_outs.end_back_off((work.kind, work.key))
                if until := self._not_before.pop((work.kind, work.key), None):
                    self._deferred[work.kind, work.key] = until
            elif wait and not self._stopping:
                self._clock.wait(self._condition, self._pause())
            return work

    def done(self, work: Work, result: Result) -> None:
        """Release a key after its reconcile, and schedule a retry if the result asks for one.

        | result | the key's failure count | the key is enqueued again |
        |---|---|---|
        | `rate_limited` | grows | after the queue's back-off |
        | `requeue_after` | is reset | after that time |
        | neither | is reset | by the next event, timer or resync |

        A key that keeps failing is retried as background work, so that it does not delay urgent
        keys. A key whose own request has timed out gets the longer back-off of `TimeOuts`. A key
        that only waits in the line of logouts needs no retry, because its turn enqueues it. If the
        wall clock jumped forward during the reconcile, the key is enqueued at once.
        """
        queue = self._queues[work.kind]
        with self._condition:
            is_user = work.kind == LLDAP_USER.kind
            own = work
            if work.priority == PRIORITY_TURN:
                own = replace(work, priority=self._before_turn.pop(work.key, PRIORITY_DUE))
            waits = is_user and self._logouts.end_reconcile(own.key, own.priority)
            if result.error is not None or not waits:
                self._schedule_retry(own, result)
            self._deferred.pop((work.kind, work.key), None)
            del self._running[work.kind, work.key]
            queue.done(work.key)
            self._background -= not work.urgent
            was_stepped = work.clock_steps != self._clock_steps.count
        if was_stepped:
            # The wall clock jumped forward during this reconcile, which may have computed its
            # delays from the old time. Reconcile the key again.
            queue.add(work.key, work.priority)

    def _schedule_retry(self, work: Work, result: Result) -> None:
        queue = self._queues[work.kind]
        key = (work.kind, work.key)
        # A priority above PRIORITY_CHANGED is only for the work at hand. If an entry in the recycle
        # bin kept that priority for its whole stay, its routine checks would delay new leavers.
        is_soon = (result.requeue_after or 0.0) <= PROGRESSING_SECONDS
        kept = work.priority if is_soon else min(work.priority, PRIORITY_CHANGED)
        lowered = min(kept, PRIORITY_WAITED)
        interrupted = self._interrupted.pop(key, kept)
        if seconds := self.time_outs.note(key, result.error):
            queue.add_after(work.key, seconds, kept if self.time_outs.count(key) == 1 else lowered)
            return
        is_interrupted = result.error is not None and not may_have_caused_outage(result.error)
        if is_interrupted and max(kept, interrupted) >= PRIORITY_DELETED:
            self._interrupted[key] = max(kept, interrupted)
        is_quick = result.rate_limited and queue.num_requeues(work.key) < QUICK_RETRIES
        priority = kept if result.error is None or is_quick else lowered
        if result.rate_limited:
            queue.add_rate_limited(work.key, priority)
        else:
            queue.forget(work.key)
            if result.requeue_after is not None:
                queue.add_after(work.key, result.requeue_after, priority)

    def stop(self) -> None:
        """Stop handing out keys, and wake all waiting workers."""
        with self._condition:
            self._stopping = True
            self._condition.notify_all()

    def _next(self) -> Work | None:
        if self._clock_steps.detect():
            _LOG.info("the wall clock was stepped forward, so all deadlines are checked again")
            self._timers.end_delays()
            for queue in self._queues.values():
                queue.end_delays()
        self._fire_timers()
        is_turn_free = self._logouts.is_ready() and self._is_lldap_usable()
        if is_turn_free and (turn := self._logouts.advance(must_yield=self._is_locking_out())):
            self._before_turn[turn.key] = turn.priority
            self.add(LLDAP_USER.kind, turn.key, PRIORITY_TURN)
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

    def _fire_timers(self) -> None:
        while (due := self._timers.try_get()) is not None:
            self._timers.done(due.key)
            self.add(*due.key, due.priority)

    def _is_locking_out(self, but: tuple[str, str] | None = None) -> bool:
        """Return whether a lock-out is queued or running, other than `but`."""
        if self._clock.monotonic() < self._resuming_until:
            return True
        self._fire_timers()
        queued = (queue.head() or 0 for queue in self._queues.values())
        running = (priority for key, priority in self._running.items() if key != but)
        return any(PRIORITY_DELETED <= each <= PRIORITY_DUE for each in (*queued, *running))

    def _most_background(self) -> int:
        few = max(1, self.workers // RESERVE)
        hurry = self._clock.monotonic() < self._hurry_until
        return few if hurry else max(1, self.workers - few)

    def _pause(self) -> float:
        """Return how long an idle worker may sleep before a key could become available to it."""
        calm = self._hurry_until - self._clock.monotonic()
        dues = [queue.next_due() for queue in self._queues.values()]
        dues.append(self._timers.next_due())
        return min([calm if calm > 0 else IDLE_SECONDS, *(due for due in dues if due is not None)])

    def _wake(self) -> None:
        """Wake one worker, because a key is ready or the earliest deadline has moved closer."""
        with self._condition:
            self._condition.notify()
