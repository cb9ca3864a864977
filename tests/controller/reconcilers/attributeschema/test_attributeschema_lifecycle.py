"""The life of an LldapAttributeSchema."""

import pytest

from tests.support.lifecycle import becomes, refusal

NAME = "user-department"
KIND = "LldapAttributeSchema"


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def test_its_shape_cannot_be_changed(bed):
    bed.schema("department")
    becomes(bed, KIND, NAME)
    change = {"spec": {"attributeType": "Integer"}}
    assert refusal(bed, KIND, NAME, change) == "spec.attributeType"
