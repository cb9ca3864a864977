"""A pool of urllib3 whose connections keep to the limits of a Call."""

# ruff: noqa: ANN401 - arguments are passed on to urllib3 and http.client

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
"""Time to connect, and again for TLS, if the call has that much."""

_TLS_RECORD_BYTES: Final = 2**14
_NO_RETRIES: Final = urllib3.Retry(total=False)

# Keep-alive finds a dead peer after a minute. macOS has TCP_KEEPALIVE for TCP_KEEPIDLE.
_TCP: Final = {"NODELAY": 1, "KEEPIDLE": 30, "KEEPALIVE": 30, "KEEPINTVL": 10, "KEEPCNT": 3}
_SOCKET_OPTIONS: Final = [(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)] + [
    (socket.IPPROTO_TCP, option, value)
    for name, value in _TCP.items()
    if (option := getattr(socket, f"TCP_{name}", None))
]

_CALL: Final[ContextVar[Call]] = ContextVar("call")
"""The call of this thread: urllib3 passes no arguments on to a connection."""


class Endpoint:
    """Sends requests to one server with one set of credentials. Thread-safe."""

    def __init__(self, server: Server, pool_size: int) -> None:
        self.server = server
        self.epoch = object()  # replaced to retire the connections that stand
        self._tls: ssl.SSLContext | None = None
        self._pool = _pool_manager(server, pool_size).connection_from_url(server.url.url)
        self._pool.ConnectionCls = _TLSConnection if self._pool.scheme == "https" else _Connection
        self._pool.conn_kw["endpoint"] = self
        self._prefix = (server.url.path or "").rstrip("/")
        if server.proxy and server.url.scheme == "http":  # no tunnel
            self._prefix = f"http://{server.url.netloc}{self._prefix}"

    def send(
        self, call: Call, method: str, target: str, headers: Mapping[str, str], body: bytes | None
    ) -> urllib3.BaseHTTPResponse:
        """Send once, and read the head of the answer. Raises NETWORK_ERRORS."""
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
                self.epoch = object()  # the idle ones are older, and probably no better
            raise
        finally:
            _CALL.reset(previous)
        if response.status < http.HTTPStatus.OK:  # http.client takes a hint for the answer
            response.close()
            raise OSError(f"an answer {response.status} whose end cannot be told")
        return response

    def close(self) -> None:
        """Close idle connections; `send` then raises ClosedPoolError."""
        self._pool.close()

    def load_tls(self) -> ssl.SSLContext:
        """Return the context for a new connection. If its files are broken, the last one stays."""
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
    """Keeps to the call's deadline, which a server that drips bytes would escape otherwise."""

    def __init__(self, raw: io.RawIOBase, sock: socket.socket) -> None:
        self._raw = raw
        self._sock = sock
        self._call = _CALL.get()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        self._sock.settimeout(self._call.left())
        count = self._raw.readinto(buffer)
        self._call.require_open()  # an abort looks like the end of the answer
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
        """Round long ones down to tenths, so that few differ: setting one switches threads."""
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
        self._name = host.strip("[]")  # self.host drops a last dot, which the resolver needs
        self._endpoint = endpoint
        self._epoch = endpoint.epoch
        self._unsent: list[bytes] | None = None

    @property
    def is_connected(self) -> bool:
        if isinstance(self.sock, ssl.SSLSocket) and self.sock.pending():
            return False  # something came after the end of the last answer
        return self._epoch is self._endpoint.epoch and super().is_connected

    def connect(self) -> None:
        # urllib3 gives each address the whole timeout, and the first may be a dead node.
        addresses = socket.getaddrinfo(self._name, self.port, type=socket.SOCK_STREAM)
        self.timeout = min(_CALL.get().left(), CONNECT_SECONDS) / len(addresses)
        self._epoch = self._endpoint.epoch
        super().connect()

    def request(self, *args: Any, **kwargs: Any) -> None:
        if self.is_closed:
            self.connect()
        _CALL.get().begin(self.sock.socket if isinstance(self.sock, SSLTransport) else self.sock)
        pieces = self._unsent = []  # head and body in one write wake the server once
        try:
            super().request(*args, **kwargs)
        finally:
            self._unsent = None
        self.send(b"".join(pieces))

    def send(self, data: Any) -> None:
        if self._unsent is not None:
            self._unsent.append(data)
            return
        for start in range(0, len(data), _TLS_RECORD_BYTES):  # a timeout starts anew with each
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
