"""A REST client that sends JSON requests to the Kubernetes API server and parses the responses."""

import contextlib
import copy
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

# These Accept headers request only metadata. A list needs METADATA_LIST, whereas a single object or
# a watch needs METADATA_ONE. With the wrong header, a list fails with 406, and a watch returns 200
# but never delivers an event.
METADATA_LIST: Final = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io"
METADATA_ONE: Final = "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io"

NO_ANSWER: Final = "<error>"
"""The value of the metrics label `code` if the transport raised instead of returning a response."""


class PatchType(enum.StrEnum):
    """The content types of a PATCH request. Custom resources have no strategic merge patch."""

    JSON = "application/json-patch+json"
    MERGE = "application/merge-patch+json"
    # The client sends JSON for this type too, which works because JSON is valid YAML.
    APPLY = "application/apply-patch+yaml"


class RestMetrics(Protocol):
    """A receiver of request metrics. It is called in the requesting thread, and must not raise."""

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
        """Record one request to the API server.

        `code` is the HTTP status, or ``<error>`` if the response was missing, incomplete or too
        large. A watch is recorded when its headers arrive.
        """


class RestClient:
    """A thread-safe JSON client for the API server that does not retry failed requests.

    Each request may take `timeout` seconds, which defaults to `call_seconds`. A request raises:

    - ConnectionFailed, DeadlineExceeded or AnswerTooLarge from the transport;
    - StatusError for a status other than 2xx;
    - UnexpectedAnswer for a 2xx response whose body is not a JSON object;
    - any exception that the callback given to `fenced` raises.
    """

    def __init__(
        self,
        transport: Transport,
        *,
        call_seconds: float,
        host: str = "none",
        metrics: RestMetrics | None = None,
        monotonic: Callable[[], float] = time.monotonic,
    ) -> None:
        """Create a client that sends its requests through `transport`.

        `host` is only a label for metrics.
        """
        self._transport = transport
        self._call_seconds = call_seconds
        self._fence: BeforeSend | None = None
        self._host = host
        self._metrics = metrics
        self._monotonic = monotonic
        # The time of the last response is kept in a list, so that this client and the copies that
        # `fenced` makes all share it.
        self._answered = [-math.inf]

    @property
    def last_answer(self) -> float:
        """The monotonic time at which the transport last returned a response of any status.

        It is -inf before the first response.
        """
        return self._answered[0]

    def fenced(self, fence: BeforeSend) -> "RestClient":
        """Return a copy of this client that calls `fence` before each write.

        The callback can stop the write by raising. For example, the operator uses it to keep a
        leader that has lost its lease from writing. It replaces any fence that this client has.
        """
        other = copy.copy(self)
        other._fence = fence  # noqa: SLF001 - `other` is an instance of this class.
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
        """Get only the metadata of one object, which avoids transferring a large object."""
        return self.get(path, accept=METADATA_ONE)

    def post(
        self, path: str, body: Object, *, query: Query = (), timeout: float | None = None
    ) -> Object:
        """Send a POST request, usually to create an object, and return the server's response."""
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
        """Patch an object, and return the result.

        `content_type` is a PatchType. PatchType.APPLY requires a `field_manager`, and is the only
        type that accepts `force`.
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
        """Delete an object, with optional DeleteOptions in `body`.

        Returns the server's response, which is a Status or the object. The server returns the
        object if, for example, finalizers delay the deletion.
        """
        return self._call("DELETE", path, body, query=query, timeout=timeout)

    def stream(
        self, path: str, *, query: Query = (), accept: str = JSON, read_timeout: float
    ) -> RawStream:
        """Open a streaming GET request, such as a watch.

        Each read may take `read_timeout` seconds. Raises StatusError unless the status is 200.
        """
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
            # One read is usually enough, because the Status in an error response is short.
            body = stream.read() or b""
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
        code = NO_ANSWER
        received = 0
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
            code = str(answer.status)
            received = len(answer.body)
        finally:
            self._count(method, code, started, len(content), received)
        if 200 <= answer.status < 300:
            return _parsed(method, path, answer.body)
        raise self._refused(method, path, answer)

    def _refused(self, method: str, path: str, answer: RawResponse) -> ApiFailure:
        error = status_error(answer.status, answer.headers, answer.body)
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
        raise UnexpectedAnswer(f"{method} {path}: success, but the response is not a JSON object")
    return parsed
