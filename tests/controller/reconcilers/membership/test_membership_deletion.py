"""What becomes of the edge when the membership goes, or one of its ends."""

from informers import ConnectionFailed
from sandbox.lldap.faults import on, postpone, refuse
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.groups import (
    alice_in_team,
    edges,
    rename_by_hand,
)


def test_what_never_stood_for_an_edge_goes_while_lldap_is_down():
    bed = Bed()
    bed.group("Team")
    bed.membership("nobody", "Team")
    bed.settle()
    bed.lldap.hooks.append(refuse)
    bed.user("alice")  # its pass finds out that lldap is down
    bed.settle()
    assert not bed.operator.gate.is_open
    bed.delete("LldapMembership", "nobody-team")
    bed.settle()
    assert not bed.exists("LldapMembership", "nobody-team")


def test_another_account_of_that_name_keeps_its_place():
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


# --- the ends go too -------------------------------------------------------------------------


def test_a_retained_group_that_was_renamed_since_loses_the_edge_too():
    bed = alice_in_team(group="Retain")
    bed.delete("LldapGroup", "team")
    bed.settle()
    rename_by_hand(bed, "Team", "Crew")
    bed.start()
    bed.run(15)
    bed.delete("LldapMembership", "alice-team")
    bed.settle()
    assert edges(bed) == set()


def test_the_edge_of_a_retained_user_goes_by_the_record_in_lldap():
    bed = alice_in_team(user="Retain")
    bed.delete("LldapUser", "alice")
    bed.settle()
    bed.forge("LldapMembership", "alice-team", None)
    bed.delete("LldapMembership", "alice-team")
    bed.settle()
    assert edges(bed) == set()


# --- an uninstall ----------------------------------------------------------------------------


def test_a_removal_waits_while_the_api_server_does_not_say_whether_it_is_an_uninstall():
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


# --- crashes and lost answers ----------------------------------------------------------------


def test_an_edge_whose_addition_landed_late_goes_with_the_object():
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
