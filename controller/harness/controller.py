"""Connects informers to a work queue, and runs the workers that reconcile the queued keys."""

import logging
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from controller.harness.outcome import DONE, LATER, Result
from controller.harness.resource import Object, Resource
from controller.process.clock import Clock
from controller.process.loop import FOREVER, Loops
from informers import Lister, SharedInformer
from informers.objects import key_of
from workqueue import (
    NOOP,
    ItemExponential,
    MetricsProvider,
    RateLimiter,
    RateLimitingQueue,
    ShutDown,
)

_LOG = logging.getLogger(__name__)

_SYNC_SECONDS = 0.05
"""How often a worker checks whether the watched informers have finished their initial list."""

MapFunction = Callable[[Object], Iterable[str]]
"""A function that maps a changed object to the keys of the objects to reconcile."""


@dataclass(frozen=True, slots=True)
class ControllerTuning:
    """The number of workers of a controller, and the bounds of its retry back-off in seconds."""

    max_concurrent_reconciles: int = 1
    base_delay: float = 0.005
    max_delay: float = 300.0


@dataclass(frozen=True, slots=True)
class ControllerOptions:
    """The number of workers and the work queue's rate limiter for one controller."""

    max_concurrent_reconciles: int
    rate_limiter: RateLimiter[str]


def controller_options(tuning: ControllerTuning | None = None) -> ControllerOptions:
    """Build controller options with an exponential back-off from `tuning`.

    Raises ValueError if the number of workers or a delay is invalid.
    """
    tuning = tuning or ControllerTuning()
    workers = tuning.max_concurrent_reconciles
    if workers < 1:
        raise ValueError(f"max_concurrent_reconciles must be at least 1, got {workers}")
    return ControllerOptions(workers, ItemExponential(tuning.base_delay, tuning.max_delay))


def map_secret_to_requests(
    lister: Lister, secret_names: Callable[[Resource], Iterable[str]]
) -> MapFunction:
    """Return a function that maps a Secret to the objects in its namespace that refer to it.

    Each call scans all cached objects in that namespace. With many thousands of objects, use an
    informer index instead. Raises TypeError if `lister` has no `list` method.
    """
    if not hasattr(lister, "list"):
        given = type(lister).__name__
        raise TypeError(f"map_secret_to_requests takes `informer.lister`, not a {given}")

    def requests(secret: Object) -> list[str]:
        namespace, name = secret["metadata"]["namespace"], secret["metadata"]["name"]
        return [
            key_of(obj)
            for obj in lister.list(namespace)
            if name in _as_names(secret_names(Resource(obj)))
        ]

    return requests


def _as_names(names: Iterable[str]) -> Iterable[str]:
    """Wrap a single string in a list, so that it is not iterated character by character."""
    return [names] if isinstance(names, str) else names


@dataclass(frozen=True, slots=True)
class EnqueueRequests:
    """An informer event handler that enqueues the keys that `requests` returns for an object."""

    queue: RateLimitingQueue[str]
    requests: MapFunction
    is_relevant: Callable[[Object, Object], bool] = lambda _old, _new: True

    def on_add(self, obj: Object, initial: bool) -> None:
        """Enqueue the keys for an object that is new to this handler."""
        del initial
        self._enqueue(obj)

    def on_update(self, old: Object, new: Object) -> None:
        """Enqueue the keys for both versions of the object, if `is_relevant` accepts the change."""
        if self.is_relevant(old, new):
            self._enqueue(old, new)

    def on_delete(self, obj: Object, final_state_unknown: bool) -> None:
        """Enqueue the keys for a deleted object."""
        del final_state_unknown
        self._enqueue(obj)

    def _enqueue(self, *states: Object) -> None:
        for key in dict.fromkeys(
            key for state in states for key in _as_names(self.requests(state))
        ):
            self.queue.add(key)


class Controller:
    """Calls `reconcile` when an informer's object changes, and requeues it as the Result says.

    An update counts only if it changes the generation, labels, annotations, finalizers or
    deletionTimestamp. A change of the status alone is ignored, because otherwise each status write
    would trigger another reconcile.
    """

    def __init__(
        self,
        informer: SharedInformer,
        reconcile: Callable[[Resource], Result],
        *,
        clock: Clock,
        options: ControllerOptions | None = None,
        metrics: MetricsProvider = NOOP,
    ) -> None:
        self._watched: list[SharedInformer] = []
        self._informer = informer
        self._reconcile = reconcile
        self._options = options or controller_options()
        self.queue = RateLimitingQueue[str](
            clock=clock, limiter=self._options.rate_limiter, name=informer.name, metrics=metrics
        )
        informer.add_handler(EnqueueRequests(self.queue, lambda obj: [key_of(obj)], _was_edited))

    def watch(self, informer: SharedInformer, requests: MapFunction) -> None:
        """Enqueue the keys that `requests` returns whenever an object of `informer` changes.

        Call this before `run_informer`. No object is reconciled until `informer` has finished its
        initial list, so `reconcile` can rely on its cache.
        """
        self._watched.append(informer)
        informer.add_handler(EnqueueRequests(self.queue, requests))

    def start(self, loops: Loops) -> None:
        """Start the workers."""
        for number in range(self._options.max_concurrent_reconciles):
            loops.run(f"{self._informer.name}-{number}", self.step, on_stop=self.queue.shut_down)

    def step(self, timeout: float | None = None) -> float:
        """Wait for a key and reconcile it. Return the seconds until the next step."""
        if not all(informer.has_synced() for informer in self._watched):
            return _SYNC_SECONDS
        try:
            item = self.queue.get(timeout)
        except ShutDown:
            return FOREVER
        if item is not None:
            self._requeue(item.key, self._process(item.key))
            self.queue.done(item.key)
        return 0.0

    def _process(self, key: str) -> Result:
        obj = self._informer.store.get(key)
        try:
            return DONE if obj is None else self._reconcile(Resource(obj))
        except Exception:  # noqa: BLE001 - one object's error must not end the worker
            _LOG.exception("%s %s: an unexpected error", self._informer.name, key)
            return LATER

    def _requeue(self, key: str, result: Result) -> None:
        if result.rate_limited:
            self.queue.add_rate_limited(key)
            return
        self.queue.forget(key)
        if result.requeue_after is not None:
            self.queue.add_after(key, result.requeue_after)


def _was_edited(old: Object, new: Object) -> bool:
    fields = ("generation", "labels", "annotations", "finalizers", "deletionTimestamp")
    return any(old["metadata"].get(name) != new["metadata"].get(name) for name in fields)


def run_informer(informer: SharedInformer, loops: Loops) -> None:
    """Start the threads of an informer and of the event handlers that are registered so far."""
    for reflector in informer.reflectors:
        loops.run(f"reflector {reflector.name}", reflector.step, on_stop=reflector.stop)
    for registration in informer.registrations:
        loop = loops.run(
            f"handler {registration.name}", registration.step, on_stop=registration.stop
        )
        registration.on_pending(loop.wake)
