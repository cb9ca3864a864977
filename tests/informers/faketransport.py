"""A fake transport and a fake byte stream, for testing RestClient without sockets."""

import orjson
import pytest
from urllib3 import HTTPHeaderDict

from informers import (
    RawResponse,
    RestClient,
    StatusError,
)
from informers.transport import NO_HEADERS


class Bytes:
    """A fake stream that returns `pieces` in order, and then ends or raises `error`."""

    def __init__(self, pieces, error=None):
        self.status = 200
        self.headers = {}
        self.pieces = iter(pieces)
        self.error = error
        self.closed = False

    def read(self):
        for piece in self.pieces:
            return piece
        if self.error:
            raise self.error
        return b""

    def close(self):
        self.closed = True


def line(kind, obj):
    return orjson.dumps({"type": kind, "object": obj}) + b"\n"


class FakeTransport:
    """A transport that returns a fixed response and stores the last request in `asked`."""

    def __init__(self, status=200, body=b"{}", **headers):
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        self.answer = RawResponse(status, HTTPHeaderDict(named), body)
        self.error = None
        self.asked = {}
        self.opened = Bytes([body])

    def request(
        self,
        method,
        path,
        *,
        query=(),
        headers=NO_HEADERS,
        body=None,
        timeout,
        before_send=None,
    ):
        if before_send is not None:
            before_send(timeout)
        self.asked = {
            "method": method,
            "path": path,
            "query": list(query),
            "headers": dict(headers),
            "body": body,
            "timeout": timeout,
        }
        if self.error:
            raise self.error
        return self.answer

    def stream(
        self,
        path,
        *,
        query=(),
        headers=NO_HEADERS,
        timeout,
        read_timeout,
    ):
        self.request("GET", path, query=query, headers=headers, timeout=timeout)
        self.asked["read_timeout"] = read_timeout
        self.opened.status = self.answer.status
        self.opened.headers = self.answer.headers
        return self.opened


def client(transport, **options):
    return RestClient(transport, call_seconds=10.0, **options)


def refusal(transport):
    with pytest.raises(StatusError) as caught:
        client(transport).get("/x")
    return caught.value
