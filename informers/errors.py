"""The errors of requests to an API server.

    ApiFailure
    ├── ConnectionFailed     no answer or an incomplete one
    ├── DeadlineExceeded     no answer in time
    ├── AnswerTooLarge       more bytes than the transport accepts
    ├── UnexpectedAnswer     a successful status with an invalid body
    ├── StatusError          the server refused; `kind` tells why
    ├── EndOfStream          the server ended the watch
    ├── StreamClosed         the watch was closed on our side
    └── GarbledStream        an invalid line in a watch

The first two have `sent`: if it is False, the server did not get the request.
"""

import datetime
import email.utils
import enum
import re
from collections.abc import Callable, Mapping
from typing import Any, Final

import orjson

from informers.objects import Object

SHOWN_MESSAGE: Final = 300
"""Characters of a server's message that are logged."""


class ApiFailure(Exception):  # noqa: N818 - the root of names such as EndOfStream, which is no error
    """Base class of all errors of this package about a server or the connection to it."""

    intercepted = False
    """Whether something in front of the API server, such as a proxy, has answered instead of it.

    ``str()`` then says so, and says what to do.
    """


class _CallFailure(ApiFailure):
    def __init__(self, message: str, *, sent: bool) -> None:
        super().__init__(message)
        self.sent = sent


class ConnectionFailed(_CallFailure):
    """The connection could not be opened, or it broke."""


class DeadlineExceeded(_CallFailure):
    """The answer or the next part of a stream did not arrive in time."""


class AnswerTooLarge(ApiFailure):
    """The body exceeds the transport's limit. The server may have executed the request."""


class UnexpectedAnswer(ApiFailure):
    """The server answered with success, but not with what was requested."""


class EndOfStream(ApiFailure):
    """The server ended the watch. An incomplete last line is dropped."""


class StreamClosed(ApiFailure):
    """The stream was closed on our side."""


class GarbledStream(ApiFailure):
    """A line of the watch is not an event, or too long."""


class StatusKind(enum.Enum):
    """The meaning of a refusal, decided only by the table below."""

    EXPIRED = "the resourceVersion or continue token is too old"
    RESOURCE_VERSION_TOO_LARGE = "the server has not yet reached the resourceVersion"
    TOO_MANY_REQUESTS = "the server asks for a pause"
    NOT_FOUND = "the server knows the resource and says that the object (or namespace) is not there"
    UNKNOWN_RESOURCE = "nothing is served at this path: no such resource, group or CRD"
    ALREADY_EXISTS = "the name is taken"
    CONFLICT = "somebody else changed the object, or owns the field"
    UNAUTHORIZED = "the credentials are not valid"
    NAMESPACE_TERMINATING = "nothing can be created in a namespace that is being deleted"
    FORBIDDEN = "the account lacks the right, or an admission policy refused"
    INVALID = "the object breaks its schema, or a JSON patch did not apply"
    SCHEMA_MISMATCH = "the CRD on the server lacks a field that was applied; a retry cannot help"
    SERVER_FAULT = "the server failed"
    INTERCEPTED = "a proxy or login portal has refused or redirected the request"
    REFUSED = "refused for another reason; the same request would be refused again"


class StatusError(ApiFailure):
    """An answer other than success. Its body may be a Status, text, HTML or empty.

    `retry_after` is in seconds. `message` comes from the server and may quote the object that was
    sent; in this case ``str()`` only names the fields.
    """

    def __init__(
        self,
        code: int,
        reason: str = "",
        message: str = "",
        *,
        details: Mapping[str, Any] | None = None,
        retry_after: float | None = None,
        body_is_status: bool = False,
    ) -> None:
        super().__init__(code, reason)
        self.code = code
        self.reason = reason
        self.message = message
        self.details: Mapping[str, Any] = details or {}
        self.retry_after = retry_after
        self.body_is_status = body_is_status
        self.request = ""
        """Method and path, for logs; empty for an event of a watch."""

    @property
    def causes(self) -> list[Mapping[str, Any]]:
        """Return `details.causes`, each with the `reason`, `message` and `field` that was sent."""
        causes = self.details.get("causes")
        return [c for c in causes if isinstance(c, dict)] if isinstance(causes, list) else []

    @property
    def kind(self) -> StatusKind:
        """Classify the error by its code, and by the causes and the reason of a Status."""
        if self.intercepted and self.code < 500 and self.code != 429:
            return StatusKind.INTERCEPTED  # It says nothing about permissions or objects.
        if self.code == 500 and _FIELD_UNKNOWN in self.message:
            return StatusKind.SCHEMA_MISMATCH
        causes = (str(cause.get("reason")) for cause in self.causes)
        for reason in (*causes, self.reason, ""):
            if (self.code, reason) in _KINDS:
                return _KINDS[self.code, reason]
        return StatusKind.SERVER_FAULT if 500 <= self.code < 600 else StatusKind.REFUSED

    def __str__(self) -> str:
        said = f"{self.code} {self.reason}".strip()
        if self.intercepted:
            said = describe_interception(f"HTTP {self.code}")
        elif self.code in _QUOTING:
            fields = dict.fromkeys(str(c["field"]) for c in self.causes if c.get("field"))
            said += f" ({', '.join(fields)})" if fields else ""
        elif self.message:
            said += f": {self.message[:SHOWN_MESSAGE]}"
        return f"{self.request}: {said}" if self.request else said


_QUOTING = frozenset({400, 422})
"""Codes whose messages may quote the object that was sent."""


_FIELD_UNKNOWN = "field not declared in schema"
"""In the answer to a server-side apply with a field that the CRD lacks."""

_KINDS = {
    (401, ""): StatusKind.UNAUTHORIZED,
    (403, "NamespaceTerminating"): StatusKind.NAMESPACE_TERMINATING,
    (403, ""): StatusKind.FORBIDDEN,
    (404, "NotFound"): StatusKind.NOT_FOUND,
    (404, ""): StatusKind.UNKNOWN_RESOURCE,
    (409, "AlreadyExists"): StatusKind.ALREADY_EXISTS,
    (409, ""): StatusKind.CONFLICT,
    (410, ""): StatusKind.EXPIRED,
    (422, ""): StatusKind.INVALID,
    (429, ""): StatusKind.TOO_MANY_REQUESTS,
    (504, "ResourceVersionTooLarge"): StatusKind.RESOURCE_VERSION_TOO_LARGE,
}
"""By code and reason; "" stands for any other reason."""


_OF_PROXIES = frozenset({*range(300, 400), 401, 403, 407, 413, 502, 503, 504})
"""The API server sends these codes only with a Status, or with a text in which it names itself."""

_HTML = re.compile(rb"\s*<(?:!doctype|html|head|body)", re.IGNORECASE)


def is_web_page(body: bytes) -> bool:
    """Return whether the body is HTML, which the API server does not send for a resource."""
    return bool(_HTML.match(body))


def describe_interception(response: str) -> str:
    """Say that an intermediary has answered with `response`, and what to do."""
    return (
        "something in front of the API server, such as a proxy or a login portal, has answered "
        f"with {response}. Check that proxy, or bypass it with the kubeconfig's server or NO_PROXY"
    )


def status_error(
    code: int, headers: Mapping[str, str], body: bytes, now: Callable[[], datetime.datetime]
) -> StatusError:
    """Return the StatusError for an answer with any body.

    `now` is the wall clock. It is needed if Retry-After is a date and the answer has no Date.
    """
    status = _status_in(body)
    if status is None:
        error = StatusError(code, "", body[:SHOWN_MESSAGE].decode("utf-8", "replace").strip())
        error.intercepted = is_web_page(body) or (code in _OF_PROXIES and b"apiserver" not in body)
    else:
        error = status_error_of(status)
        error.code = code
    asked = _retry_after(headers, now)
    if asked is not None:
        error.retry_after = asked
    return error


def status_error_of(status: Object) -> StatusError:
    """Return the StatusError for a Status object; the code is 0 if `status` is something else."""
    details = status.get("details")
    details = details if isinstance(details, dict) else {}
    seconds = details.get("retryAfterSeconds")
    return StatusError(
        _number(status.get("code")),
        _text(status.get("reason")),
        _text(status.get("message")),
        details=details,
        retry_after=float(_number(seconds)) if _number(seconds) > 0 else None,
        body_is_status=status.get("kind") == "Status",
    )


def _status_in(body: bytes) -> Object | None:
    try:
        parsed = orjson.loads(body)
    except orjson.JSONDecodeError:
        return None
    return parsed if isinstance(parsed, dict) and parsed.get("kind") == "Status" else None


def _number(value: object) -> int:
    return value if isinstance(value, int) and not isinstance(value, bool) else 0


def _text(value: object) -> str:
    return value if isinstance(value, str) else ""


def _retry_after(headers: Mapping[str, str], now: Callable[[], datetime.datetime]) -> float | None:
    """Return the seconds in Retry-After, a number or an HTTP date (RFC 9110, 10.2.3)."""
    value = (headers.get("Retry-After") or "").strip()
    if value.isascii() and value.isdigit():
        return float(value[:9])
    until = _http_date(value)
    if until is None:
        return None
    # Prefer the server's Date, as its clock may differ from ours.
    since = _http_date(headers.get("Date") or "") or now()
    return max(0.0, (until - since).total_seconds())


def _http_date(text: str) -> datetime.datetime | None:
    try:
        parsed = email.utils.parsedate_to_datetime(text)
    except (ValueError, TypeError, OverflowError):
        return None
    return parsed if parsed.tzinfo else parsed.replace(tzinfo=datetime.UTC)
