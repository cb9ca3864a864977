"""Tests the recycle bin while an admin also makes changes in lldap's web UI."""

import pytest

from controller.access.lockout import count_pending_lock_outs
from controller.api import DRY_RUN_ANNOTATION
from sandbox.lldap.faults import refuse
from tests.controller.reconcilers.recyclebin.helpers import purge
from tests.support.access import groups_of, warnings
from tests.support.directory import Directory
from tests.support.docsetups import ONE_ADMIN, reconciler_settings
from tests.support.oneadmin import GROUP, PAST_THE_DELAY, USER, one_admin_bed, wait


@pytest.fixture
def bed():
    return one_admin_bed()


def lock_out(bed, kind, name):
    wait(bed)
    bed.delete(kind, name)
    wait(bed, PAST_THE_DELAY)


@pytest.mark.parametrize("poll_seconds", [15, 0])
def test_password_set_on_account_in_recycle_bin_is_revoked_within_one_minute(bed, poll_seconds):
    bed.start(settings=reconciler_settings(ONE_ADMIN), poll_seconds=poll_seconds)
    bed.user("ann")
    lock_out(bed, USER, "ann")
    for _ in range(10):
        bed.lldap.set_password("ann", "set in an open session")
        wait(bed, 60)
        assert bed.login("ann", "set in an open session") == 401


def test_lock_outs_delayed_by_lldap_outage_are_counted_as_pending(bed):
    for name in ("ann", "ben"):
        bed.user(name)
    wait(bed)
    bed.delete(USER, "ann")
    wait(bed)
    bed.lldap.hooks.append(refuse)
    bed.user("ben", disabled=True)
    wait(bed, PAST_THE_DELAY)
    assert count_pending_lock_outs(bed.operator.reconcilers.cache_view()) == 2
    bed.lldap.hooks.clear()
    wait(bed)
    assert count_pending_lock_outs(bed.operator.reconcilers.cache_view()) == 0


def test_steps_in_restored_warning_free_username_of_adopted_account(bed):
    Directory(bed).make_user("ann")
    Directory(bed).make_group("payroll", "ann")
    bed.user("ann", deletionPolicy="Delete")
    lock_out(bed, USER, "ann")
    bed.user("ann")
    wait(bed)
    assert "with deletionPolicy: Delete, delete it, run" in warnings(bed, "Restored")[0]
    bed.user("ann", deletionPolicy="Delete")
    bed.delete(USER, "ann")
    bed.settle()
    assert purge(bed, user="ann")[0] == 0
    bed.user("ann")
    wait(bed)
    assert groups_of(bed, "ann") == set()


def test_group_restore_advises_deleting_replacement_group_created_in_web_ui(bed):
    lldap = Directory(bed)
    bed.group("staff")
    bed.settle()
    lldap.make_user("eve", "staff")
    lock_out(bed, GROUP, "staff")
    lldap.make_group("staff")
    wait(bed)
    bed.group("staff")
    wait(bed)
    assert "Delete beside the new group under Groups" in warnings(bed, "NotRestored")[0]
    lldap.delete_group("staff")
    wait(bed)
    assert lldap.members("staff") == {"eve"}


def test_user_dry_run_updates_when_group_is_created_in_web_ui(bed):
    bed.user("ann", groups=["club"], annotations={DRY_RUN_ANNOTATION: "true"})
    wait(bed)
    Directory(bed).make_group("club")
    wait(bed)
    assert "add ann to club" in bed.message(USER, "ann")


def test_adopting_group_does_not_advise_restoring_former_group_of_another_cluster(bed):
    bed.group("staff")
    lock_out(bed, GROUP, "staff")
    Directory(bed).make_group("staff")
    bed.start(settings={**reconciler_settings(ONE_ADMIN), "cluster": "cluster-2"})
    bed.group("staff")
    wait(bed)
    assert bed.ready(GROUP, "staff") == ("True", "Verified")
    assert warnings(bed, "NotRestored") == []
