"""The life of an LldapGroup, and the virtual groups."""

import pytest

from controller.api import BUILT_IN_ANNOTATION
from tests.support.directory import Directory
from tests.support.lifecycle import VIRTUAL, alice_in_devs, becomes, delete

ADMINS = "default--lldap-admin"
SHOWN = ("True", "BuiltIn")


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def rename(bed, name, display_name):
    bed.apply("LldapGroup", name, {"displayName": display_name})


def test_a_rename_is_done_in_place_and_keeps_the_members(bed):
    directory = alice_in_devs(bed)
    uuid = directory.group_uuid("devs")
    rename(bed, "devs", "Developers")
    becomes(bed, "LldapGroup", "devs")
    assert directory.group_uuid("Developers") == uuid
    assert directory.members("Developers") == {"alice"}
    assert not directory.has_group("devs")


def test_a_rename_onto_a_name_that_is_taken_is_a_conflict_until_it_is_free(bed):
    bed.group("devs")
    bed.group("ops", "team-b", deletionPolicy="Delete")
    becomes(bed, "LldapGroup", "devs")
    becomes(bed, "LldapGroup", "ops", namespace="team-b")
    rename(bed, "devs", "ops")
    becomes(bed, "LldapGroup", "devs", ("False", "Conflict"))
    assert Directory(bed).has_group("devs")
    delete(bed, "LldapGroup", "ops", "team-b")
    becomes(bed, "LldapGroup", "devs")
    assert not Directory(bed).has_group("devs")


def test_a_group_made_by_hand_is_adopted_while_it_is_empty(bed):
    directory = Directory(bed)
    directory.make_user("boss")
    directory.make_group("board", "boss")
    directory.make_group("empty")
    bed.group("board")
    bed.group("empty")
    becomes(bed, "LldapGroup", "board", ("False", "NotAdopted"))
    becomes(bed, "LldapGroup", "empty")
    delete(bed, "LldapGroup", "board")
    delete(bed, "LldapGroup", "empty")
    assert directory.members("board") == {"boss"}
    assert directory.has_group("empty")


# --- virtual groups --------------------------------------------------------------------------


def test_each_built_in_group_has_a_virtual_object_that_comes_back(bed):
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


def test_an_edit_of_a_virtual_group_is_undone(bed):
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
