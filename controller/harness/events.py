"""What happened to an object: an event of Kubernetes and a line of the log."""

import logging
import math
import random
import threading
from collections import OrderedDict, deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Final, Protocol

from controller.harness.client import path_segment
from controller.harness.conditions import bounded
from controller.harness.harnessconfig import EventType, Recorder
from controller.harness.resource import Object, Resource
from controller.process.clock import Clock, micro_time
from informers import ApiFailure, PatchType, StatusError, StatusKind

EVENTS_A_SECOND: Final = 20
"""So that a burst of events takes little from the work that it tells of."""

MAX_UNSENT: Final = 3000
"""Events that wait to be sent; beyond it the oldest is lost."""

REPEAT_SECONDS: Final = 600.0
"""A warning that repeats itself is logged again after so long."""

MAX_WARNED: Final = 20_000
"""Objects whose warnings are remembered."""

MAX_SERIES: Final = 3072
"""Events that are remembered so that a repetition counts them up."""

SERIES_SECONDS: Final = 1800.0
"""What has not happened for so long is a new event when it happens again."""

COUNT_SECONDS: Final = 10.0
"""Until a new count is sent. It doubles with each, up to REPEAT_SECONDS."""

IDLE_SECONDS: Final = 0.5  # between two looks for an event
PAUSE_SECONDS: Final = 5.0  # before an event that the API server did not answer is sent again
GIVE_UP_SECONDS: Final = 3600.0  # how old it is when that is given up; the server keeps none longer

_MAX_INSTANCE: Final = 128  # bytes that the API server takes
_UNANSWERED: Final = {None, StatusKind.TOO_MANY_REQUESTS}
_LEVELS: Final = {"Normal": logging.INFO, "Warning": logging.WARNING}
_LOG = logging.getLogger("controller.objects")


def about(resource: Resource, reason: str) -> dict[str, Any]:
    """Return the `extra` of a log record about an object: the fields that both formats show."""
    fields = {
        "kind": resource.kind,
        "namespace": resource.namespace,
        "name": resource.name,
        "reason": reason,
    }
    return {"fields": fields}


@dataclass(frozen=True, slots=True)
class SanitizingRecorder:
    """Wraps a Recorder, and bounds each note as the message of a condition is."""

    recorder: Recorder

    def __call__(self, resource: Resource, kind: EventType, reason: str, note: str) -> None:
        """Record one event."""
        self.recorder(resource, kind, reason, bounded(note))


def emit_normal(recorder: Recorder | None, resource: Resource, reason: str, note: str) -> None:
    """Record a Normal event with a bounded note, if there is a recorder."""
    if recorder:
        recorder(resource, "Normal", reason, bounded(note))


def emit_warning(recorder: Recorder | None, resource: Resource, reason: str, note: str) -> None:
    """Record a Warning with a bounded note, if there is a recorder."""
    if recorder:
        recorder(resource, "Warning", reason, bounded(note))


class EventClient(Protocol):
    """Sends events, as a REST client does. Its methods raise ApiFailure."""

    def post(self, path: str, body: Object) -> Object:
        """Create an object."""

    def patch(self, path: str, body: Object, *, content_type: str) -> Object:
        """Patch an object."""


@dataclass(slots=True, eq=False)
class _Series:
    """Holds an event and its repetitions."""

    event: Object
    last_seen: float
    last_time: str = ""
    count: int = 1
    interval: float = COUNT_SECONDS
    fallback: Object | None = None  # a repetition to create if the count cannot be sent


class EventRecorder:
    """Notes events at once and sends them later; what is refused is counted and forgotten.

    An event that repeats is counted up in its `series`. Without the right to patch events it is
    created anew instead, a Warning at most every REPEAT_SECONDS.

    `normal`, `warning` and `record` are thread-safe, and neither wait nor fail. Call `step` and
    `flush` in one thread. `count` is told "created", "updated", "failed" or "dropped". The client
    must be allowed to write while this replica does not lead, because it reports while it stops.
    """

    def __init__(
        self,
        client: EventClient,
        *,
        api_version: str,
        controller: str,
        clock: Clock,
        rng: random.Random,
        instance: str,
        count: Callable[[str], None] = lambda _outcome: None,
    ) -> None:
        """Take the objects' `api_version`, and as `instance` the name of the replica's Pod."""
        self._api_version = api_version
        self._controller = controller
        self._client = client
        self._clock = clock
        self._rng = rng
        self._instance = bounded(instance, _MAX_INSTANCE)
        self._count = count
        self._unsent: deque[tuple[float, Object]] = deque()  # since when, and the event
        self._lock = threading.Lock()  # guards all below
        self._warned: OrderedDict[str, OrderedDict[str, float]] = OrderedDict()  # uid, note: when
        self._series: OrderedDict[tuple[str, ...], _Series] = OrderedDict()  # the latest last
        self._due: dict[_Series, float] = {}  # counts that the server lacks, and when to send them
        self._no_patch_until = -math.inf

    def normal(self, resource: Resource, reason: str, note: str) -> None:
        """Record a Normal event: something was done."""
        self.record(resource, "Normal", reason, note)

    def warning(self, resource: Resource, reason: str, note: str) -> None:
        """Record a Warning: a person should look at something."""
        self.record(resource, "Warning", reason, note)

    def record(self, resource: Resource, kind: EventType, reason: str, note: str) -> None:
        """Note an event, and log it unless it is a warning that was logged a short while ago."""
        now, event = self._clock.monotonic(), self._event(resource, kind, reason, note)
        with self._lock:
            is_news = self._is_news_locked(resource.uid, kind, note, now)
            is_counted = self._count_up_locked(event, now, is_news=is_news)
        if is_news:
            words = f"{resource.kind} {resource.key}: {note}"
            _LOG.log(_LEVELS[kind], "%s", words, extra=about(resource, reason))
            if not is_counted:
                self._enqueue(event)

    def step(self) -> float:
        """Send the oldest event, or else a count that is due; the seconds until the next step."""
        answered = self._send_next(self._clock.monotonic())
        if answered is None:
            return IDLE_SECONDS
        return 1 / EVENTS_A_SECOND if answered else PAUSE_SECONDS

    def flush(self, seconds: float) -> None:
        """Send all that waits, until that fails or `seconds` are over. For the end."""
        deadline = self._clock.monotonic() + seconds
        while self._clock.monotonic() < deadline and self._send_next(math.inf):
            pass

    def _is_news_locked(self, uid: str, kind: EventType, note: str, now: float) -> bool:
        """Tell whether to log the event. After a Normal event, each warning is new again."""
        warned = self._warned.pop(uid, None) or OrderedDict()
        if kind == "Normal":
            return True
        self._warned[uid] = warned
        if len(self._warned) > MAX_WARNED:
            self._warned.popitem(last=False)
        while warned and now - next(iter(warned.values())) >= REPEAT_SECONDS:
            warned.popitem(last=False)
        is_news = note not in warned
        warned.setdefault(note, now)
        return is_news

    def _count_up_locked(self, event: Object, now: float, *, is_news: bool) -> bool:
        """Count the event into its series. False if there is none; then news begins one."""
        key = (event["regarding"]["uid"], event["type"], event["reason"], event["note"])
        series = self._series.pop(key, None)
        if series and self._no_patch_until <= now < series.last_seen + SERIES_SECONDS:
            series.count += 1
            series.last_seen, series.last_time = now, event["eventTime"]
            series.fallback = event if is_news else series.fallback
            self._series[key] = series
            self._due.setdefault(series, now + series.interval)
            return True
        if is_news:
            self._series[key] = _Series(event, now)
            if len(self._series) > MAX_SERIES:
                self._due.pop(self._series.popitem(last=False)[1], None)
        return False

    def _enqueue(self, event: Object) -> None:
        if len(self._unsent) >= MAX_UNSENT:
            self._unsent.popleft()
            self._count("dropped")
        self._unsent.append((self._clock.monotonic(), event))

    def _event(self, resource: Resource, kind: EventType, reason: str, note: str) -> Object:
        now = self._clock.now()
        # Chosen here, so that sending the event twice creates it once. `kubectl describe` sorts
        # events by their names.
        name = f"{resource.uid}.{int(now.timestamp() * 1e6):x}.{self._rng.getrandbits(32):08x}"
        return {
            "apiVersion": "events.k8s.io/v1",
            "kind": "Event",
            "metadata": {"name": name, "namespace": resource.namespace or "default"},
            "eventTime": micro_time(now),
            "reportingController": self._controller,
            "reportingInstance": self._instance,
            "action": reason,
            "reason": reason,
            "type": kind,
            "note": bounded(note),
            "regarding": {
                "apiVersion": self._api_version,
                "kind": resource.kind,
                "namespace": resource.namespace,
                "name": resource.name,
                "uid": resource.uid,
                "resourceVersion": resource.resource_version,
            },
        }

    def _send_next(self, due_by: float) -> bool | None:
        """Send one event or count, and tell whether the API server answered.

        Return None if there is nothing to send.
        """
        if self._unsent:
            return self._send_oldest()
        with self._lock:
            series = next((each for each, due in self._due.items() if due <= due_by), None)
        return None if series is None else self._send_count(series)

    def _send_count(self, series: _Series) -> bool:
        with self._lock:
            self._due.pop(series, None)
            series.interval = min(2 * series.interval, REPEAT_SECONDS)
            patch = {"series": {"count": series.count, "lastObservedTime": series.last_time}}
            fallback, series.fallback = series.fallback, None
        path = f"{_collection(series.event)}/{series.event['metadata']['name']}"
        try:
            self._client.patch(path, patch, content_type=PatchType.MERGE)
        except ApiFailure as error:
            kind, now = _kind_of(error), self._clock.monotonic()
            if kind in _UNANSWERED:
                with self._lock:
                    series.fallback = series.fallback or fallback
                    self._due.setdefault(series, now + series.interval)
                return False
            if kind is StatusKind.NOT_FOUND:  # it has expired, or was never stored
                fallback = {**series.event, **patch}
            elif kind is StatusKind.FORBIDDEN:
                self._no_patch_until = now + GIVE_UP_SECONDS
            else:
                self._count("failed")
            if fallback:
                self._enqueue(fallback)
        else:
            self._count("updated")
        return True

    def _send_oldest(self) -> bool:
        """Send the oldest event, and tell whether the API server answered.

        If not, the event is queued again.
        """
        since, event = self._unsent.popleft()
        outcome, answered = "created", True
        try:
            self._client.post(_collection(event), event)
        except ApiFailure as error:
            kind = _kind_of(error)
            answered = kind not in _UNANSWERED
            if not answered and self._clock.monotonic() < since + GIVE_UP_SECONDS:
                self._unsent.append((since, event))  # behind the others: they may be answered
                return False
            if kind is not StatusKind.ALREADY_EXISTS:  # it was created, and the answer lost
                outcome = "failed"
                about_what = f"{event['metadata']['namespace']}/{event['regarding']['name']}"
                _LOG.info("an event about %s was refused: %s", about_what, error)
        self._count(outcome)
        return answered


def _collection(event: Object) -> str:
    return (
        f"/apis/events.k8s.io/v1/namespaces/{path_segment(event['metadata']['namespace'])}/events"
    )


def _kind_of(error: ApiFailure) -> StatusKind | None:
    return error.kind if isinstance(error, StatusError) else None
