"""The life of an LldapMembership."""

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


def test_it_says_how_lldap_calls_the_group_whose_object_it_names(bed):
    bed.user("alice")
    bed.apply("LldapGroup", "dev-team", {"displayName": "Dev Team"})
    bed.membership("alice", "dev-team")
    becomes(bed, "LldapMembership", "alice-dev-team", WAITS)
    said = 'LldapGroup dev-team has the displayName "Dev Team": write that in a new LldapMem'
    bed.until(lambda: said in bed.message("LldapMembership", "alice-dev-team"))


def test_its_ends_cannot_be_changed(bed):
    alice_in_devs(bed)
    for field in ("userName", "groupName"):
        change = {"spec": {field: "other"}}
        assert refusal(bed, "LldapMembership", "alice-devs", change) == f"spec.{field}"
