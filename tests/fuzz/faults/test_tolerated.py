"""A late addUserToGroup excuses its own user in its own group, and nothing else."""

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
def test_only_the_pair_is_excused(expected, found, left):
    assert len(not_tolerated(PLAN, expected, found, GROUPS)) == left
