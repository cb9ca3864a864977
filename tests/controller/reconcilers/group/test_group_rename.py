"""Tests that changing displayName renames the group, or reports a conflict if the name is taken."""

import re

import pytest

from controller.configuration.values import Adoption
from sandbox.lldap.faults import answer, on
from tests.support.accounts import attributes
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.groups import (
    CONFLICT,
    VERIFIED,
    before,
    crash_after,
    database_error,
    edges,
    group_ids,
    group_named,
    group_values,
    rename_by_hand,
)


def bed_with(*names):
    """Return a test bed in which these groups are Ready and the call logs are empty."""
    bed = Bed()
    for name in names:
        bed.group(name)
    bed.settle()
    bed.clear_logs()
    return bed


def test_existing_group_is_adopted_and_renamed_when_name_differs_only_in_case():
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    Directory(bed).make_group("Engineering")
    number = group_ids(bed)["Engineering"]
    bed.group("engineering")
    bed.user("alice")
    bed.membership("alice", "ENGINEERING")
    bed.run(700)
    assert group_ids(bed) == {"engineering": number}
    assert "createGroupWithDetails" not in bed.mutations()
    # One update writes the owner attribute, and the other changes the case of the name.
    assert bed.mutations().count("updateGroup") == 2
    assert bed.get("LldapMembership", "alice-engineering")["status"]["groupId"] == number
    assert edges(bed) == {("alice", "engineering")}


def test_group_changes_case_of_name_although_older_object_requests_that_name():
    bed = Bed()
    group_named(bed, "older", "Other")
    bed.settle()
    bed.clock.advance(60)
    bed.group("Team")
    bed.settle()
    # The older LldapGroup asks for the name that the younger LldapGroup already has in lldap.
    group_named(bed, "older", "team")
    bed.settle()
    group_named(bed, "team", "TEAM")
    bed.settle()
    assert bed.ready("LldapGroup", "team") == VERIFIED
    assert bed.ready("LldapGroup", "older") == CONFLICT
    assert set(group_ids(bed)) == {"Other", "TEAM"}


def test_group_renamed_in_lldap_is_renamed_back():
    bed = bed_with("Team")
    rename_by_hand(bed, "Team", "Somebody")
    bed.run(700)
    assert bed.mutations() == ["updateGroup"]
    assert list(group_ids(bed)) == ["Team"]
    assert bed.events.seen[-1][-1] == "group Somebody: rename to Team"


# --- names that are taken --------------------------------------------------------------------


def test_rename_to_name_of_unmanaged_group_reports_conflict_instead_of_adopting():
    bed = bed_with("Red")
    Directory(bed).make_group("Blue")
    bed.run(700)
    bed.clear_logs()
    group_named(bed, "red", "Blue")
    bed.settle()
    assert bed.ready("LldapGroup", "red") == CONFLICT
    assert "Red keeps its name" in bed.message("LldapGroup", "red")
    assert set(group_ids(bed)) == {"Red", "Blue"}
    assert bed.mutations() == []


def test_two_groups_swapping_names_both_report_conflict_and_keep_old_names():
    bed = bed_with("Red", "Blue")
    ids = group_ids(bed)
    group_named(bed, "red", "Blue")
    group_named(bed, "blue", "Red")
    bed.run(120)
    assert bed.ready("LldapGroup", "red") == CONFLICT
    assert bed.ready("LldapGroup", "blue") == CONFLICT
    assert "another group Blue of team-a/blue" in bed.message("LldapGroup", "red")
    assert group_ids(bed) == ids
    assert bed.mutations() == []


def test_chain_of_renames_completes_when_each_group_takes_next_groups_name():
    bed = bed_with(*(f"c{number}" for number in range(6)))
    ids = group_ids(bed)
    for number in range(6):
        group_named(bed, f"c{number}", f"c{number + 1}")
    bed.run(60, step=5)
    assert group_ids(bed) == {f"c{number + 1}": ids[f"c{number}"] for number in range(6)}
    assert all(bed.ready("LldapGroup", f"c{number}") == VERIFIED for number in range(6))


@pytest.mark.parametrize(
    ("waiting", "is_renamed", "advice"),
    [
        ("red", False, "or rename the other group first"),
        ("red", True, "That object is renaming its group: wait"),
        ("new", True, "That object is renaming its group: wait"),
    ],
    ids=["other rename not applied yet", "rename", "new group"],
)
def test_group_that_waits_for_a_rename_does_not_advise_deleting(waiting, is_renamed, advice):
    bed = bed_with("Red", "Blue", "Green")
    if is_renamed:
        # This rename cannot finish, because the name Green is taken.
        group_named(bed, "blue", "Green")
    group_named(bed, waiting, "Blue")
    bed.run(10)
    message = bed.message("LldapGroup", waiting)
    assert advice in message
    assert not re.search("delete|remove", message, re.IGNORECASE)


def with_a_name_that_is_given_up(attempts):
    """Return a test bed in which the LldapGroup `second` waits for the name Red.

    The current group Red is being renamed to Blue, but lldap fails the first `attempts` updates.
    """
    bed = bed_with("Red")
    bed.clock.advance(60)
    group_named(bed, "second", "Red")
    bed.settle()
    assert bed.ready("LldapGroup", "second") == CONFLICT
    busy = answer(database_error("deadlock detected"))
    bed.lldap.hooks.append(on("updateGroup", busy, times=attempts))
    group_named(bed, "red", "Blue")
    return bed


def test_conflicting_group_is_created_soon_after_rename_frees_name():
    # Three failures delay the rename until after `second` has checked the name again.
    bed = with_a_name_that_is_given_up(3)
    bed.run(15)
    assert bed.ready("LldapGroup", "second") == VERIFIED
    assert set(group_ids(bed)) == {"Red", "Blue"}


# --- crashes ---------------------------------------------------------------------------------


def test_group_is_found_by_owner_attribute_after_crash_and_spec_edit():
    bed = Bed()
    bed.schema("department", "Group")
    bed.settle()
    bed.apply("LldapGroup", "teams", {"displayName": "Team"})
    crash_after(bed, "createGroupWithDetails")
    assert "groupId" not in bed.get("LldapGroup", "teams").get("status", {})
    number = group_ids(bed)["Team"]
    group_named(bed, "teams", "Crew", attributes=attributes(department=["42"]))
    bed.start()
    bed.run(10)
    assert group_ids(bed) == {"Crew": number}
    assert group_values(bed, "Crew") == {"department": ["42"]}
    assert bed.ready("LldapGroup", "teams") == VERIFIED


def test_group_is_recreated_when_deleted_in_lldap_just_before_rename():
    bed = bed_with("Engineering")
    delete = before("updateGroup", lambda: Directory(bed).delete_group("Engineering"))
    bed.lldap.hooks.append(delete)
    group_named(bed, "engineering", "Eng")
    bed.run(30)
    assert bed.ready("LldapGroup", "engineering") == VERIFIED
    assert bed.mutations() == ["updateGroup", "createGroupWithDetails"]


def test_rename_reports_conflict_when_name_is_taken_just_before_update_call():
    bed = bed_with("Red")
    directory = Directory(bed)
    bed.lldap.hooks.append(before("updateGroup", lambda: directory.make_group("blue")))
    group_named(bed, "red", "Blue")
    bed.settle()
    assert bed.ready("LldapGroup", "red") == CONFLICT
    assert set(group_ids(bed)) == {"Red", "blue"}
