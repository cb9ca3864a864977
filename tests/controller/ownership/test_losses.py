"""Events and conditions say what a coming deletion destroys, and when."""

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
def test_the_event_of_the_recycle_bin_names_the_loss(bed, kind, name, loss):
    delete(bed, kind, name)
    when = f"at {lock_out_time(bed, name)} unless the deletion is held"
    assert f"recycle bin: {loss} {when}," in str(bed.events.seen)


def test_a_disabled_account_has_no_password_to_lose(bed):
    bed.user("ann", disabled=True)
    delete(bed, USER, "ann")
    assert f"{PASSWORD} already" in str(bed.events.seen)


def test_a_hold_names_what_its_confirmation_costs(bed):
    delete(bed, USER, *PEOPLE)
    delete(bed, GROUP, "staff")
    said = " ".join(warnings(bed, "DeletionHeld"))
    assert all(f"{loss} when you confirm" in said for loss in (PASSWORD, MEMBERS))


@both_kinds
def test_a_dry_run_names_the_loss(bed, kind, name, loss):
    bed.merge(kind, name, {"metadata": {"annotations": {DRY_RUN_ANNOTATION: "true"}}})
    delete(bed, kind, name)
    assert f"({loss} after 300 s)" in bed.message(kind, name)


@both_kinds
def test_the_delay_without_a_recycle_bin_names_the_loss(bed, kind, name, loss):
    restart(bed, **NO_BIN)
    delete(bed, kind, name)
    assert f"{loss} then" in bed.message(kind, name)


def test_a_deletion_that_waits_for_a_paused_successor_names_the_loss(bed):
    bed.user("ann", object="new", annotations={PAUSED_ANNOTATION: "true"})
    delete(bed, USER, "ann")
    assert f"{PASSWORD} after the deletion delay" in bed.message(USER, "ann")


def test_an_object_in_another_namespace_names_the_loss(bed):
    bed.user("ann", "apps")
    delete(bed, USER, "ann")
    said = bed.message(USER, "ann", "apps")
    assert f"{PASSWORD} at {lock_out_time(bed, 'ann')}" in said
    assert said.endswith("purge --user ann`"), "the message is not cut"
