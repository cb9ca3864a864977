"""Tests that the operator loses no data during outages or when lldap's responses are malformed."""

import pytest

from informers import ConnectionFailed, RawResponse
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import refuse
from tests.support.bed import Bed

STRANGE = {
    "data null": Response.of_json(200, {"data": None}),
    "data null and errors": Response.of_json(200, {"data": None, "errors": [{"message": "oops"}]}),
    "lists null": Response.of_json(200, {"data": {"users": None, "groups": None}}),
    "lists empty": Response.of_json(200, {"data": {"users": [], "groups": []}}),
    "errors empty": Response.of_json(200, {"errors": []}),
    "nothing in it": Response.of_json(200, {}),
    "a list": Response.of_json(200, []),
    "empty": Response(200),
    "half": Response(200, [], b'{"data":{"users":[{"id":"al'),
    "html": Response(200, [("content-type", "text/html")], b"<html>Sign in</html>"),
    "bad gateway": Response(502, [], b"Bad Gateway"),
    "too many": Response(429, [], b"slow down"),
}


class GraphQLAnswers:
    """An lldap hook that returns a fixed response to every GraphQL call while `on` is true."""

    def __init__(self, response):
        self.on = True
        self._response = response

    def __call__(self, call, forward):
        return self._response if self.on and call.path == "/api/graphql" else forward(call)


def everything(bed):
    state = bed.lldap.snapshot()
    return state.users, state.groups


@pytest.mark.parametrize("name", STRANGE)
@pytest.mark.sampled(every=4)
def test_malformed_lldap_response_creates_and_deletes_nothing_and_keeps_users_ready(name):
    bed = Bed()
    bed.user("alice")
    bed.user("carol")
    bed.group("team")
    bed.membership("alice", "team")
    bed.run(20)
    assert bed.ready("LldapMembership", "alice-team") == ("True", "Verified")
    before = everything(bed)
    strange = GraphQLAnswers(STRANGE[name])
    bed.lldap.hooks.append(strange)
    bed.user("bob")
    bed.delete("LldapUser", "carol")
    # 700 seconds include one periodic resync.
    bed.run(700, step=20)
    assert everything(bed) == before
    assert bed.exists("LldapUser", "carol")
    assert bed.ready("LldapUser", "bob")[0] == "False"
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert bed.ready("LldapMembership", "alice-team")[0] == "True"
    strange.on = False
    bed.run(700, step=20)
    assert bed.ready("LldapUser", "bob") == ("True", "Verified")
    assert not bed.exists("LldapUser", "carol")
    assert set(bed.lldap.snapshot().users.rows) == {"admin", "alice", "bob"}


def test_new_user_becomes_ready_within_ten_seconds_after_api_server_outage():
    """The informers' backoff grows during the outage, and the first responses are 429."""
    bed = Bed()
    refused = set()

    def away(call):
        raise ConnectionFailed("Connection refused", sent=False)

    def starting(call):
        if call.path in refused or not call.path.endswith("s"):
            return None
        refused.add(call.path)
        return RawResponse(429, {}, b"")

    bed.api_transport.before = away
    bed.run(110)
    bed.api_transport.before = starting
    # This request stands in for leader election, which calls the API server every two seconds.
    bed.operator._deps.rest.get("/api/v1/namespaces/team-a")
    bed.user("alice")
    bed.until(lambda: bed.ready("LldapUser", "alice")[0] == "True", seconds=10)


def test_deletion_waits_during_lldap_outage_until_policy_is_set_to_retain():
    bed = Bed()
    bed.user("alice")
    bed.run(5)
    bed.lldap.hooks.append(refuse)
    bed.delete("LldapUser", "alice")
    bed.run(300, step=10)
    assert bed.ready("LldapUser", "alice") == ("False", "LldapUnavailable")
    assert ("LldapUser alice", "Warning", "LldapUnavailable") in {e[:3] for e in bed.events.seen}
    bed.user("alice", deletionPolicy="Retain")
    bed.run(2)
    assert not bed.exists("LldapUser", "alice")
    assert "alice" in bed.lldap.snapshot().users.rows


def test_operator_logs_in_to_lldap_once_for_fifty_users():
    bed = Bed()
    for number in range(50):
        bed.user(f"user-{number}")
    bed.run(5)
    assert all(bed.ready("LldapUser", f"user-{n}")[0] == "True" for n in range(50))
    assert bed.operations().count("/auth/simple/login") == 1
