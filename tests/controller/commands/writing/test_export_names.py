"""Tests of deriving Kubernetes object names from lldap names, and of writing manifests as YAML."""

import re

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from controller.commands.terminal.text import quoted
from controller.commands.writing.manifest import document
from controller.commands.writing.objectnames import ObjectNames

SUBDOMAIN = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")

lldap_names = st.one_of(
    st.text(max_size=128),
    st.from_regex(r"[A-Za-z0-9._ -]{0,128}", fullmatch=True),
    st.sampled_from(["a", "a-b", "a--b", "a.b", "a..b", "a_b", "-", ".", "ﬀ", "日本", "Ä"]),
)


def names_of(*names):
    return ObjectNames("group").give(names)


@given(st.sets(lldap_names, max_size=20))
def test_generated_object_names_are_valid_and_unique(names):
    given_names = names_of(*names)
    assert given_names.keys() == names
    assert len(set(given_names.values())) == len(names)
    for name in given_names.values():
        assert SUBDOMAIN.fullmatch(name)
        assert len(name) <= 113


@given(st.sets(lldap_names, max_size=20), lldap_names)
def test_generated_object_name_does_not_depend_on_other_names(names, one):
    assert names_of(*names, one)[one] == names_of(one)[one]


@pytest.mark.parametrize("name", ["alice", "alice.smith", "a-b", "0", "a--b"])
def test_valid_kubernetes_name_is_used_unchanged(name):
    assert names_of(name) == {name: name}


def test_generated_object_names_are_stable_across_versions():
    assert names_of("a_b", "jörg", "日本") == {
        "a_b": "a-b-648fa9b3",
        "jörg": "jorg-12c433a0",
        "日本": "group-cf2abf0c",
    }


def test_generated_name_gets_longer_hash_when_it_collides_with_literal_name():
    forged = names_of("a_b")["a_b"]
    found = names_of("a_b", forged)
    assert found[forged] == forged
    assert re.fullmatch(r"a-b-[0-9a-f]{16}", found["a_b"])


def test_membership_names_stay_distinct_when_user_or_group_name_contains_separator():
    names = ObjectNames("membership")
    plain = names.give_pair("a", "b--c")
    other = names.give_pair("a--b", "c")
    assert plain == "a--b--c"
    assert re.fullmatch(r"a--b--c-[0-9a-f]{8}", other)


# --- YAML ------------------------------------------------------------------------------------

scalars = st.one_of(
    st.text(),
    st.sampled_from(["yes", "No", "null", "1e3", "0x1", "12:30", "2024-01-01", "~", "- a", "a: b"]),
    st.booleans(),
)
values = st.recursive(
    scalars,
    lambda inner: st.one_of(
        st.lists(inner, max_size=3),
        st.dictionaries(st.from_regex(r"[A-Za-z][A-Za-z./-]{3,9}", fullmatch=True), inner),
    ),
    max_leaves=12,
)


@given(st.dictionaries(st.sampled_from(["spec", "metadata", "data"]), values))
def test_written_yaml_parses_back_to_original_manifest(manifest):
    flat = "".join(_strings(manifest))
    if _nested_list(manifest) or any(0xD800 <= ord(c) <= 0xDFFF for c in flat):
        return
    text = document(manifest)
    assert yaml.safe_load(text) == (manifest or None)
    assert yaml.load(text, yaml.CSafeLoader) == (manifest or None)


def _strings(value):
    match value:
        case dict():
            return [text for each in value.values() for text in _strings(each)]
        case list():
            return [text for each in value for text in _strings(each)]
    return [value] if isinstance(value, str) else []


def _nested_list(value):
    """Return whether a list in `value` directly contains another list or an empty mapping.

    Real manifests have no such lists, so the YAML writer need not support them.
    """
    match value:
        case dict():
            return any(_nested_list(each) for each in value.values())
        case list():
            return any(isinstance(each, list) or each == {} or _nested_list(each) for each in value)
    return False


@given(st.text())
def test_quoted_text_contains_no_control_characters_or_line_breaks(text):
    shown = quoted(text)
    assert not re.search(r"[\x00-\x1f\x7f-\x9f\u2028\u2029]", shown)


def test_long_base64_value_is_written_on_one_line():
    text = document({"spec": {"value": "/9j/" * 200_000}})
    assert len(text.splitlines()) == 3
