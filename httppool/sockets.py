"""Sockets with a deadline, with and without TLS."""

import contextlib
import os
import selectors
import socket
import ssl
import threading
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Final, cast

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer, WriteableBuffer

TimeLeft = Callable[[], float]
"""Seconds left for a call. Raises TimeoutError at the deadline."""

NEXT_ADDRESS_SECONDS: Final = 0.25
"""After so long the next address is tried too (RFC 8305)."""

# Keep-alive finds a dead peer after a minute. macOS has TCP_KEEPALIVE for TCP_KEEPIDLE.
_TCP_OPTIONS: Final = {
    "TCP_NODELAY": 1,
    "TCP_KEEPIDLE": 30,
    "TCP_KEEPALIVE": 30,
    "TCP_KEEPINTVL": 10,
    "TCP_KEEPCNT": 3,
}


def deadline(seconds: float, monotonic: Callable[[], float]) -> TimeLeft:
    """A deadline in so many seconds from now."""
    ends = monotonic() + seconds

    def left() -> float:
        left = ends - monotonic()
        if left <= 0:
            raise TimeoutError
        return left

    return left


class TimedSocket(socket.socket):
    """A socket that waits no longer than `left` says.

    With the usual timeout, a server that sends a byte now and then could hold a call for ever.
    """

    left: TimeLeft

    def recv_into(
        self, buffer: "WriteableBuffer", nbytes: int | None = None, flags: int = 0
    ) -> int:
        """Receive within what is left."""
        self.settimeout(self.left())
        return super().recv_into(buffer, nbytes or 0, flags)

    def send(self, data: "ReadableBuffer", flags: int = 0) -> int:
        """Send within what is left."""
        self.settimeout(self.left())
        return super().send(data, flags)

    def sendall(self, data: "ReadableBuffer", flags: int = 0) -> None:
        """Send all within what is left. TLS in a proxy's TLS also comes here before each read."""
        self.settimeout(self.left())
        super().sendall(data, flags)


class _TimedTLSSocket(TimedSocket, ssl.SSLSocket):
    pass


def dial(host: str, port: int, left: TimeLeft) -> TimedSocket:
    """Connect to the first address that answers: a node may be dead, or IPv6 lead nowhere."""
    failure = OSError("the name has no address")
    addresses = list(socket.getaddrinfo(host, port, type=socket.SOCK_STREAM))
    with contextlib.ExitStack() as attempts, selectors.DefaultSelector() as waiting:
        while addresses or waiting.get_map():
            if addresses:
                family, kind, protocol, _, address = addresses.pop(0)
                try:
                    sock = attempts.enter_context(socket.socket(family, kind, protocol))
                    sock.settimeout(0)
                    with contextlib.suppress(BlockingIOError):
                        sock.connect(address)
                except OSError as error:
                    failure = error
                    continue
                waiting.register(sock, selectors.EVENT_WRITE, sock)
            seconds = min(left(), NEXT_ADDRESS_SECONDS) if addresses else left()
            for key, _ in waiting.select(seconds):
                waiting.unregister(key.data)
                code = key.data.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
                if not code:
                    return _timed(key.data, left)
                failure = OSError(code, os.strerror(code))
    raise failure


def _timed(plain: socket.socket, left: TimeLeft) -> TimedSocket:
    plain.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for name, value in _TCP_OPTIONS.items():
        if hasattr(socket, name):
            plain.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)
    sock = TimedSocket(fileno=plain.detach())
    sock.left = left
    return sock


def start_tls(sock: TimedSocket, context: ssl.SSLContext, name: str) -> TimedSocket:
    """The socket that replaces `sock`, after the handshake."""
    context.sslsocket_class = _TimedTLSSocket
    sock.settimeout(sock.left())
    secured = cast("TimedSocket", context.wrap_socket(sock, server_hostname=name))
    secured.left = sock.left
    return secured


def tls_context(
    ca_file: str | Path | None = None, ca_data: str | None = None, *, verify: bool = True
) -> ssl.SSLContext:
    """Trust that CA, or what the system trusts. OSError if it is no CA bundle."""
    context = ssl.create_default_context(cafile=ca_file, cadata=ca_data)
    # Python 3.13 sets this flag; it refuses authorities that were made without a key identifier.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    if not verify:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    return context


class ReloadingContext:
    """Gives a TLS context that is loaded again when one of its files changes. Thread-safe.

    Files that are gone or broken leave the last good context in use.
    """

    def __init__(self, load: Callable[[], ssl.SSLContext], *files: str | Path | None) -> None:
        self._load = load
        self._files = [Path(file) for file in files if file]
        self._lock = threading.Lock()  # guards the two below
        self._context: ssl.SSLContext | None = None
        self._stamps: object = None

    def __call__(self) -> ssl.SSLContext:
        """The context. OSError if there never was a good one."""
        with self._lock:
            try:
                found = map(Path.stat, self._files)
                stamps = [(each.st_mtime_ns, each.st_size, each.st_ino) for each in found]
                if self._context is None or stamps != self._stamps:
                    self._context, self._stamps = self._load(), stamps
            except OSError:
                if self._context is None:
                    raise
            return self._context
