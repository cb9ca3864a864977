"""Tests two LldapMemberships that name the same user and group."""

from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.groups import CONFLICT, VERIFIED, VIRTUAL, WAITS, edges

DRY_RUN = {"lldap-operator.lukidoescode.com/dry-run": "true"}
SPEC = {"userName": "alice", "groupName": "Team"}


def bed_with_two(second="team-a", **rules):
    """Return a test bed with two LldapMemberships that add alice to Team.

    The older one, `first`, is in team-a. The newer one is in the namespace given by `second`, and
    spells both names in upper case.
    """
    bed = Bed(**rules)
    bed.user("alice")
    bed.group("Team")
    bed.membership("alice", "Team", name="first")
    bed.run(15)
    bed.membership("ALICE", "TEAM", second, name="second")
    bed.settle()
    bed.clear_logs()
    return bed


def test_deleting_both_duplicate_memberships_removes_user_from_group():
    bed = bed_with_two()
    bed.delete("LldapMembership", "first")
    bed.delete("LldapMembership", "second")
    bed.run(5)
    assert edges(bed) == set()


def test_duplicate_membership_in_other_namespace_takes_over_when_first_is_deleted():
    bed = Bed(allow_unmanaged_references=True)
    directory = Directory(bed)
    directory.make_user("alice")
    directory.make_group("Team")
    bed.membership("alice", "Team", name="first")
    bed.settle()
    bed.membership("alice", "Team", "team-b", name="second")
    bed.settle()
    assert bed.ready("LldapMembership", "second", "team-b") == CONFLICT
    bed.clear_logs()
    bed.delete("LldapMembership", "first")
    bed.settle()
    assert bed.ready("LldapMembership", "second", "team-b") == VERIFIED
    # The only write makes alice's record of grants name the second LldapMembership.
    assert bed.mutations() == ["updateUser"]


def test_active_membership_stays_ready_when_older_duplicate_leaves_dry_run():
    bed = Bed()
    bed.user("alice")
    bed.group("Team")
    bed.apply("LldapMembership", "older", SPEC, annotations=DRY_RUN)
    bed.settle()
    bed.clock.advance(60)
    bed.apply("LldapMembership", "younger", SPEC)
    bed.run(15)
    bed.apply("LldapMembership", "older", SPEC, annotations={})
    bed.run(15)
    assert bed.ready("LldapMembership", "younger") == VERIFIED
    assert bed.ready("LldapMembership", "older") == CONFLICT


def test_older_unresolved_membership_in_other_namespace_does_not_block_valid_one():
    """team-b has no LldapUser alice, so its older LldapMembership does not compete."""
    bed = Bed()
    bed.membership("alice", "Team", "team-b", name="squatter")
    bed.settle()
    bed.clock.advance(60)
    bed.user("alice")
    bed.group("Team")
    bed.membership("alice", "Team")
    bed.run(15)
    assert bed.ready("LldapMembership", "alice-team") == VERIFIED
    assert bed.ready("LldapMembership", "squatter", "team-b") == WAITS


def test_unresolved_duplicate_membership_does_not_keep_user_in_group():
    """Otherwise, an LldapMembership in any namespace could prevent a user's removal."""
    bed = bed_with_two("team-b")
    bed.delete("LldapMembership", "first")
    bed.run(15)
    assert edges(bed) == set()
    assert bed.ready("LldapMembership", "second", "team-b") == WAITS


def test_refused_admin_membership_neither_blocks_valid_one_nor_keeps_user_in_group():
    bed = Bed()
    bed.membership("mallory", "lldap_admin", "team-a", name="squatter")
    bed.settle()
    bed.clock.advance(60)
    bed.user("mallory", VIRTUAL)
    bed.membership("mallory", "lldap_admin", VIRTUAL, name="real")
    bed.run(15)
    assert bed.ready("LldapMembership", "real", VIRTUAL) == VERIFIED
    assert bed.ready("LldapMembership", "squatter") == ("False", "ProtectedAccount")
    bed.delete("LldapMembership", "real", VIRTUAL)
    bed.run(5)
    assert edges(bed) == set()


def test_duplicate_membership_stays_in_conflict_despite_copied_status():
    bed = Bed()
    bed.user("alice")
    bed.group("Team")
    bed.settle()
    bed.membership("alice", "Team", name="first")
    bed.run(15)
    record = bed.get("LldapMembership", "first")["status"]
    bed.membership("alice", "Team", name="second")
    bed.settle()
    forged = {
        k: record[k] for k in ("userId", "userUuid", "groupId", "groupUuid", "server", "seal")
    }
    bed.forge("LldapMembership", "second", forged)
    bed.run(700)
    assert bed.ready("LldapMembership", "first") == VERIFIED
    assert bed.ready("LldapMembership", "second") == CONFLICT
    bed.clear_logs()
    bed.delete("LldapMembership", "second")
    bed.run(5)
    assert edges(bed) == {("alice", "Team")}
    # The only write removes the second LldapMembership from alice's record of grants.
    assert bed.mutations() == ["updateUser"]
