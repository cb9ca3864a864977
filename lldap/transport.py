"""How a call gets to lldap and its answer back, in a time that is that of the whole call."""

import gzip
import math
import socket
import ssl
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol
from urllib.parse import urlsplit

from requests import PreparedRequest, Request, Response, Session
from requests.adapters import HTTPAdapter
from urllib3 import HTTPConnectionPool, HTTPResponse, Timeout
from urllib3.connection import HTTPConnection

from lldap.clock import Clock, Deadline
from lldap.errors import AnswerTooLarge, ConnectionFailed, OutcomeUnknown

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer, WriteableBuffer

BeforeSend = Callable[[float], None]
"""Told how many seconds a call may still take, when all that is left to do is to send it."""

COMPRESSED_ABOVE = 2**19
"""Bytes of a body. nginx refuses those of more than 2**20, unless it is told otherwise."""

IDLE_SECONDS = 3.0
"""lldap closes what was idle for 5 s: whether a write that meets that is done, nobody knows."""

ADDRESS_SECONDS = 1.0
"""An address that does not answer holds up the next one for so long."""

_PIECE = 2**16  # bytes of an answer that are read at once


@dataclass(frozen=True, slots=True)
class Answer:
    """A whole HTTP answer, whatever its status. The body may hold a token: it has no repr."""

    status: int
    content_type: str
    body: bytes = field(repr=False)


class Transport(Protocol):
    """One HTTP exchange. Any thread."""

    def send(
        self,
        method: str,
        path: str,
        *,
        headers: Mapping[str, str],
        body: bytes | None,
        timeout: float,
        max_bytes: int,
        before_send: BeforeSend | None = None,
    ) -> Answer:
        """Send once, and never again by itself; follow no redirect.

        `timeout` is the whole call's: seconds until the last byte of the answer. Raises
        ConnectionFailed (surely not sent), OutcomeUnknown (sent, but no whole answer came) or
        AnswerTooLarge (a body of more than `max_bytes`).

        `before_send` is called when the connection stands, right before the body goes out; what it
        raises comes out of here, and lldap never gets the call.
        """


class HttpTransport:
    """A Transport over HTTP/1.1 with kept-alive connections. Any thread.

    `base_url` may have a sub-path. Looks neither at proxies nor at ~/.netrc, sends no cookies.
    `ca_file` (default: what the system trusts) is read again when it changes; one that is gone or
    broken leaves the last good one in use. Names are looked up by the system's resolver, which
    has its own time limit. Raises ValueError for a URL that is none, OSError for a CA file that
    is none.
    """

    def __init__(
        self,
        base_url: str,
        *,
        clock: Clock,
        ca_file: Path | None = None,
        pool_size: int = 20,
    ) -> None:
        self._request = _request(base_url)
        self._clock = clock
        self._ca_file = ca_file
        self._pool_size = pool_size
        self._lock = threading.Lock()  # guards _session and the _stamp of the file it was made with
        self._stamp = _stamp(ca_file)
        self._session = self._new_session()

    def send(
        self,
        method: str,
        path: str,
        *,
        headers: Mapping[str, str],
        body: bytes | None,
        timeout: float,
        max_bytes: int,
        before_send: BeforeSend | None = None,
    ) -> Answer:
        """See Transport."""
        deadline = Deadline(self._clock, timeout)
        request = self._request.copy()
        request.method = method
        request.url = f"{request.url}{path}"
        request.headers.update(headers)
        if body is not None and len(body) > COMPRESSED_ABOVE:
            body = gzip.compress(body, compresslevel=1)
            request.headers["Content-Encoding"] = "gzip"
        if body is not None:
            request.headers["Content-Length"] = str(len(body))
            request.body = _announced(body, before_send, deadline)  # type: ignore[assignment]
        elif before_send is not None:
            before_send(timeout)
        limit: Any = Timeout(timeout)
        session = self._current_session()
        try:
            with session.send(
                request, stream=True, timeout=limit, allow_redirects=False
            ) as response:
                return _whole(response, max_bytes)
        except (OSError, ValueError):  # requests' own are OSErrors
            late = deadline.left() <= 0
        # Out of the handler: the traceback holds the request, with token and password.
        if late:
            raise OutcomeUnknown(f"no whole answer within {timeout:.3g} s")
        raise OutcomeUnknown("the connection broke before the whole answer was there")

    def close(self) -> None:
        """Close the connections that are idle; the others are closed when their call ends."""
        self._session.close()

    def _current_session(self) -> Session:
        if self._ca_file is None:
            return self._session
        stamp = _stamp(self._ca_file)
        with self._lock:
            if stamp != self._stamp:
                self._stamp = stamp
                with suppress(OSError):
                    self._session = self._new_session()
            return self._session

    def _new_session(self) -> Session:
        url = urlsplit(self._request.url or "")
        tls = _tls_context(self._ca_file) if url.scheme == "https" else None
        port = url.port or (443 if tls else 80)
        pool = _Pool(url.hostname or "", port, maxsize=self._pool_size, clock=self._clock, tls=tls)
        session = _Session()
        session.trust_env = False  # neither proxies nor ~/.netrc
        session.mount(f"{url.scheme}://", _Adapter(pool))
        return session


def _announced(body: bytes, before_send: BeforeSend | None, deadline: Deadline) -> Iterator[bytes]:
    """The body, which the connection takes when the head is sent."""
    if before_send is not None:
        before_send(max(deadline.left(), 0.0))
    yield body


def _whole(response: Response, max_bytes: int) -> Answer:
    if response.status_code < 200:  # a hint, such as 103: the answer is yet to come
        raise ConnectionError
    if (response.raw.length_remaining or 0) > max_bytes:
        raise AnswerTooLarge(f"an answer of more than {max_bytes} bytes")
    pieces, size = [], 0
    for piece in response.iter_content(_PIECE):
        pieces.append(piece)
        size += len(piece)
        if size > max_bytes:
            raise AnswerTooLarge(f"an answer of more than {max_bytes} bytes")
    if not size and _broke_off(response):
        raise ConnectionError
    content_type = response.headers.get("Content-Type", "")
    return Answer(response.status_code, content_type, b"".join(pieces))


def _broke_off(response: Response) -> bool:
    """Whether an answer without a body has only half a head, which http.client takes for whole.

    Nobody can tell for HTTP/1.0, whose answers may end with the connection.
    """
    headers = response.headers
    says_its_length = "Content-Length" in headers or "Transfer-Encoding" in headers
    return not says_its_length and response.status_code != 204 and response.raw.version > 10


def _request(base_url: str) -> PreparedRequest:
    """What all requests have in common: to prepare one takes requests long. ValueError."""
    parts = urlsplit(base_url)
    if parts.scheme not in {"http", "https"} or not parts.hostname:
        msg = "the URL of lldap must begin with http:// or https:// and a host"
        raise ValueError(msg)
    if parts.query or parts.fragment or "@" in parts.netloc:
        msg = "the URL of lldap must have no user, no query and no fragment"
        raise ValueError(msg)
    headers = {"Accept-Encoding": "identity", "User-Agent": "lldap-operator"}
    request = Request("POST", base_url, headers).prepare()
    request.url = (request.url or "").rstrip("/")
    request.headers["Host"] = urlsplit(request.url).netloc
    return request


def _stamp(file: Path | None) -> tuple[int, int, int] | None:
    """Changes when the file does; None if there is none."""
    if file is None:
        return None
    try:
        found = file.stat()
    except OSError:
        return None
    return found.st_mtime_ns, found.st_size, found.st_ino


# Connections


class _TimedSocket(socket.socket):
    """A socket whose timeout covers all that follows, not each read and write. One thread.

    With the usual timeout, a server that sends a byte now and then could hold a worker for ever.
    """

    _end = 0.0

    def settimeout(self, seconds: float | None) -> None:
        """Give all that follows so many seconds together."""
        self._end = time.monotonic() + (seconds or 0.0)
        super().settimeout(seconds)

    def recv_into(
        self, buffer: "WriteableBuffer", nbytes: int | None = None, flags: int = 0
    ) -> int:
        """Receive within what is left."""
        self._limit()
        return super().recv_into(buffer, nbytes or 0, flags)

    def send(self, data: "ReadableBuffer", flags: int = 0) -> int:
        """Send within what is left."""
        self._limit()
        return super().send(data, flags)

    def sendall(self, data: "ReadableBuffer", flags: int = 0) -> None:
        """Send all within what is left."""
        self._limit()
        super().sendall(data, flags)

    def _limit(self) -> None:
        left = self._end - time.monotonic()
        if left <= 0:
            raise TimeoutError
        super().settimeout(left)


class _TimedTlsSocket(_TimedSocket, ssl.SSLSocket):
    """The same with TLS."""


class _Connection(HTTPConnection):
    """A connection with or without TLS, for one call at a time."""

    def __init__(
        self, host: str, port: int, *, clock: Clock, tls: ssl.SSLContext | None, **options: object
    ) -> None:
        super().__init__(host, port, **options)  # type: ignore[arg-type]  # as the pool gives them
        self._clock = clock
        self._tls = tls
        self._used = 0.0

    @property
    def is_connected(self) -> bool:
        """Whether it can be used again; the pool closes it if not."""
        if isinstance(self.sock, ssl.SSLSocket) and self.sock.pending():
            return False  # something came after the end of the last answer
        return self._clock.monotonic() - self._used < IDLE_SECONDS and super().is_connected

    def connect(self) -> None:
        """Connect, or raise ConnectionFailed: whatever goes wrong here, nothing was sent."""
        try:
            self.sock = self._connected(Deadline(self._clock, self.timeout or 0.0))
        except (OSError, UnicodeError) as error:
            failure = _reason(error)
        else:
            return
        # Out of the handler: the traceback of the error holds the request.
        raise ConnectionFailed(f"no connection to {self.host}:{self.port}: {failure}")

    def getresponse(self) -> HTTPResponse:  # type: ignore[override]  # as in urllib3
        """Receive the head of the answer."""
        response = super().getresponse()
        # After a refusal for which it did not read the body, lldap 0.6.2 answers nothing more here.
        self._used = self._clock.monotonic() if response.status < 400 else -math.inf
        return response

    def _connected(self, deadline: Deadline) -> socket.socket:
        sock = _connected_to_any(self.host, self.port, deadline)
        try:
            sock.settimeout(deadline.left())
            if self._tls is not None:
                sock = self._tls.wrap_socket(sock, server_hostname=self.host)
                sock.settimeout(deadline.left())
        except BaseException:
            sock.close()
            raise
        return sock


def _connected_to_any(host: str, port: int, deadline: Deadline) -> socket.socket:
    """Connect to the first address that answers: a node may be dead, or IPv6 lead nowhere."""
    failure = OSError("the name has no address")
    addresses = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)
    for number, (family, kind, protocol, _, address) in enumerate(addresses, 1):
        sock = _TimedSocket(family, kind, protocol)
        left = max(deadline.left(), 0.001)
        try:
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            sock.settimeout(left if number == len(addresses) else min(left, ADDRESS_SECONDS))
            sock.connect(address)
        except OSError as error:
            sock.close()
            failure = error
        else:
            return sock
    raise failure


class _Pool(HTTPConnectionPool):
    """The connections to one lldap. Any thread."""

    ConnectionCls = _Connection


class _Adapter(HTTPAdapter):
    """Gives requests the connections of one pool, which know whom to trust."""

    def __init__(self, pool: _Pool) -> None:
        super().__init__()
        self._pool = pool

    def get_connection_with_tls_context(self, *_: object, **__: object) -> _Pool:
        return self._pool

    def cert_verify(self, *_: object) -> None:
        pass

    def close(self) -> None:
        self._pool.close()


class _Session(Session):
    """Looks for no redirect: requests reads the whole page of one, whatever its size."""

    def get_redirect_target(self, _: Response) -> None:
        pass


def _tls_context(ca_file: Path | None) -> ssl.SSLContext:
    """Trust `ca_file`, or what the system trusts. OSError if the file is no CA bundle."""
    context = ssl.create_default_context(cafile=ca_file)
    # Set since Python 3.13: it refuses authorities that people made without a key identifier.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.sslsocket_class = _TimedTlsSocket
    return context


def _reason(error: Exception) -> str:
    """Why no connection came about, without anything of the request."""
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"its certificate is not trusted: {error.verify_message}"
    if isinstance(error, ssl.SSLError):
        return f"TLS failed: {error.reason}"
    if isinstance(error, TimeoutError):
        return "it took too long"
    if isinstance(error, OSError) and error.strerror:
        return error.strerror
    return type(error).__name__
