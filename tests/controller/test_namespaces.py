"""Tests deleting a namespace with all its objects and then creating it again."""

from controller.api import KINDS
from tests.support.bed import Bed
from tests.support.directory import Directory

PEOPLE = [f"person-{n}" for n in range(6)]
GROUPS = [f"group-{n}" for n in range(4)]
PAIRS = [(person, GROUPS[n % 4]) for n, person in enumerate(PEOPLE)] + [("person-0", "group-3")]
ATTRIBUTES = ["badge", "room", "floor"]


def fill(bed, policy):
    """Create twenty objects, covering all four kinds, with the given deletionPolicy."""
    for name in ATTRIBUTES:
        bed.schema(name, deletionPolicy=policy)
    for name in PEOPLE:
        badge = [{"name": "badge", "value": [name]}]
        bed.user(name, deletionPolicy=policy, attributes=badge)
    for name in GROUPS:
        bed.group(name, deletionPolicy=policy)
    for user, group in PAIRS:
        bed.membership(user, group, deletionPolicy=policy)


def left(bed, namespace="team-a"):
    return [
        f"{kind.kind} {obj['metadata']['name']}"
        for kind in KINDS
        for obj in bed.admin.get(bed.path(kind.kind, namespace))["items"]
    ]


def remove_namespace(bed, name="team-a"):
    """Delete the namespace and then its objects, as kubectl and the namespace controller do."""
    bed.admin.delete(f"/api/v1/namespaces/{name}")
    for kind in KINDS:
        bed.admin.delete(bed.path(kind.kind, name))


def content(bed):
    """Return the test's accounts, groups with members, and attributes that exist in lldap."""
    directory = Directory(bed)
    people = {name for name in PEOPLE if directory.has_user(name)}
    groups = {name: directory.members(name) for name in GROUPS if directory.has_group(name)}
    dump = directory.dump()
    return people, groups, {name for name in ATTRIBUTES if f"user attribute {name}" in dump}


def test_objects_become_ready_after_watched_namespace_is_deleted_and_recreated():
    bed = Bed(namespaces=frozenset({"team-a", "team-b", "lldap-system"}), recycle_bin_seconds=0)
    fill(bed, "Delete")
    bed.user("other", "team-b")
    bed.run(40)
    uids = uids_of(bed)
    remove_namespace(bed)
    bed.run(50)
    assert left(bed) == []
    assert content(bed) == (set(), {}, set())
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team-a"}}
    bed.admin.post("/api/v1/namespaces", body)
    fill(bed, "Delete")
    bed.run(40)
    assert len(left(bed)) == 20
    assert not uids & uids_of(bed)
    assert {bed.ready(*each.split()) for each in left(bed)} == {("True", "Verified")}
    assert bed.ready("LldapUser", "other", "team-b") == ("True", "Verified")


def uids_of(bed):
    return {bed.get(*each.split())["metadata"]["uid"] for each in left(bed)}
