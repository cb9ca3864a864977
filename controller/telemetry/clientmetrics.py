"""Defines the Prometheus metrics for reconciles, queues, requests, informers and leader election.

Where client-go or controller-runtime has the same metric, its name, labels and buckets are used.
"""

from collections.abc import Callable, Iterator, Sequence
from functools import cache
from typing import Final, NamedTuple, TypeVar

from prometheus_client import (
    CollectorRegistry,
    Counter,
    Gauge,
    Histogram,
    disable_created_metrics,
)
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily
from prometheus_client.registry import Collector

from controller.harness import Result
from workqueue import QueueStats

# Switch off the `*_created` series that prometheus-client adds to each counter and histogram.
# They would greatly increase the number of series, and client-go does not export them.
disable_created_metrics()  # type: ignore[no-untyped-call]

RESULTS: Final = ("success", "error", "requeue", "requeue_after")
# fmt: off
RECONCILE_SECONDS: Final = (
    0.005, 0.01, 0.025, 0.05, 0.1, 0.15, 0.2, 0.25, 0.3, 0.35, 0.4, 0.45, 0.5, 0.6, 0.7, 0.8, 0.9,
    1.0, 1.25, 1.5, 1.75, 2.0, 2.5, 3.0, 3.5, 4.0, 4.5, 5.0, 6.0, 7.0, 8.0, 9.0, 10.0, 15.0, 20.0,
    25.0, 30.0, 40.0, 50.0, 60.0,
)
REQUEST_SECONDS: Final = (0.005, 0.025, 0.1, 0.25, 0.5, 1.0, 2.0, 4.0, 8.0, 15.0, 30.0, 60.0)
REQUEST_BYTES: Final = (
    64.0, 256.0, 512.0, 1024.0, 4096.0, 16384.0, 65536.0, 262144.0, 1048576.0, 4194304.0,
    16777216.0,
)
# fmt: on
QUEUE_SECONDS: Final = tuple(float(f"1e{exponent}") for exponent in range(-8, 4))


class MetricsRow(NamedTuple):
    """The description of one metric, which becomes a row in the table of metrics in the docs."""

    name: str
    type: str
    meaning: str
    labels: tuple[str, ...]

    def family(self) -> CounterMetricFamily | GaugeMetricFamily:
        """Return an empty counter or gauge family, which a collector fills during one scrape."""
        kind = CounterMetricFamily if self.type == "counter" else GaugeMetricFamily
        return kind(self.name, self.meaning, labels=self.labels)


class Families:
    """Creates metrics in its own Prometheus registry, and lists them in `table` for the docs."""

    def __init__(self) -> None:
        self.registry = CollectorRegistry()
        self.table: list[MetricsRow] = []

    def note(self, name: str, kind: str, meaning: str, labels: Sequence[str] = ()) -> MetricsRow:
        """Add a metric to the table for the docs, without registering it with Prometheus.

        A custom collector calls this directly for the metrics that it computes at each scrape.
        """
        self.table.append(MetricsRow(name, kind, meaning, tuple(labels)))
        return self.table[-1]

    def counter(
        self, name: str, meaning: str, labels: Sequence[str] = (), *, known: Sequence[str] = ()
    ) -> Counter:
        """Create and register a counter, and add it to the table for the docs.

        For a counter with one label, `known` lists the label's values whose series are exported
        at 0 from the start. Any other series first appears with the value 1, and Prometheus's
        `increase()` misses that step.
        """
        self.note(name, "counter", meaning, labels)
        counter = Counter(name, meaning, labels, registry=self.registry)
        for value in known:
            counter.labels(value)
        return counter

    def gauge(self, name: str, meaning: str, labels: Sequence[str] = ()) -> Gauge:
        """Create and register a gauge, and add it to the table for the docs."""
        self.note(name, "gauge", meaning, labels)
        return Gauge(name, meaning, labels, registry=self.registry)

    def histogram(
        self, name: str, meaning: str, buckets: Sequence[float], labels: Sequence[str]
    ) -> Histogram:
        """Create and register a histogram, and add it to the table for the docs."""
        self.note(name, "histogram", meaning, labels)
        return Histogram(name, meaning, labels, buckets=buckets, registry=self.registry)


_T = TypeVar("_T")
Reconcile = Callable[[_T], Result]
"""A function that reconciles one object, given the object or its key."""


class ReconcileMetrics:
    """The `controller_runtime_*` metrics, which count and time reconciles.

    The series of each controller are exported at 0 from the start.
    """

    def __init__(self, families: Families, controllers: Sequence[str]) -> None:
        self._total = families.counter(
            "controller_runtime_reconcile_total",
            f"Reconciles, by result: {', '.join(RESULTS)}.",
            ("controller", "result"),
        )
        self._errors = families.counter(
            "controller_runtime_reconcile_errors_total",
            "Reconciles that failed.",
            ("controller",),
            known=controllers,
        )
        self._terminal = families.counter(
            "controller_runtime_terminal_reconcile_errors_total",
            "Reconciles that failed in a way that only a change can fix.",
            ("controller",),
            known=controllers,
        )
        self._panics = families.counter(
            "controller_runtime_reconcile_panics_total",
            "Reconciles that ended with an unexpected error: a bug.",
            ("controller",),
            known=controllers,
        )
        families.counter(
            "controller_runtime_reconcile_timeouts_total",
            "Always 0: calls have a deadline here, a reconcile as a whole has none.",
            ("controller",),
            known=controllers,
        )
        self._time = families.histogram(
            "controller_runtime_reconcile_time_seconds",
            "How long a reconcile takes.",
            RECONCILE_SECONDS,
            ("controller",),
        )
        self.max_concurrent = families.gauge(
            "controller_runtime_max_concurrent_reconciles", "Worker threads.", ("controller",)
        )
        self._active = families.gauge(
            "controller_runtime_active_workers",
            "Worker threads that are reconciling an object now.",
            ("controller",),
        )
        # Cache the lookup of a series by its labels, because it is slower than the increment.
        self._total_of = cache(self._total.labels)
        for controller in controllers:
            for metric in (self._time, self.max_concurrent, self._active):
                metric.labels(controller)
            for result in RESULTS:
                self._total.labels(controller, result)

    def measured(self, controller: str, reconcile: Reconcile[_T]) -> Reconcile[_T]:
        """Wrap `reconcile` so that each call is counted and timed.

        An exception from `reconcile` is unexpected, so it is counted as a panic and raised again.
        """
        active = self._active.labels(controller)
        time = self._time.labels(controller)

        def run(key: _T) -> Result:
            try:
                with active.track_inprogress(), time.time():
                    result = reconcile(key)
            except Exception as error:
                self._panics.labels(controller).inc()
                self._count(controller, Result(error=error))
                raise
            self._count(controller, result)
            return result

        return run

    def _count(self, controller: str, result: Result) -> None:
        if result.error is not None or result.terminal:
            label = "error"
            self._errors.labels(controller).inc()
        elif result.rate_limited:
            label = "requeue"
        else:
            label = "success" if result.requeue_after is None else "requeue_after"
        self._total_of(controller, label).inc()
        if result.terminal:
            self._terminal.labels(controller).inc()


class QueueDurations(NamedTuple):
    """Callbacks that record how long a key waited in a work queue, and how long its work took.

    Any thread may call them.
    """

    queue_duration: Callable[[float], None]
    work_duration: Callable[[float], None]


class WorkqueueMetrics(Collector):
    """A Prometheus collector for the `workqueue_*` metrics. It is thread-safe."""

    def __init__(self, families: Families) -> None:
        labels = ("name", "controller")
        self._queues: dict[str, Callable[[], QueueStats]] = {}
        # All queue priorities seen so far. A priority with no waiting keys is exported with a depth
        # of 0, so that its series does not disappear.
        self._priorities = {0}
        self._depth = families.note(
            "workqueue_depth", "gauge", "Objects that wait for a worker.", (*labels, "priority")
        )
        self._adds = families.note(
            "workqueue_adds_total",
            "counter",
            "Objects added to the queue, not counting those that were already waiting.",
            labels,
        )
        self._queued = families.histogram(
            "workqueue_queue_duration_seconds",
            "How long objects waited for a worker.",
            QUEUE_SECONDS,
            labels,
        )
        self._worked = families.histogram(
            "workqueue_work_duration_seconds",
            "How long a worker spent on an object.",
            QUEUE_SECONDS,
            labels,
        )
        self._unfinished = families.note(
            "workqueue_unfinished_work_seconds",
            "gauge",
            "The time spent so far on all running reconciles. It grows if a worker is stuck.",
            labels,
        )
        self._longest = families.note(
            "workqueue_longest_running_processor_seconds",
            "gauge",
            "The time spent so far on the longest running reconcile.",
            labels,
        )
        self._retries = families.note(
            "workqueue_retries_total",
            "counter",
            "Objects added to the queue with a delay or a back-off.",
            labels,
        )
        families.registry.register(self)

    def register(self, name: str, stats: Callable[[], QueueStats]) -> QueueDurations:
        """Start exporting the metrics of the queue `name`. Each scrape calls `stats`.

        Return the callbacks with which the queue records its durations.
        """
        self._queues = {**self._queues, name: stats}
        queued = self._queued.labels(name, name)
        worked = self._worked.labels(name, name)
        return QueueDurations(queued.observe, worked.observe)

    def collect(self) -> Iterator[CounterMetricFamily | GaugeMetricFamily]:
        """Read the current statistics of each registered queue, and return them as metrics."""
        rows = (self._depth, self._unfinished, self._longest, self._adds, self._retries)
        families = depth, unfinished, longest, adds, retries = [row.family() for row in rows]
        for name, look in self._queues.items():
            stats = look()
            labels = (name, name)
            self._priorities = self._priorities | stats.depth.keys()
            for priority in self._priorities:
                depth.add_metric((*labels, str(priority)), stats.depth.get(priority, 0))
            unfinished.add_metric(labels, stats.unfinished_seconds)
            longest.add_metric(labels, stats.longest_running_seconds)
            adds.add_metric(labels, stats.adds)
            retries.add_metric(labels, stats.retries)
        return iter(families)


class RestMetrics:
    """Counts and times the requests to the API server. It is thread-safe.

    client-go also has metrics for rate limiting, DNS lookups and retries. They are left out,
    because this client has no rate limiter, does not time DNS lookups separately from connecting,
    and leaves retries to its callers, except for one repeat with new credentials after a 401.
    """

    def __init__(self, families: Families) -> None:
        self._requests = families.counter(
            "rest_client_requests_total",
            "Requests to the API server; the code is `<error>` if no response came.",
            ("code", "method", "host"),
        )
        self._duration = families.histogram(
            "rest_client_request_duration_seconds",
            "How long a request to the API server takes. A watch is timed until it begins.",
            REQUEST_SECONDS,
            ("verb", "host"),
        )
        self._sent = families.histogram(
            "rest_client_request_size_bytes",
            "Size of the body of a request to the API server.",
            REQUEST_BYTES,
            ("verb", "host"),
        )
        self._received = families.histogram(
            "rest_client_response_size_bytes",
            "Size of the body of a response from the API server.",
            REQUEST_BYTES,
            ("verb", "host"),
        )
        self._series = cache(self._find_series)

    def _find_series(
        self, code: str, method: str, host: str
    ) -> tuple[Counter, Histogram, Histogram, Histogram]:
        return (
            self._requests.labels(code, method, host),
            self._duration.labels(method, host),
            self._sent.labels(method, host),
            self._received.labels(method, host),
        )

    def request(
        self,
        *,
        method: str,
        host: str,
        code: str,
        seconds: float,
        request_bytes: int,
        response_bytes: int,
    ) -> None:
        """Record one request to the API server, whether or not a response arrived."""
        requests, duration, sent, received = self._series(code, method, host)
        requests.inc()
        duration.observe(seconds)
        sent.observe(request_bytes)
        received.observe(response_bytes)


class InformerMetrics:
    """Counts the lists, events and failures of the informers. It is thread-safe."""

    def __init__(self, families: Families, prefix: str = "lldap_operator_") -> None:
        self._lists = families.histogram(
            f"{prefix}informer_list_duration_seconds",
            "How long listing all objects of a kind takes.",
            REQUEST_SECONDS,
            ("informer",),
        )
        self._objects = families.gauge(
            f"{prefix}informer_listed_objects",
            "How many objects the last list had.",
            ("informer",),
        )
        events = families.counter(
            f"{prefix}informer_events_total", "Watch events received.", ("informer", "type")
        )
        self._events_of = cache(events.labels)
        self._failures = families.counter(
            f"{prefix}informer_failures_total",
            "Lists and watches that failed.",
            ("informer", "error"),
        )
        self._handler_failures = families.counter(
            f"{prefix}informer_handler_failures_total",
            "Event handlers that raised an exception, which is a bug.",
            ("informer",),
        )

    def listed(self, name: str, seconds: float, objects: int) -> None:
        """Record that the reflector `name` has listed its objects and stored them in the cache.

        An informer has one reflector for each watched namespace, or one for the whole cluster.
        """
        self._lists.labels(name).observe(seconds)
        self._objects.labels(name).set(objects)
        # Create these two failure series at 0, or Prometheus's `increase()` would miss the first
        # failure that each of them counts. Handlers report under the informer's name, such as
        # "lldapusers", while the reflector of one namespace is named "lldapusers in people".
        self._handler_failures.labels(name.partition(" in ")[0])
        self._failures.labels(name, "ConnectionFailed")

    def event(self, name: str, event_type: str) -> None:
        """Count a watch event that the reflector `name` has received."""
        self._events_of(name, event_type).inc()

    def failed(self, name: str, error: str) -> None:
        """Count a failed list or watch request of the reflector `name`."""
        self._failures.labels(name, error).inc()

    def handler_failed(self, name: str) -> None:
        """Count an exception that an event handler of the informer `name` has raised."""
        self._handler_failures.labels(name).inc()


class ElectionMetrics:
    """Exports the state of the leader election. It is thread-safe."""

    def __init__(self, families: Families) -> None:
        self._master = families.gauge(
            "leader_election_master_status",
            "1 while this replica believes that it holds the Lease, otherwise 0.",
            ("name",),
        )
        self._slow_path = families.counter(
            "leader_election_slowpath_total",
            "Renewals for which the Lease had to be read first.",
            ("name",),
        )

    def leading(self, lease: str, *, leader: bool) -> None:
        """Record whether this replica currently holds the Lease."""
        self._master.labels(lease).set(int(leader))
        # Start the Lease's series at 0, so that `increase()` sees the first slow renewal.
        self._slow_path.labels(lease)

    def slow_path(self, lease: str) -> None:
        """Count a renewal for which the leader had to read the Lease before updating it."""
        self._slow_path.labels(lease).inc()
