"""How a call gets to lldap and its answer back, in a time that is that of the whole call."""

import gzip
import zlib
from collections.abc import Callable, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol
from urllib.parse import urlsplit

from httppool import (
    CallFailedError,
    Pool,
    ReloadingContext,
    Request,
    Response,
    Route,
    TooLargeError,
    deadline,
    tls_context,
)
from lldap.clock import Clock
from lldap.errors import AnswerTooLarge, ConnectionFailed, OutcomeUnknown, Unavailable

BeforeSend = Callable[[float], None]
"""Told how many seconds a call may still take, when all that is left to do is to send it."""

COMPRESSED_ABOVE = 2**19
"""Bytes of a body. nginx refuses those of more than 2**20, unless it is told otherwise."""

IDLE_SECONDS = 1.0
"""lldap closes what was idle for 5 s, and counts the time in which it was too busy to read."""

_BROKEN = "the connection broke before the whole answer was there"
_GZIP_OR_ZLIB = zlib.MAX_WBITS | 32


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

        `before_send` is called when the connection stands, right before the first byte; what it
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
        self._route = _route(base_url, ca_file)
        self._clock = clock
        self._pool = Pool(pool_size, clock.monotonic, IDLE_SECONDS)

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
        left = deadline(timeout, self._clock.monotonic)
        headers = {"User-Agent": "lldap-operator", **headers}
        if body is not None and len(body) > COMPRESSED_ABOVE:
            body = gzip.compress(body, compresslevel=1)
            headers["Content-Encoding"] = "gzip"
        request = Request(method, path, headers.items(), body, left, before_send)
        try:
            with closing(self._pool.send(self._route, request)) as response:
                return _read_answer(response, max_bytes)
        except CallFailedError as error:
            failure = self._failure(error, timeout)
        except TooLargeError:
            failure = AnswerTooLarge(f"an answer of more than {max_bytes} bytes")
        raise failure  # outside of the handler, whose context may quote a header

    def close(self) -> None:
        """Close the connections that are idle; the others are closed when their call ends."""
        self._pool.close()

    def _failure(self, error: CallFailedError, timeout: float) -> Unavailable:
        if not error.sent:
            return ConnectionFailed(f"no connection to {self._route.dialled}: {error}")
        if error.timed_out:
            return OutcomeUnknown(f"no whole answer within {timeout:.3g} s")
        failure = OutcomeUnknown(_BROKEN)
        failure.stale_connection = error.stale
        return failure


def _route(base_url: str, ca_file: Path | None) -> Route:
    parts = urlsplit(base_url)
    if parts.scheme not in {"http", "https"} or not parts.hostname:
        raise ValueError("the URL of lldap must begin with http:// or https:// and a host")
    if parts.query or parts.fragment or "@" in parts.netloc:
        raise ValueError("the URL of lldap must have no user, no query and no fragment")
    tls = ReloadingContext(lambda: tls_context(ca_file), ca_file)
    if parts.scheme == "https":
        tls()  # a wrong file is a mistake at the start
    return Route(base_url.lstrip(), tls=tls)


def _read_answer(response: Response, max_bytes: int) -> Answer:
    if response.status >= 400:
        # After a refusal for which it did not read the body, lldap 0.6.2 answers nothing more.
        response.keep_alive = False
    body = response.read_all(max_bytes)
    if not body and _broke_off(response):
        raise OutcomeUnknown(_BROKEN)
    if body and response.headers.get("Content-Encoding", "").lower() in {"gzip", "deflate"}:
        body = _decompress(body, max_bytes)
    return Answer(response.status, response.headers.get("Content-Type", ""), body)


def _broke_off(response: Response) -> bool:
    """Whether an answer without a body has only half a head, which http.client takes for whole.

    Nobody can tell for HTTP/1.0, whose answers may end with the connection.
    """
    headers = response.headers
    says_its_length = "Content-Length" in headers or "Transfer-Encoding" in headers
    return not says_its_length and response.status != 204 and response.version > 10


def _decompress(body: bytes, max_bytes: int) -> bytes:
    """Some proxies compress although they were asked not to."""
    decompressor = zlib.decompressobj(_GZIP_OR_ZLIB)
    with suppress(zlib.error):
        plain = decompressor.decompress(body, max_bytes + 1)
        if len(plain) > max_bytes:
            raise TooLargeError
        if decompressor.eof:
            return plain
    raise OutcomeUnknown(_BROKEN)
