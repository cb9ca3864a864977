"""One call to lldap and its answer, without HTTP."""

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
    """A body that lldap cannot read."""


class Response(NamedTuple):
    """Status, headers and body."""

    status: int
    headers: Headers = ()
    body: bytes = b""
    seconds_per_byte: float = 0.0

    @classmethod
    def of_json(cls, status: int, value: object) -> "Response":
        """An answer in JSON."""
        return cls(status, [("content-type", "application/json")], orjson.dumps(value))

    @classmethod
    def of_text(cls, status: int, text: str, headers: Headers = TEXT) -> "Response":
        """An answer in words; lldap often leaves the content type out."""
        return cls(status, headers, text.encode())


NOT_FOUND = Response.of_text(404, "No such file or directory (os error 2)")


class Body:
    """The JSON object that came with a request. All of it raises BodyError."""

    def __init__(self, text: bytes) -> None:
        try:
            found = orjson.loads(text)
        except orjson.JSONDecodeError as error:
            raise BodyError(str(error)) from None
        if not isinstance(found, dict):
            raise BodyError("invalid type")
        self.fields: Mapping[str, Any] = found

    def text_of(self, name: str) -> str:
        """A field that must be a string."""
        value = self.fields.get(name)
        if not isinstance(value, str):
            raise BodyError(f"missing field `{name}`")
        return value

    def bytes_of(self, name: str) -> bytes:
        """A field that must be base64."""
        try:
            return base64.b64decode(self.text_of(name), validate=True)
        except binascii.Error as error:
            raise BodyError(str(error)) from None


@dataclass(frozen=True, slots=True)
class Call:
    """One call; `caller` says who makes it, `headers` have their names in lower-case."""

    caller: str
    method: str
    path: str
    headers: Mapping[str, str]
    data: bytes = field(repr=False)

    @property
    def operation(self) -> str:
        """The first field that GraphQL is asked for, or else the path."""
        found = _FIRST_FIELD.search(self.data) if self.path.endswith("/api/graphql") else None
        return found[1].decode() if found else self.path

    def body(self) -> Body:
        """The body; BodyError."""
        content_type = self.headers.get("content-type", "").partition(";")[0]
        if content_type.strip() != "application/json":
            raise BodyError("Content type error")
        return Body(self.data)

    def refresh_token(self) -> str | None:
        """The refresh token; a cookie counts before the header."""
        cookie = SimpleCookie(self.headers.get("cookie", "")).get("refresh_token")
        return unquote(cookie.value) if cookie else self.headers.get("refresh-token")

    def bearer(self) -> str | None:
        """The JWT."""
        scheme, _, token = self.headers.get("authorization", "").partition(" ")
        return (token.strip() if scheme == "Bearer" else "") or None


@dataclass(slots=True)
class Entry:
    """One call in the log; `status` is None while there is no answer."""

    call: Call
    status: int | None = None
