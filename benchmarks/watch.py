"""Watch objects in the API server, and record when each becomes Ready or is deleted."""

import http.client
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Self
from urllib.parse import urlencode

import orjson

from benchmarks.bare import Connection
from benchmarks.objects import Object, collection

POLL_SECONDS = 1.0
# The API server ends each watch after this many seconds. Otherwise a watch without events would
# outlast the connection's timeout, `bare.CALL_SECONDS`.
WATCH_SECONDS = 300


@dataclass(frozen=True, slots=True)
class Sample:
    """A moment, and the CPU seconds used until then."""

    time: float
    cpu: float


Judge = Callable[[str, Object], bool]


def ready(event: str, obj: Object) -> bool:
    """Return whether the object is Ready for its current generation."""
    if event == "DELETED":
        return False
    generation = obj["metadata"]["generation"]
    for condition in (obj.get("status") or {}).get("conditions") or ():
        if condition["type"] == "Ready":
            return bool(
                condition["status"] == "True" and condition.get("observedGeneration") == generation
            )
    return False


def deleted(event: str, obj: Object) -> bool:
    """Return whether the watch event is a deletion."""
    del obj
    return event == "DELETED"


def _nothing() -> None:
    """Do nothing. This is the default check when there is no process to supervise."""


class Watch:
    """A watch that records, in a background thread, when each object of a kind satisfies `done`.

    `ended` is the sample taken when the expected number of objects was reached, or None before.
    """

    def __init__(
        self,
        connect: Callable[[], Connection],
        namespace: str,
        kind: str,
        *,
        done: Judge = ready,
        expected: int = 0,
    ) -> None:
        self._connection = connect()
        self._path = collection(namespace, kind)
        self._done = done
        self._expected = expected
        self._sample: Callable[[], Sample] = lambda: Sample(time.monotonic(), 0.0)
        # This condition guards the attributes below.
        self._changed = threading.Condition()
        self._closed = False
        self.ended: Sample | None = None
        self.done: dict[str, float] = {}
        version = self._connection.call("GET", f"{self._path}?limit=1")["metadata"]
        self._version = version["resourceVersion"]
        self._stream = self._open()
        self._thread = threading.Thread(target=self._read, name=f"watch {kind}", daemon=True)
        self._thread.start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_error: object) -> None:
        self._closed = True
        self._connection.cut()
        self._thread.join()
        self._stream.close()
        self._connection.close()

    def sample_with(self, sample: Callable[[], Sample]) -> None:
        """Set the function that takes the sample for `ended`."""
        self._sample = sample

    def wait(
        self, seconds: float, count: int | None = None, check: Callable[[], None] = _nothing
    ) -> None:
        """Wait until `count` objects are done, which defaults to the expected number.

        `check` is called every POLL_SECONDS, and should raise if the measured process has failed.
        """
        wanted = self._expected if count is None else count
        deadline = time.monotonic() + seconds
        with self._changed:
            while not self._changed.wait_for(lambda: len(self.done) >= wanted, POLL_SECONDS):
                check()
                if time.monotonic() > deadline:
                    text = f"{len(self.done)} of {wanted} were done within {seconds:g} s"
                    raise TimeoutError(text)

    def forget(self) -> None:
        """Forget which objects were done, to start a new measurement."""
        with self._changed:
            self.done.clear()
            self.ended = None

    def forget_one(self, name: str) -> None:
        """Treat the named object as not done until its next event."""
        with self._changed:
            self.done.pop(name, None)

    def wait_for(self, name: str, seconds: float) -> float:
        """Wait until the named object is done, and return the time at which that happened."""
        with self._changed:
            if not self._changed.wait_for(lambda: name in self.done, seconds):
                raise TimeoutError(f"{name} was not done within {seconds:g} s")
            return self.done[name]

    def _open(self) -> http.client.HTTPResponse:
        query = {"watch": "true", "resourceVersion": self._version, "timeoutSeconds": WATCH_SECONDS}
        return self._connection.open("GET", f"{self._path}?{urlencode(query)}")

    def _read(self) -> None:
        try:
            while not self._closed:
                for line in self._stream:
                    event = orjson.loads(line)
                    self._version = event["object"]["metadata"]["resourceVersion"]
                    self._take(event["type"], event["object"])
                # The API server ends a watch that is old or falls behind, so open it again.
                if not self._closed:
                    self._stream = self._open()
        except (OSError, ValueError, http.client.HTTPException):
            if not self._closed:
                raise

    def _take(self, event: str, obj: Object) -> None:
        now = time.monotonic()
        with self._changed:
            name = obj["metadata"]["name"]
            if not self._done(event, obj):
                self.done.pop(name, None)
                return
            self.done.setdefault(name, now)
            if len(self.done) >= self._expected and self.ended is None:
                self.ended = self._sample()
            self._changed.notify_all()
