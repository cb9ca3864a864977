"""Tests the LldapGroups that the operator creates for lldap's three built-in groups."""

import pytest

from controller.api import BUILT_IN_ANNOTATION, INSTANCE_LABEL, LLDAP_GROUP
from controller.ownership.entries import virtual_name
from informers import RawResponse
from tests.support.bed import Bed
from tests.support.directory import BUILT_IN, Directory
from tests.support.groups import (
    VERIFIED,
    VIRTUAL,
    WAITS,
    edges,
    group_named,
    rename_by_hand,
)

SHOWN = ("True", "BuiltIn")
OBJECTS = {
    "default--lldap-admin": "lldap_admin",
    "default--lldap-password-manager": "lldap_password_manager",
    "default--lldap-strict-readonly": "lldap_strict_readonly",
}
ADMIN = "default--lldap-admin"


def settled(**rules):
    bed = Bed(**rules)
    bed.settle()
    bed.clear_logs()
    bed.events.seen.clear()
    return bed


def patch(bed, change, name=ADMIN):
    bed.merge("LldapGroup", name, change, VIRTUAL)


def test_each_built_in_group_has_object_with_label_annotation_and_no_finalizer():
    bed = settled()
    directory = Directory(bed)
    for name, group in OBJECTS.items():
        found = bed.get("LldapGroup", name, VIRTUAL)
        row = directory.group(group)
        assert bed.ready("LldapGroup", name, VIRTUAL) == SHOWN
        assert found["spec"] == {"displayName": group}
        assert found["metadata"]["labels"] == {INSTANCE_LABEL: "default"}
        assert found["metadata"]["annotations"] == {BUILT_IN_ANNOTATION: "true"}
        assert "finalizers" not in found["metadata"]
        assert found["status"]["groupId"] == int(row.columns["group_id"])
        assert found["status"]["uuid"] == row.columns["uuid"]


def test_built_in_group_object_is_created_on_retry_after_api_error():
    bed = Bed()
    failed = RawResponse(500, {}, b"")
    bed.api_transport.before = lambda call: failed if call.path.endswith(ADMIN) else None
    bed.run(1)
    assert not bed.exists("LldapGroup", ADMIN, VIRTUAL)
    bed.api_transport.before = lambda _call: None
    bed.run(5)
    assert bed.ready("LldapGroup", ADMIN, VIRTUAL) == SHOWN


@pytest.mark.parametrize(
    "change",
    [
        {"spec": {"displayName": "renamed"}},
        {"spec": {"displayName": "LLDAP_ADMIN"}},
        {"spec": {"deletionPolicy": "Delete"}},
        {"spec": {"attributes": [{"name": "x", "value": ["1"]}]}},
        {"metadata": {"labels": {INSTANCE_LABEL: "other"}}},
        {"metadata": {"annotations": {BUILT_IN_ANNOTATION: "false"}}},
    ],
)
def test_edit_of_built_in_group_object_is_reverted_and_reported(change):
    bed = settled()
    before = Directory(bed).dump()
    patch(bed, change)
    bed.settle()
    found = bed.get("LldapGroup", ADMIN, VIRTUAL)
    assert found["spec"] == {"displayName": "lldap_admin"}
    assert found["metadata"]["labels"] == {INSTANCE_LABEL: "default"}
    assert found["metadata"]["annotations"][BUILT_IN_ANNOTATION] == "true"
    assert bed.ready("LldapGroup", ADMIN, VIRTUAL) == SHOWN
    assert bed.events.reasons() == ["SpecRestored"]
    assert Directory(bed).dump() == before
    bed.clear_logs()
    bed.run(700)
    assert bed.api_writes() == []


def test_built_in_group_object_keeps_added_labels_and_annotations():
    bed = settled()
    patch(bed, {"metadata": {"labels": {"team": "x"}, "annotations": {"note": "y"}}})
    bed.settle()
    metadata = bed.get("LldapGroup", ADMIN, VIRTUAL)["metadata"]
    assert metadata["labels"]["team"] == "x"
    assert metadata["annotations"]["note"] == "y"
    assert bed.events.reasons() == []


def test_operator_removes_only_its_own_finalizer_from_built_in_group_object():
    bed = settled()
    patch(bed, {"metadata": {"finalizers": [LLDAP_GROUP.finalizer, "example.org/other"]}})
    bed.settle()
    metadata = bed.get("LldapGroup", ADMIN, VIRTUAL)["metadata"]
    assert metadata["finalizers"] == ["example.org/other"]


# --- changes in lldap ------------------------------------------------------------------------


def test_built_in_group_object_is_not_ready_after_group_is_renamed_in_lldap():
    bed = settled()
    bed.user("carol", VIRTUAL)
    bed.settle()
    rename_by_hand(bed, "lldap_strict_readonly", "readers")
    bed.run(700)
    name = "default--lldap-strict-readonly"
    assert bed.ready("LldapGroup", name, VIRTUAL) == WAITS
    bed.membership("carol", "lldap_strict_readonly", VIRTUAL, name="m")
    bed.run(30)
    assert bed.ready("LldapMembership", "m", VIRTUAL) == WAITS
    assert edges(bed) == set()


# --- which objects represent a built-in group ------------------------------------------------


def test_built_in_annotation_on_ordinary_group_is_ignored():
    bed = settled()
    annotation = {BUILT_IN_ANNOTATION: "true"}
    bed.apply("LldapGroup", "any", {"displayName": "Team"}, annotations=annotation)
    bed.settle()
    assert bed.ready("LldapGroup", "any") == VERIFIED
    assert bed.get("LldapGroup", "any")["metadata"]["finalizers"] == [LLDAP_GROUP.finalizer]
    bed.delete("LldapGroup", "any")
    bed.settle_deletions()
    assert not Directory(bed).has_group("Team")


def test_existing_lldapgroup_named_after_admin_group_is_rewritten_to_show_that_group():
    bed = Bed()
    group_named(bed, ADMIN, "Team", VIRTUAL)
    bed.settle()
    assert bed.ready("LldapGroup", ADMIN, VIRTUAL) == SHOWN
    assert bed.get("LldapGroup", ADMIN, VIRTUAL)["spec"] == {"displayName": "lldap_admin"}
    assert not Directory(bed).has_group("Team")


def test_two_instances_keep_separate_built_in_group_objects_in_one_namespace():
    """Both instances use the same lldap here, although each would normally have its own."""
    bed = settled()
    bed.start(settings={"instance": "other"})
    bed.settle()
    for instance in ("default", "other"):
        for group in BUILT_IN:
            name = virtual_name(instance, group)
            found = bed.get("LldapGroup", name, VIRTUAL)
            assert found["metadata"]["labels"][INSTANCE_LABEL] == instance
            assert bed.ready("LldapGroup", name, VIRTUAL) == SHOWN
    bed.delete("LldapGroup", ADMIN, VIRTUAL)
    bed.settle()
    # The running instance `other` does not recreate an object of the instance `default`.
    assert not bed.exists("LldapGroup", ADMIN, VIRTUAL)
