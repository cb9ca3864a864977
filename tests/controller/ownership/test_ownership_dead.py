"""Tests how the operator decides that the object named in an owner attribute is gone."""

import pytest
from urllib3 import HTTPHeaderDict

from controller.api import INSTANCE_LABEL, LLDAP_USER, UNTOUCHED
from controller.configuration.values import Adoption
from controller.ownership.ownerattribute import OwnerAttribute, parse
from informers import DeadlineExceeded
from informers.transport import RawResponse
from sandbox.lldap.faults import refuse
from tests.support.bed import CLUSTER, Bed
from tests.support.directory import Directory, owner_attr

ALICE = "/namespaces/team-a/lldapusers/"


def uid(bed, kind, name, namespace="team-a"):
    return str(bed.get(kind, name, namespace)["metadata"]["uid"])


@pytest.mark.parametrize("adoption", Adoption)
@pytest.mark.parametrize("origin", ["created", "adopted"])
def test_recreated_objects_reclaim_entries_and_keep_origin_under_any_adoption_setting(
    adoption, origin
):
    bed = Bed(adoption=adoption)
    directory = Directory(bed)
    directory.make_user("alice", owner_attr=owner_attr("old-uid", "alice", origin=origin))
    directory.make_group("devs", "alice", owner_attr=owner_attr("old-uid-2", "devs", origin=origin))
    bed.user("alice")
    bed.group("devs")
    bed.settle()
    alice, devs = uid(bed, "LldapUser", "alice"), uid(bed, "LldapGroup", "devs")
    assert directory.owner_attr("alice") == owner_attr(alice, "alice", origin=origin)
    assert directory.group_owner_attr("devs") == owner_attr(devs, "devs", origin=origin)
    assert bed.events.reasons().count("TakenBack") == 2
    assert directory.members("devs") == {"alice"}


def test_owner_missing_from_informer_cache_is_alive_if_api_server_still_has_it(bed):
    bed.settle()
    # The operator does not run after this, so its informer cache does not contain the LldapUser.
    bed.user("alice")
    found = parse(owner_attr(uid(bed, "LldapUser", "alice"), "alice"))
    assert isinstance(found, OwnerAttribute)
    ownership = bed.operator.ownership
    assert ownership.seems_dead(LLDAP_USER, found)
    assert not ownership.dead(LLDAP_USER, found)
    bed.delete("LldapUser", "alice")
    assert ownership.dead(LLDAP_USER, found)


def broken(answer, bed):
    """Make each GET of an LldapUser in team-a return `answer`, or raise it if it is an error."""

    def before(call):
        if call.method != "GET" or ALICE not in call.path:
            return None
        if isinstance(answer, Exception):
            raise answer
        return answer

    bed.api_transport.before = before


def status_answer(code, body=b"{}"):
    return RawResponse(code, HTTPHeaderDict(), body)


UNCLEAR = {
    "forbidden": status_answer(403),
    "unavailable": status_answer(503),
    "something else in between": status_answer(404, b"<html>not here</html>"),
    "no answer": DeadlineExceeded("no answer in time", sent=True),
}


@pytest.mark.parametrize("what", UNCLEAR)
def test_account_is_not_reclaimed_while_lookup_of_its_owner_fails(bed, directory, what):
    directory.make_user("alice", owner_attr=owner_attr("old-uid", "alice"))
    before = directory.dump()
    broken(UNCLEAR[what], bed)
    bed.user("alice")
    bed.run(30)
    status, reason = bed.ready("LldapUser", "alice")
    assert (status, reason in {"Forbidden", "KubernetesUnavailable"}) == ("False", True)
    assert directory.dump()["user alice"] == before["user alice"]
    broken(status_answer(200), bed)
    bed.start()
    bed.run(400)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def test_account_with_owner_in_unwatched_namespace_is_not_adopted():
    bed = Bed(namespaces=frozenset({"team-a", "lldap-system"}))
    directory = Directory(bed)
    directory.make_user("alice", owner_attr=owner_attr("old-uid", "alice", "team-b"))
    bed.user("alice", "team-a")
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "Conflict")
    assert directory.owner_attr("alice") == owner_attr("old-uid", "alice", "team-b")


def test_account_is_adoptable_after_owner_moved_to_another_instance_during_outage(bed, directory):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    bed.user("alice", "team-a")
    bed.settle()
    bed.lldap.hooks[:] = [refuse]
    bed.user("alice", "team-a", labels={INSTANCE_LABEL: "other"})
    bed.settle()
    bed.lldap.hooks.clear()
    assert bed.get("LldapUser", "alice")["status"] == UNTOUCHED
    assert directory.owner_attr("alice") is not None
    bed.user("alice", "team-b")
    bed.run(30)
    assert bed.ready("LldapUser", "alice", "team-b") == ("True", "Verified")
    assert directory.owner_attr("alice") == owner_attr(
        uid(bed, "LldapUser", "alice", "team-b"), "alice", "team-b", origin="adopted"
    )


@pytest.mark.parametrize("named", [True, False])
def test_account_of_other_cluster_is_reclaimed_only_if_listed_in_dead_clusters(named):
    bed = Bed(dead_clusters=frozenset({"old-cluster"} if named else ()))
    directory = Directory(bed)
    directory.make_user("alice", owner_attr=owner_attr("old-uid", "alice", cluster="old-cluster"))
    bed.user("alice")
    bed.settle()
    assert bed.ready("LldapUser", "alice")[0] == str(named)
    text = directory.owner_attr("alice")
    assert text == (
        owner_attr(uid(bed, "LldapUser", "alice"), "alice")
        if named
        else owner_attr("old-uid", "alice", cluster="old-cluster")
    )


def test_own_cluster_id_in_dead_clusters_does_not_displace_existing_owner():
    bed = Bed(dead_clusters=frozenset({CLUSTER}))
    bed.user("alice", "team-a")
    bed.settle()
    bed.user("alice", "team-b")
    bed.settle()
    assert bed.ready("LldapUser", "alice", "team-a") == ("True", "Verified")
    assert bed.ready("LldapUser", "alice", "team-b") == ("False", "Conflict")
