"""Tests when an entry of the recycle bin is locked out and deleted, after a hold or a wait."""

from dataclasses import replace
from datetime import timedelta

import pytest

from controller.ownership.recyclestate import recycle_state
from tests.controller.reconcilers.recyclebin.helpers import (
    DELAY,
    PERIOD,
    USER,
    bed_with_bin,
    lock_out,
    pass_the_period,
)
from tests.support.directory import Directory


@pytest.fixture
def bed():
    bed = bed_with_bin()
    bed.user("ann")
    bed.settle()
    return bed


@pytest.mark.parametrize("has_expired", [False, True])
def test_confirmed_hold_gives_the_whole_period_from_the_confirmation(bed, has_expired):
    bed.delete(USER, "ann")
    bed.run(5)
    (user,) = (each for each in bed.operator.mirror.users() if each.id == "ann")
    now = bed.clock.now().replace(microsecond=0) + timedelta(days=30)
    expiry = now - timedelta(days=20) if has_expired else None
    confirmed = replace(recycle_state(user), expires_at=expiry).hold().confirm(now)
    period = timedelta(seconds=PERIOD - DELAY)
    assert (confirmed.lock_out_at, confirmed.delete_at) == (now, now + period)


def test_object_of_another_person_holds_off_the_deletion_only_while_it_exists(bed):
    lock_out(bed, USER, "ann")
    bed.user("ann", email="another@example.org")
    pass_the_period(bed)
    assert Directory(bed).has_user("ann")
    bed.delete(USER, "ann")
    bed.run(60, step=10)
    assert not Directory(bed).has_user("ann")
