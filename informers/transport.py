"""The interface through which the REST client sends HTTP requests, so that it can be faked."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from types import MappingProxyType
from typing import Final, Protocol

Query = Sequence[tuple[str, str]]

NO_HEADERS: Final[Mapping[str, str]] = MappingProxyType({})

BeforeSend = Callable[[float], None]
"""A callback that runs just before a request is sent, and can stop the request by raising.

Its argument is the number of seconds until the request's deadline.
"""


@dataclass(frozen=True, slots=True)
class RawResponse:
    """A complete HTTP response. `headers.get` ignores the case of header names."""

    status: int
    headers: Mapping[str, str]
    body: bytes


class RawStream(Protocol):
    """An HTTP response whose body is read in chunks. Only `close` is thread-safe."""

    @property
    def status(self) -> int:
        """The HTTP status code of the response."""

    @property
    def headers(self) -> Mapping[str, str]:
        """The response headers. `headers.get` ignores the case of header names."""

    def read(self) -> bytes | None:
        """Return the next chunk of the body, or b"" at the end of the body.

        A non-blocking stream returns None if no data is available yet.

        Raises ConnectionFailed if the connection breaks, DeadlineExceeded if no byte arrives in
        time (see `Transport.stream`), and StreamClosed after `close`.
        """

    def close(self) -> None:
        """Close the response, which also interrupts a `read` in another thread."""


class Transport(Protocol):
    """A thread-safe HTTP client that follows no redirects and retries no network errors.

    The caller must URL-escape `path`, whereas the transport escapes `query`. The methods raise
    ConnectionFailed, DeadlineExceeded or AnswerTooLarge. A response with an HTTP error status is
    returned like any other response.
    """

    def request(
        self,
        method: str,
        path: str,
        *,
        query: Query = (),
        headers: Mapping[str, str] = NO_HEADERS,
        body: bytes | None = None,
        timeout: float,
        before_send: BeforeSend | None = None,
    ) -> RawResponse:
        """Send a request and read the whole response within `timeout` seconds.

        `before_send` is called just before the first byte is sent. If it raises, the request is not
        sent, and the exception propagates to the caller.
        """

    def stream(
        self,
        path: str,
        *,
        query: Query = (),
        headers: Mapping[str, str] = NO_HEADERS,
        timeout: float,
        read_timeout: float,
    ) -> RawStream:
        """Send a GET request, and return the response as a stream.

        The headers must arrive within `timeout` seconds. If the status is 200, each read of the
        body may then take `read_timeout` seconds. Otherwise, `timeout` also covers the body.
        """
