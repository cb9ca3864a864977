"""Tests that events and conditions say which data a pending deletion will destroy, and when."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from controller.ownership.recyclestate import format_time
from tests.support.access import warnings
from tests.support.oneadmin import GROUP, USER, in_bin, one_admin_bed, restart, wait

PEOPLE = ("ann", "ben", "cem")
PASSWORD, MEMBERS = "its password is destroyed", "3 members lose the group"
NO_BIN = {"LLDAP_RECYCLE_BIN_SECONDS": "0", "LLDAP_MASS_DELETION_THRESHOLD": "0"}
both_kinds = pytest.mark.parametrize(
    ("kind", "name", "loss"), [(USER, "ann", PASSWORD), (GROUP, "staff", MEMBERS)]
)


@pytest.fixture
def bed():
    bed = one_admin_bed()
    bed.group("staff")
    for name in PEOPLE:
        bed.user(name, groups=["staff"])
    wait(bed)
    return bed


def delete(bed, kind, *names):
    for name in names:
        bed.delete(kind, name)
    wait(bed)


def lock_out_time(bed, name):
    return format_time(in_bin(bed)[name][1].lock_out_at)


@both_kinds
def test_recycle_bin_event_says_when_password_or_members_will_be_lost(bed, kind, name, loss):
    delete(bed, kind, name)
    when = f"at {lock_out_time(bed, name)} unless the deletion is held"
    assert f"recycle bin: {loss} {when}," in str(bed.events.seen)


def test_deletion_event_of_disabled_user_says_password_is_already_destroyed(bed):
    bed.user("ann", disabled=True)
    delete(bed, USER, "ann")
    assert f"{PASSWORD} already" in str(bed.events.seen)


def test_deletion_held_warning_says_confirming_destroys_password_and_memberships(bed):
    delete(bed, USER, *PEOPLE)
    delete(bed, GROUP, "staff")
    said = " ".join(warnings(bed, "DeletionHeld"))
    assert all(f"{loss} when an admin confirms" in said for loss in (PASSWORD, MEMBERS))


@both_kinds
def test_dry_run_deletion_message_warns_of_losing_password_or_members(bed, kind, name, loss):
    bed.merge(kind, name, {"metadata": {"annotations": {DRY_RUN_ANNOTATION: "true"}}})
    delete(bed, kind, name)
    assert f"({loss} after 300 s)" in bed.message(kind, name)


@both_kinds
def test_delayed_deletion_without_recycle_bin_warns_of_losing_password_or_members(
    bed, kind, name, loss
):
    restart(bed, **NO_BIN)
    delete(bed, kind, name)
    assert f"{loss} then" in bed.message(kind, name)


def test_deletion_waiting_for_paused_successor_warns_of_losing_password(bed):
    bed.user("ann", object="new", annotations={PAUSED_ANNOTATION: "true"})
    delete(bed, USER, "ann")
    assert f"{PASSWORD} after the deletion delay" in bed.message(USER, "ann")


def test_conflicting_user_in_other_namespace_reports_when_password_is_destroyed(bed):
    bed.user("ann", "apps")
    delete(bed, USER, "ann")
    said = bed.message(USER, "ann", "apps")
    assert f"{PASSWORD} at {lock_out_time(bed, 'ann')}" in said
    assert said.endswith("purge --user ann`"), "the message is not cut"
