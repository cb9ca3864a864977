"""Tests which differences a delayed addUserToGroup and a failed call for a Secret excuse."""

import pytest

from controller.api.names import PASSWORD_REVOKED_ANNOTATION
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


@pytest.mark.parametrize(
    ("at", "logs_in", "left"),
    [
        ("api PATCH team-a/secrets/pw#1", False, 0),
        ("api PATCH team-a/secrets/pw#1", True, 1),
        ("lldap updateUser alice#1", False, 1),
    ],
    ids=["the annotation", "the password works", "another call"],
)
def test_failed_call_for_a_secret_excuses_only_the_missing_annotation(at, logs_in, left):
    plan = Plan("any", (Fault(at, "401"),))
    revoked = {"annotations": {PASSWORD_REVOKED_ANNOTATION: "true"}, "logs in": False}
    unmarked = {"annotations": {}, "logs in": logs_in}
    key = "Secret team-a/pw"
    assert len(not_tolerated(plan, {key: revoked}, {key: unmarked}, GROUPS)) == left
