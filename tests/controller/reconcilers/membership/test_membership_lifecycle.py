"""Tests the userName and groupName fields of an LldapMembership."""

import pytest

from tests.support.lifecycle import (
    alice_in_devs,
    becomes,
    refusal,
)

WAITS = ("False", "DependencyNotReady")


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def test_membership_suggests_display_name_when_group_name_is_object_name(bed):
    bed.user("alice")
    bed.apply("LldapGroup", "dev-team", {"displayName": "Dev Team"})
    bed.membership("alice", "dev-team")
    becomes(bed, "LldapMembership", "alice-dev-team", WAITS)
    said = 'LldapGroup dev-team has the displayName "Dev Team": write that in a new LldapMem'
    bed.until(lambda: said in bed.message("LldapMembership", "alice-dev-team"))


def test_membership_of_a_renamed_group_names_the_new_name_and_its_advice_keeps_the_member(bed):
    bed.user("alice")
    bed.apply("LldapGroup", "night-shift", {"displayName": "nights"})
    bed.membership("alice", "nights")
    becomes(bed, "LldapMembership", "alice-nights", ("True", "Verified"))
    bed.merge("LldapGroup", "night-shift", {"spec": {"displayName": "ovens"}})
    said = 'the group is now called "ovens": write that in a new LldapMembership and delete this'
    bed.until(lambda: said in bed.message("LldapMembership", "alice-nights"))

    bed.membership("alice", "ovens")
    bed.delete("LldapMembership", "alice-nights")
    becomes(bed, "LldapMembership", "alice-ovens", ("True", "Verified"))
    bed.until(lambda: not bed.exists("LldapMembership", "alice-nights"))
    assert "removeUserFromGroup" not in bed.mutations()


def test_membership_user_name_and_group_name_are_immutable(bed):
    alice_in_devs(bed)
    for field in ("userName", "groupName"):
        change = {"spec": {field: "other"}}
        assert refusal(bed, "LldapMembership", "alice-devs", change) == f"spec.{field}"
