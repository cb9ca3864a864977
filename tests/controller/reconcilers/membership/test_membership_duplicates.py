"""Two objects for one pair: one stands for it, and it outlives either."""

from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.groups import CONFLICT, VERIFIED, VIRTUAL, WAITS, edges

DRY_RUN = {"lldap-operator.lukidoescode.com/dry-run": "true"}
SPEC = {"userName": "alice", "groupName": "Team"}


def bed_with_two(second="team-a", **rules):
    """Alice in Team twice: by team-a/first, and later by second/second in other letters."""
    bed = Bed(**rules)
    bed.user("alice")
    bed.group("Team")
    bed.membership("alice", "Team", name="first")
    bed.run(15)
    bed.membership("ALICE", "TEAM", second, name="second")
    bed.settle()
    bed.clear_logs()
    return bed


def test_deleting_both_at_once_removes_the_edge():
    bed = bed_with_two()
    bed.delete("LldapMembership", "first")
    bed.delete("LldapMembership", "second")
    bed.run(5)
    assert edges(bed) == set()


def test_the_edge_is_handed_over_between_namespaces_too():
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
    assert bed.mutations() == ["updateUser"]  # the grant names the second


def test_who_holds_the_edge_keeps_it_against_an_older_object():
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


def test_a_membership_that_means_nothing_keeps_nobody_from_the_pair():
    """In team-b there is no alice: its older object claims no pair."""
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


def test_a_membership_that_means_nothing_keeps_no_edge_in_lldap():
    """Else whoever may write memberships anywhere could keep people where they were."""
    bed = bed_with_two("team-b")
    bed.delete("LldapMembership", "first")
    bed.run(15)
    assert edges(bed) == set()
    assert bed.ready("LldapMembership", "second", "team-b") == WAITS


def test_a_refused_membership_neither_blocks_nor_keeps_a_built_in_edge():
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


def test_a_forged_record_makes_nobody_the_holder():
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
    assert bed.mutations() == ["updateUser"]  # Its reason is erased.
