"""Tests for reconciling with unusual metadata, with an outdated CRD, and after losing the Lease."""

import os

import orjson
import pytest

from controller.api import GROUP, LLDAP_USER
from controller.process.election import NotLeader
from informers import RestClient
from lldap import Credentials, Session
from lldap.opaque import ClientV07, ClientV40
from lldap.passwords import OwnCredentials, Passwords
from tests.support.bed import ADMIN_PASSWORD, CALL_SECONDS
from tests.support.edits import status_writes

VERIFIED = ("True", "Verified")
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


# --- odd objects ---------------------------------------------------------------------------------


def test_user_with_long_name_and_unusual_annotations_is_reconciled_and_deleted(bed, directory):
    name = "a" * 63 + "." + ".".join(["b" * 62] * 3)
    assert len(name) == 252
    odd_key = {"example.test/a_b": "x", f"{GROUP}/reconcile-at": "a/b~c"}
    bed.user("alice", object=name, annotations=odd_key)
    bed.settle()
    assert bed.ready("LldapUser", name) == VERIFIED
    obj = bed.get("LldapUser", name)
    assert obj["metadata"]["annotations"] == odd_key
    bed.delete("LldapUser", name)
    bed.settle_deletions()
    assert not directory.has_user("alice")
    assert not bed.exists("LldapUser", name)


def old_crd(bed, *lacking):
    """Remove status fields from the LldapUser CRD, and return a function that restores them."""
    path = f"{CRDS}/{LLDAP_USER.crd_name}"
    new = bed.admin.get(path)
    old = orjson.loads(orjson.dumps(new))
    schema = old["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    for field in lacking:
        del schema["properties"]["status"]["properties"][field]

    def put(spec):
        now = bed.admin.get(path)
        bed.admin.put(path, {**now, "spec": spec})
        bed.clock.advance(5)
        bed.api.step()

    put(old["spec"])
    return lambda: put(new["spec"])


def test_outdated_crd_causes_one_warning_and_no_hot_loop(bed, directory):
    bed.user("first")
    bed.settle()
    upgrade = old_crd(bed, "managed", "origin")
    bed.settle()
    bed.clear_logs()
    bed.user("alice")
    # Stop before the first periodic resync.
    bed.run(500, step=5)
    assert directory.has_user("alice")
    assert bed.mutations() == ["createUser"]
    assert status_writes(bed) == 1
    told = [event for event in bed.events.seen if event[:2] == ("LldapUser alice", "Warning")]
    assert [reason for _, _, reason, _ in told] == ["UnsupportedServer"]
    assert "apply the CRDs of the operator's release" in told[0][3]
    upgrade()
    bed.run(900, step=10)
    assert bed.ready("LldapUser", "alice") == VERIFIED


# --- loss of leadership --------------------------------------------------------------------------


class Fence:
    """A fake leadership check that raises NotLeader once `fallen` is set."""

    fallen = False

    def __call__(self, _seconds):
        if self.fallen:
            raise NotLeader


def start_fenced(bed, fence):
    own = OwnCredentials(lambda: Credentials("admin", ADMIN_PASSWORD))
    session = Session(
        bed.lldap_transport, own, clock=bed.clock, call_seconds=CALL_SECONDS, before_write=fence
    )
    clients = [ClientV07(random=os.urandom, stretch=bed.stretch), ClientV40()]
    bed.start(
        rest=RestClient(bed.api_transport, call_seconds=CALL_SECONDS).fenced(fence),
        session=session,
        passwords=Passwords(session, own, clients),
    )


@pytest.mark.parametrize("last_call", ["createUser", "/auth/opaque/register/finish"])
def test_operator_stops_writing_after_losing_leadership_and_next_leader_resumes(
    bed, directory, last_call
):
    bed.secret("s", b"correct horse battery")
    fence = Fence()
    transport = bed.api_transport
    start_fenced(bed, fence)
    bed.settle()

    def fall(call, forward):
        if call.operation == last_call:
            fence.fallen = True
            # Ignore the requests that the operator made while it was still the leader.
            transport.calls.clear()
        return forward(call)

    bed.lldap.hooks.append(fall)
    bed.user("alice", passwordPolicy="Manage", passwordSecretRef={"name": "s", "key": "password"})
    bed.lldap.log.clear()
    transport.calls.clear()
    bed.run(30)
    assert bed.mutations()[-1] == last_call
    assert [c for c in transport.calls if c.call.path.endswith("/alice/status")] == []
    assert "InternalError" not in bed.events.reasons()
    bed.lldap.hooks.clear()
    bed.start()
    bed.run(10)
    assert bed.ready("LldapUser", "alice") == VERIFIED
    assert bed.login("alice", "correct horse battery") == 200
    assert directory.has_user("alice")
