"""Requests to an API server over HTTP."""

import contextlib
import functools
import http
import io
import threading
import time
import urllib.parse
import weakref
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Final, TypeVar

from urllib3 import BaseHTTPResponse, HTTPHeaderDict
from urllib3.exceptions import ClosedPoolError

from informers.call import NETWORK_ERRORS, Call
from informers.connection import Endpoint
from informers.errors import AnswerTooLarge, ApiFailure, ConnectionFailed, StreamClosed
from informers.server import Server
from informers.transport import NO_HEADERS, BeforeSend, Query, RawResponse

if TYPE_CHECKING:
    from kubernetes.client import ApiClient

MAX_BYTES: Final = 512 * 1024 * 1024
"""The largest accepted answer: a list of 100,000 large objects stays below it."""

MAX_TOKEN_CHARACTERS: Final = 2**20
"""An API server takes no more headers than that."""

_PIECE_BYTES: Final = 64 * 1024

_T = TypeVar("_T")


class ApiClientTransport:
    """Sends requests with an ApiClient's address, certificates, proxy, credentials and headers.

    The token is read for each call. If the server refuses the credentials (401), `renew` loads all
    of them again, and the call is repeated once over a new connection. `close` also ends calls in
    progress. SOCKS proxies are not supported. Thread-safe.
    """

    def __init__(
        self,
        api_client: "ApiClient | Server",
        *,
        user_agent: str,
        pool_size: int = 8,
        max_bytes: int = MAX_BYTES,
        monotonic: Callable[[], float] = time.monotonic,
        renew: "Callable[[], ApiClient | Server] | None" = None,
    ) -> None:
        """Keep up to `pool_size` connections alive. Raises ValueError for a SOCKS proxy."""
        self._user_agent = user_agent
        self._pool_size = pool_size
        self._max_bytes = max_bytes
        self._monotonic = monotonic
        self._renew = renew
        self._loading = threading.Lock()  # held for seconds if a plugin gives the credentials
        self._endpoint = Endpoint(Server.of(api_client), pool_size)
        self._lock = threading.Lock()  # guards the two below
        self._calls: weakref.WeakSet[Call] = weakref.WeakSet()
        self._closed = False

    @property
    def host(self) -> str:
        """Return the server's host and port, as a label for metrics."""
        return self._endpoint.server.url.netloc or ""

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
        """Send a request and read the whole answer within `timeout` seconds."""
        call = Call(f"{method} {path}", timeout, self._monotonic, before_send)
        answer = self._open(call, method, _target(path, query), headers, body)
        with contextlib.closing(answer):
            return RawResponse(answer.status, answer.headers, answer.read_all(self._max_bytes))

    def stream(
        self,
        path: str,
        *,
        query: Query = (),
        headers: Mapping[str, str] = NO_HEADERS,
        timeout: float,
        read_timeout: float,
    ) -> "HTTPStream":
        """Send a GET. An answer other than 200 must come whole within `timeout`."""
        call = Call(f"GET {path}", timeout, self._monotonic)
        answer = self._open(call, "GET", _target(path, query), headers, None)
        if answer.status == http.HTTPStatus.OK:
            call.read_timeout = read_timeout
        return answer

    def close(self) -> None:
        """Refuse new calls and end those in progress."""
        with self._lock:
            self._closed = True
            for call in self._calls:
                call.abort()
        self._endpoint.close()

    def _open(
        self, call: Call, method: str, target: str, headers: Mapping[str, str], body: bytes | None
    ) -> "HTTPStream":
        """Send a request and read the head of its answer."""
        with self._lock:
            self._calls.add(call)
            if self._closed:
                call.abort()
        if (endpoint := self._endpoint).server.is_expired():
            self._renew_credentials(endpoint)
        may_renew = self._renew is not None
        while True:
            endpoint, call.sent = self._endpoint, False
            server = endpoint.server
            try:
                call.require_open()
                response = endpoint.send(call, method, target, self._headers(server, headers), body)
            except ClosedPoolError:  # another thread has just renewed or closed
                continue
            except NETWORK_ERRORS as error:
                address = (server.proxy or server.url).netloc or ""
                failure = call.stopped or call.failure(error, address)
                break
            if response.status != http.HTTPStatus.UNAUTHORIZED or not may_renew:
                return HTTPStream(call, response)
            response.close()
            may_renew = False
            self._renew_credentials(endpoint)
        raise failure  # outside of the handler, whose context may quote a header

    def _headers(self, server: Server, own: Mapping[str, str]) -> Mapping[str, str]:
        headers = {"Accept-Encoding": "identity", "User-Agent": self._user_agent, **own}
        with self._loading:
            token = (_loaded(server.authorization) or "").strip()  # files end with a newline
        if len(token) > MAX_TOKEN_CHARACTERS:
            raise ConnectionFailed("the token is longer than an API server takes", sent=False)
        if not (token.isascii() and token.isprintable()):
            raise ConnectionFailed("the token holds characters that no header can", sent=False)
        if token:
            headers["Authorization"] = token
        return _with_defaults(headers, server) if server.headers else headers

    def _renew_credentials(self, old: Endpoint) -> None:
        """Load the credentials again, unless another thread has done so meanwhile."""
        with self._loading:
            if self._endpoint is old and (renew := self._renew):
                self._endpoint = _loaded(lambda: Endpoint(Server.of(renew()), self._pool_size))
                old.close()


class HTTPStream:
    """Reads an answer piece by piece. Only `close` is thread-safe."""

    def __init__(self, call: Call, response: BaseHTTPResponse) -> None:
        self.status = response.status
        self.headers: Mapping[str, str] = response.headers
        self._call = call
        self._response = response
        self._closed = False
        self._lock = threading.Lock()  # held while reading and closing

    def read(self) -> bytes:
        """Wait for the next bytes of the body. They are empty at its end."""
        try:
            with self._lock:
                if not self._closed:
                    return self._response.read1(_PIECE_BYTES)
        except NETWORK_ERRORS as error:
            if not self._closed:
                raise self._call.failure(error) from None
        raise StreamClosed(self._call.name)

    def read_all(self, max_bytes: int) -> bytes:
        """Read the whole body. Raises AnswerTooLarge, and what `read` raises."""
        body = io.BytesIO()  # gives its buffer away without a copy
        while body.tell() + (self._response.length_remaining or 0) <= max_bytes:
            if not body.write(self.read()) or self._response.length_remaining == 0:
                return body.getvalue()
        raise AnswerTooLarge(f"{self._call.name}: the answer is longer than {max_bytes} bytes")

    def close(self) -> None:
        """Close the connection, which also ends a `read` in another thread."""
        self._closed = True
        self._call.abort()  # a read that waits ends and releases the lock
        with self._lock:
            self._response.close()


def _with_defaults(own: Mapping[str, str], server: Server) -> HTTPHeaderDict:
    headers = HTTPHeaderDict()
    for name, values in server.headers.items():
        for value in [values] if isinstance(values, str) else values:
            headers.add(name, value)
    headers.update(own)
    return headers


def _target(path: str, query: Query) -> str:
    return f"{path}?{_encoded(tuple(query))}" if query else path


@functools.lru_cache(maxsize=64)  # all writes have the same few queries
def _encoded(query: tuple[tuple[str, str], ...]) -> str:
    return urllib.parse.urlencode(query)


def _loaded(load: Callable[[], _T]) -> _T:
    """Return the result of `load`, which runs code of plugins and reads files."""
    try:
        return load()
    except ApiFailure:
        raise
    except Exception as error:  # noqa: BLE001 - anything can fail there
        failed = type(error).__name__
    # Outside of the handler, without context: a plugin's error may quote a token.
    raise ConnectionFailed(f"the credentials cannot be loaded: {failed}", sent=False)
