"""Reading specs: null is absent, defaults are filled in, nonsense is an InvalidSpec."""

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


def test_a_user_is_read():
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


def test_an_attribute_schema_is_read_with_the_name_that_lldap_keeps():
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
def test_a_spec_that_is_no_object_is_invalid(obj):
    with pytest.raises(InvalidSpec, match="spec: must be an object"):
        UserSpec.parse(obj)


@pytest.mark.parametrize("field", WHOLE_USER)
def test_the_text_of_an_invalid_spec_quotes_no_value(field):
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
@given(data=st.data())
def test_reading_anything_raises_nothing_but_invalid_spec(kind, data):
    obj = {"spec": data.draw(nearly(kind.spec) | json)}
    before = copy.deepcopy(obj)
    refused = refusal(kind, obj)
    if refused:
        assert refused.field.startswith("spec")
        assert refused.reason
    assert repr(obj) == repr(before)


@pytest.mark.parametrize("kind", KINDS, ids=case_id)
@given(data=st.data())
def test_a_null_changes_nothing_and_what_is_not_described_neither(kind, data):
    spec = SPECS[kind]
    absent = [f.name for f in kind.spec.fields if f.name not in spec]
    nulls = data.draw(st.dictionaries(st.sampled_from(absent), st.none()))
    # Hypothesis also draws strings that it finds in the source, such as the names of fields.
    names = st.text(min_size=1, max_size=20).filter(lambda name: name not in absent)
    unknown = data.draw(st.dictionaries(names, json, max_size=3))
    assert PARSERS[kind]({"spec": unknown | nulls | spec}) == PARSERS[kind]({"spec": spec})


def test_a_whole_number_is_read_within_the_bounds_that_the_crd_states():
    number = Integer(format="int32", minimum=8, maximum=64)
    spec = Object(fields=(Field(name="length", type=number, description=""),))
    given = (7, 8, 64, 65, "9", True, 8.5)
    assert [n for n in given if not find_violations(spec, {"length": n}, "spec")] == [8, 64]
    assert (schema(number)["minimum"], schema(number)["maximum"]) == (8, 64)
