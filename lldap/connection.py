"""An adapter for requests with a deadline for the whole call and a check before its first byte."""

import math
import socket
import ssl
from collections.abc import Callable
from contextlib import suppress
from contextvars import ContextVar
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from requests import PreparedRequest, Response
from requests.adapters import HTTPAdapter
from urllib3 import BaseHTTPResponse, HTTPConnectionPool, HTTPResponse
from urllib3.connection import HTTPConnection
from urllib3.util import parse_url

from lldap.clock import Clock, Deadline

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer, WriteableBuffer

IDLE_SECONDS = 1.0
"""lldap closes what was idle for 5 s, and counts the time in which it was too busy to read."""

ADDRESS_SECONDS = 1.0
"""An address that does not answer holds up the next one for so long."""

Reach = Callable[[str, int], tuple[str, int]]
"""Returns the address to connect to for a host and port, such as a tunnel's. Raises OSError."""


def directly(host: str, port: int) -> tuple[str, int]:
    """Reach a server at its own address."""
    return host, port


@dataclass(slots=True)
class Call:
    """Tracks the limits of a call, and how far it got."""

    deadline: Deadline
    before_send: Callable[[float], None] | None
    stopped: Exception | None = None  # what before_send raised; requests would wrap it
    sent: bool = False
    reused: bool = False
    answered: bool = False

    def left(self) -> float:
        """Return the seconds until the deadline. Raises TimeoutError after it."""
        if (left := self.deadline.left()) <= 0:
            raise TimeoutError
        return left


CALL: ContextVar[Call] = ContextVar("call")
"""The call of this thread: requests passes no arguments on to a connection."""


class Adapter(HTTPAdapter):
    """Sends to the server of `url`, within `CALL`. Raises OSError for a CA file that is none."""

    def __init__(
        self, url: str, clock: Clock, ca_file: Path | None, pool_size: int, reach: Reach = directly
    ) -> None:
        super().__init__()
        parts = parse_url(url)
        trust = _Trust(ca_file) if parts.scheme == "https" else None
        host, port = parts.host or "", parts.port or (443 if trust else 80)
        self._origin = "/".join(url.split("/")[:3])
        self.address = f"{host}:{port}"
        self._pool = HTTPConnectionPool(
            host, port, maxsize=pool_size, clock=clock, trust=trust, reach=reach
        )
        self._pool.ConnectionCls = _Connection

    def get_connection_with_tls_context(self, *_: object, **__: object) -> HTTPConnectionPool:
        """Return the only pool."""
        return self._pool

    def request_url(self, request: PreparedRequest, *_: object, **__: object) -> str:
        """Return the path. There is no proxy, so the URL need not be parsed for each call."""
        return (request.url or "").removeprefix(self._origin)

    def build_response(self, req: PreparedRequest, resp: BaseHTTPResponse) -> Response:
        """Wrap the answer without reading its cookies. Its headers are only in `raw`."""
        response = Response()
        response.request, response.status_code, response.raw = req, resp.status, resp
        return response

    def cert_verify(self, *_: object, **__: object) -> None:
        """Do nothing: the connections verify, and not with certifi's CAs."""

    def close(self) -> None:
        """Close idle connections and refuse new calls."""
        self._pool.close()


class _TimedSocket(socket.socket):
    """Keeps to the call's deadline, which a server that drips bytes would escape otherwise."""

    def settimeout(self, value: float | None) -> None:
        """Round long ones down to tenths, so that few differ: setting one switches threads."""
        rounded = int(value * 10) / 10 if value and value > 1 else value
        if rounded != self.gettimeout():
            super().settimeout(rounded)

    def recv_into(
        self, buffer: "WriteableBuffer", nbytes: int | None = None, flags: int = 0
    ) -> int:
        self.settimeout(CALL.get().left())
        return super().recv_into(buffer, nbytes or 0, flags)

    def send(self, data: "ReadableBuffer", flags: int = 0) -> int:
        self.settimeout(CALL.get().left())
        return super().send(data, flags)

    def sendall(self, data: "ReadableBuffer", flags: int = 0) -> None:
        self.settimeout(CALL.get().left())
        super().sendall(data, flags)


class _TimedTlsSocket(_TimedSocket, ssl.SSLSocket):
    pass


class _Trust:
    """Keeps the TLS context for the last good content of a CA file, or for the system's CAs."""

    def __init__(self, ca_file: Path | None) -> None:
        self._file = ca_file
        self._loaded = self._load()

    def context(self) -> ssl.SSLContext:
        with suppress(OSError):
            if self._file and self._file.read_bytes() != self._loaded[0]:
                self._loaded = self._load()
        return self._loaded[1]

    def _load(self) -> tuple[bytes, ssl.SSLContext]:
        content = self._file.read_bytes() if self._file else b""
        context = ssl.create_default_context(cafile=self._file)
        # Python 3.13 sets this flag; it refuses CAs that were made without a key identifier.
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        # As in Python 3.13, the CA may be an intermediate one.
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        context.sslsocket_class = _TimedTlsSocket
        return content, context


class _Connection(HTTPConnection):
    def __init__(
        self, host: str, port: int, *, clock: Clock, trust: _Trust | None, reach: Reach, **_: object
    ) -> None:
        super().__init__(host, port)
        self._name = host  # self.host drops a last dot, which the resolver needs
        self._clock = clock
        self._trust = trust
        self._reach = reach
        self._used = -math.inf
        self._unsent: list[bytes] = []

    @property
    def is_connected(self) -> bool:
        if isinstance(self.sock, ssl.SSLSocket) and self.sock.pending():
            return False  # something came after the end of the last answer
        return self._clock.monotonic() - self._used < IDLE_SECONDS and super().is_connected

    def connect(self) -> None:
        self.sock = _connect_to_any(*self._reach(self._name, self.port))
        if self._trust:
            context = self._trust.context()
            self.sock.settimeout(CALL.get().left())
            self.sock = context.wrap_socket(self.sock, server_hostname=self.host)

    def request(self, *args: Any, **kwargs: Any) -> None:  # noqa: ANN401 - passed on
        call = CALL.get()
        call.reused = not self.is_closed
        if self.is_closed:
            try:
                self.connect()
            except ConnectionError as error:
                raise OSError from error  # after a reset, urllib3 would look for an answer
        seconds = call.left()
        try:
            if call.before_send:
                call.before_send(seconds)
        except Exception as error:
            call.stopped = error
            raise OSError from error
        call.sent = True
        try:
            super().request(*args, **kwargs)
            super().send(b"".join(self._unsent))  # head and body in one write wake lldap once
        finally:
            self._unsent.clear()

    def send(self, data: Any) -> None:  # noqa: ANN401 - as in http.client
        self._unsent.append(data)

    def getresponse(self) -> HTTPResponse:  # type: ignore[override]  # as in urllib3
        response = super().getresponse()
        CALL.get().answered = True
        # After a refusal for which it did not read the body, lldap 0.6.2 answers nothing more.
        self._used = self._clock.monotonic() if response.status < 400 else -math.inf
        return response


def _connect_to_any(host: str, port: int) -> socket.socket:
    """Connect to the first address that answers.

    urllib3 would give a dead node, or IPv6 that leads nowhere, all the time of the call.
    """
    failure = OSError("the name has no address")
    addresses = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
    for number, (family, kind, protocol, _, address) in enumerate(addresses, 1):
        left = CALL.get().left()
        try:
            with socket.socket(family, kind, protocol) as sock:
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                sock.settimeout(left if number == len(addresses) else min(left, ADDRESS_SECONDS))
                sock.connect(address)
                return _TimedSocket(fileno=sock.detach())
        except OSError as error:
            failure = error
    raise failure
