"""Tests an LldapMembership whose group is included by other groups."""

from datetime import timedelta

import pytest

from controller.ownership.recyclestate import format_time
from tests.support.access import groups_of, wait_out, warnings
from tests.support.manifestfiles import membership
from tests.support.planning import apply, plan
from tests.support.setups import bed_for, with_both_setups

pytestmark = with_both_setups

INCLUDING = {"staff", "everyone"}


@pytest.fixture
def bed(setup):
    bed = bed_for(setup)
    bed.group("everyone", includeGroups=["staff"])
    bed.group("staff", includeGroups=["sales", "support"])
    bed.settle()
    bed.group("sales")
    bed.group("support")
    return bed


def expiring(bed, group):
    end = bed.clock.now() + timedelta(seconds=60)
    return [membership("emma", group, expiresAt=format_time(end))]


@pytest.mark.parametrize("other", ["support", "staff"])
def test_expiry_does_not_warn_if_user_stays_only_in_the_including_group(bed, other):
    bed.user("emma", groups=[other])
    bed.settle()
    assert "will stay" not in plan(bed, expiring(bed, "sales"))[1]
    apply(bed, expiring(bed, "sales"))
    assert "sales" in groups_of(bed, "emma")
    assert "will stay" not in bed.message("LldapMembership", "emma-sales")
    wait_out(bed)
    assert groups_of(bed, "emma") == {other} | INCLUDING
    assert warnings(bed, "ExpiryBlocked") == []


def test_expiry_warns_if_an_inclusion_keeps_user_in_the_group_itself(bed):
    bed.user("emma", groups=["support"])
    apply(bed, expiring(bed, "staff"))
    (warning,) = warnings(bed, "ExpiryBlocked")
    assert "the user will stay after that: it is in an included group" in warning
    wait_out(bed)
    assert "staff" in groups_of(bed, "emma")


@pytest.mark.parametrize("is_deleted", [False, True])
@pytest.mark.parametrize("is_renamed", [False, True])
def test_user_leaves_all_including_groups_when_only_membership_ends(bed, is_deleted, is_renamed):
    bed.user("emma")
    apply(bed, expiring(bed, "sales"))
    assert groups_of(bed, "emma") == {"sales"} | INCLUDING
    if is_renamed:
        bed.group("sales", displayName="revenue")
        bed.settle()
    if is_deleted:
        bed.delete("LldapMembership", "emma-sales")
    bed.run(0 if is_deleted else 60, step=10)
    assert groups_of(bed, "emma") == set()


def test_advice_after_rename_names_the_renamed_group_and_not_an_including_group(bed):
    bed.apply("LldapGroup", "team", {"displayName": "temps"})
    bed.group("staff", includeGroups=["temps"])
    bed.user("emma")
    bed.membership("emma", "temps")
    bed.settle()
    bed.apply("LldapGroup", "team", {"displayName": "interns"})
    wait_out(bed)
    assert 'the group is now called "interns"' in bed.message("LldapMembership", "emma-temps")
