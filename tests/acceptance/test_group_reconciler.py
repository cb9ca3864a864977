"""Tests the required behaviour of an LldapGroup: apply, cleanup and the built-in groups."""

import pytest

from controller.api import BUILT_IN_ANNOTATION, INSTANCE_LABEL
from tests.acceptance.observations import event_reasons, status_patch_types
from tests.support.accounts import attributes
from tests.support.directory import Directory, invitation
from tests.support.groups import before, group_ids, group_values
from tests.support.kubectl import APPLY
from tests.support.lifecycle import VERIFIED, VIRTUAL, alice_in_devs, becomes, delete, goes

pytestmark = pytest.mark.short

ADMINS = "default--lldap-admin"
SHOWN = ("True", "BuiltIn")


def rename(bed, name, display_name):
    bed.apply("LldapGroup", name, {"displayName": display_name})


# --- apply ---


def test_new_group_gets_lldap_group_finalizer_and_status(bed, directory):
    bed.group("devs")
    becomes(bed, "LldapGroup", "devs")
    found = bed.get("LldapGroup", "devs")
    assert bed.mutations().count("createGroupWithDetails") == 1
    assert found["metadata"]["finalizers"] == ["lldap-operator.lukidoescode.com/group-cleanup"]
    assert found["status"]["groupId"] == group_ids(bed)["devs"]
    assert found["status"]["uuid"] == directory.group_uuid("devs")
    assert found["status"]["observedGeneration"] == 1
    assert status_patch_types(bed, "devs") == {APPLY}


def test_existing_group_is_adopted_only_with_an_invitation(bed):
    directory = Directory(bed)
    directory.make_user("boss")
    directory.make_group("board", "boss", owner_attr=invitation("board"))
    directory.make_group("empty")
    bed.group("board")
    bed.group("empty")
    becomes(bed, "LldapGroup", "board")
    becomes(bed, "LldapGroup", "empty", ("False", "NotAdopted"))
    delete(bed, "LldapGroup", "board")
    delete(bed, "LldapGroup", "empty")
    assert directory.members("board") == {"boss"}
    assert directory.has_group("empty")


def test_changed_display_name_renames_group_and_keeps_members(bed):
    directory = alice_in_devs(bed)
    uuid = directory.group_uuid("devs")
    rename(bed, "devs", "Developers")
    becomes(bed, "LldapGroup", "devs")
    assert directory.group_uuid("Developers") == uuid
    assert directory.members("Developers") == {"alice"}
    assert not directory.has_group("devs")


def test_group_attribute_waits_for_schema_and_follows_spec(bed):
    bed.group("devs", attributes=attributes(room=["7"]))
    becomes(bed, "LldapGroup", "devs", ("False", "DependencyNotReady"))
    bed.schema("room", target="Group")
    becomes(bed, "LldapGroup", "devs")
    assert group_values(bed, "devs") == {"room": ["7"]}
    bed.group("devs")
    becomes(bed, "LldapGroup", "devs")
    assert group_values(bed, "devs") == {}


def test_deleted_schema_blocks_new_group_but_not_rename_of_group_with_value(bed, directory):
    room = attributes(room=["7"])
    bed.schema("room", target="Group", deletionPolicy="Delete")
    bed.group("devs", attributes=room)
    becomes(bed, "LldapGroup", "devs")
    bed.delete("LldapAttributeSchema", "group-room")
    bed.until(lambda: bed.ready("LldapAttributeSchema", "group-room")[1] == "AttributeInUse")
    bed.group("ops", attributes=room)
    bed.group("devs", displayName="Developers", attributes=room)
    bed.settle()
    assert bed.current("LldapGroup", "devs") == VERIFIED
    becomes(bed, "LldapGroup", "ops", ("False", "DependencyNotReady"))
    assert not directory.has_group("ops")


def test_second_group_with_same_display_name_reports_conflict(bed):
    bed.group("devs")
    becomes(bed, "LldapGroup", "devs")
    bed.apply("LldapGroup", "second", {"displayName": "devs"})
    becomes(bed, "LldapGroup", "second", ("False", "Conflict"))
    assert "LldapGroup team-a/devs" in bed.message("LldapGroup", "second")
    assert bed.current("LldapGroup", "devs") == VERIFIED


def test_group_with_built_in_name_is_rejected(bed):
    bed.apply("LldapGroup", "admins", {"displayName": "lldap_admin"})
    becomes(bed, "LldapGroup", "admins", ("False", "BuiltInConflict"))
    assert "lldap_admin is a built-in group" in bed.message("LldapGroup", "admins")


def test_group_gains_and_loses_members_of_included_group(bed, directory):
    alice_in_devs(bed)
    bed.group("wiki", includeGroups=["devs"])
    bed.until(lambda: directory.has_group("wiki") and directory.members("wiki") == {"alice"})
    bed.group("wiki")
    bed.until(lambda: directory.members("wiki") == set())
    assert directory.members("devs") == {"alice"}


def test_exact_members_removes_member_added_in_lldap_after_a_minute(bed, directory):
    alice_in_devs(bed)
    directory.make_user("bob", "devs")
    bed.group("devs", exactMembers=True)
    bed.run(30, step=10)
    assert directory.members("devs") == {"alice", "bob"}
    bed.until(lambda: directory.members("devs") == {"alice"})


def test_group_changes_and_errors_emit_events(bed):
    bed.group("devs")
    becomes(bed, "LldapGroup", "devs")
    rename(bed, "devs", "Developers")
    becomes(bed, "LldapGroup", "devs")
    rename(bed, "devs", "lldap_admin")
    becomes(bed, "LldapGroup", "devs", ("False", "BuiltInConflict"))
    delete(bed, "LldapGroup", "devs")
    expected = {"Created", "Updated", "BuiltInConflict", "Deleted"}
    assert event_reasons(bed, "LldapGroup devs") >= expected


# --- cleanup ---


def test_deleting_lldapgroup_deletes_its_group_in_lldap(bed, directory):
    bed.group("devs")
    becomes(bed, "LldapGroup", "devs")
    delete(bed, "LldapGroup", "devs")
    assert not directory.has_group("devs")


def test_mass_deletion_keeps_groups_in_recycle_bin_until_they_are_applied_again(bed, directory):
    names = ("devs", "ops", "sales")
    for name in names:
        bed.group(name)
        becomes(bed, "LldapGroup", name)
    directory.make_user("bob", "devs")
    uuid = directory.group_uuid("devs")
    bed.delete("LldapGroup", "")
    for name in names:
        goes(bed, "LldapGroup", name)
    assert "Recycled" in event_reasons(bed, "LldapGroup devs")
    bed.group("devs")
    becomes(bed, "LldapGroup", "devs")
    assert (directory.group_uuid("devs"), directory.members("devs")) == (uuid, {"bob"})


def test_cleanup_succeeds_when_lldap_reports_group_not_found(bed, directory):
    bed.group("devs")
    becomes(bed, "LldapGroup", "devs")
    bed.lldap.hooks.append(before("deleteGroup", lambda: directory.delete_group("devs")))
    delete(bed, "LldapGroup", "devs")
    assert bed.mutations().count("deleteGroup") == 1
    assert [each for each in bed.events.seen if each[1] == "Warning"] == []


# --- built-in groups ---


def test_startup_creates_labelled_objects_for_built_in_groups(bed, directory):
    for group in ("lldap_admin", "lldap_password_manager", "lldap_strict_readonly"):
        name = "default--" + group.replace("_", "-")
        becomes(bed, "LldapGroup", name, SHOWN, VIRTUAL)
        found = bed.get("LldapGroup", name, VIRTUAL)
        assert found["spec"] == {"displayName": group}
        assert found["metadata"]["labels"] == {INSTANCE_LABEL: "default"}
        assert found["metadata"]["annotations"] == {BUILT_IN_ANNOTATION: "true"}
        assert found["status"]["uuid"] == directory.group_uuid(group)


def test_deleting_built_in_object_keeps_group_and_recreates_object(bed):
    for name in (ADMINS, "default--lldap-password-manager", "default--lldap-strict-readonly"):
        bed.until(lambda name=name: bed.exists("LldapGroup", name, VIRTUAL))
        becomes(bed, "LldapGroup", name, SHOWN, VIRTUAL)
    first = bed.get("LldapGroup", ADMINS, VIRTUAL)["metadata"]
    assert "finalizers" not in first
    bed.delete("LldapGroup", ADMINS, VIRTUAL)
    bed.until(lambda: bed.exists("LldapGroup", ADMINS, VIRTUAL))
    becomes(bed, "LldapGroup", ADMINS, SHOWN, VIRTUAL)
    assert bed.get("LldapGroup", ADMINS, VIRTUAL)["metadata"]["uid"] != first["uid"]
    assert Directory(bed).has_group("lldap_admin")


def test_edit_of_built_in_group_object_is_undone(bed):
    bed.until(lambda: bed.exists("LldapGroup", ADMINS, VIRTUAL))
    becomes(bed, "LldapGroup", ADMINS, SHOWN, VIRTUAL)
    for change in (
        {"spec": {"displayName": "renamed"}},
        {"spec": {"deletionPolicy": "Delete"}},
        {"metadata": {"annotations": {BUILT_IN_ANNOTATION: None}}},
    ):
        bed.events.seen.clear()
        bed.merge("LldapGroup", ADMINS, change, VIRTUAL)
        bed.until(lambda: "SpecRestored" in bed.events.reasons())
        becomes(bed, "LldapGroup", ADMINS, SHOWN, VIRTUAL)
        found = bed.get("LldapGroup", ADMINS, VIRTUAL)
        assert found["spec"] == {"displayName": "lldap_admin"}
        assert found["metadata"]["annotations"] == {BUILT_IN_ANNOTATION: "true"}
