"""Tests that reconcilers check lldap again after waiting for a lock, as it may have changed."""

from controller.configuration.values import Adoption
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.groups import (
    CONFLICT,
    VERIFIED,
    edges,
    group_ids,
    group_named,
    rename_by_hand,
)
from tests.support.waiting import while_waiting


def test_group_created_during_lock_wait_is_adopted_under_its_id_lock(monkeypatch):
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    bed.settle()
    directory = Directory(bed)
    waits = while_waiting(monkeypatch, bed, lambda: directory.make_group("team"))
    bed.group("Team")
    bed.run(2)
    number = group_ids(bed)["Team"]
    assert bed.ready("LldapGroup", "team") == VERIFIED
    assert "createGroupWithDetails" not in bed.mutations()
    assert waits.locks[0] == (("groupname", "team"),)
    assert waits.locks[1] == (("group", str(number)), ("groupname", "team"))


def test_group_rename_reports_conflict_when_name_is_taken_during_lock_wait(monkeypatch):
    bed = Bed()
    bed.group("Red")
    bed.settle()
    directory = Directory(bed)
    while_waiting(monkeypatch, bed, lambda: directory.make_group("Blue"))
    group_named(bed, "red", "Blue")
    bed.clear_logs()
    bed.run(2)
    assert bed.ready("LldapGroup", "red") == CONFLICT
    assert bed.mutations() == []


def test_group_rename_locks_group_id_and_both_names(monkeypatch):
    bed = Bed()
    bed.group("Red")
    bed.settle()
    waits = while_waiting(monkeypatch, bed, lambda: None)
    group_named(bed, "red", "Blue")
    bed.settle()
    number = str(group_ids(bed)["Blue"])
    assert waits.locks == [(("group", number), ("groupname", "blue"), ("groupname", "red"))]


def test_group_handed_to_lldapgroup_that_is_being_deleted_returns_to_previous_owner(monkeypatch):
    """This race occurs when a deleted LldapGroup hands its group to a successor being deleted."""
    bed = Bed()
    bed.group("Team")
    bed.settle()
    bed.clock.advance(5)
    group_named(bed, "second", "Team")
    bed.settle()
    directory = Directory(bed)
    first, second = (bed.get("LldapGroup", name)["metadata"]["uid"] for name in ("team", "second"))
    owner_attr = directory.group_owner_attr("Team") or ""
    handed = owner_attr.replace(first, second).replace("team-a/team", "team-a/second")
    number = str(group_ids(bed)["Team"])
    waits = while_waiting(monkeypatch, bed, lambda: directory.set_group_owner_attr("Team", handed))
    bed.delete("LldapGroup", "second")
    bed.run(2)
    name = ("groupname", "team")
    assert waits.locks[:2] == [(name,), (("group", number), name)]
    assert not bed.exists("LldapGroup", "second")
    # The group belongs to the first LldapGroup again, instead of to the deleted second one.
    assert directory.group_owner_attr("Team") == owner_attr


def test_membership_joins_new_group_when_group_is_replaced_during_lock_wait(monkeypatch):
    bed = Bed()
    bed.user("alice")
    bed.group("Team")
    bed.settle()
    directory = Directory(bed)

    def replace():
        owner_attr = directory.group_owner_attr("Team")
        rename_by_hand(bed, "Team", "Crew")
        directory.set_group_owner_attr("Crew", None)
        directory.make_group("Team", owner_attr=owner_attr)

    while_waiting(monkeypatch, bed, replace)
    bed.membership("alice", "Team")
    bed.run(2)
    assert bed.ready("LldapMembership", "alice-team") == VERIFIED
    assert edges(bed) == {("alice", "Team")}


def test_membership_locks_account_before_group(monkeypatch):
    bed = Bed()
    bed.user("alice")
    bed.group("Team")
    bed.settle()
    number = str(group_ids(bed)["Team"])
    waits = while_waiting(monkeypatch, bed, lambda: None)
    bed.membership("alice", "Team")
    bed.settle()
    locks = [(("user", "alice"),), (("group", number),)]
    assert waits.locks == locks
    bed.delete("LldapMembership", "alice-team")
    bed.settle()
    assert waits.locks[2:4] == locks
    assert bed.events.reasons()[-2:] == ["Added", "Removed"]
