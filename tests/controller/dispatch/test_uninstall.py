"""Tests that an uninstall removes all objects promptly and deletes no entry in lldap."""

import pytest
from urllib3 import HTTPHeaderDict

from controller.api import DRY_RUN_ANNOTATION, KINDS
from informers import DeadlineExceeded
from informers.transport import RawResponse
from sandbox.lldap.faults import refuse
from tests.support.bed import Bed
from tests.support.directory import Directory

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
NAMESPACE = "/api/v1/namespaces/lldap-system"
USERS = ("alice", "bob", "carol")


@pytest.fixture
def bed():
    bed = Bed()
    fill(bed)
    return bed


def fill(bed):
    """Create objects of every kind with deletionPolicy Delete, and put the user dan in dry-run."""
    for name in USERS:
        bed.user(name, deletionPolicy="Delete")
    bed.user("dan")
    bed.group("devs", deletionPolicy="Delete")
    bed.membership("alice", "devs", deletionPolicy="Delete")
    bed.schema("costcenter", deletionPolicy="Delete")
    bed.settle()
    bed.user("erin", attributes=[{"name": "costcenter", "value": ["7"]}])
    bed.user("dan", annotations={DRY_RUN_ANNOTATION: "true"})
    bed.settle()
    assert bed.ready("LldapUser", "erin") == ("True", "Verified")


def delete_crds(bed):
    for kind in KINDS:
        bed.admin.delete(f"{CRDS}/{kind.crd_name}")


def left(bed):
    found = []
    for kind in KINDS:
        path = f"/apis/lldap-operator.lukidoescode.com/v1alpha1/{kind.plural}"
        answer = bed.api_transport.request("GET", path, timeout=8.0)
        if answer.status == 200:
            found += [item["metadata"]["name"] for item in bed.admin.get(path)["items"]]
    return found


def test_deleting_crds_removes_all_objects_even_when_lldap_is_down(bed):
    before = Directory(bed).dump()
    bed.lldap.hooks[:] = [refuse]
    delete_crds(bed)
    bed.run(120, step=5)
    assert left(bed) == []
    assert Directory(bed).dump() == before


def test_deleting_crds_while_operator_is_down_keeps_lldap_entries(bed):
    before = Directory(bed).kept()
    delete_crds(bed)
    for _ in range(5):
        bed.api.step()
    bed.start()
    bed.run(120, step=5)
    assert left(bed) == []
    assert Directory(bed).kept() == before


def test_deleting_crds_is_not_slowed_by_deletion_rate_limit():
    bed = Bed()
    bed.start(max_deletions_per_minute=2)
    fill(bed)
    delete_crds(bed)
    bed.run(15)
    assert left(bed) == []


@pytest.mark.parametrize("waits_for", ["lldap", "the delay", "the end of a dry run"])
@pytest.mark.parametrize("goes", ["the CRDs", "the namespace"])
def test_uninstall_removes_object_with_pending_deletion_and_keeps_its_account(bed, waits_for, goes):
    bed.start(settings={"deletion_delay_seconds": 3600 * (waits_for == "the delay")})
    bed.settle()
    before = Directory(bed).kept()
    bed.lldap.hooks[:] = [refuse] * (waits_for == "lldap")
    name = "dan" if "dry" in waits_for else "bob"
    bed.delete("LldapUser", name)
    bed.run(40, step=5)
    assert name in left(bed)
    if goes == "the CRDs":
        delete_crds(bed)
    else:
        # The finalizer keeps the namespace Terminating, as its Pods would in a real cluster.
        held = {"metadata": {"finalizers": ["example.org/held"]}}
        bed.admin.patch(NAMESPACE, held, content_type="application/merge-patch+json")
        bed.admin.delete(NAMESPACE)
    bed.run(20, step=5)
    assert name not in left(bed)
    assert Directory(bed).kept() == before


def test_objects_are_reconciled_after_watched_namespace_is_deleted_and_recreated():
    """The operator watches a fixed list of namespaces, and team-b is deleted and recreated."""
    bed = Bed(namespaces=frozenset({"team-a", "team-b", "lldap-system"}))
    directory = Directory(bed)
    bed.user("alice", "team-b")
    bed.group("devs", "team-b")
    bed.membership("alice", "devs", "team-b")
    bed.settle()
    old = directory.uuid("alice")
    bed.admin.delete("/api/v1/namespaces/team-b")
    bed.run(30)
    assert not directory.has_user("alice")
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team-b"}}
    bed.admin.post("/api/v1/namespaces", body)
    bed.user("alice", "team-b")
    bed.group("devs", "team-b")
    bed.membership("alice", "devs", "team-b")
    bed.run(30)
    assert bed.ready("LldapMembership", "alice-devs", "team-b") == ("True", "Verified")
    assert directory.uuid("alice") != old
    assert directory.members("devs") == {"alice"}


# --- failed or malformed API responses ---------------------------------------------------------

UNCLEAR = {
    "forbidden": RawResponse(403, HTTPHeaderDict(), b"{}"),
    "server fault": RawResponse(500, HTTPHeaderDict(), b"{}"),
    "html": RawResponse(404, HTTPHeaderDict(), b"<html>"),
    "garbage": RawResponse(200, HTTPHeaderDict(), b"[]"),
    "half": RawResponse(200, HTTPHeaderDict(), b'{"metadata": {'),
    "no answer": DeadlineExceeded("no answer in time", sent=True),
}


def answering(answer, path):
    def before(call):
        if call.method != "GET" or not call.path.startswith(path):
            return None
        if isinstance(answer, Exception):
            raise answer
        return answer

    return before


@pytest.mark.parametrize("path", [CRDS, NAMESPACE])
@pytest.mark.parametrize("what", UNCLEAR)
@pytest.mark.sampled(every=4)
def test_deletion_waits_while_crd_or_operator_namespace_cannot_be_read(bed, what, path):
    directory = Directory(bed)
    bed.api_transport.before = answering(UNCLEAR[what], path)
    bed.clear_logs()
    bed.delete("LldapUser", "alice")
    bed.delete("LldapGroup", "devs")
    bed.delete("LldapMembership", "alice-devs")
    bed.run(60)
    for kind, name in (
        ("LldapUser", "alice"),
        ("LldapGroup", "devs"),
        ("LldapMembership", "alice-devs"),
    ):
        assert bed.ready(kind, name) == ("False", "Deleting")
    assert bed.mutations() == []
    assert directory.members("devs") == {"alice"}
    bed.api_transport.before = lambda _call: None
    bed.run(60)
    assert not directory.has_user("alice")
    assert not directory.has_group("devs")


def test_deletion_waits_when_operator_namespace_does_not_exist():
    bed = Bed()
    bed.start(own_namespace="elsewhere")
    bed.user("alice")
    bed.settle()
    bed.delete("LldapUser", "alice")
    bed.run(60)
    assert bed.ready("LldapUser", "alice") == ("False", "Deleting")
    assert "elsewhere" in bed.message("LldapUser", "alice")
    assert Directory(bed).has_user("alice")


def test_operator_reads_crd_and_own_namespace_right_before_deleting_account(bed):
    bed.clear_logs()
    order = []

    def api(call):
        if call.path.startswith((CRDS, NAMESPACE)) and "lldapgroups" not in call.path[40:]:
            order.append(call.path.rpartition("/")[2])

    def lldap(call, forward):
        if call.operation in {"deleteUser", "deleteGroup"}:
            order.append(call.operation)
        return forward(call)

    bed.delete("LldapUser", "bob")
    bed.settle_deletions()
    bed.api_transport.before = api
    bed.lldap.hooks.append(lldap)
    bed.delete("LldapUser", "carol")
    bed.settle_deletions()
    assert order[-3:] == [
        "lldapusers.lldap-operator.lukidoescode.com",
        "lldap-system",
        "deleteUser",
    ]
