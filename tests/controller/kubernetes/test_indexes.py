"""Tests for the index functions of the informer cache, with valid and malformed objects."""

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from controller.api import (
    INSTANCE_LABEL,
    KINDS,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
)
from controller.kubernetes.cache import indexes, pair


def found_under(kind, spec, label="default"):
    obj = {
        "metadata": {"namespace": "a", "name": "x", "labels": {INSTANCE_LABEL: label}},
        "spec": spec,
    }
    return {name: list(of(obj)) for name, of in indexes(kind, "default").items()}


def test_user_is_indexed_by_username_secret_and_attributes():
    spec = {
        "username": "Alice.Smith",
        "passwordSecretRef": {"name": "s", "key": "k"},
        "attributes": [{"name": "costCenter"}, {"name": "Phone"}],
        "disabled": True,
    }
    assert found_under(LLDAP_USER, spec) == {
        "target": ["alice.smith"],
        "secret": ["a/s"],
        "previewed": [],
        "ends": ["ends"],
        "release": [],
        "deleting": [],
        "waiting": ["alice.smith"],
        "attribute": ["User/costcenter", "User/phone"],
    }


def test_index_lowercases_usernames_as_ascii_and_group_names_as_unicode():
    assert found_under(LLDAP_USER, {"username": "ÄNNE"})["target"] == ["Änne"]
    assert found_under(LLDAP_GROUP, {"displayName": "ÄRZTE"})["target"] == ["ärzte"]


def test_membership_is_indexed_by_user_group_and_user_group_pair():
    spec = {"userName": "Alice", "groupName": "Team"}
    assert found_under(LLDAP_MEMBERSHIP, spec) == {
        "target": [pair("alice", "team")],
        "user": ["alice"],
        "group": ["team"],
        "deleting": [],
    }


@pytest.mark.parametrize(
    ("policy", "expected"), [("Manage", ["a/s"]), ("InitialOnly", ["a/s"]), ("Ignore", [])]
)
def test_user_is_indexed_by_secret_unless_password_policy_is_ignore(policy, expected):
    spec = {"username": "a", "passwordPolicy": policy, "passwordSecretRef": {"name": "s"}}
    assert found_under(LLDAP_USER, spec)["secret"] == expected


@pytest.mark.parametrize("kind", KINDS)
def test_objects_of_other_operator_instances_are_not_indexed(kind):
    spec = {
        "username": "a",
        "displayName": "a",
        "userName": "a",
        "groupName": "a",
        "attributeName": "a",
        "target": "User",
    }
    assert not any(found_under(kind, spec, label="other").values())
    assert any(found_under(kind, spec).values())


VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=5),
    lambda inner: (
        st.lists(inner, max_size=3)
        | st.dictionaries(st.sampled_from(["name", "key", "value"]), inner, max_size=3)
    ),
    max_leaves=5,
)
FIELDS = [
    "username",
    "displayName",
    "userName",
    "groupName",
    "attributeName",
    "target",
    "attributes",
    "passwordSecretRef",
    "passwordPolicy",
]


@given(st.sampled_from(KINDS), VALUES | st.dictionaries(st.sampled_from(FIELDS), VALUES))
@example(LLDAP_USER, "text")
def test_index_functions_return_only_strings_for_malformed_spec(kind, spec):
    """Index functions run inside the informer's store, so an exception would stop the informer."""
    for values in found_under(kind, spec).values():
        assert all(isinstance(value, str) for value in values)


@pytest.mark.parametrize("kind", KINDS)
def test_object_without_spec_is_not_indexed(kind):
    objects = [{"metadata": {}}, {"metadata": {"labels": None}}]
    for obj in objects:
        assert not any(list(of(obj)) for of in indexes(kind, "default").values())
