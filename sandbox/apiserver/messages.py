"""Request and response types that the HTTP server and the in-process transport share."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Protocol

import orjson

from sandbox.apiserver.errors import StatusError, quote
from sandbox.apiserver.objects import Object

JSON = "application/json"
PROTOBUF = "application/vnd.kubernetes.protobuf"
TEXT = "text/plain; charset=utf-8"


@dataclass(frozen=True, slots=True)
class Request:
    """An API request. Header names are lower-case."""

    method: str
    path: str
    query: Mapping[str, str] = field(default_factory=dict)
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes = b""

    def flag(self, name: str) -> bool:
        """Return whether the boolean query parameter `name` is true."""
        return self.query.get(name, "").lower() in {"1", "true", "t"}


class Stream(Protocol):
    """A streamed response body, such as the events of a watch."""

    def read(self) -> bytes | None:
        """Return the available bytes, None if there are none yet, or b"" at the end."""
        ...

    def close(self) -> None:
        """End the stream because the client has stopped reading."""
        ...


@dataclass(slots=True)
class Response:
    """An API response, with either a complete `body` or a `stream`.

    `warnings` are sent in the Warning header.
    """

    status: int
    body: bytes = b""
    content_type: str = JSON
    headers: dict[str, str] = field(default_factory=dict)
    warnings: Sequence[str] = ()
    stream: Stream | None = None


def answer(status: int, body: Object, warnings: Sequence[str] = ()) -> Response:
    """Return a response with `body` encoded as JSON."""
    return Response(status, orjson.dumps(body), warnings=warnings)


def failure(error: StatusError, warnings: Sequence[str] = ()) -> Response:
    """Return the Status response for an error, including any warnings."""
    response = answer(error.code, error.status(), warnings)
    if error.retry_after:
        response.headers["Retry-After"] = str(error.retry_after)
    return response


def response_headers(response: Response) -> dict[str, str]:
    """Return the response's HTTP headers, with distinct warnings joined in one Warning header."""
    headers = {"Content-Type": response.content_type, **response.headers}
    if response.warnings:
        told = dict.fromkeys(response.warnings)
        headers["Warning"] = ", ".join(f"299 - {quote(text)}" for text in told)
    return headers
