"""Tests renaming an LldapGroup to a name that another namespace uses."""

import pytest

from tests.support.directory import Directory
from tests.support.lifecycle import becomes, delete


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def rename(bed, name, display_name):
    bed.apply("LldapGroup", name, {"displayName": display_name})


def test_group_rename_reports_conflict_until_new_name_is_free(bed):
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
