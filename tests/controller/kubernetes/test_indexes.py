"""Under what an object is found, whatever stands in it."""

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


def test_a_user_is_found_by_its_id_its_secret_and_its_attributes():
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
        "deleting": [],
        "attribute": ["User/costcenter", "User/phone"],
    }


def test_ids_are_folded_as_ascii_and_group_names_as_unicode():
    assert found_under(LLDAP_USER, {"username": "ÄNNE"})["target"] == ["Änne"]
    assert found_under(LLDAP_GROUP, {"displayName": "ÄRZTE"})["target"] == ["ärzte"]


def test_a_membership_is_found_by_its_ends_and_its_pair():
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
def test_a_password_that_is_nobodys_business_has_no_secret(policy, expected):
    spec = {"username": "a", "passwordPolicy": policy, "passwordSecretRef": {"name": "s"}}
    assert found_under(LLDAP_USER, spec)["secret"] == expected


@pytest.mark.parametrize("kind", KINDS)
def test_objects_of_other_instances_are_in_no_index(kind):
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
def test_an_object_that_breaks_its_crd_is_found_under_texts_or_not_at_all(kind, spec):
    """They run under the store's lock: one that raised would end the informer."""
    for values in found_under(kind, spec).values():
        assert all(isinstance(value, str) for value in values)


@pytest.mark.parametrize("kind", KINDS)
def test_an_object_of_nothing_but_metadata_is_found_nowhere(kind):
    objects = [{"metadata": {}}, {"metadata": {"labels": None}}]
    for obj in objects:
        assert not any(list(of(obj)) for of in indexes(kind, "default").values())
