"""The life of an LldapAttributeSchema."""

import pytest

from tests.support.accounts import attributes
from tests.support.groups import attribute_names, make_attribute
from tests.support.lifecycle import POLICIES, becomes, delete, goes, refusal

NAME = "user-department"
KIND = "LldapAttributeSchema"


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def test_an_object_that_uses_it_waits_for_it(bed):
    bed.user("alice", attributes=attributes(department=["42"]))
    becomes(bed, "LldapUser", "alice", ("False", "DependencyNotReady"))
    bed.schema("department")
    becomes(bed, KIND, NAME)
    becomes(bed, "LldapUser", "alice")
    row = bed.lldap.snapshot().users.rows["alice"]
    assert row.attributes["department"] == ["42"]


def test_its_shape_cannot_be_changed(bed):
    bed.schema("department")
    becomes(bed, KIND, NAME)
    change = {"spec": {"attributeType": "Integer"}}
    assert refusal(bed, KIND, NAME, change) == "spec.attributeType"


def test_its_deletion_does_to_the_attribute_what_the_policy_says(bed):
    for name, spec in POLICIES.items():
        bed.schema(name, **spec)
        becomes(bed, KIND, f"user-{name}")
        delete(bed, KIND, f"user-{name}")
    assert attribute_names(bed) == {"retained", "silent"}


def test_while_it_is_used_it_stays_and_names_who_uses_it(bed):
    bed.schema("department", deletionPolicy="Delete")
    bed.user("alice", attributes=attributes(department=["42"]))
    becomes(bed, "LldapUser", "alice")
    bed.delete(KIND, NAME)
    bed.until(lambda: bed.ready(KIND, NAME) == ("False", "AttributeInUse"))
    assert "LldapUser team-a/alice" in bed.message(KIND, NAME)
    bed.merge("LldapUser", "alice", {"spec": {"attributes": None}})
    bed.settle()
    bed.clock.advance(11.0)  # it is looked at every ten seconds
    goes(bed, KIND, NAME)
    assert "department" not in attribute_names(bed)
    becomes(bed, "LldapUser", "alice")


def test_an_attribute_of_another_shape_is_a_mismatch(bed):
    make_attribute(bed, "department", "INTEGER")
    bed.schema("department")
    becomes(bed, KIND, NAME, ("False", "SchemaMismatch"))
    bed.annotate(KIND, NAME, "dry-run")
    bed.until(lambda: "it would fail: SchemaMismatch" in bed.message(KIND, NAME))
