"""The interface between REST client and network."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from types import MappingProxyType
from typing import Final, Protocol

Query = Sequence[tuple[str, str]]

NO_HEADERS: Final[Mapping[str, str]] = MappingProxyType({})

BeforeSend = Callable[[float], None]
"""Called right before a request is sent, with the seconds left for the call."""


@dataclass(frozen=True, slots=True)
class RawResponse:
    """Holds a complete answer. `headers.get` ignores case."""

    status: int
    headers: Mapping[str, str]
    body: bytes


class RawStream(Protocol):
    """Reads an answer piece by piece. Only `close` is thread-safe."""

    @property
    def status(self) -> int:
        """Return the HTTP status."""

    @property
    def headers(self) -> Mapping[str, str]:
        """Return the HTTP headers; `get` ignores case."""

    def read(self) -> bytes | None:
        """Return the next bytes, which are empty at the end.

        A stream that cannot block returns None if it has nothing now.

        Raises ConnectionFailed, DeadlineExceeded after `read_timeout` without a byte, and
        StreamClosed after `close`.
        """

    def close(self) -> None:
        """Close the connection, which also ends a `read` in another thread."""


class Transport(Protocol):
    """Sends requests, without retries and redirects. Thread-safe.

    The caller escapes `path`; `query` is escaped here. Raises ConnectionFailed, DeadlineExceeded
    and AnswerTooLarge, but no error for any HTTP status.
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
        """Send a request and read the whole answer within `timeout` seconds.

        `before_send` is called right before the first byte is sent. If it raises, nothing is sent
        and its error is passed on.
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
        """Send a GET, with `timeout` seconds for the headers and `read_timeout` for each read."""
