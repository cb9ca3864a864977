"""Sends HTTP requests to lldap, with one deadline for connecting, sending and reading."""

import gzip
import io
import ssl
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol
from urllib.parse import urlsplit

from requests import PreparedRequest, Request, Response
from urllib3 import Retry
from urllib3.exceptions import HTTPError, InvalidHeader

from lldap.clock import Clock, Deadline
from lldap.connection import CALL, Adapter, Call, Reach, directly
from lldap.errors import AnswerTooLarge, ConnectionFailed, OutcomeUnknown, Unavailable, time_out

BeforeSend = Callable[[float], None]
"""A callback that runs right before a request is sent, with the seconds left until its deadline."""

# lldap's ports for LDAP and LDAPS, and the standard ports that a Service often maps to them.
_LDAP_PORTS = (":3890", ":6360", ":389", ":636")

COMPRESSED_ABOVE = 2**19
"""A request body of more than this many bytes is compressed with gzip.

By default, an nginx proxy in front of lldap rejects bodies of more than 1 MiB.
"""

_BROKEN = "the connection broke before the whole answer was there"
_PIECE_BYTES = 2**16
# These are OpenSSL's X509_V_ERR_CERT_NOT_YET_VALID and X509_V_ERR_CERT_HAS_EXPIRED.
_OUT_OF_DATE = {9, 10}
# These are OpenSSL's X509_V_ERR_HOSTNAME_MISMATCH and X509_V_ERR_IP_ADDRESS_MISMATCH.
_OTHER_NAME = {62, 64}


@dataclass(frozen=True, slots=True)
class Answer:
    """A complete HTTP response with any status.

    The body is left out of the repr, because it may contain a token.
    """

    status: int
    content_type: str
    body: bytes = field(repr=False)
    retry_after: float = 0.0
    """The seconds that the Retry-After header asks for, or 0 without a valid header."""


class Transport(Protocol):
    """Sends one HTTP request and reads its response. Implementations must be thread-safe."""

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
        """Send the request once, without retrying and without following redirects.

        `timeout` is the number of seconds for the whole call, up to the last byte of the response.
        `before_send` is called once the connection is established, right before the first byte is
        sent. If it raises, its exception propagates and the request is not sent.

        Raises ConnectionFailed if the request was certainly not sent, OutcomeUnknown if it may have
        been sent but no complete response arrived, and AnswerTooLarge if the response's body
        exceeds `max_bytes`.
        """


class HttpTransport:
    """Sends requests over HTTP/1.1 with keep-alive connections. It is thread-safe.

    `base_url` may include a path prefix. Proxy variables and ~/.netrc are ignored, and no cookies
    are stored. Host names are resolved by the system's resolver, which has its own timeout.

    Without `ca_file`, the system's CAs are trusted. A changed file is reloaded for the next new
    connection. If it disappears or becomes invalid, the content that was last loaded stays in use.

    `reach` can redirect connections, for example through a tunnel. The certificate is still
    verified for the host in `base_url`.

    The constructor raises ValueError for an invalid URL. With HTTPS, it raises OSError for an
    unusable CA file.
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
        # Remove a trailing dot from the Host header. It matters only for DNS, and virtual hosts are
        # configured without it.
        host = urlsplit(self._url).netloc.replace(".:", ":").rstrip(".")
        self._headers = {"Host": host, "User-Agent": "lldap-operator"}
        self._clock = clock
        # Use the adapter directly. A `requests.Session` would add cookies, redirects and settings
        # from the environment, none of which are wanted here.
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
        """Send the request once, and read the whole response within `timeout` seconds."""
        call = Call(Deadline(self._clock, timeout), before_send)
        previous = CALL.set(call)
        try:
            request = self._prepare(method, path, headers, body)
            with self._adapter.send(request, stream=True, timeout=call.left()) as response:
                return _read_response(response, max_bytes)
        # The exceptions of the requests library are subclasses of OSError.
        except (OSError, ValueError, HTTPError) as error:
            failure = call.stopped or self._failure(call, _cause(error), timeout)
        finally:
            CALL.reset(previous)
        # Raise outside the `except` block, so that the original exception is not chained. Its
        # message may quote a header that contains the token.
        raise failure

    def close(self) -> None:
        """Close the idle connections. A connection that is in use is closed when its call ends."""
        self._adapter.close()

    def _prepare(
        self, method: str, path: str, headers: Mapping[str, str], body: bytes | None
    ) -> PreparedRequest:
        request = PreparedRequest()
        request.method = method
        request.url = self._url + path
        request.prepare_headers({**self._headers, **headers})
        if body is not None and len(body) > COMPRESSED_ABOVE:
            body = gzip.compress(body, compresslevel=1)
            request.headers["Content-Encoding"] = "gzip"
        if body:
            request.headers["Content-Length"] = str(len(body))
        # Replace an empty body with None. Otherwise, the requests library uses chunked encoding.
        request.body = body or None
        return request

    def _failure(self, call: Call, cause: BaseException, timeout: float) -> Unavailable:
        if not call.sent:
            is_late = isinstance(cause, TimeoutError)
            why = f"timed out after {timeout:.3g} s" if is_late else _describe(cause)
            return ConnectionFailed(f"no connection to {self._adapter.address}: {why}")
        address = self._adapter.address
        if not (call.reused or call.answered) and address.endswith(_LDAP_PORTS):
            failure = OutcomeUnknown(f"no HTTP answer from {address}, which is a port for LDAP")
            failure.is_ldap_port = True
            return failure
        if isinstance(cause, TimeoutError):
            return time_out(timeout)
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
    # The error from the requests library is also an OSError, which HttpTransport's constructor
    # reserves for a problem with the CA file. Raise a plain ValueError instead.
    except ValueError:
        raise ValueError("the URL of lldap must have a valid host and port") from None


def _read_response(response: Response, max_bytes: int) -> Answer:
    # http.client skips 100 Continue, but mistakes any other informational response, such as 103
    # Early Hints, for the final one.
    if response.status_code < 200:
        raise OutcomeUnknown(_BROKEN)
    # BytesIO saves memory here, because `getvalue` returns its buffer without copying it.
    body = io.BytesIO()
    pieces = response.iter_content(_PIECE_BYTES)
    while body.tell() + (response.raw.length_remaining or 0) <= max_bytes:
        if body.write(next(pieces, b"")):
            continue
        if not body.tell() and _broke_off(response):
            raise OutcomeUnknown(_BROKEN)
        content_type = response.raw.headers.get("Content-Type", "")
        retry_after = parse_retry_after(response.raw.headers.get("Retry-After"))
        return Answer(response.status_code, content_type, body.getvalue(), retry_after)
    raise AnswerTooLarge(f"lldap's response exceeds the limit of {max_bytes} bytes")


def parse_retry_after(header: str | None) -> float:
    """Return the seconds in a Retry-After header, which may be a date, or 0 if it is not valid."""
    try:
        return float(Retry().parse_retry_after(header)) if header else 0.0
    except (InvalidHeader, ValueError, OverflowError):
        return 0.0


def _broke_off(response: Response) -> bool:
    """Return whether a response without a body seems to have been cut off within its headers.

    http.client accepts such a response, so it is recognized by the missing Content-Length and
    Transfer-Encoding. That does not work for HTTP/1.0 or the status 204, where a complete response
    often lacks both.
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
    """Describe why the connection failed, without quoting the request."""
    if isinstance(error, ssl.SSLCertVerificationError):
        wrong = "is not signed by the CA that is trusted here"
        if error.verify_code in _OUT_OF_DATE:
            wrong = "is out of date"
        elif error.verify_code in _OTHER_NAME:
            wrong = "is for another name"
        return f"its certificate {wrong} ({error.verify_message})"
    if isinstance(error, ssl.SSLError):
        return f"TLS failed: {error.reason or error.strerror}"
    return getattr(error, "strerror", None) or type(error).__name__
