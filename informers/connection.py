"""A urllib3 connection pool that enforces each request's deadline and lets it be aborted."""

# ruff: noqa: ANN401 - Arguments typed as Any are passed through to urllib3 and http.client.

import http.client
import io
import socket
import ssl
from collections.abc import Mapping
from contextvars import ContextVar
from typing import Any, Final
from urllib.parse import unquote

import urllib3
from urllib3.connection import HTTPConnection, HTTPSConnection
from urllib3.util.ssltransport import SSLTransport

from informers.call import Call
from informers.server import Server, tls_context

CONNECT_SECONDS: Final = 10.0
"""The timeout for the TCP connect, and separately for the TLS handshake.

A shorter timeout is used if the request has less time left. With an HTTPS proxy, the TLS handshakes
use the timeout that the socket already has instead.
"""

_TLS_RECORD_BYTES: Final = 2**14
_NO_RETRIES: Final = urllib3.Retry(total=False)

# With these options, TCP keep-alive detects a dead peer after a minute (30 s + 3 * 10 s). On macOS,
# TCP_KEEPIDLE is called TCP_KEEPALIVE.
_TCP: Final = {"NODELAY": 1, "KEEPIDLE": 30, "KEEPALIVE": 30, "KEEPINTVL": 10, "KEEPCNT": 3}
_SOCKET_OPTIONS: Final = [(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)] + [
    (socket.IPPROTO_TCP, option, value)
    for name, value in _TCP.items()
    if (option := getattr(socket, f"TCP_{name}", None))
]

_CALL: Final[ContextVar[Call]] = ContextVar("call")
"""The request that the current thread is sending.

It is a context variable because urllib3 cannot pass per-request arguments to a connection.
"""


class Endpoint:
    """A thread-safe connection pool for one API server and one set of credentials."""

    def __init__(self, server: Server, pool_size: int) -> None:
        self.server = server
        # Each connection remembers the value that `epoch` had when the connection was opened.
        # Assigning a new value keeps all existing connections from being reused.
        self.epoch = object()
        self._tls: ssl.SSLContext | None = None
        self._pool = _pool_manager(server, pool_size).connection_from_url(server.url.url)
        self._pool.ConnectionCls = _TLSConnection if self._pool.scheme == "https" else _Connection
        self._pool.conn_kw["endpoint"] = self
        self._prefix = (server.url.path or "").rstrip("/")
        # Plain HTTP goes through a proxy without a CONNECT tunnel, so the request line needs the
        # absolute URL.
        if server.proxy and server.url.scheme == "http":
            self._prefix = f"http://{server.url.netloc}{self._prefix}"

    def send(
        self, call: Call, method: str, target: str, headers: Mapping[str, str], body: bytes | None
    ) -> urllib3.BaseHTTPResponse:
        """Send a request without retries, and read the status and headers of the response.

        Raises one of the NETWORK_ERRORS on failure.
        """
        previous = _CALL.set(call)
        try:
            response = self._pool.urlopen(
                method,
                self._prefix + target,
                body,
                headers,
                retries=_NO_RETRIES,
                timeout=call.left(),
                redirect=False,
                assert_same_host=False,
                preload_content=False,
                decode_content=False,
            )
        except urllib3.exceptions.HTTPError:
            if call.sent:
                # This connection failed or timed out, so the idle connections may be broken too.
                # Start a new epoch, which keeps them from being reused.
                self.epoch = object()
            raise
        finally:
            _CALL.reset(previous)
        # http.client skips 100 Continue, but treats other informational responses, such as 103
        # Early Hints, as final. The real response would stay unread, so close the connection and
        # fail.
        if response.status < http.HTTPStatus.OK:
            response.close()
            raise OSError(f"unexpected informational response (HTTP {response.status})")
        return response

    def close(self) -> None:
        """Close the idle connections. After that, `send` raises ClosedPoolError."""
        self._pool.close()

    def load_tls(self) -> ssl.SSLContext:
        """Return the TLS context for a new connection.

        If the certificate files cannot be loaded, return the last context that did load. Raises
        OSError if there is no such context.
        """
        try:
            self._tls = self.server.tls()
        except OSError:
            if self._tls is None:
                raise
        return self._tls


def _pool_manager(server: Server, size: int) -> urllib3.PoolManager:
    options: dict[str, Any] = {"maxsize": size, "socket_options": _SOCKET_OPTIONS}
    if server.proxy is None:
        return urllib3.PoolManager(**options)
    headers = dict(server.proxy_headers)
    if server.proxy.auth:
        headers |= urllib3.make_headers(proxy_basic_auth=unquote(server.proxy.auth))
    if server.proxy.scheme == "https":
        options["proxy_ssl_context"] = server.proxy_tls or tls_context()
    return urllib3.ProxyManager(server.proxy.url, proxy_headers=headers, **options)


class _TimedReader(io.RawIOBase):
    """A socket reader that applies the request's remaining time to every read.

    With a fixed socket timeout, a server that sends one byte at a time could keep the request open
    past its deadline.
    """

    def __init__(self, raw: io.RawIOBase, sock: socket.socket) -> None:
        self._raw = raw
        self._sock = sock
        self._call = _CALL.get()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        self._sock.settimeout(self._call.left())
        count = self._raw.readinto(buffer)
        # A read from an aborted socket looks like the normal end of the response, so check whether
        # the request was aborted.
        self._call.require_open()
        return count

    def close(self) -> None:
        self._call.end()
        self._raw.close()
        super().close()


class _TimedResponse(http.client.HTTPResponse):
    def __init__(self, sock: socket.socket, *args: Any, **kwargs: Any) -> None:
        super().__init__(sock, *args, **kwargs)
        raw: Any = self.fp.detach()
        self.fp = io.BufferedReader(_TimedReader(raw, sock))


class _TimedTLSSocket(ssl.SSLSocket):
    def settimeout(self, value: float | None) -> None:
        """Set the timeout, rounded down to a tenth of a second if it is above one second.

        Setting a timeout releases the GIL, which costs a thread switch. After rounding, the new
        timeout often equals the current timeout, and the call can be skipped.
        """
        rounded = int(value * 10) / 10 if value and value > 1 else value
        if rounded != self.gettimeout():
            super().settimeout(rounded)

    def do_handshake(self, *args: Any, **kwargs: Any) -> None:
        self.settimeout(min(_CALL.get().left(), CONNECT_SECONDS))
        super().do_handshake(*args, **kwargs)


class _Connection(HTTPConnection):
    response_class = _TimedResponse

    def __init__(self, host: str, port: int, *, endpoint: Endpoint, **options: Any) -> None:
        super().__init__(host, port, **options)
        # Keep the host name for DNS lookups, because `self.host` drops a trailing dot that the
        # resolver needs.
        self._name = host.strip("[]")
        self._endpoint = endpoint
        self._epoch = endpoint.epoch
        self._unsent: list[bytes] | None = None

    @property
    def is_connected(self) -> bool:
        if isinstance(self.sock, ssl.SSLSocket) and self.sock.pending():
            # The server sent extra bytes after its last response, so do not reuse the connection.
            return False
        return self._epoch is self._endpoint.epoch and super().is_connected

    def connect(self) -> None:
        # Divide the connect timeout among the host's addresses. urllib3 applies the full timeout to
        # each address, so a dead first address could otherwise use up all of the request's time.
        addresses = socket.getaddrinfo(self._name, self.port, type=socket.SOCK_STREAM)
        self.timeout = min(_CALL.get().left(), CONNECT_SECONDS) / len(addresses)
        self._epoch = self._endpoint.epoch
        super().connect()

    def request(self, *args: Any, **kwargs: Any) -> None:
        if self.is_closed:
            self.connect()
        _CALL.get().begin(self.sock.socket if isinstance(self.sock, SSLTransport) else self.sock)
        # Collect the headers and the body, and send them together. Separate writes would wake the
        # server twice.
        pieces = self._unsent = []
        try:
            super().request(*args, **kwargs)
        finally:
            self._unsent = None
        self.send(b"".join(pieces))

    def send(self, data: Any) -> None:
        if self._unsent is not None:
            self._unsent.append(data)
            return
        # The socket's timeout restarts for each TLS record. Send one record at a time with the
        # request's remaining time, so that a slow server cannot extend the deadline.
        for start in range(0, len(data), _TLS_RECORD_BYTES):
            self.sock.settimeout(_CALL.get().left())
            super().send(data[start : start + _TLS_RECORD_BYTES])


class _TLSConnection(_Connection, HTTPSConnection):
    def connect(self) -> None:
        self.ssl_context = context = self._endpoint.load_tls()
        context.sslsocket_class = _TimedTLSSocket
        self.cert_reqs = context.verify_mode
        self.assert_hostname = None if context.check_hostname else False
        self.server_hostname = self._endpoint.server.server_name
        super().connect()
