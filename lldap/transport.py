"""How a call gets to lldap and its answer back, in a time that is that of the whole call."""

import gzip
import io
import ssl
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol
from urllib.parse import urlsplit

from requests import PreparedRequest, Request, Response
from urllib3.exceptions import HTTPError

from lldap.clock import Clock, Deadline
from lldap.connection import CALL, Adapter, Call, Reach, directly
from lldap.errors import AnswerTooLarge, ConnectionFailed, OutcomeUnknown, Unavailable

BeforeSend = Callable[[float], None]
"""Told how many seconds a call may still take, when all that is left to do is to send it."""

COMPRESSED_ABOVE = 2**19
"""Bytes of a body. nginx refuses those of more than 2**20, unless it is told otherwise."""

_BROKEN = "the connection broke before the whole answer was there"
_PIECE_BYTES = 2**16
_OUT_OF_DATE = {9, 10}  # X509_V_ERR_CERT_NOT_YET_VALID, X509_V_ERR_CERT_HAS_EXPIRED
_OTHER_NAME = {62, 64}  # X509_V_ERR_HOSTNAME_MISMATCH, X509_V_ERR_IP_ADDRESS_MISMATCH


@dataclass(frozen=True, slots=True)
class Answer:
    """Holds a whole HTTP answer, whatever its status. The body may hold a token: it has no repr."""

    status: int
    content_type: str
    body: bytes = field(repr=False)


class Transport(Protocol):
    """Sends one HTTP request and reads its answer. It must be thread-safe."""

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
    """Sends over HTTP/1.1 with kept-alive connections. It is thread-safe.

    `base_url` may have a sub-path. Looks neither at proxies nor at ~/.netrc, sends no cookies.
    `ca_file` (default: what the system trusts) is read again when it changes; one that is gone or
    broken leaves the last good one in use. Names are looked up by the system's resolver, which
    has its own time limit. Raises ValueError for a URL that is none, OSError for a CA file that
    is none. `reach` may lead through a tunnel; the certificate is still checked for the URL's host.
    """

    def __init__(
        self,
        base_url: str,
        *,
        clock: Clock,
        ca_file: Path | None = None,
        pool_size: int = 20,
        reach: Reach = directly,
    ) -> None:
        self._url = _prepare_url(base_url)
        # A last dot is for the resolver: virtual hosts are named without it.
        host = urlsplit(self._url).netloc.replace(".:", ":").rstrip(".")
        self._headers = {"Host": host, "User-Agent": "lldap-operator"}
        self._clock = clock
        # No Session: it adds only cookies, redirects and the environment's settings.
        self._adapter = Adapter(self._url, clock, ca_file, pool_size, reach)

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
        """Send once, and read the whole answer within `timeout` seconds."""
        call = Call(Deadline(self._clock, timeout), before_send)
        previous = CALL.set(call)
        try:
            request = self._prepare(method, path, headers, body)
            with self._adapter.send(request, stream=True, timeout=call.left()) as response:
                return _read_answer(response, max_bytes)
        except (OSError, ValueError, HTTPError) as error:  # those of requests are OSErrors
            failure = call.stopped or self._failure(call, _cause(error), timeout)
        finally:
            CALL.reset(previous)
        raise failure  # outside of the handler, whose context may quote a header

    def close(self) -> None:
        """Close the connections that are idle; the others are closed when their call ends."""
        self._adapter.close()

    def _prepare(
        self, method: str, path: str, headers: Mapping[str, str], body: bytes | None
    ) -> PreparedRequest:
        request = PreparedRequest()
        request.method, request.url = method, self._url + path
        request.prepare_headers({**self._headers, **headers})
        if body is not None and len(body) > COMPRESSED_ABOVE:
            body = gzip.compress(body, compresslevel=1)
            request.headers["Content-Encoding"] = "gzip"
        if body:
            request.headers["Content-Length"] = str(len(body))
        request.body = body or None  # requests would send an empty one in chunks
        return request

    def _failure(self, call: Call, cause: BaseException, timeout: float) -> Unavailable:
        if not call.sent:
            return ConnectionFailed(f"no connection to {self._adapter.address}: {_describe(cause)}")
        if isinstance(cause, TimeoutError):
            return OutcomeUnknown(f"no whole answer within {timeout:.3g} s")
        failure = OutcomeUnknown(_BROKEN)
        ended = isinstance(cause, ConnectionError | ssl.SSLEOFError)
        failure.stale_connection = ended and call.reused and not call.answered
        return failure


def _prepare_url(base_url: str) -> str:
    parts = urlsplit(base_url)
    if parts.scheme not in {"http", "https"} or not parts.hostname:
        raise ValueError("the URL of lldap must begin with http:// or https:// and a host")
    if parts.query or parts.fragment or "@" in parts.netloc:
        raise ValueError("the URL of lldap must have no user, no query and no fragment")
    try:
        return (Request("POST", base_url).prepare().url or "").rstrip("/")
    except ValueError:  # it is an OSError too, which here means the CA file
        raise ValueError("the URL of lldap must have a valid host and port") from None


def _read_answer(response: Response, max_bytes: int) -> Answer:
    if response.status_code < 200:  # http.client takes a hint, such as 103, for the answer
        raise OutcomeUnknown(_BROKEN)
    body = io.BytesIO()  # gives its buffer away without a copy
    pieces = response.iter_content(_PIECE_BYTES)
    while body.tell() + (response.raw.length_remaining or 0) <= max_bytes:
        if body.write(next(pieces, b"")):
            continue
        if not body.tell() and _broke_off(response):
            raise OutcomeUnknown(_BROKEN)
        content_type = response.raw.headers.get("Content-Type", "")
        return Answer(response.status_code, content_type, body.getvalue())
    raise AnswerTooLarge(f"an answer of more than {max_bytes} bytes")


def _broke_off(response: Response) -> bool:
    """Tell whether an answer without a body has only half a head, which http.client accepts.

    Nobody can tell for HTTP/1.0, whose answers may end with the connection.
    """
    headers = response.raw.headers
    says_its_length = "Content-Length" in headers or "Transfer-Encoding" in headers
    return not says_its_length and response.status_code != 204 and response.raw.version > 10


def _cause(error: BaseException) -> BaseException:
    """Return the error that requests and urllib3 have wrapped."""
    for inner in (error.__cause__, *error.args):
        if isinstance(inner, BaseException):
            return _cause(inner)
    return error


def _describe(error: BaseException) -> str:
    """Say why no connection came about, without quoting the request."""
    if isinstance(error, ssl.SSLCertVerificationError):
        wrong = "is not signed by the CA that is trusted here"
        if error.verify_code in _OUT_OF_DATE:
            wrong = "is out of date"
        elif error.verify_code in _OTHER_NAME:
            wrong = "is for another name"
        return f"its certificate {wrong} ({error.verify_message})"
    if isinstance(error, ssl.SSLError):
        return f"TLS failed: {error.reason or error.strerror}"
    if isinstance(error, TimeoutError):
        return "it took too long"
    return getattr(error, "strerror", None) or type(error).__name__
