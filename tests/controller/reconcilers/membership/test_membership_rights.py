"""Tests which LldapMemberships may grant built-in groups, and that a forged status is ignored."""

import pytest

from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.groups import VERIFIED, VIRTUAL, WAITS, edges, group_ids

REFUSED = ("False", "ProtectedAccount")


# --- built-in groups -------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("name", "answer"),
    [
        ("lldap_admin", REFUSED),
        ("LLDAP_Admin", REFUSED),
        # LDAP ignores surrounding spaces when it compares names.
        ("lldap_admin ", REFUSED),
        (" lldap_admin", REFUSED),
        ("1", WAITS),
    ],
)
def test_membership_in_tenant_namespace_cannot_add_user_to_lldap_admin(name, answer):
    bed = Bed()
    bed.user("mallory")
    bed.membership("mallory", name, name="m")
    bed.run(700)
    assert bed.ready("LldapMembership", "m") == answer
    assert edges(bed) == set()
    assert "addUserToGroup" not in bed.mutations()
    bed.delete("LldapMembership", "m")
    bed.run(5)
    assert not bed.exists("LldapMembership", "m")
    assert "removeUserFromGroup" not in bed.mutations()


def test_membership_in_virtual_group_namespace_adds_user_to_built_in_group():
    bed, name = Bed(), "lldap_strict_readonly"
    bed.user("carol", VIRTUAL)
    bed.membership("carol", name.upper(), VIRTUAL, name="m")
    bed.run(15)
    assert bed.ready("LldapMembership", "m", VIRTUAL) == VERIFIED
    assert edges(bed) == {("carol", name)}
    bed.run(700)
    bed.delete("LldapMembership", "m", VIRTUAL)
    bed.run(5)
    assert edges(bed) == set()


def test_tenant_group_object_cannot_impersonate_built_in_group():
    """The displayName, the built-in annotation and the reserved object name all have no effect."""
    bed = Bed()
    bed.user("mallory")
    annotation = {"lldap-resources-operator.lukidoescode.com/built-in": "true"}
    for name in ("default--lldap-admin", "mine"):
        bed.apply("LldapGroup", name, {"displayName": "lldap_admin"}, annotations=annotation)
    bed.membership("mallory", "lldap_admin", name="m")
    bed.run(60)
    assert bed.ready("LldapMembership", "m") == REFUSED
    assert bed.ready("LldapGroup", "mine") == ("False", "BuiltInConflict")
    assert bed.ready("LldapGroup", "default--lldap-admin") == ("False", "BuiltInConflict")
    assert edges(bed) == set()


@pytest.mark.parametrize("unmanaged", [False, True])
def test_second_object_for_lldap_admin_cannot_open_group_to_other_namespace(unmanaged):
    bed = Bed(allow_unmanaged_references=unmanaged)
    bed.user("carol")
    shadow = {"displayName": "lldap_admin", "allowedNamespaces": ["team-a"]}
    bed.apply("LldapGroup", "shadow", shadow, VIRTUAL)
    bed.membership("carol", "lldap_admin", name="m")
    bed.run(30)
    assert bed.ready("LldapMembership", "m") == ("False", "ProtectedAccount")
    assert edges(bed) == set()


@pytest.mark.parametrize("remedy", ["remove", "retain", "namespace"])
def test_deleted_membership_in_former_virtual_group_namespace_waits_while_member_stays(remedy):
    bed = Bed(virtual_group_namespace="team-b")
    bed.user("carol", "team-b")
    bed.membership("carol", "lldap_password_manager", "team-b", name="m")
    bed.run(15)
    assert edges(bed) == {("carol", "lldap_password_manager")}
    bed.start(settings={"virtual_group_namespace": VIRTUAL})
    bed.run(15)
    assert bed.ready("LldapMembership", "m", "team-b") == REFUSED
    bed.annotate("LldapMembership", "m", "dry-run", namespace="team-b")
    bed.delete("LldapMembership", "m", "team-b")
    bed.run(5)
    assert "wait until carol is no longer in" in bed.message("LldapMembership", "m", "team-b")
    bed.annotate("LldapMembership", "m", "dry-run", None, "team-b")
    bed.run(60, step=15)
    assert bed.ready("LldapMembership", "m", "team-b") == REFUSED
    assert "set deletionPolicy: Retain" in bed.message("LldapMembership", "m", "team-b")
    assert edges(bed) == {("carol", "lldap_password_manager")}
    if remedy == "remove":
        Directory(bed).remove("carol", "lldap_password_manager")
    elif remedy == "retain":
        bed.merge("LldapMembership", "m", {"spec": {"deletionPolicy": "Retain"}}, "team-b")
    else:
        bed.delete_namespace("team-b")
    bed.run(30)
    assert not bed.exists("LldapMembership", "m", "team-b")
    assert bool(edges(bed)) is (remedy != "remove")


# --- forged status ---------------------------------------------------------------------------


def bed_with_hand_made_edge(**options):
    """Return a test bed with members added in lldap and one declared member.

    bob was added to Hand and lldap_admin directly in lldap. alice is in Team through the
    LldapMembership team-a/alice-team.
    """
    bed = Bed()
    if options:
        bed.start(**options)
    directory = Directory(bed)
    directory.make_group("Hand")
    directory.make_user("bob", "Hand", "lldap_admin")
    bed.user("alice")
    bed.group("Team")
    bed.membership("alice", "Team")
    bed.run(15)
    bed.clear_logs()
    return bed


FORGERIES = {
    "another's edge, the seal of another record": ("bob", "Hand", {}),
    "another's edge, no seal": ("bob", "Hand", {"seal": None}),
    "an admin, the seal of another record": ("bob", "lldap_admin", {}),
    "the operator's own rights": ("admin", "lldap_admin", {}),
}


def forge(bed, user, group, seal):
    directory = Directory(bed)
    ends = {
        "userId": user,
        "userUuid": directory.uuid(user),
        "groupId": int(directory.group(group).columns["group_id"]),
        "groupUuid": directory.group_uuid(group),
    }
    bed.forge("LldapMembership", "alice-team", {**ends, **seal})


@pytest.mark.parametrize("then", ["kept", "deleted", "pending and deleted", "restarted"])
@pytest.mark.parametrize("forgery", FORGERIES)
@pytest.mark.sampled(every=4)
def test_forged_membership_status_removes_no_user_from_group(forgery, then):
    bed = bed_with_hand_made_edge()
    forge(bed, *FORGERIES[forgery])
    before = edges(bed) - {("alice", "Team")}
    if then == "restarted":
        bed.start()
    if then == "pending and deleted":
        bed.annotate("LldapUser", "alice", "dry-run", "true")
        bed.settle()
    if "deleted" in then:
        bed.delete("LldapMembership", "alice-team")
    bed.run(30)
    assert edges(bed) - {("alice", "Team")} == before
    assert Directory(bed).members("lldap_admin") == {"admin", "bob"}
    if then in ("kept", "restarted"):
        assert bed.mutations() == []
        assert bed.ready("LldapMembership", "alice-team") == VERIFIED
        real = bed.get("LldapMembership", "alice-team")["status"]
        assert (real["userId"], real["groupId"]) == ("alice", group_ids(bed)["Team"])


def test_membership_without_hash_key_ignores_status_and_removes_only_user_in_spec():
    bed = bed_with_hand_made_edge(hash_key=None)
    assert "seal" not in bed.get("LldapMembership", "alice-team")["status"]
    forge(bed, *FORGERIES["another's edge, no seal"])
    bed.run(15)
    assert ("bob", "Hand") in edges(bed)
    bed.delete("LldapMembership", "alice-team")
    bed.run(5)
    assert edges(bed) == {("bob", "Hand"), ("bob", "lldap_admin")}
