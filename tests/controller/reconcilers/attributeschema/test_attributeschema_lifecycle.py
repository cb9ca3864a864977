"""Tests that the type of an existing LldapAttributeSchema cannot be changed."""

import pytest

from tests.support.lifecycle import becomes, refusal

NAME = "user-department"
KIND = "LldapAttributeSchema"


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def test_api_server_rejects_change_of_attribute_type(bed):
    bed.schema("department")
    becomes(bed, KIND, NAME)
    change = {"spec": {"attributeType": "Integer"}}
    assert refusal(bed, KIND, NAME, change) == "spec.attributeType"
