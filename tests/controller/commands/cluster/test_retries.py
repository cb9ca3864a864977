"""Tests that commands wait and repeat a request when the API server asks for a pause."""

import json
from types import SimpleNamespace

import pytest

from controller.commands.cluster.retries import RetryingTransport
from controller.commands.servers import Servers
from informers import ConnectionFailed
from informers.transport import RawResponse
from sandbox.apiserver.transport import InProcessTransport
from tests.support.commandline import BedServers, run_on
from tests.support.setups import bed_for, with_both_setups

OK = RawResponse(200, {}, b"{}")
THROTTLED = {"kind": "Status", "message": "Too many requests, please try again later."}


def refusal(code, seconds=None, **headers):
    if seconds is not None:
        headers["Retry-After"] = str(seconds)
    return RawResponse(code, headers, json.dumps(THROTTLED).encode())


def send(method, responses):
    """Send one request to a server with these responses, and return its status and the pauses."""
    remaining = iter(responses)
    pauses = []

    def request(*_arguments, **_options):
        response = next(remaining)
        if isinstance(response, Exception):
            raise response
        return response

    clock = SimpleNamespace(wait=lambda _, seconds: pauses.append(seconds))
    transport = RetryingTransport(SimpleNamespace(request=request), clock)
    return transport.request(method, "/api", timeout=8).status, pauses


DATED = refusal(429, "Mon, 05 Jan 2015 10:00:07 GMT")


@pytest.mark.parametrize("method", ["GET", "POST", "PUT", "PATCH", "DELETE"])
@pytest.mark.parametrize(
    ("refusals", "status", "pauses"),
    [
        pytest.param([refusal(429, 2), refusal(429, 3)], 200, [2, 3], id="seconds"),
        pytest.param([DATED], 200, [0], id="a past date"),
        pytest.param([refusal(429)], 200, [1], id="no header"),
        pytest.param([refusal(429, "soon")], 200, [1], id="an invalid header"),
        pytest.param([refusal(429, 0)] * 6, 429, [0] * 5, id="too many refusals"),
        pytest.param([refusal(429, 32)] * 3, 429, [32, 32], id="too long in all"),
        pytest.param([refusal(429, 3600)], 429, [], id="too long at once"),
    ],
)
def test_throttled_request_is_repeated_after_the_requested_pause_within_limits(
    method, refusals, status, pauses
):
    assert send(method, [*refusals, OK]) == (status, pauses)


@pytest.mark.parametrize("code", [500, 503, 504])
def test_server_error_with_retry_after_repeats_a_read_but_no_write(code):
    assert send("GET", [refusal(code, 2), OK]) == (200, [2])
    for method in ("POST", "PUT", "PATCH", "DELETE"):
        assert send(method, [refusal(code, 2), OK]) == (code, [])


@pytest.mark.parametrize("response", [refusal(503), refusal(403, 1), refusal(409, 1)])
def test_other_failures_are_not_repeated(response):
    assert send("GET", [response, OK]) == (response.status, [])


def test_write_whose_response_was_lost_is_not_repeated():
    with pytest.raises(ConnectionFailed):
        send("POST", [ConnectionFailed("reset", sent=True), OK])


class ThrottledServers(BedServers):
    """Gives a command its real client of the API server, on top of the transport `api`."""

    rest = Servers.rest

    def __init__(self, bed, flags, api):
        super().__init__(bed, flags)
        self._api = api


def run_throttled(setup, before, *words):
    bed = bed_for(setup)
    bed.user("alice")
    bed.settle()
    api = InProcessTransport(bed.api, user="admin")
    api.before = lambda _call: before(len(api.calls))
    return bed, api, run_on(bed, *words, new_servers=lambda f: ThrottledServers(bed, f, api))


@with_both_setups
def test_disable_succeeds_although_each_request_is_throttled_once(setup):
    bed, api, ran = run_throttled(
        setup, lambda number: None if number % 2 else refusal(429, 1), "disable", "alice", "--yes"
    )
    assert ran.code == 0, ran.said
    assert bed.get("LldapUser", "alice")["spec"]["disabled"]
    assert [each.status for each in api.calls if each.call.method == "PATCH"] == [429, 200]


@pytest.mark.parametrize("words", [("access",), ("disable", "alice", "--yes")])
def test_command_reports_lasting_throttling_in_whole_sentences(words):
    _, _, ran = run_throttled("defaults", lambda _number: refusal(429, 1), *words)
    assert (ran.code, "429: Too many requests" in ran.err, ".." in ran.err) == (2, True, False)
