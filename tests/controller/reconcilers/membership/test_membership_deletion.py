"""Tests whether a user leaves the group in lldap when the LldapMembership is deleted."""

from informers import ConnectionFailed
from sandbox.lldap.faults import on, postpone, refuse
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.groups import (
    alice_in_team,
    edges,
    rename_by_hand,
)


def test_unresolved_membership_can_be_deleted_while_lldap_is_down():
    bed = Bed()
    bed.group("Team")
    bed.membership("nobody", "Team")
    bed.settle()
    bed.lldap.hooks.append(refuse)
    # Reconciling this LldapUser makes the operator notice that lldap is down.
    bed.user("alice")
    bed.settle()
    assert not bed.operator.gate.is_open
    bed.delete("LldapMembership", "nobody-team")
    bed.settle()
    assert not bed.exists("LldapMembership", "nobody-team")


def test_deleting_membership_does_not_remove_other_account_with_same_name():
    bed = alice_in_team()
    bed.annotate("LldapUser", "alice", "paused", "true")
    directory = Directory(bed)
    directory.delete_user("alice")
    directory.make_user("alice", "Team")
    bed.settle()
    bed.delete("LldapMembership", "alice-team")
    bed.settle()
    assert edges(bed) == {("alice", "Team")}
    assert bed.mutations() == []


# --- the LldapUser or LldapGroup is deleted first --------------------------------------------


def test_deleting_membership_removes_user_from_retained_group_renamed_in_lldap():
    bed = alice_in_team(group="Retain")
    bed.delete("LldapGroup", "team")
    bed.settle()
    rename_by_hand(bed, "Team", "Crew")
    bed.start()
    bed.run(15)
    bed.delete("LldapMembership", "alice-team")
    bed.settle()
    assert edges(bed) == set()


def test_deleting_membership_without_status_removes_retained_user_from_group():
    bed = alice_in_team(user="Retain")
    bed.delete("LldapUser", "alice")
    bed.settle()
    bed.forge("LldapMembership", "alice-team", None)
    bed.delete("LldapMembership", "alice-team")
    bed.settle()
    assert edges(bed) == set()


# --- an uninstall ----------------------------------------------------------------------------


def test_membership_deletion_waits_while_uninstall_check_cannot_reach_api_server():
    bed = alice_in_team()

    def fail(call):
        if "customresourcedefinitions" in call.path:
            raise ConnectionFailed("refused", sent=False)

    bed.api_transport.before = fail
    bed.delete("LldapMembership", "alice-team")
    bed.run(12)
    assert edges(bed) == {("alice", "Team")}
    assert bed.ready("LldapMembership", "alice-team") == ("False", "Deleting")
    bed.api_transport.before = lambda call: None
    bed.run(12)
    assert edges(bed) == set()
    assert not bed.exists("LldapMembership", "alice-team")


# --- late responses --------------------------------------------------------------------------


def test_deleting_membership_removes_member_whose_add_call_completed_late():
    bed = Bed()
    bed.user("alice")
    bed.group("Team")
    bed.settle()
    held = []
    bed.lldap.hooks.append(on("addUserToGroup", postpone(held)))
    bed.membership("alice", "Team")
    bed.settle()
    assert held
    bed.delete("LldapMembership", "alice-team")
    held[0]()
    bed.run(30)
    assert edges(bed) == set()
    assert not bed.exists("LldapMembership", "alice-team")
