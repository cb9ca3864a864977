"""Tests how an LldapMembership resolves its user and group, and adds the user to the group."""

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


def test_membership_adds_user_and_records_user_and_group_ids_in_signed_status():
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


def test_existing_membership_causes_no_writes_or_group_lookups_after_restart():
    bed = alice_in_team()
    bed.start()
    bed.run(5)
    assert "addUserToGroup" not in bed.mutations()
    key_check = "/auth/opaque/login/start"
    assert set(bed.operations()) <= {"/auth/simple/login", "user", "users", "groups", key_check}
    assert bed.operations().count("groups") == 2, "only the first read lists them, first and last"
    assert bed.api_writes() == []


# --- missing users and groups ----------------------------------------------------------------


def test_membership_message_names_missing_user_or_group():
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


def test_membership_waits_when_user_object_is_in_conflict_for_account():
    """Otherwise, permission to create objects in one namespace would reach any account."""
    bed = Bed()
    bed.user("alice", "team-b")
    bed.settle()
    bed.clock.advance(5)
    # This LldapUser is in conflict, because the LldapUser in team-b already owns the account.
    bed.user("alice")
    bed.group("Team")
    bed.membership("alice", "Team")
    bed.run(30)
    assert bed.ready("LldapUser", "alice") == ("False", "Conflict")
    assert bed.ready("LldapMembership", "alice-team") == WAITS
    assert edges(bed) == set()


# --- drift -----------------------------------------------------------------------------------


def test_user_deleted_in_lldap_is_recreated_with_group_memberships():
    bed = alice_in_team(recreate_deleted_accounts=True)
    before = bed.get("LldapMembership", "alice-team")["status"]["userUuid"]
    Directory(bed).delete_user("alice")
    bed.run(700)
    assert edges(bed) == {("alice", "Team")}
    assert bed.get("LldapMembership", "alice-team")["status"]["userUuid"] != before


def test_memberships_added_in_lldap_survive_resync_and_deletion_of_other_membership():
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


def test_new_reconcile_at_value_restores_membership_removed_in_lldap():
    bed = alice_in_team()
    Directory(bed).remove("alice", "Team")
    bed.annotate("LldapMembership", "alice-team", "reconcile-at", "1")
    bed.settle()
    assert edges(bed) == {("alice", "Team")}
    bed.clear_logs()
    bed.run(60)
    assert bed.operations() == []


# --- unmanaged references --------------------------------------------------------------------


def test_membership_waits_for_unmanaged_user_by_default():
    bed = Bed()
    Directory(bed).make_user("hand")
    bed.group("Team")
    bed.membership("hand", "Team")
    bed.run(30)
    assert bed.ready("LldapMembership", "hand-team") == WAITS


def test_membership_joins_unmanaged_user_and_group_when_unmanaged_references_allowed():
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


def test_unmanaged_references_do_not_resolve_user_of_other_namespace():
    bed = Bed(allow_unmanaged_references=True)
    bed.user("alice", "team-b")
    bed.group("Team")
    bed.membership("alice", "Team")
    bed.run(30)
    assert bed.ready("LldapMembership", "alice-team") == WAITS


def test_unmanaged_references_refuse_operator_account_and_built_in_groups_for_tenants():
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


def test_dry_run_membership_adds_no_member_and_does_not_block_duplicate():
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


def test_deleting_dry_run_membership_waits_while_user_is_still_in_group():
    bed = alice_in_team()
    bed.annotate("LldapMembership", "alice-team", "dry-run", "true")
    bed.delete("LldapMembership", "alice-team")
    bed.run(30)
    assert bed.exists("LldapMembership", "alice-team")
    Directory(bed).remove("alice", "Team")
    bed.run(700)
    assert not bed.exists("LldapMembership", "alice-team")
    # The only write removes the LldapMembership from alice's record of grants.
    assert bed.mutations() == ["updateUser"]


# --- failures of addUserToGroup --------------------------------------------------------------


def bed_with_ends(**settings):
    """Return a test bed and its directory, with alice and Team but no LldapMembership yet."""
    bed = Bed(**settings)
    bed.user("alice")
    bed.group("Team")
    bed.settle()
    bed.clear_logs()
    return bed, Directory(bed)


@pytest.mark.parametrize(
    ("kind", "name", "words"),
    [("LldapUser", "alice", "account alice"), ("LldapGroup", "team", "group Team")],
)
def test_membership_names_user_or_group_deleted_just_before_add_call(kind, name, words):
    """lldap's error does not say whether the user or the group is missing."""
    bed, directory = bed_with_ends(recreate_deleted_accounts=True)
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


def test_membership_waits_when_account_is_replaced_just_before_add_call():
    bed, directory = bed_with_ends()

    def replace():
        directory.delete_user("alice")
        directory.make_user("alice", "Team", owner_attr=owner_attr("u", "alice", cluster="other"))

    bed.lldap.hooks.append(before("addUserToGroup", replace))
    bed.membership("alice", "Team")
    bed.settle()
    assert bed.ready("LldapMembership", "alice-team") == WAITS


def test_membership_retries_database_deadlocks_without_warning_event():
    bed, _ = bed_with_ends()
    locked = answer(database_error("deadlock detected"))
    bed.lldap.hooks.append(on("addUserToGroup", locked, times=3))
    bed.membership("alice", "Team")
    bed.run(5)
    assert bed.ready("LldapMembership", "alice-team") == VERIFIED
    assert edges(bed) == {("alice", "Team")}
    assert bed.mutations().count("addUserToGroup") == 4
    assert not [seen for seen in bed.events.seen if seen[1] == "Warning"]


def test_membership_is_ready_when_user_was_added_in_lldap_just_before_add_call():
    """Adding an existing member makes lldap return a database error, which counts as success."""
    bed, directory = bed_with_ends()
    bed.lldap.hooks.append(before("addUserToGroup", lambda: directory.add("alice", "Team")))
    bed.membership("alice", "Team")
    bed.settle()
    assert bed.ready("LldapMembership", "alice-team") == VERIFIED
    assert bed.mutations().count("addUserToGroup") == 1


def test_membership_writes_nothing_when_account_was_replaced_in_lldap():
    bed, directory = bed_with_ends(recreate_deleted_accounts=True)
    directory.delete_user("alice")
    directory.make_user("alice", owner_attr=owner_attr("u", "alice", cluster="other"))
    bed.membership("alice", "Team")
    bed.settle()
    assert bed.mutations() == []


def test_pending_condition_names_missing_user_or_group_until_both_exist():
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


def test_dry_run_group_accepts_members_only_from_its_own_namespace():
    bed = Bed(allow_unmanaged_references=True)
    Directory(bed).make_group("far", owner_attr=owner_attr("u", "far", cluster="other"))
    bed.group("Team")
    bed.settle()
    bed.annotate("LldapGroup", "team", "dry-run")
    bed.user("alice", groups=["Team"])
    bed.user("bob", "team-b", groups=["Team", "far"])
    bed.run(15)
    assert edges(bed) == {("alice", "Team")}
