"""Keeps a store equal to what an API server has: list, then watch."""

import enum
import logging
import math
import random
import threading
from collections.abc import Callable
from typing import Final, Protocol

from informers.errors import (
    ApiFailure,
    ConnectionFailed,
    DeadlineExceeded,
    EndOfStream,
    StatusError,
    StatusKind,
    UnexpectedAnswer,
    status_error_of,
)
from informers.listwatch import ListerWatcher, ListPage, WatchEvent, WatchStream
from informers.objects import Object, is_object, resource_version_of

PAGE_SIZE: Final = 500

WATCH_SECONDS: Final = 300.0
"""A watch lasts 5 to 10 minutes, at random, so that reflectors do not reconnect all at once."""

RELIST_JITTER: Final = 0.1

VERY_SHORT_SECONDS: Final = 1.0
"""Watches that end earlier count as failed. A reflector opens at most one a second."""

MAX_RETRY_AFTER_SECONDS: Final = 600.0
"""An upper limit for Retry-After, so that a wrong value cannot stop the operator for long."""

POLL_SECONDS: Final = 0.05
"""Time between two reads of a source that cannot block, such as the sandbox."""

AWAY_SECONDS: Final = 1.0
"""How often to check whether another client could reach the server again."""

BACKOFF_SECONDS: Final = 0.8
BACKOFF_CAP_SECONDS: Final = 10.0
BACKOFF_RESET_SECONDS: Final = 120.0

_UNANSWERED: Final = (ConnectionFailed, DeadlineExceeded)


class Clock(Protocol):
    """Tells the time. It is passed in so that tests can control it."""

    def monotonic(self) -> float:
        """Return the seconds since some fixed moment. They never jump."""


class InformerMetrics(Protocol):
    """Counts what the informer `name` does. Its methods must not raise."""

    def listed(self, name: str, seconds: float, objects: int) -> None:
        """Count a complete list that replaced the cache."""

    def event(self, name: str, event_type: str) -> None:
        """Count a watch event."""

    def failed(self, name: str, error: str) -> None:
        """Count a failed list or watch. `error` names the error's class or the StatusKind."""

    def handler_failed(self, name: str) -> None:
        """Count an error that a handler raised."""


class NoMetrics:
    """Counts nothing."""

    def listed(self, *_: object, **__: object) -> None:
        """Do nothing."""

    event = failed = handler_failed = listed


class ReflectorTarget(Protocol):
    """Receives the objects of a reflector, in the reflector's thread."""

    def receive(self, objects: list[Object]) -> list[Object]:
        """Process one page of a list; returns the objects to pass to `replace` at the end.

        `replace` is not called if the list fails before its last page. The target owns `objects`.
        """

    def replace(self, objects: list[Object]) -> None:
        """Replace everything by the objects that `receive` returned. The target owns the list."""

    def upsert(self, obj: Object) -> None:
        """Store an object that was added or modified."""

    def delete(self, obj: Object) -> None:
        """Remove an object that was deleted. `obj` is its last state."""


class State(enum.Enum):
    """Says what the next step does."""

    LISTING = "list everything and replace the store, then OPENING"
    OPENING = "open a watch from the last version, then WATCHING"
    WATCHING = "take one event; when the watch ends, OPENING or LISTING"
    STOPPED = "nothing any more"


class Reflector:
    """Copies the objects of one kind, in one namespace or in all, into `target`.

    Only complete lists replace the target's objects, and events are applied in the server's order.
    No answer ends the reflector: it keeps the error in `last_error`, waits and tries again.

    The first list may be served from the API server's cache; later ones ask for the latest version.
    A `limit` together with any other resourceVersion would return exactly that old version. Before
    each watch the reflector asks for the server's current version. If it is lower than the last
    known one, etcd was restored from a backup: a watch would stay silent, so the reflector lists
    everything again. It also lists after the server was unreachable or silent, since a restored
    one may have passed that version by then.

    After a failure it waits as long as the server asks for, else 0.8 s and twice as long after each
    further one, up to 10 s, times a random factor in [1, 2). This starts over after two minutes
    without failure, and when the server can be reached again.

    With `relist_seconds` everything is listed again after that time (10 % jitter), in case that an
    event was lost.

    Call `step` in one thread, which also calls the target. The rest is thread-safe.
    """

    def __init__(
        self,
        listwatch: ListerWatcher,
        target: ReflectorTarget,
        *,
        clock: Clock,
        random: random.Random,
        name: str = "",
        relist_seconds: float = math.inf,
        metrics: InformerMetrics | None = None,
        logger: logging.Logger | None = None,
        last_answer: Callable[[], float] = lambda: -math.inf,
    ) -> None:
        """Take as `last_answer` the monotonic time of the server's last answer to any client.

        A reflector that could not reach the server tries again as soon as another client can.
        """
        self.name = name
        self.state = State.LISTING
        self.last_error: ApiFailure | None = None
        """Why the last list or watch failed; None while a watch is open."""
        self.last_sync_rv = ""
        """The version of the last list, event or bookmark."""
        self.has_listed = False
        self.last_contact: float | None = None
        """When (clock.monotonic) the server last sent something that was understood."""
        self._listwatch = listwatch
        self._target = target
        self._clock = clock
        self._random = random
        self._backoff = BACKOFF_SECONDS
        self._metrics: InformerMetrics = metrics or NoMetrics()
        self._logger = logger or logging.getLogger("informers")
        self._last_answer = last_answer
        self._not_before = -math.inf
        self._retried_at = -math.inf  # when the last back-off was over
        self._away_since = math.inf  # since when the server cannot be reached
        self._relist_seconds = relist_seconds
        self._relist_due = math.inf
        self._opened = -math.inf
        self._silent = True  # the open watch has brought neither event nor bookmark
        self._lock = threading.Lock()  # guards _stream and _stopping
        self._stream: WatchStream | None = None
        self._stopping = False

    def step(self) -> float:
        """Do one thing; returns the seconds until the next step (inf: it is stopped)."""
        if self._stopping:
            return self._halt()
        if self._last_answer() > self._away_since:
            self._backoff = BACKOFF_SECONDS
        elif (wait := self._left()) > 0:
            return wait
        self._away_since = math.inf
        if self.state is State.LISTING:
            return self._list()
        if self.state is State.OPENING:
            return self._open()
        return self._watch()

    def stop(self) -> None:
        """End the open watch and stop. A list in progress is not interrupted."""
        with self._lock:
            self._stopping = True
            stream = self._stream
        if stream is not None:
            stream.close()

    # LISTING

    def _list(self) -> float:
        started = self._clock.monotonic()
        try:
            objects, version = self._all_pages()
        except ApiFailure as error:
            return self._failed(error)
        count = len(objects)
        self._target.replace(objects)
        self.last_sync_rv = version
        self.has_listed = True
        now = self._clock.monotonic()
        jitter = self._random.uniform(1.0 - RELIST_JITTER, 1.0 + RELIST_JITTER)
        self._relist_due = now + self._relist_seconds * jitter
        self.state = State.OPENING
        self._metrics.listed(self.name, now - started, count)
        return 0.0

    def _all_pages(self) -> tuple[list[Object], str]:
        """Return the objects that the target keeps, and the version of the list."""
        objects: list[Object] = []
        version = "" if self.has_listed else "0"
        limit, token = PAGE_SIZE, ""
        while True:
            try:
                page = self._listwatch.list(version, limit, token)
            except StatusError as error:
                if error.kind is not StatusKind.EXPIRED or not token or not limit:
                    raise
                # Reading all pages takes longer than a token lives: ask for everything at once.
                objects, limit, token = [], 0, ""
                continue
            _check(page)
            self.last_contact = self._clock.monotonic()
            objects += self._target.receive(page.items)
            token = page.continue_token
            if not token:
                return objects, page.resource_version

    # OPENING

    def _open(self) -> float:
        left = max(VERY_SHORT_SECONDS, self._relist_due - self._clock.monotonic())
        seconds = math.ceil(min(WATCH_SECONDS * (1.0 + self._random.random()), left))
        try:
            self._check_version()
            stream = self._listwatch.watch(self.last_sync_rv, seconds)
        except ApiFailure as error:
            return self._failed(error, relist=kind_of(error) is not StatusKind.TOO_MANY_REQUESTS)
        with self._lock:
            self._stream = stream
            stopping = self._stopping
        if stopping:  # whoever stopped it found no stream to close, and may call no further step
            return self._halt()
        self._opened = self.last_contact = self._clock.monotonic()
        self._silent = True
        self.last_error = None
        self.state = State.WATCHING
        return 0.0

    def _check_version(self) -> None:
        now = self._listwatch.list("", 1, "").resource_version
        last = self.last_sync_rv
        if now.isdecimal() and last.isdecimal() and int(now) < int(last):
            raise UnexpectedAnswer(f"the server is at version {now}, and was at {last}: restored")

    # WATCHING

    def _watch(self) -> float:
        assert self._stream is not None
        try:
            event = self._stream.next()
        except ApiFailure as error:
            return self._ended(error)
        if event is None:
            return POLL_SECONDS
        if event.type == "ERROR":
            return self._ended(status_error_of(event.object))
        self._silent = False
        self.last_contact = self._clock.monotonic()
        self._apply(event)
        return 0.0

    def _apply(self, event: WatchEvent) -> None:
        match event.type:
            case "BOOKMARK":
                pass
            case "ADDED" | "MODIFIED" if is_object(event.object):
                self._target.upsert(event.object)
            case "DELETED" if is_object(event.object):
                self._target.delete(event.object)
            case _:
                kind = event.object.get("kind")
                self._logger.warning(
                    "%s: skipped a %.20s event with a %.60s", self.name, event.type, kind
                )
                return
        self.last_sync_rv = resource_version_of(event.object) or self.last_sync_rv
        self._metrics.event(self.name, event.type)

    def _ended(self, error: ApiFailure) -> float:
        lasted = self._clock.monotonic() - self._opened
        self._close_stream()
        if self._stopping:
            return self._halt()
        if isinstance(error, StatusError) or not _keeps_version(error):
            return self._failed(error, relist=not _keeps_version(error))
        if self._silent and lasted < VERY_SHORT_SECONDS:
            return self._failed(error)
        if not isinstance(error, EndOfStream):
            self._logger.info("%s: the watch broke, opening another: %s", self.name, error)
        due = self._clock.monotonic() >= self._relist_due
        self.state = State.LISTING if due else State.OPENING
        return self._wait(VERY_SHORT_SECONDS - lasted)

    # What follows an error

    def _failed(self, error: ApiFailure, *, relist: bool = True) -> float:
        wait = self._pause(error)
        # Its traceback would keep the objects of a list that broke off.
        self.last_error = error.with_traceback(None)
        self.state = State.LISTING if relist else State.OPENING
        kind = kind_of(error)
        self._metrics.failed(self.name, type(error).__name__ if kind is None else kind.name)
        self._logger.warning("%s: %s; next try in %.1f s", self.name, error, wait)
        return self._wait(wait)

    def _pause(self, error: ApiFailure) -> float:
        """Return the seconds to wait: the Retry-After if there is one, else the back-off."""
        if isinstance(error, StatusError) and error.retry_after:
            return min(error.retry_after, MAX_RETRY_AFTER_SECONDS)
        now = self._clock.monotonic()
        unsent = isinstance(error, ConnectionFailed) and not error.sent
        if unsent or isinstance(error, DeadlineExceeded):
            self._away_since = now
        is_back = isinstance(self.last_error, _UNANSWERED) and not isinstance(error, _UNANSWERED)
        if is_back or now - self._retried_at > BACKOFF_RESET_SECONDS:
            self._backoff = BACKOFF_SECONDS
        wait = self._backoff * (1.0 + self._random.random())
        self._backoff = min(self._backoff * 2, BACKOFF_CAP_SECONDS)
        self._retried_at = now + wait
        return wait

    def _wait(self, seconds: float) -> float:
        self._not_before = self._clock.monotonic() + seconds
        return self._left()

    def _left(self) -> float:
        """Return the seconds until the next try, or the next check whether the server is back."""
        left = max(0.0, self._not_before - self._clock.monotonic())
        return left if self._away_since == math.inf else min(left, AWAY_SECONDS)

    def _halt(self) -> float:
        self._close_stream()
        self.state = State.STOPPED
        return math.inf

    def _close_stream(self) -> None:
        with self._lock:
            stream, self._stream = self._stream, None
        if stream is not None:
            stream.close()


def kind_of(error: ApiFailure) -> StatusKind | None:
    """Return the kind of a StatusError, or None for other errors."""
    return error.kind if isinstance(error, StatusError) else None


def _keeps_version(error: ApiFailure) -> bool:
    """Tell whether the next watch can continue from the last version.

    Listing again would add load to a server that already refuses requests.
    """
    return (
        isinstance(error, EndOfStream | ConnectionFailed)
        or kind_of(error) is StatusKind.TOO_MANY_REQUESTS
    )


def _check(page: ListPage) -> None:
    """Raise UnexpectedAnswer for a malformed list, which would empty the store."""
    if not all(map(is_object, page.items)):
        raise UnexpectedAnswer("the list holds something that is no object")
    if not page.resource_version or page.resource_version == "0":
        raise UnexpectedAnswer("the list has no resourceVersion")
