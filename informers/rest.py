"""JSON requests to an API server."""

import contextlib
import copy
import datetime
import enum
import math
import time
from collections.abc import Callable
from typing import Final, Protocol

import orjson

from informers.errors import (
    ApiFailure,
    UnexpectedAnswer,
    describe_interception,
    is_web_page,
    status_error,
)
from informers.objects import Object
from informers.transport import BeforeSend, Query, RawResponse, RawStream, Transport

JSON: Final = "application/json"

# A list and a single object need different values. The wrong one gives 406 for a list, but for a
# watch 200 and never an event.
METADATA_LIST: Final = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io"
METADATA_ONE: Final = "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io"

NO_ANSWER: Final = "<error>"
"""In place of a status, for metrics."""


class PatchType(enum.StrEnum):
    """Lists the content types of PATCH. Custom kinds have no strategic merge patch."""

    JSON = "application/json-patch+json"
    MERGE = "application/merge-patch+json"
    APPLY = "application/apply-patch+yaml"  # JSON is YAML


class RestMetrics(Protocol):
    """Counts each request, in the thread that sent it. Its method must not raise."""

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
        """Count a request.

        `code` is the status, or ``<error>`` without an answer. A watch is counted when its headers
        arrive.
        """


def utc_now() -> datetime.datetime:
    """Return the time of the machine's wall clock."""
    return datetime.datetime.now(datetime.UTC)


class RestClient:
    """Sends one request and returns parsed JSON. It is thread-safe and retries nothing.

    Every call takes at most `timeout` seconds, by default `call_seconds`. Raises the transport's
    ConnectionFailed, DeadlineExceeded and AnswerTooLarge, StatusError for every answer other than
    2xx, UnexpectedAnswer for a 2xx whose body is no JSON object, and whatever `fence` raises: it
    is called right before each write is sent and stops it by raising (a leader that has lost its
    lease).
    """

    def __init__(
        self,
        transport: Transport,
        *,
        call_seconds: float,
        fence: BeforeSend | None = None,
        host: str = "none",
        metrics: RestMetrics | None = None,
        now: Callable[[], datetime.datetime] = utc_now,
        monotonic: Callable[[], float] = time.monotonic,
    ) -> None:
        """Take `host` as a label for metrics, and `now` for a Retry-After that is a date."""
        self._transport = transport
        self._call_seconds = call_seconds
        self._fence = fence
        self._host = host
        self._metrics = metrics
        self._now = now
        self._monotonic = monotonic
        self._answered = [-math.inf]  # shared with what `fenced` gives

    @property
    def last_answer(self) -> float:
        """Return the monotonic time of the server's last answer, whatever it said."""
        return self._answered[0]

    def fenced(self, fence: BeforeSend) -> "RestClient":
        """Return a copy of this client with another fence."""
        other = copy.copy(self)
        other._fence = fence  # noqa: SLF001 - of this class
        return other

    def get(
        self,
        path: str,
        *,
        query: Query = (),
        accept: str = JSON,
        timeout: float | None = None,
    ) -> Object:
        """Get one object, or a list."""
        return self._call("GET", path, query=query, accept=accept, timeout=timeout)

    def get_metadata(self, path: str) -> Object:
        """Get only the metadata of one object, which is small whatever the object's size."""
        return self.get(path, accept=METADATA_ONE)

    def post(
        self, path: str, body: Object, *, query: Query = (), timeout: float | None = None
    ) -> Object:
        """Create an object, and return it as the server stored it."""
        return self._call("POST", path, body, query=query, timeout=timeout)

    def put(
        self, path: str, body: Object, *, query: Query = (), timeout: float | None = None
    ) -> Object:
        """Replace an object."""
        return self._call("PUT", path, body, query=query, timeout=timeout)

    def patch(
        self,
        path: str,
        body: Object | list[Object],
        *,
        content_type: str,
        field_manager: str = "",
        force: bool = False,
        query: Query = (),
        timeout: float | None = None,
    ) -> Object:
        """Patch an object.

        `content_type` is a PatchType. APPLY needs a `field_manager`, and only APPLY takes `force`.
        """
        options = [*query]
        if field_manager:
            options.append(("fieldManager", field_manager))
        if force:
            options.append(("force", "true"))
        return self._call(
            "PATCH", path, body, query=options, content_type=content_type, timeout=timeout
        )

    def delete(
        self,
        path: str,
        body: Object | None = None,
        *,
        query: Query = (),
        timeout: float | None = None,
    ) -> Object:
        """Delete with the DeleteOptions in `body`. Return a Status, or the object if it remains."""
        return self._call("DELETE", path, body, query=query, timeout=timeout)

    def stream(
        self, path: str, *, query: Query = (), accept: str = JSON, read_timeout: float
    ) -> RawStream:
        """Open an answer that goes on; each read may take `read_timeout` seconds."""
        started = self._monotonic()
        code = NO_ANSWER
        try:
            stream = self._transport.stream(
                path,
                query=query,
                headers={"Accept": accept},
                timeout=self._call_seconds,
                read_timeout=read_timeout,
            )
            code = str(stream.status)
        finally:
            self._count("GET", code, started, 0, 0)
        if stream.status == 200:
            return stream
        body = b""
        with contextlib.closing(stream), contextlib.suppress(ApiFailure):
            body = stream.read() or b""  # a Status is short enough to come at once
        raise self._refused("GET", path, RawResponse(stream.status, stream.headers, body))

    def _call(
        self,
        method: str,
        path: str,
        body: Object | list[Object] | None = None,
        *,
        query: Query,
        accept: str = JSON,
        content_type: str = JSON,
        timeout: float | None,
    ) -> Object:
        headers = {"Accept": accept}
        content = b""
        if body is not None:
            headers["Content-Type"] = content_type
            content = orjson.dumps(body)
        started = self._monotonic()
        code, received = NO_ANSWER, 0
        try:
            answer = self._transport.request(
                method,
                path,
                query=query,
                headers=headers,
                body=None if body is None else content,
                timeout=self._call_seconds if timeout is None else timeout,
                before_send=None if method == "GET" else self._fence,
            )
            code, received = str(answer.status), len(answer.body)
        finally:
            self._count(method, code, started, len(content), received)
        if 200 <= answer.status < 300:
            return _parsed(method, path, answer.body)
        raise self._refused(method, path, answer)

    def _refused(self, method: str, path: str, answer: RawResponse) -> ApiFailure:
        error = status_error(answer.status, answer.headers, answer.body, self._now)
        error.request = f"{method} {path}"
        return error

    def _count(self, method: str, code: str, started: float, sent: int, received: int) -> None:
        now = self._monotonic()
        if code != NO_ANSWER:
            self._answered[0] = now
        if self._metrics is not None:
            self._metrics.request(
                method=method,
                host=self._host,
                code=code,
                seconds=now - started,
                request_bytes=sent,
                response_bytes=received,
            )


def _parsed(method: str, path: str, body: bytes) -> Object:
    try:
        parsed = orjson.loads(body)
    except orjson.JSONDecodeError:
        parsed = None
    if parsed is None and is_web_page(body):
        error = UnexpectedAnswer(f"{method} {path}: {describe_interception('a web page')}")
        error.intercepted = True
        raise error
    if not isinstance(parsed, dict):
        raise UnexpectedAnswer(f"{method} {path}: success, but the body is no JSON object")
    return parsed
