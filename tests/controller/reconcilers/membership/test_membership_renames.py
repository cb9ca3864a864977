"""A name that means another group now: which edge comes, which goes, which stays."""

from tests.support.directory import Directory
from tests.support.groups import (
    VERIFIED,
    alice_in_team,
    drift_of,
    edges,
    group_ids,
    group_named,
)


def test_after_a_rename_the_new_membership_comes_before_the_old_one_goes():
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
    """Team is renamed to Crew, and another group is called Team now."""
    group_named(bed, "team", "Crew")
    bed.run(15)
    group_named(bed, "second", "Team")
    bed.run(15)


def test_a_name_that_means_another_group_now_moves_the_edge():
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
    """How often all memberships of the namespace were asked for; the watch lists other paths."""
    calls = [answered.call for answered in bed.api_transport.calls]
    return sum(c.path.endswith("/namespaces/team-a/lldapmemberships") for c in calls)


def test_the_api_server_is_asked_who_has_the_former_edge_and_not_before_a_deletion():
    bed = alice_in_team()
    moved(bed)
    assert lists(bed) == 1
    bed.delete("LldapMembership", "alice-team")
    bed.settle()
    assert edges(bed) == set()
    assert lists(bed) == 1


def test_a_former_edge_that_another_object_stands_for_stays():
    bed = alice_in_team()
    group_named(bed, "team", "Crew")
    bed.membership("alice", "Crew")
    bed.run(15)
    group_named(bed, "second", "Team")
    bed.run(15)
    assert edges(bed) == {("alice", "Crew"), ("alice", "Team")}


def test_a_former_edge_is_removed_without_a_hash_key_too():
    bed = alice_in_team()
    bed.start(hash_key=None)
    moved(bed)
    assert edges(bed) == {("alice", "Team")}


def test_an_edge_that_only_a_forged_status_names_is_left_with_a_warning():
    bed = alice_in_team()
    Directory(bed).make_group("Crew", "alice")
    crew = {"groupId": group_ids(bed)["Crew"], "groupUuid": Directory(bed).group_uuid("Crew")}
    bed.forge("LldapMembership", "alice-team", crew)
    bed.delete("LldapMembership", "alice-team")
    bed.settle()
    assert edges(bed) == {("alice", "Crew")}
    assert "RecordLost" in bed.events.reasons()
