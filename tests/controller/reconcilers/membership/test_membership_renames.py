"""Tests LldapMemberships whose group is renamed, or whose group name is reused by a new group."""

from tests.support.directory import Directory
from tests.support.groups import (
    VERIFIED,
    alice_in_team,
    drift_of,
    edges,
    group_ids,
    group_named,
)


def test_user_stays_in_renamed_group_when_new_membership_replaces_old_one():
    bed = alice_in_team()
    group_named(bed, "team", "Crew")
    bed.settle()
    bed.membership("alice", "Crew")
    bed.settle()
    assert bed.ready("LldapMembership", "alice-crew") == VERIFIED
    bed.delete("LldapMembership", "alice-team")
    bed.settle()
    assert edges(bed) == {("alice", "Crew")}
    assert "removeUserFromGroup" not in bed.mutations()


def moved(bed):
    """Rename the group Team to Crew, and then create another group named Team."""
    group_named(bed, "team", "Crew")
    bed.run(15)
    group_named(bed, "second", "Team")
    bed.run(15)


def test_membership_moves_user_when_group_name_is_reused_by_other_group():
    bed = alice_in_team()
    moved(bed)
    assert edges(bed) == {("alice", "Team")}
    assert bed.get("LldapMembership", "alice-team")["status"]["groupId"] == group_ids(bed)["Team"]
    assert bed.mutations()[-4:] == [
        "removeUserFromGroup",
        "updateUser",
        "updateUser",
        "addUserToGroup",
    ]
    assert drift_of(bed, "LldapMembership") == (0, 0)


def lists(bed):
    """Count the requests that list the LldapMemberships of team-a.

    The informer lists a different path, so its requests are not counted.
    """
    calls = [answered.call for answered in bed.api_transport.calls]
    return sum(c.path.endswith("/namespaces/team-a/lldapmemberships") for c in calls)


def test_memberships_are_listed_from_api_server_on_name_reuse_but_not_on_deletion():
    bed = alice_in_team()
    moved(bed)
    assert lists(bed) == 1
    bed.delete("LldapMembership", "alice-team")
    bed.settle()
    assert edges(bed) == set()
    assert lists(bed) == 1


def test_user_stays_in_renamed_group_after_name_reuse_if_other_membership_names_group():
    bed = alice_in_team()
    group_named(bed, "team", "Crew")
    bed.membership("alice", "Crew")
    bed.run(15)
    group_named(bed, "second", "Team")
    bed.run(15)
    assert edges(bed) == {("alice", "Crew"), ("alice", "Team")}


def test_user_leaves_renamed_group_after_name_reuse_even_without_hash_key():
    bed = alice_in_team()
    bed.start(hash_key=None)
    moved(bed)
    assert edges(bed) == {("alice", "Team")}


def test_deleting_membership_warns_and_keeps_user_in_group_named_by_forged_status():
    bed = alice_in_team()
    Directory(bed).make_group("Crew", "alice")
    crew = {"groupId": group_ids(bed)["Crew"], "groupUuid": Directory(bed).group_uuid("Crew")}
    bed.forge("LldapMembership", "alice-team", crew)
    bed.delete("LldapMembership", "alice-team")
    bed.settle()
    assert edges(bed) == {("alice", "Crew")}
    assert "RecordLost" in bed.events.reasons()
