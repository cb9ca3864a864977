"""Tests for converting an LldapAttributeSchema to lldap's attribute type and flags."""

import pytest

from controller.api import AttributeSchemaSpec, AttributeType
from controller.harness import Resource
from controller.reconcilers.entry.attributes import declares, shape_of
from lldap import AttributeSchema
from lldap import AttributeType as LldapAttributeType

SPEC = {"attributeName": "costCenter", "attributeType": "String", "target": "Group"}
SHAPE = AttributeSchema("costcenter", LldapAttributeType.STRING)


def resource(**spec):
    return Resource({"metadata": {"name": "x"}, "spec": {**SPEC, **spec}})


@pytest.mark.parametrize("kind", list(AttributeType))
def test_every_attribute_type_maps_to_matching_lldap_type(kind):
    shape = shape_of(AttributeSchemaSpec.parse(resource(attributeType=kind).raw))
    assert shape.attribute_type.name.replace("_", "") == kind.upper()
    assert declares(resource(attributeType=kind), shape)


@pytest.mark.parametrize("flag", ["isList", "isVisible", "isEditable"])
def test_attribute_schema_does_not_match_lldap_attribute_when_any_flag_differs(flag):
    named = resource(**{flag: True})
    shape = shape_of(AttributeSchemaSpec.parse(named.raw))
    assert declares(named, shape)
    assert not declares(named, SHAPE)
    assert declares(resource(**{flag: None}), SHAPE)
