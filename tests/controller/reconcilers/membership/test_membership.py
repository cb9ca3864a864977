"""Memberships: whom they mean, what they wait for, what they add."""

import pytest

from sandbox.lldap.faults import answer, on
from tests.support.bed import Bed
from tests.support.directory import Directory, owner_attr
from tests.support.groups import (
    VERIFIED,
    VIRTUAL,
    WAITS,
    alice_in_team,
    before,
    database_error,
    edges,
    group_ids,
)

DRY_RUN = {"lldap-operator.lukidoescode.com/dry-run": "true"}


# --- the happy path --------------------------------------------------------------------------


def test_a_membership_adds_the_user_and_records_both_ends_under_seal():
    bed = alice_in_team()
    directory = Directory(bed)
    status = bed.get("LldapMembership", "alice-team")["status"]
    assert edges(bed) == {("alice", "Team")}
    assert (status["userId"], status["userUuid"]) == ("alice", directory.uuid("alice"))
    assert (status["groupId"], status["groupUuid"]) == (
        group_ids(bed)["Team"],
        directory.group_uuid("Team"),
    )
    assert len(status["seal"]) == 64


def test_resolving_makes_no_call_and_an_edge_that_is_there_none_at_all():
    bed = alice_in_team()
    bed.start()
    bed.run(5)
    assert "addUserToGroup" not in bed.mutations()
    key_check = "/auth/opaque/login/start"
    assert set(bed.operations()) <= {"/auth/simple/login", "user", "users", key_check}
    assert bed.api_writes() == []


# --- what is missing -------------------------------------------------------------------------


def test_the_missing_side_is_named():
    bed = Bed()
    bed.membership("alice", "Team")
    bed.settle()
    assert 'LldapUser with username "alice"' in bed.message("LldapMembership", "alice-team")
    assert "team-a" in bed.message("LldapMembership", "alice-team")
    bed.user("alice")
    bed.settle()
    bed.run(11)
    assert bed.ready("LldapMembership", "alice-team") == WAITS
    assert 'LldapGroup with displayName "Team"' in bed.message("LldapMembership", "alice-team")


def test_an_object_that_does_not_hold_its_target_does_not_count():
    """Whoever may write objects in a namespace could else mean anybody's account."""
    bed = Bed()
    bed.user("alice", "team-b")
    bed.settle()
    bed.clock.advance(5)
    bed.user("alice")  # in conflict with team-b's
    bed.group("Team")
    bed.membership("alice", "Team")
    bed.run(30)
    assert bed.ready("LldapUser", "alice") == ("False", "Conflict")
    assert bed.ready("LldapMembership", "alice-team") == WAITS
    assert edges(bed) == set()


# --- drift -----------------------------------------------------------------------------------


def test_a_user_deleted_by_hand_comes_back_into_its_groups():
    bed = alice_in_team()
    before = bed.get("LldapMembership", "alice-team")["status"]["userUuid"]
    Directory(bed).delete_user("alice")
    bed.run(700)
    assert edges(bed) == {("alice", "Team")}
    assert bed.get("LldapMembership", "alice-team")["status"]["userUuid"] != before


def test_an_edge_that_no_object_names_is_left_alone():
    bed = alice_in_team()
    directory = Directory(bed)
    directory.make_group("Hand")
    directory.add("alice", "Hand")
    directory.make_user("guest")
    directory.add("guest", "Team")
    bed.run(700)
    bed.delete("LldapMembership", "alice-team")
    bed.run(700)
    assert edges(bed) == {("alice", "Hand"), ("guest", "Team")}


def test_a_new_value_of_reconcile_at_compares_with_lldap_itself():
    bed = alice_in_team()
    Directory(bed).remove("alice", "Team")
    bed.annotate("LldapMembership", "alice-team", "reconcile-at", "1")
    bed.settle()
    assert edges(bed) == {("alice", "Team")}
    bed.clear_logs()
    bed.run(60)
    assert bed.operations() == []


# --- unmanaged references --------------------------------------------------------------------


def test_by_default_what_no_object_manages_cannot_be_referred_to():
    bed = Bed()
    Directory(bed).make_user("hand")
    bed.group("Team")
    bed.membership("hand", "Team")
    bed.run(30)
    assert bed.ready("LldapMembership", "hand-team") == WAITS


def test_with_unmanaged_references_a_name_of_lldap_counts():
    bed = Bed(allow_unmanaged_references=True)
    directory = Directory(bed)
    directory.make_user("hand")
    directory.make_group("Hand")
    bed.membership("hand", "HAND", name="m")
    bed.settle()
    assert bed.ready("LldapMembership", "m") == VERIFIED
    assert edges(bed) == {("hand", "Hand")}
    bed.delete("LldapMembership", "m")
    bed.settle()
    assert edges(bed) == set()


def test_with_unmanaged_references_a_name_that_an_object_claims_does_not_count():
    bed = Bed(allow_unmanaged_references=True)
    bed.user("alice", "team-b")
    bed.group("Team")
    bed.membership("alice", "Team")
    bed.run(30)
    assert bed.ready("LldapMembership", "alice-team") == WAITS


def test_with_unmanaged_references_the_own_account_and_built_in_groups_do_not_count():
    bed = Bed(allow_unmanaged_references=True)
    Directory(bed).make_user("hand")
    bed.group("Team")
    bed.membership("admin", "Team", name="own")
    bed.membership("hand", "lldap_strict_readonly", name="built-in")
    bed.run(30)
    for name in ("own", "built-in"):
        assert bed.ready("LldapMembership", name) == ("False", "ProtectedAccount")
    bed.membership("hand", "lldap_strict_readonly", VIRTUAL, name="built-in")
    bed.settle()
    assert edges(bed) == {("hand", "lldap_strict_readonly")}


# --- dry run ---------------------------------------------------------------------------------


def test_a_membership_in_dry_run_claims_nothing():
    bed = Bed()
    bed.user("alice")
    bed.group("Team")
    spec = {"userName": "alice", "groupName": "Team"}
    bed.apply("LldapMembership", "a-first", spec, annotations=DRY_RUN)
    bed.run(15)
    assert "add alice to Team" in bed.message("LldapMembership", "a-first")
    assert edges(bed) == set()
    bed.clock.advance(5)
    bed.apply("LldapMembership", "second", spec)
    bed.run(15)
    assert bed.ready("LldapMembership", "second") == VERIFIED
    bed.run(700)
    assert "Conflict" in bed.message("LldapMembership", "a-first")


def test_deleting_a_dry_run_membership_waits_while_its_edge_is_there():
    bed = alice_in_team()
    bed.annotate("LldapMembership", "alice-team", "dry-run", "true")
    bed.delete("LldapMembership", "alice-team")
    bed.run(30)
    assert bed.exists("LldapMembership", "alice-team")
    Directory(bed).remove("alice", "Team")
    bed.run(700)
    assert not bed.exists("LldapMembership", "alice-team")
    assert bed.mutations() == ["updateUser"]  # the grant is erased


# --- what lldap may answer to addUserToGroup -------------------------------------------------


def bed_with_ends():
    """Alice and Team are there; the membership is made by the test."""
    bed = Bed()
    bed.user("alice")
    bed.group("Team")
    bed.settle()
    bed.clear_logs()
    return bed, Directory(bed)


@pytest.mark.parametrize(
    ("kind", "name", "words"),
    [("LldapUser", "alice", "account alice"), ("LldapGroup", "team", "group Team")],
)
def test_an_end_that_is_gone_is_named_while_it_does_not_come_back(kind, name, words):
    """lldap's own words do not say which of the two is missing."""
    bed, directory = bed_with_ends()
    bed.annotate(kind, name, "paused", "true")
    bed.settle()
    gone = directory.delete_user if kind == "LldapUser" else directory.delete_group
    bed.lldap.hooks.append(before("addUserToGroup", lambda: gone(name)))
    bed.membership("alice", "Team")
    bed.settle()
    assert bed.ready("LldapMembership", "alice-team") == WAITS
    assert words in bed.message("LldapMembership", "alice-team")
    bed.annotate(kind, name, "paused", None)
    bed.settle()
    assert bed.ready("LldapMembership", "alice-team") == VERIFIED
    assert edges(bed) == {("alice", "Team")}


def test_another_account_of_that_name_is_not_taken_for_the_one_that_was_meant():
    bed, directory = bed_with_ends()

    def replace():
        directory.delete_user("alice")
        directory.make_user("alice", "Team", owner_attr=owner_attr("u", "alice", cluster="other"))

    bed.lldap.hooks.append(before("addUserToGroup", replace))
    bed.membership("alice", "Team")
    bed.settle()
    assert bed.ready("LldapMembership", "alice-team") == WAITS


def test_lock_errors_of_a_database_pass_without_a_word_on_the_object():
    bed, _ = bed_with_ends()
    locked = answer(database_error("deadlock detected"))
    bed.lldap.hooks.append(on("addUserToGroup", locked, times=3))
    bed.membership("alice", "Team")
    bed.run(5)
    assert bed.ready("LldapMembership", "alice-team") == VERIFIED
    assert edges(bed) == {("alice", "Team")}
    assert bed.mutations().count("addUserToGroup") == 4
    assert not [seen for seen in bed.events.seen if seen[1] == "Warning"]


def test_C05_an_edge_that_was_made_by_hand_a_moment_ago_is_success():
    """The second addUserToGroup is an error of the database."""
    bed, directory = bed_with_ends()
    bed.lldap.hooks.append(before("addUserToGroup", lambda: directory.add("alice", "Team")))
    bed.membership("alice", "Team")
    bed.settle()
    assert bed.ready("LldapMembership", "alice-team") == VERIFIED
    assert bed.mutations().count("addUserToGroup") == 1


def test_an_account_that_was_replaced_unseen_joins_nothing():
    bed, directory = bed_with_ends()
    directory.delete_user("alice")
    directory.make_user("alice", owner_attr=owner_attr("u", "alice", cluster="other"))
    bed.membership("alice", "Team")
    bed.settle()
    assert bed.mutations() == []


def test_pending_says_which_end_is_missing_until_both_are_there():
    bed = Bed()
    bed.membership("alice", "Team")
    for reason, make in (
        ("UserNotFound", lambda: bed.user("alice")),
        ("GroupNotFound", lambda: bed.group("Team")),
    ):
        bed.settle()
        bed.clear_logs()
        bed.run(30)
        pending = bed.condition("LldapMembership", "alice-team", "Pending")
        assert (pending["status"], pending["reason"], bed.api_writes()) == ("True", reason, [])
        make()
    bed.settle()
    assert bed.condition("LldapMembership", "alice-team", "Pending") is None


def test_a_group_in_dry_run_stays_open_to_its_namespace_and_closed_to_others():
    bed = Bed(allow_unmanaged_references=True)
    Directory(bed).make_group("far", owner_attr=owner_attr("u", "far", cluster="other"))
    bed.group("Team")
    bed.settle()
    bed.annotate("LldapGroup", "team", "dry-run")
    bed.user("alice", groups=["Team"])
    bed.user("bob", "team-b", groups=["Team", "far"])
    bed.run(15)
    assert edges(bed) == {("alice", "Team")}
