"""Tests reconciling an entry whose owner attribute is ours, missing, an invitation or foreign."""

import pytest

from controller.configuration.values import Adoption
from tests.support.bed import Bed
from tests.support.directory import Directory, owner_attr


def uid(bed, kind, name, namespace="team-a"):
    return str(bed.get(kind, name, namespace)["metadata"]["uid"])


# --- The owner attribute names the object ---------------------------------------------------------


def test_owner_attribute_overrides_forged_origin_and_uuid_in_status(bed, directory):
    bed.user("alice")
    bed.settle()
    uuid = directory.uuid("alice")
    status = {"origin": "Adopted", "uuid": "another", "seal": "0" * 64}
    bed.forge("LldapUser", "alice", status)
    bed.settle()
    assert bed.get("LldapUser", "alice")["status"]["origin"] == "Created"
    assert bed.get("LldapUser", "alice")["status"]["uuid"] == uuid
    bed.delete("LldapUser", "alice")
    bed.settle_deletions()
    assert not directory.has_user("alice")


# --- The owner attribute is missing ---------------------------------------------------------------


@pytest.mark.parametrize("origin", ["created", "adopted"])
def test_removed_owner_attribute_is_restored_with_an_event(bed, directory, origin):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    if origin == "adopted":
        directory.make_user("alice")
    bed.user("alice")
    bed.settle()
    was = directory.owner_attr("alice")
    directory.set_owner_attr("alice", None)
    bed.clear_logs()
    bed.run(700)
    assert (
        directory.owner_attr("alice")
        == was
        == owner_attr(uid(bed, "LldapUser", "alice"), "alice", origin=origin)
    )
    assert bed.mutations() == ["updateUser"]
    assert bed.events.reasons().count("MarkRestored") == 1


def test_removed_owner_attribute_is_not_restored_without_signing_key():
    bed = Bed(adoption=Adoption.NEVER)
    directory = Directory(bed)
    bed.start(hash_key=None)
    bed.user("alice")
    bed.settle()
    directory.set_owner_attr("alice", None)
    bed.run(700)
    assert bed.ready("LldapUser", "alice") == ("False", "NotAdopted")
    assert directory.owner_attr("alice") is None


def test_removing_owner_attribute_does_not_let_another_namespace_take_account(bed, directory):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    bed.user("alice", displayName="Alice")
    bed.group("devs")
    bed.membership("alice", "devs")
    bed.settle()
    directory.set_owner_attr("alice", None)
    # An LldapUser in another namespace now tries to adopt the account.
    bed.user("alice", "team-b", email="mallory@example.org")
    bed.run(700)
    alice = directory.user("alice")
    assert alice.columns["mail"] == "alice@example.org"
    assert bed.ready("LldapUser", "alice", "team-b") == ("False", "Conflict")
    assert bed.ready("LldapMembership", "alice-devs") == ("True", "Verified")
    directory.set_owner_attr("alice", None)
    bed.delete("LldapUser", "alice")
    bed.settle_deletions()
    assert directory.user("alice") != alice


# --- The owner attribute holds an invitation ------------------------------------------------------


@pytest.mark.parametrize("adoption", Adoption)
def test_only_invited_user_adopts_account_under_any_adoption_setting(adoption):
    bed = Bed(adoption=adoption)
    directory = Directory(bed)
    directory.make_user("alice", owner_attr="invite default team-b/alice")
    bed.user("alice", "team-a")
    bed.settle()
    assert bed.ready("LldapUser", "alice", "team-a") == ("False", "Conflict")
    assert "team-b/alice" in bed.message("LldapUser", "alice", "team-a")
    bed.clock.advance(5)
    bed.user("alice", "team-b")
    bed.settle()
    assert bed.ready("LldapUser", "alice", "team-b") == ("True", "Verified")
    assert bed.get("LldapUser", "alice", "team-b")["status"]["origin"] == "Adopted"


def test_invitation_for_another_instance_causes_conflict(bed, directory):
    directory.make_user("alice", owner_attr="invite other team-a/alice")
    bed.user("alice")
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "Conflict")


def test_group_with_members_is_adopted_after_invitation(bed, directory):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    directory.make_user("root", "lldap_admin")
    directory.make_group("treasure", "root")
    bed.group("treasure")
    bed.settle()
    assert bed.ready("LldapGroup", "treasure") == ("False", "NotAdopted")
    assert '"invite default team-a/treasure"' in bed.message("LldapGroup", "treasure")
    directory.set_group_owner_attr("treasure", "invite default team-a/treasure")
    bed.run(700)
    assert bed.ready("LldapGroup", "treasure") == ("True", "Verified")


# --- The owner attribute names a foreign or unknown owner -----------------------------------------

FOREIGN = {
    "another cluster's": owner_attr("uid-9", "ceo", "hr", cluster="cluster-2"),
    "another cluster's of this very name": owner_attr("uid-9", "alice", cluster="cluster-2"),
    "another instance's": owner_attr("uid-9", "alice", instance="other"),
    "unknown": "property of the board",
}


@pytest.mark.parametrize("whose", FOREIGN)
def test_entry_of_other_cluster_instance_or_unknown_owner_conflicts_and_is_unchanged(whose):
    bed = Bed(adoption=Adoption.ALWAYS)
    directory = Directory(bed)
    directory.make_user("alice", owner_attr=FOREIGN[whose])
    directory.make_group("devs", owner_attr=FOREIGN[whose])
    before = directory.dump()
    bed.user("alice")
    bed.group("devs")
    bed.run(700)
    for kind, name in (("LldapUser", "alice"), ("LldapGroup", "devs")):
        assert bed.ready(kind, name) == ("False", "Conflict")
        bed.delete(kind, name)
    bed.settle()
    assert not bed.exists("LldapUser", "alice")
    assert directory.dump() == before
