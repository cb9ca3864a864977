"""Tests how groups are created, updated and deleted, including when lldap's responses are lost."""

from controller.api import DRY_RUN_ANNOTATION
from controller.configuration.values import Adoption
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


def test_group_is_created_with_owner_attribute_and_attributes_in_one_call():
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


def test_attribute_dropped_from_spec_is_removed_and_unmanaged_attribute_stays():
    # lldap has a built-in attribute `mail` only for users, so a group schema may use that name.
    bed = bed_with_schemas("department", "floor", "foreign", "mail")
    bed.group("Team", attributes=attributes(department=["42"], floor=["1"], mail=["a@b"]))
    bed.settle()
    set_group_attribute(bed, "Team", "foreign", "by hand")
    bed.group("Team", attributes=attributes(floor=["1"]))
    bed.settle()
    assert group_values(bed, "Team") == {"floor": ["1"], "foreign": ["by hand"]}


def test_new_reconcile_at_value_reads_group_from_lldap_once():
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
    # The periodic resync reads all groups in one call, so this group is not queried separately.
    assert "group" not in bed.operations()


# --- lost responses and races ----------------------------------------------------------------


def test_deleting_object_also_deletes_group_created_late_under_former_name():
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


def test_group_created_in_lldap_just_before_operators_create_call_is_adopted():
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    bed.settle()
    directory = Directory(bed)
    bed.lldap.hooks.append(before("createGroupWithDetails", lambda: directory.make_group("team")))
    bed.group("Team")
    bed.run(5)
    assert bed.ready("LldapGroup", "team") == VERIFIED
    assert bed.get("LldapGroup", "team")["status"]["origin"] == "Adopted"
    assert list(group_ids(bed)) == ["Team"]


def test_group_reports_conflict_when_database_rejects_name_as_duplicate():
    """MariaDB ignores trailing spaces, so it rejects a name that the operator sees as unused."""
    bed = Bed()
    bed.settle()
    refused = database_error("1062 (23000): Duplicate entry 'team ' for key 'lowercase_name'")
    bed.lldap.hooks.append(on("createGroupWithDetails", answer(refused), times=99))
    group_named(bed, "team", "Team ")
    bed.run(60)
    assert bed.ready("LldapGroup", "team") == CONFLICT
    assert bed.mutations().count("createGroupWithDetails") == 2


def test_group_is_ready_at_once_when_create_response_is_lost():
    bed = Bed()
    bed.settle()
    bed.lldap.hooks.append(on("createGroupWithDetails", lose_answer))
    bed.group("Team")
    bed.settle()
    assert bed.ready("LldapGroup", "team") == VERIFIED
    assert bed.events.reasons() == ["Created"]


# --- dry run ---------------------------------------------------------------------------------


def test_dry_run_reports_group_rename_or_name_conflict_without_writing():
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


def test_deleting_object_deletes_group_that_was_renamed_in_lldap():
    bed = Bed()
    bed.group("Team")
    bed.settle()
    rename_by_hand(bed, "Team", "Somebody")
    bed.delete("LldapGroup", "team")
    bed.settle_deletions()
    assert group_ids(bed) == {}


def test_group_name_is_refused_when_only_spaces_differ_from_built_in_name():
    """Surrounding spaces are invisible to people, and LDAP ignores them when comparing names."""
    bed = Bed()
    for number, name in enumerate(("lldap_admin ", " LLDAP_admin")):
        group_named(bed, f"team{number}", name)
        bed.settle()
        assert bed.ready("LldapGroup", f"team{number}") == ("False", "BuiltInConflict")
    assert group_ids(bed) == {}


def test_group_renamed_to_built_in_name_in_lldap_survives_deletion_of_object():
    bed = Bed()
    bed.group("Team")
    bed.settle()
    directory = Directory(bed)
    directory.delete_group("lldap_password_manager")
    rename_by_hand(bed, "Team", "lldap_password_manager")
    # Run long enough to include a resync.
    bed.run(700, step=50)
    assert bed.ready("LldapGroup", "team") == ("False", "BuiltInConflict")
    bed.delete("LldapGroup", "team")
    bed.settle()
    assert not bed.exists("LldapGroup", "team")
    assert directory.has_group("lldap_password_manager")
    assert "LeftAlone" in bed.events.reasons()
