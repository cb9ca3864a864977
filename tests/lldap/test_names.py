"""Tests that the client lowercases names as lldap does, and knows lldap's built-in names."""

import pytest

from lldap import Target
from lldap.models import Schema
from lldap.names import (
    BUILT_IN_ATTRIBUTES,
    BUILT_IN_GROUPS,
    READ_ONLY_ATTRIBUTES,
    attribute_key,
    group_key,
    user_key,
)
from tests.lldap.recordings import DATABASES, exchange


@pytest.mark.parametrize("key", [user_key, attribute_key])
def test_user_key_and_attribute_key_lowercase_only_ascii_letters(key):
    assert callable(key)
    assert key("Alice.Smith-_1Z") == "alice.smith-_1z"
    for other in ("Ä", "İ", "ß", "\N{KELVIN SIGN}", "Σ"):
        assert key(other) == other


def test_group_key_lowercases_non_ascii_letters():
    assert group_key("Ärzte ENGINEERING") == "ärzte engineering"
    assert group_key("\N{KELVIN SIGN}") == "k"
    # lldap lowercases names. Case folding would turn "ß" into "ss".
    assert group_key("ß") == "ß"


def test_group_key_lowercases_special_unicode_letters_like_rust():
    # The expected values come from Rust's str::to_lowercase, which lldap uses.
    assert group_key("ΟΔΥΣΣΕΥΣ") == "οδυσσευς"
    assert group_key("ΑΣ.") == "ας."
    assert group_key("ΟΔ.ΣΟ") == "οδ.σο"  # noqa: RUF001  (the Greek letters are intended)
    assert group_key("İSTANBUL") == "i\N{COMBINING DOT ABOVE}stanbul"
    assert group_key("Ǆ ǅ") == "ǆ ǆ"


@pytest.mark.parametrize("database", DATABASES)
def test_built_in_attribute_names_match_recorded_lldap_schema(database):
    schema = exchange("schema", database).answered["data"]["schema"]
    for target, part in ((Target.USER, "userSchema"), (Target.GROUP, "groupSchema")):
        attributes = schema[part]["attributes"]
        assert BUILT_IN_ATTRIBUTES[target] == {each["name"] for each in attributes}
        read_only = {each["name"] for each in attributes if each["isReadonly"]}
        assert READ_ONLY_ATTRIBUTES[target] == read_only
    assert Schema().of(Target.USER) == {}


@pytest.mark.parametrize("database", DATABASES)
def test_built_in_group_names_match_recorded_lldap_response(database):
    groups = exchange("built-in groups", database).answered["data"]["groups"]
    assert {group["displayName"] for group in groups} == BUILT_IN_GROUPS
