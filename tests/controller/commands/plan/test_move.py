"""Tests of moving an LldapUser or LldapGroup to another namespace.

A move in Git creates an object in the new namespace and deletes the object in the old namespace.
"""

import pytest

from controller.configuration.values import Adoption
from tests.support.bed import Bed
from tests.support.directory import Directory

KINDS = {"LldapUser": "nora", "LldapGroup": "devs"}


def moved(bed, **spec):
    """Create the LldapUser nora and the LldapGroup devs in team-a, and then again in team-b.

    Afterwards, set nora's password and add two members to devs directly in lldap.
    """
    directory = Directory(bed)
    directory.make_user("by-hand")
    for namespace in ("team-a", "team-b"):
        bed.user("nora", namespace, **(spec if namespace == "team-a" else {}))
        bed.group("devs", namespace, **(spec if namespace == "team-a" else {}))
        bed.settle()
    directory.add("by-hand", "devs")
    directory.add("nora", "devs")
    bed.lldap.set_password("nora", "noras own password")


def prune(bed):
    for kind, name in KINDS.items():
        bed.delete(kind, name)
    bed.settle()


def test_object_moved_to_new_namespace_takes_over_lldap_entry_when_adoption_is_always():
    bed = Bed(adoption=Adoption.ALWAYS)
    directory = Directory(bed)
    moved(bed)
    uuids = directory.uuid("nora"), directory.group_uuid("devs")
    prune(bed)
    assert (directory.uuid("nora"), directory.group_uuid("devs")) == uuids
    assert directory.members("devs") == {"by-hand", "nora"}
    assert bed.login("nora", "noras own password") == 200
    for kind, name in KINDS.items():
        assert bed.ready(kind, name, "team-b") == ("True", "Verified")


@pytest.mark.parametrize("kind", KINDS)
def test_competing_objects_both_suggest_successor_annotation_with_default_adoption(kind):
    bed = Bed()
    directory = Directory(bed)
    moved(bed)
    old, new = (bed.message(kind, KINDS[kind], each) for each in ("team-a", "team-b"))
    assert bed.ready(kind, KINDS[kind]) == ("True", "Verified")
    assert f"{kind} team-b/{KINDS[kind]} also names" in old
    for message in (old, new):
        assert f"successor=team-b/{KINDS[kind]}" in message
        assert len(message.encode()) <= 512
    assert "Deleting this object would delete the" in old
    uuids = directory.uuid("nora"), directory.group_uuid("devs")
    bed.user("nora", deletionPolicy="Retain")
    bed.group("devs", deletionPolicy="Retain")
    bed.settle()
    assert " unowned. Only if you plan a move" in bed.message(kind, KINDS[kind])
    prune(bed)
    assert (directory.uuid("nora"), directory.group_uuid("devs")) == uuids
    assert bed.ready("LldapUser", "nora", "team-b") == ("False", "NotAdopted")


def test_conflict_warning_disappears_when_competing_object_is_deleted():
    bed = Bed()
    moved(bed)
    bed.delete("LldapUser", "nora", "team-b")
    bed.settle()
    assert bed.message("LldapUser", "nora") == "user nora is in lldap as declared"


def on_the_payroll():
    """Return a test bed in which the LldapUser team-a/alice is in the group payroll.

    team-b/alice asks for the same username, and is older than any successor that a test creates.
    """
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    bed.group("payroll")
    bed.user("alice", groups=["payroll"], deletionPolicy="Retain")
    bed.run(2)
    bed.user("alice", "team-b")
    bed.run(2)
    bed.admin.post("/api/v1/namespaces", {"metadata": {"name": "people"}})
    return bed


def test_account_in_group_of_another_namespace_is_not_adopted():
    bed = on_the_payroll()
    bed.delete("LldapUser", "alice")
    bed.run(2)
    assert bed.ready("LldapUser", "alice", "team-b") == ("False", "NotAdopted")
    assert "group of another namespace" in bed.message("LldapUser", "alice", "team-b")


@pytest.mark.parametrize("successor_first", [True, False])
@pytest.mark.parametrize("allowed", [[], ["people"]])
def test_successor_gets_account_and_keeps_only_groups_that_allow_its_namespace(
    successor_first, allowed
):
    bed = on_the_payroll()
    bed.group("payroll", allowedNamespaces=allowed)
    bed.annotate("LldapUser", "alice", "successor", "people/alice")
    steps = [
        lambda: bed.user("alice", "people", groups=["payroll"]),
        lambda: bed.delete("LldapUser", "alice"),
    ]
    for step in steps if successor_first else reversed(steps):
        step()
        bed.run(2)
    assert " people/alice " in Directory(bed).owner_attr("alice")
    assert bed.ready("LldapUser", "alice", "team-b") == ("False", "Conflict")
    assert Directory(bed).members("payroll") == ({"alice"} if allowed else set())
    assert ("removeUserFromGroup" in bed.mutations()) != bool(allowed)


@pytest.mark.parametrize("kind", KINDS)
def test_object_not_allowed_to_adopt_does_not_block_object_that_is_allowed(kind):
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    Directory(bed).make_user("boss", "lldap_admin")
    Directory(bed).make_group("boss", "boss")
    for namespace in ("team-b", "lldap-system"):
        (bed.user if kind == "LldapUser" else bed.group)("boss", namespace)
        bed.run(2)
    assert bed.ready(kind, "boss", "lldap-system") == ("True", "Verified")
