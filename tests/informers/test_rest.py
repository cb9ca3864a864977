"""Tests of RestClient's requests, response handling, metrics and `fence` callback."""

import pytest

from informers import (
    ConnectionFailed,
    DeadlineExceeded,
    PatchType,
    StatusError,
    StatusKind,
    StreamClosed,
    UnexpectedAnswer,
)
from tests.informers.faketransport import Bytes, FakeTransport, client
from tests.support.clock import FakeClock

JSON = {"Accept": "application/json"}
SENT = JSON | {"Content-Type": "application/json"}
APPLIED = JSON | {"Content-Type": "application/apply-patch+yaml"}
PATCHED = JSON | {"Content-Type": "application/json-patch+json"}
APPLY = {"content_type": PatchType.APPLY, "field_manager": "me", "force": True}
FORCED = [("fieldManager", "me"), ("force", "true")]
LIMIT = ("limit", "1")


@pytest.mark.parametrize(
    ("call", "method", "headers", "body", "query"),
    [
        (lambda c: c.get("/x", query=[LIMIT]), "GET", JSON, None, [LIMIT]),
        (lambda c: c.post("/x", {"a": "é"}), "POST", SENT, '{"a":"é"}', []),
        (lambda c: c.put("/x", {}, query=[LIMIT]), "PUT", SENT, "{}", [LIMIT]),
        (lambda c: c.delete("/x"), "DELETE", JSON, None, []),
        (lambda c: c.delete("/x", {}), "DELETE", SENT, "{}", []),
        (lambda c: c.patch("/x", {}, **APPLY), "PATCH", APPLIED, "{}", FORCED),
        (lambda c: c.patch("/x", [], content_type=PatchType.JSON), "PATCH", PATCHED, "[]", []),
    ],
)
def test_rest_client_sends_expected_headers_query_and_body_for_each_method(
    call, method, headers, body, query
):
    transport = FakeTransport(body=b'{"a": 1}')
    assert call(client(transport)) == {"a": 1}
    assert transport.asked == {
        "method": method,
        "path": "/x",
        "query": query,
        "headers": headers,
        "body": body and body.encode(),
        "timeout": 10.0,
    }


@pytest.mark.parametrize("method", ["POST", "PUT", "PATCH", "DELETE"])
def test_fence_callback_receives_timeout_of_each_write_and_can_abort_the_write(method):
    class LostError(Exception):
        pass

    times = []

    def fence(seconds):
        times.append(seconds)
        if len(times) > 2:
            raise LostError

    transport = FakeTransport()
    rest = client(transport).fenced(fence)
    options = {"content_type": PatchType.MERGE} if method == "PATCH" else {}
    call = getattr(rest, method.lower())
    call("/x", {}, **options)
    call("/x", {}, timeout=4.0, **options)
    assert times == [10.0, 4.0]
    transport.asked.clear()
    with pytest.raises(LostError):
        call("/x", {}, **options)
    assert transport.asked == {}
    rest.get("/x")
    assert len(times) == 3


@pytest.mark.parametrize("body", [b"", b"[]", b"null", b"<html>secret</html>", b'{"a":', b"\xff"])
def test_rest_client_raises_when_success_body_is_not_a_json_object(body):
    says = "something in front of the API server" if body.startswith(b"<html") else "success, but"
    with pytest.raises(UnexpectedAnswer, match=f"GET /x: {says}") as caught:
        client(FakeTransport(201, body)).get("/x")
    assert "secret" not in str(caught.value)


class Counts:
    def __init__(self):
        self.told = []

    def request(self, **labels):
        self.told.append(labels)


def test_request_metrics_record_status_code_duration_and_sizes():
    clock, counts = FakeClock(), Counts()
    transport = FakeTransport(404, b"gone")
    rest = client(transport, metrics=counts, host="api:6443", monotonic=clock.monotonic)
    with pytest.raises(StatusError):
        rest.post("/x", {})
    transport.error = ConnectionFailed("no", sent=False)
    with pytest.raises(ConnectionFailed):
        rest.get("/x")
    with pytest.raises(ConnectionFailed):
        rest.stream("/x", read_timeout=1.0)
    base = {"host": "api:6443", "seconds": 0.0}
    assert counts.told == [
        base | {"method": "POST", "code": "404", "request_bytes": 2, "response_bytes": 4},
        base | {"method": "GET", "code": "<error>", "request_bytes": 0, "response_bytes": 0},
        base | {"method": "GET", "code": "<error>", "request_bytes": 0, "response_bytes": 0},
    ]


@pytest.mark.parametrize("error", [DeadlineExceeded("x", sent=True), StreamClosed("x"), None])
def test_rejected_stream_is_closed_and_raises_status_error_even_if_body_is_incomplete(error):
    transport = FakeTransport(429, retry_after="1")
    transport.opened = Bytes([b"half", None] if error is None else [b"half"], error)
    with pytest.raises(StatusError) as caught:
        client(transport).stream("/x", read_timeout=1.0)
    assert caught.value.kind is StatusKind.TOO_MANY_REQUESTS
    assert (caught.value.message, caught.value.retry_after) == ("half", 1.0)
    assert transport.opened.closed


def test_fenced_client_shares_last_response_time_with_original_client():
    transport, stopped = FakeTransport(), []
    first = client(transport, monotonic=lambda: 7.0)
    second = first.fenced(stopped.append)
    transport.error = ConnectionFailed("away", sent=False)
    with pytest.raises(ConnectionFailed):
        first.get("/x")
    assert second.last_answer == float("-inf")
    transport.error = None
    first.post("/x", {})
    assert (second.last_answer, stopped) == (7.0, [])
    second.post("/x", {})
    assert stopped == [10.0]
