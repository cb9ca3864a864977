"""Tests for parsing specs, including null fields, defaults and the InvalidSpec error."""

import copy

import pytest
from hypothesis import given
from hypothesis import strategies as st

from controller.api import (
    KINDS,
    LLDAP_ATTRIBUTE_SCHEMA,
    AttributeSchemaSpec,
    AttributeType,
    DeletionPolicy,
    InvalidSpec,
    PasswordPolicy,
    SecretKey,
    Target,
    UserSpec,
)
from controller.api.fields import Field, Integer, Object
from controller.api.schema import schema
from controller.api.specs import find_violations
from tests.controller.api.strategies import json, nearly
from tests.controller.crd_samples import PARSERS, SPECS, case_id

WHOLE_USER = {
    "username": "Alice",
    "email": "alice@example.org",
    "displayName": "Alice",
    "firstName": "",
    "lastName": None,
    "attributes": [{"name": "costCenter", "value": ["1", "2"]}, {"name": "avatar", "value": []}],
    "groups": ["family"],
    "passwordSecretRef": {"name": "passwords", "key": "alice"},
    "deletionPolicy": "Retain",
}


def test_user_spec_parses_fields_and_fills_in_defaults():
    assert UserSpec.parse({"spec": WHOLE_USER}) == UserSpec(
        username="Alice",
        email="alice@example.org",
        display_name="Alice",
        first_name="",
        last_name=None,
        attributes={"costcenter": ("1", "2"), "avatar": ()},
        groups=("family",),
        password_policy=PasswordPolicy.MANAGE,
        password_secret=SecretKey("passwords", "alice"),
        deletion_policy=DeletionPolicy.RETAIN,
    )


def test_attribute_schema_spec_lowercases_attribute_name():
    spec = SPECS[LLDAP_ATTRIBUTE_SCHEMA] | {"attributeName": "costCenter", "isList": True}
    assert AttributeSchemaSpec.parse({"spec": spec}) == AttributeSchemaSpec(
        attribute_name="costcenter",
        attribute_type=AttributeType.STRING,
        target=Target.USER,
        is_list=True,
        is_visible=False,
        is_editable=False,
        deletion_policy=None,
    )


@pytest.mark.parametrize("obj", [{}, {"spec": None}, {"spec": []}, {"spec": "text"}])
def test_parse_raises_invalid_spec_when_spec_is_not_an_object(obj):
    with pytest.raises(InvalidSpec, match="spec: must be an object"):
        UserSpec.parse(obj)


@pytest.mark.parametrize("field", WHOLE_USER)
def test_invalid_spec_error_names_field_without_quoting_value(field):
    with pytest.raises(InvalidSpec) as refused:
        UserSpec.parse({"spec": WHOLE_USER | {field: "s3cret value\n" * 30}})
    assert refused.value.field == f"spec.{field}"
    assert "s3cret" not in str(refused.value)


def refusal(kind, obj):
    try:
        PARSERS[kind](obj)
    except InvalidSpec as refused:
        return refused
    return None


@pytest.mark.parametrize("kind", KINDS, ids=case_id)
@pytest.mark.sampled(every=4)
@given(data=st.data())
def test_parsing_arbitrary_json_raises_only_invalid_spec(kind, data):
    obj = {"spec": data.draw(nearly(kind.spec) | json)}
    before = copy.deepcopy(obj)
    refused = refusal(kind, obj)
    if refused:
        assert refused.field.startswith("spec")
        assert refused.reason
    assert repr(obj) == repr(before)


@pytest.mark.parametrize("kind", KINDS, ids=case_id)
@pytest.mark.sampled(every=4)
@given(data=st.data())
def test_parser_ignores_null_and_unknown_fields(kind, data):
    spec = SPECS[kind]
    absent = [f.name for f in kind.spec.fields if f.name not in spec]
    nulls = data.draw(st.dictionaries(st.sampled_from(absent), st.none()))
    # Hypothesis also draws strings that it finds in the source code. Filter out real field names,
    # because the parser would not ignore those fields.
    names = st.text(min_size=1, max_size=20).filter(lambda name: name not in absent)
    unknown = data.draw(st.dictionaries(names, json, max_size=3))
    assert PARSERS[kind]({"spec": unknown | nulls | spec}) == PARSERS[kind]({"spec": spec})


def test_integer_field_accepts_only_integers_within_schema_bounds():
    number = Integer(format="int32", minimum=8, maximum=64)
    spec = Object(fields=(Field(name="length", type=number, description=""),))
    given = (7, 8, 64, 65, "9", True, 8.5)
    assert [n for n in given if not find_violations(spec, {"length": n}, "spec")] == [8, 64]
    assert (schema(number)["minimum"], schema(number)["maximum"]) == (8, 64)
