"""Tests that the advice for an unknown field does not reverse the meaning of its value."""

import pytest

from tests.support.manifestfiles import group, schema, user, validate

LOCKS_OUT = "disabled: true locks a person out"


def advice_for(body, name):
    code, lines = validate([body | {"spec": body["spec"] | {name: False}}])
    assert code == 1
    return lines[0].partition(f"spec.{name}: unknown field: ")[2]


@pytest.mark.parametrize(
    ("body", "name", "meaning"),
    [
        (user("a"), "enabled", LOCKS_OUT),
        (user("a"), "Enable", LOCKS_OUT),
        (user("a"), "userEnabled", LOCKS_OUT),
        (user("a"), "is_active", LOCKS_OUT),
        (user("a"), "passwordDisabled", LOCKS_OUT),
        (user("a"), "removeGroups", "the person joins"),
        (group("g"), "excludeGroups", "join this group"),
        (group("g"), "deniedNamespaces", "may add members"),
        (group("g"), "keepMembers", "exactMembers: true removes"),
        (schema("s"), "invisible", "isVisible: true lets"),
        (schema("s"), "notEditable", "isEditable: true lets"),
        (schema("s"), "isNotList", "isList: true allows"),
    ],
)
def test_advice_explains_similar_field_that_may_mean_the_opposite(body, name, meaning):
    advice = advice_for(body, name)
    assert meaning in advice
    assert "write" not in advice


@pytest.mark.parametrize("name", ["disable", "Disabled"])
def test_advice_only_corrects_name_that_is_shortened_or_in_another_case(name):
    assert advice_for(user("a"), name) == "write disabled"
