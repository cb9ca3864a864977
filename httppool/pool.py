"""Calls over connections that are kept alive."""

import http.client
import io
import math
import threading
from collections.abc import Callable
from typing import Final, NamedTuple

from httppool.errors import NETWORK_ERRORS, CallFailedError, TooLargeError
from httppool.route import Connection, Exchange, Headers, Route
from httppool.sockets import TimeLeft, deadline

CONNECT_SECONDS: Final = 10.0
"""Time to open a connection, including proxy and TLS, if the call has that much."""

PIECE_BYTES: Final = 64 * 1024
"""Bytes read at once."""


class Request(NamedTuple):
    """`before_send` is told the seconds left, right before the first byte. It may raise."""

    method: str
    target: str
    headers: Headers
    body: bytes | None
    left: TimeLeft
    before_send: Callable[[float], None] | None = None

    def __repr__(self) -> str:
        return f"{self.method} {self.target.partition('?')[0]}"


class Response:
    """An answer that is read piece by piece, and must be closed. Only `close` is thread-safe."""

    def __init__(
        self,
        response: http.client.HTTPResponse,
        connection: Connection,
        release: Callable[[bool], None],
    ) -> None:
        """`release` is called once, with whether the connection can be used again."""
        self.status = response.status
        self.headers = response.headers
        self.version = response.version
        self.keep_alive = not response.will_close
        self.closed = False
        self._response = response
        self._connection = connection
        self._release: Callable[[bool], None] | None = release
        self._complete = False
        self._lock = threading.Lock()  # held while reading and closing

    def set_deadline(self, left: TimeLeft) -> None:
        """Replace the deadline of the request."""
        self._connection.sock.left = left

    def read(self) -> bytes:
        """The next bytes; none at the end and after `close`. Raises CallFailedError."""
        with self._lock:
            if self.closed or self._complete:
                return b""
            try:
                return self._read_piece()
            except NETWORK_ERRORS as error:
                self.keep_alive = False
                raise CallFailedError(error, sent=True) from None

    def _read_piece(self) -> bytes:
        piece = self._response.read1(PIECE_BYTES)
        if not piece and self._response.length:  # http.client takes it for the end
            raise http.client.IncompleteRead(b"", self._response.length)
        self._complete = not piece or self._response.length == 0
        return piece

    def read_all(self, max_bytes: int) -> bytes:
        """The whole body. Raises CallFailedError and TooLargeError."""
        body = io.BytesIO()  # gives its buffer away without a copy
        while body.tell() + (self._response.length or 0) <= max_bytes:
            if not body.write(self.read()):
                return body.getvalue()
        raise TooLargeError

    def close(self) -> None:
        """Give the connection back, which also ends a `read` in another thread."""
        self.closed = True
        if not self._complete:
            self.keep_alive = False
            self._connection.abort()  # a read that waits ends and releases the lock
        with self._lock:
            release, self._release = self._release, None
            if release is not None:
                self._response.close()
                release(self.keep_alive)


class _Idle(NamedTuple):
    connection: Connection
    route: Route
    since: float


class Pool:
    """Keeps up to `size` connections alive, for at most `idle_seconds`. Thread-safe."""

    def __init__(
        self, size: int, monotonic: Callable[[], float], idle_seconds: float = math.inf
    ) -> None:
        self._size = size
        self._monotonic = monotonic
        self._idle_seconds = idle_seconds
        self._lock = threading.Lock()  # guards the three below
        self._idle: list[_Idle] = []
        self._in_use: set[Connection] = set()
        self._closed = False

    def send(self, route: Route, request: Request) -> Response:
        """Send once, and read the head of the answer. Raises CallFailedError."""
        try:
            exchange = route.exchange(request.method, request.target, request.headers, request.body)
            idle = self._take_idle(route)
            connection = idle or self._connect(route, request.left)
        except NETWORK_ERRORS as error:
            raise CallFailedError(error, sent=False) from None
        try:
            response = self._perform(exchange, connection, request, reused=idle is not None)
        except BaseException:
            self._release(route, connection, keep_alive=False)
            raise
        return Response(
            response, connection, lambda keep: self._release(route, connection, keep_alive=keep)
        )

    def close(self) -> None:
        """Refuse new calls. Those in progress go on."""
        with self._lock:
            self._closed = True
        self._close_idle()

    def abort(self) -> None:
        """Refuse new calls and end those in progress."""
        self.close()
        with self._lock:
            for connection in self._in_use:
                connection.abort()

    def _connect(self, route: Route, left: TimeLeft) -> Connection:
        self._require_open()
        return route.connect(deadline(min(left(), CONNECT_SECONDS), self._monotonic))

    def _perform(
        self, exchange: Exchange, connection: Connection, request: Request, *, reused: bool
    ) -> http.client.HTTPResponse:
        connection.sock.left = request.left
        try:
            with self._lock:
                self._require_open()
                self._in_use.add(connection)
            seconds = request.left()
        except OSError as error:
            raise CallFailedError(error, sent=False) from None
        if request.before_send is not None:
            request.before_send(seconds)
        try:
            return exchange.perform(connection)
        except NETWORK_ERRORS as error:
            self._close_idle()  # they are older, and probably no better
            raise CallFailedError(error, sent=True, reused=reused) from None

    def _require_open(self) -> None:
        if self._closed:
            raise OSError("the transport is closed")

    def _take_idle(self, route: Route) -> Connection | None:
        while True:
            with self._lock:
                if not self._idle:
                    return None
                idle = self._idle.pop()
            is_recent = self._monotonic() - idle.since < self._idle_seconds
            if idle.route is route and is_recent and idle.connection.is_reusable():
                return idle.connection
            idle.connection.sock.close()

    def _release(self, route: Route, connection: Connection, *, keep_alive: bool) -> None:
        with self._lock:
            self._in_use.discard(connection)
            if keep_alive and not self._closed and len(self._idle) < self._size:
                self._idle.append(_Idle(connection, route, self._monotonic()))
                return
        connection.sock.close()

    def _close_idle(self) -> None:
        with self._lock:
            idle, self._idle = self._idle, []
        for each in idle:
            each.connection.sock.close()
