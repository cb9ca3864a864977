"""The request and response types of the simulated lldap, independent of any HTTP library."""

import base64
import binascii
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from http.cookies import SimpleCookie
from typing import Any, NamedTuple
from urllib.parse import unquote

import orjson

Headers = Sequence[tuple[str, str]]
TEXT: Headers = [("content-type", "text/plain; charset=utf-8")]
_FIRST_FIELD = re.compile(rb"""["']query["']\s*:\s*"[^{]*\{(?:\s|\\n)*(?:\w+\s*:\s*)?(\w+)""")


class BodyError(Exception):
    """The request body is malformed. The server responds with status 400."""


class Response(NamedTuple):
    """An HTTP response of the simulated lldap."""

    status: int
    headers: Headers = ()
    body: bytes = b""

    @classmethod
    def of_json(cls, status: int, value: object) -> "Response":
        """Return a response whose body is `value` encoded as JSON."""
        return cls(status, [("content-type", "application/json")], orjson.dumps(value))

    @classmethod
    def of_text(cls, status: int, text: str, headers: Headers = TEXT) -> "Response":
        """Return a plain-text response.

        Pass empty `headers` to imitate the lldap errors that have no Content-Type header.
        """
        return cls(status, headers, text.encode())


NOT_FOUND = Response.of_text(404, "No such file or directory (os error 2)")


class Body:
    """The JSON object in a request body. All methods raise BodyError for malformed input."""

    def __init__(self, text: bytes) -> None:
        try:
            found = orjson.loads(text)
        except orjson.JSONDecodeError as error:
            raise BodyError(str(error)) from None
        if not isinstance(found, dict):
            raise BodyError("invalid type")
        self.fields: Mapping[str, Any] = found

    def text_of(self, name: str) -> str:
        """Return the string field `name`. Raises BodyError if it is missing or not a string."""
        value = self.fields.get(name)
        if not isinstance(value, str):
            raise BodyError(f"missing field `{name}`")
        return value

    def bytes_of(self, name: str) -> bytes:
        """Return the decoded base64 field `name`. Raises BodyError if it is missing or invalid."""
        try:
            return base64.b64decode(self.text_of(name), validate=True)
        except binascii.Error as error:
            raise BodyError(str(error)) from None


@dataclass(frozen=True, slots=True)
class Call:
    """One HTTP request to the simulated lldap.

    `caller` names the client in the request log. The keys of `headers` are in lower case.
    """

    caller: str
    method: str
    path: str
    headers: Mapping[str, str]
    data: bytes = field(repr=False)

    @property
    def operation(self) -> str:
        """The first field of a GraphQL request, such as `createUser`, or otherwise the URL path."""
        found = _FIRST_FIELD.search(self.data) if self.path.endswith("/api/graphql") else None
        return found[1].decode() if found else self.path

    def body(self) -> Body:
        """Parse the request body as a JSON object. Raises BodyError if it is not one."""
        content_type = self.headers.get("content-type", "").partition(";")[0]
        if content_type.strip() != "application/json":
            raise BodyError("Content type error")
        return Body(self.data)

    def refresh_token(self) -> str | None:
        """Return the refresh token from the cookie, otherwise from the header, otherwise None."""
        cookie = SimpleCookie(self.headers.get("cookie", "")).get("refresh_token")
        return unquote(cookie.value) if cookie else self.headers.get("refresh-token")

    def bearer(self) -> str | None:
        """Return the bearer token from the Authorization header, or None if there is none."""
        scheme, _, token = self.headers.get("authorization", "").partition(" ")
        return (token.strip() if scheme == "Bearer" else "") or None


@dataclass(slots=True)
class Entry:
    """One request in the server's log. `status` is None if no response has been returned."""

    call: Call
    status: int | None = None
