"""Tests that a delayed addUserToGroup excuses only that user's extra membership in that group."""

import pytest

from tests.fuzz.faults.plan import Fault, Plan
from tests.fuzz.faults.tolerated import not_tolerated

PLAN = Plan("any", (Fault("lldap addUserToGroup ann 4#1", "late"),))
GROUPS = {4: "red", 5: "blue"}


def end(**members):
    state = {
        f"lldap user {user}": {"links": sorted(each for each in members if user in members[each])}
        for user in ("ann", "bob")
    }
    for group in GROUPS.values():
        links = members.get(group, [])
        status = {"uuid": f"uuid of group {group}", "memberCount": len(links)}
        state[f"lldap group {group}"] = {"links": links}
        state[f"LldapGroup team-a/{group}"] = {"status": status}
    return state


@pytest.mark.parametrize(
    ("expected", "found", "left"),
    [
        pytest.param(end(red=["bob"]), end(red=["ann", "bob"]), 0, id="the pair"),
        pytest.param(end(), end(red=["bob"]), 2, id="another user"),
        pytest.param(end(), end(blue=["ann"]), 3, id="another group"),
        pytest.param(end(red=["bob"]), end(red=["ann"]), 2, id="another member is lost"),
        pytest.param(end(red=["ann"]), end(), 3, id="the pair is lost"),
    ],
)
def test_late_add_user_to_group_excuses_only_that_extra_membership(expected, found, left):
    assert len(not_tolerated(PLAN, expected, found, GROUPS)) == left
