"""Groups: made, kept and taken away; their attributes; answers that are lost."""

from controller.api import DRY_RUN_ANNOTATION
from sandbox.lldap.faults import answer, lose_answer, on, postpone
from tests.support.accounts import attributes
from tests.support.bed import Bed
from tests.support.directory import Directory, owner_attr
from tests.support.groups import (
    CONFLICT,
    VERIFIED,
    before,
    database_error,
    group_ids,
    group_named,
    group_values,
    rename_by_hand,
    set_group_attribute,
)


def bed_with_schemas(*names):
    bed = Bed()
    for name in names:
        bed.schema(name, "Group")
    bed.settle()
    bed.clear_logs()
    return bed


# --- creation --------------------------------------------------------------------------------


def test_a_group_is_created_with_mark_and_attributes_in_one_call():
    bed = bed_with_schemas("department", "floor")
    bed.group("Team", attributes=attributes(department=["42"], floor=["1"]))
    bed.settle()
    uid = bed.get("LldapGroup", "team")["metadata"]["uid"]
    assert bed.mutations() == ["createGroupWithDetails"]
    assert group_values(bed, "Team") == {"department": ["42"], "floor": ["1"]}
    assert Directory(bed).group_owner_attr("Team") == owner_attr(uid, "team")
    status = bed.get("LldapGroup", "team")["status"]
    assert status["groupId"] == group_ids(bed)["Team"]
    assert status["uuid"] == Directory(bed).group_uuid("Team")
    assert status["origin"] == "Created"
    assert status["managed"] == ["department", "displayName", "floor"]


# --- attributes ------------------------------------------------------------------------------


def test_a_dropped_attribute_is_removed_and_a_foreign_one_stays():
    bed = bed_with_schemas("department", "floor", "foreign", "mail")  # which only users have
    bed.group("Team", attributes=attributes(department=["42"], floor=["1"], mail=["a@b"]))
    bed.settle()
    set_group_attribute(bed, "Team", "foreign", "by hand")
    bed.group("Team", attributes=attributes(floor=["1"]))
    bed.settle()
    assert group_values(bed, "Team") == {"floor": ["1"], "foreign": ["by hand"]}


def test_a_new_value_of_reconcile_at_reads_the_group_from_lldap_once():
    bed = bed_with_schemas("department")
    bed.group("Team", attributes=attributes(department=["42"]))
    bed.settle()
    set_group_attribute(bed, "Team", "department", "1")
    bed.annotate("LldapGroup", "team", "reconcile-at", "1")
    bed.settle()
    assert group_values(bed, "Team") == {"department": ["42"]}
    assert bed.get("LldapGroup", "team")["status"]["reconcileAt"] == "1"
    bed.clear_logs()
    bed.run(700)
    assert "group" not in bed.operations()  # the drift resync reads all of them in one call


# --- answers that are lost -------------------------------------------------------------------


def test_a_creation_that_lands_after_its_name_was_edited_is_deleted_with_the_object():
    held = []
    bed = Bed()
    bed.settle()
    bed.lldap.hooks.append(on("createGroupWithDetails", postpone(held)))
    bed.group("Team")
    bed.run(1)
    group_named(bed, "team", "Crew")
    bed.run(10)
    held[0]()
    assert set(group_ids(bed)) == {"Team", "Crew"}
    bed.run(700)
    assert bed.ready("LldapGroup", "team") == VERIFIED
    bed.delete("LldapGroup", "team")
    bed.run(5)
    assert group_ids(bed) == {}


def test_a_hand_made_group_that_was_faster_is_adopted():
    bed = Bed()
    bed.settle()
    directory = Directory(bed)
    bed.lldap.hooks.append(before("createGroupWithDetails", lambda: directory.make_group("team")))
    bed.group("Team")
    bed.run(5)
    assert bed.ready("LldapGroup", "team") == VERIFIED
    assert bed.get("LldapGroup", "team")["status"]["origin"] == "Adopted"
    assert list(group_ids(bed)) == ["Team"]


def test_a_database_that_folds_names_in_its_own_way_is_a_conflict():
    """MariaDB takes a trailing space for nothing; no group of an equal name is found."""
    bed = Bed()
    bed.settle()
    refused = database_error("1062 (23000): Duplicate entry 'team ' for key 'lowercase_name'")
    bed.lldap.hooks.append(on("createGroupWithDetails", answer(refused), times=99))
    group_named(bed, "team", "Team ")
    bed.run(60)
    assert bed.ready("LldapGroup", "team") == CONFLICT
    assert bed.mutations().count("createGroupWithDetails") == 1


def test_a_group_whose_creation_was_not_answered_is_ready_at_once():
    bed = Bed()
    bed.settle()
    bed.lldap.hooks.append(on("createGroupWithDetails", lose_answer))
    bed.group("Team")
    bed.settle()
    assert bed.ready("LldapGroup", "team") == VERIFIED
    assert bed.events.reasons() == ["Created"]


# --- dry run ---------------------------------------------------------------------------------


def test_a_dry_run_shows_the_rename_and_the_conflict_that_would_come():
    bed = Bed()
    bed.group("Red")
    bed.group("Blue")
    bed.settle()
    bed.clear_logs()
    for name, words in (("Green", "would do: rename to Green."), ("Blue", "team-a/blue holds")):
        dry = {DRY_RUN_ANNOTATION: "true"}
        bed.apply("LldapGroup", "red", {"displayName": name}, annotations=dry)
        bed.settle()
        assert words in bed.message("LldapGroup", "red")
    assert bed.mutations() == []


# --- deletion --------------------------------------------------------------------------------


def test_a_renamed_group_is_deleted_under_whatever_name():
    bed = Bed()
    bed.group("Team")
    bed.settle()
    rename_by_hand(bed, "Team", "Somebody")
    bed.delete("LldapGroup", "team")
    bed.settle()
    assert group_ids(bed) == {}


def test_a_name_that_differs_from_a_built_in_one_by_spaces_alone_is_refused():
    """People cannot see them, and LDAP compares without them."""
    bed = Bed()
    for number, name in enumerate(("lldap_admin ", " LLDAP_admin")):
        group_named(bed, f"team{number}", name)
        bed.settle()
        assert bed.ready("LldapGroup", f"team{number}") == ("False", "BuiltInConflict")
    assert group_ids(bed) == {}


def test_a_group_that_became_a_built_in_one_by_hand_stays():
    bed = Bed()
    bed.group("Team")
    bed.settle()
    directory = Directory(bed)
    directory.delete_group("lldap_password_manager")
    rename_by_hand(bed, "Team", "lldap_password_manager")
    bed.run(700, step=50)  # with a resync
    assert bed.ready("LldapGroup", "team") == ("False", "BuiltInConflict")
    bed.delete("LldapGroup", "team")
    bed.settle()
    assert not bed.exists("LldapGroup", "team")
    assert directory.has_group("lldap_password_manager")
    assert "LeftAlone" in bed.events.reasons()
