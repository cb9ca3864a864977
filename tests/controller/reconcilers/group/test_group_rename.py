"""A changed displayName renames the group in place; a name that is taken is a conflict."""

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
    """A bed with these groups, Ready, and nothing in the logs."""
    bed = Bed()
    for name in names:
        bed.group(name)
    bed.settle()
    bed.clear_logs()
    return bed


def test_another_spelling_of_a_group_that_is_there_is_one_rename():
    bed = Bed()
    Directory(bed).make_group("Engineering")
    number = group_ids(bed)["Engineering"]
    bed.group("engineering")
    bed.user("alice")
    bed.membership("alice", "ENGINEERING")
    bed.run(700)
    assert group_ids(bed) == {"engineering": number}
    assert "createGroupWithDetails" not in bed.mutations()
    assert bed.mutations().count("updateGroup") == 2  # the mark, the spelling
    assert bed.get("LldapMembership", "alice-engineering")["status"]["groupId"] == number
    assert edges(bed) == {("alice", "engineering")}


def test_the_spelling_is_changed_though_an_older_object_wants_the_name():
    bed = Bed()
    group_named(bed, "older", "Other")
    bed.settle()
    bed.clock.advance(60)
    bed.group("Team")
    bed.settle()
    group_named(bed, "older", "team")  # older, but the other one has the name
    bed.settle()
    group_named(bed, "team", "TEAM")
    bed.settle()
    assert bed.ready("LldapGroup", "team") == VERIFIED
    assert bed.ready("LldapGroup", "older") == CONFLICT
    assert set(group_ids(bed)) == {"Other", "TEAM"}


def test_a_name_that_is_renamed_by_hand_is_put_back():
    bed = bed_with("Team")
    rename_by_hand(bed, "Team", "Somebody")
    bed.run(700)
    assert bed.mutations() == ["updateGroup"]
    assert list(group_ids(bed)) == ["Team"]
    assert bed.events.seen[-1][-1] == "group Somebody: rename to Team"


# --- names that are taken --------------------------------------------------------------------


def test_a_rename_onto_a_hand_made_groups_name_is_never_an_adoption():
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


def test_two_objects_that_swap_their_names_both_keep_them():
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


def test_a_chain_of_renames_comes_to_its_end():
    bed = bed_with(*(f"c{number}" for number in range(6)))
    ids = group_ids(bed)
    for number in range(6):
        group_named(bed, f"c{number}", f"c{number + 1}")
    bed.run(60, step=5)
    assert group_ids(bed) == {f"c{number + 1}": ids[f"c{number}"] for number in range(6)}
    assert all(bed.ready("LldapGroup", f"c{number}") == VERIFIED for number in range(6))


def with_a_name_that_is_given_up(attempts):
    """Second waits for the name that red gives up, which lldap is too busy for so many times."""
    bed = bed_with("Red")
    bed.clock.advance(60)
    group_named(bed, "second", "Red")
    bed.settle()
    assert bed.ready("LldapGroup", "second") == CONFLICT
    busy = answer(database_error("deadlock detected"))
    bed.lldap.hooks.append(on("updateGroup", busy, times=attempts))
    group_named(bed, "red", "Blue")
    return bed


def test_who_waits_for_a_name_gets_it_soon_after_its_holder_was_renamed():
    bed = with_a_name_that_is_given_up(3)  # later than second looks again
    bed.run(15)
    assert bed.ready("LldapGroup", "second") == VERIFIED
    assert set(group_ids(bed)) == {"Red", "Blue"}


# --- crashes ---------------------------------------------------------------------------------


def test_a_group_is_found_by_its_mark_after_a_crash_with_an_edited_spec():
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


def test_C06_a_group_that_is_deleted_right_before_its_rename_is_made_anew_at_once():
    bed = bed_with("Engineering")
    delete = before("updateGroup", lambda: Directory(bed).delete_group("Engineering"))
    bed.lldap.hooks.append(delete)
    group_named(bed, "engineering", "Eng")
    bed.run(30)
    assert bed.ready("LldapGroup", "engineering") == VERIFIED
    assert bed.mutations() == ["updateGroup", "createGroupWithDetails"]


def test_a_rename_onto_a_name_that_was_taken_a_moment_ago_is_a_conflict():
    bed = bed_with("Red")
    directory = Directory(bed)
    bed.lldap.hooks.append(before("updateGroup", lambda: directory.make_group("blue")))
    group_named(bed, "red", "Blue")
    bed.settle()
    assert bed.ready("LldapGroup", "red") == CONFLICT
    assert set(group_ids(bed)) == {"Red", "blue"}
