"""Tests that wall-clock deadlines are met when the node's clock jumps forward."""

import datetime

import pytest

from controller.harness import Result
from controller.process.clock import ClockSteps
from controller.watching.queues import Queues
from tests.support.access import warnings
from tests.support.bed import Bed
from tests.support.clock import FakeClock
from tests.support.directory import Directory
from workqueue.queue import NOOP

USER = "LldapUser"


class SteppedClock(FakeClock):
    """A clock whose time of day can be set without moving its monotonic time."""

    stepped_seconds = 0.0

    def now(self):
        return super().now() + datetime.timedelta(seconds=self.stepped_seconds)


class SteppedBed(Bed):
    new_clock = SteppedClock


def test_user_and_membership_expire_within_a_minute_after_clock_jumps_forward():
    bed = SteppedBed()
    directory = Directory(bed)
    expiry = f"{bed.clock.now() + datetime.timedelta(minutes=25):%Y-%m-%dT%H:%M:%SZ}"
    bed.group("family")
    bed.user("bob", groups=["family"], expiresAt=expiry)
    bed.user("guest")
    bed.membership("guest", "family", expiresAt=expiry)
    bed.run(30, step=10)
    assert directory.members("family") == {"bob", "guest"}
    bed.clock.stepped_seconds = 1800
    bed.run(40, step=20)
    assert directory.members("family") == set()
    assert bed.ready(USER, "bob")[1] == "Expired"
    assert bed.ready("LldapMembership", "guest-family")[1] == "Expired"


def test_recycle_bin_locks_out_and_deletes_on_time_after_clock_jumps_to_before_due_date():
    bed = SteppedBed(deletion_delay_seconds=1200, recycle_bin_seconds=3000)
    directory = Directory(bed)
    bed.group("family")
    bed.user("bob", groups=["family"])
    bed.run(30, step=10)
    bed.delete(USER, "bob")
    bed.run(30, step=10)
    assert directory.members("family") == {"bob"}
    bed.clock.stepped_seconds = 1800
    bed.run(40, step=20)
    assert (directory.has_user("bob"), directory.members("family")) == (True, set())
    bed.run(1200, step=200)
    assert not directory.has_user("bob")
    assert not warnings(bed, "DeletionPostponed")


@pytest.mark.parametrize("seconds_in_bin", [30, 1500], ids=["before lock-out", "after lock-out"])
def test_recycle_bin_locks_out_but_postpones_deletion_if_clock_jumps_past_due_date(seconds_in_bin):
    bed = SteppedBed(deletion_delay_seconds=1200, recycle_bin_seconds=3000)
    directory = Directory(bed)
    bed.group("family")
    bed.user("bob", groups=["family"])
    bed.run(30, step=10)
    bed.delete(USER, "bob")
    bed.run(seconds_in_bin, step=seconds_in_bin / 3)
    bed.start()
    bed.run(30, step=10)
    bed.clock.stepped_seconds = 7200
    bed.run(40, step=10)
    assert (directory.has_user("bob"), directory.members("family")) == (True, set())
    assert len(warnings(bed, "DeletionPostponed")) == 1
    bed.run(2800, step=400)
    assert directory.has_user("bob")
    bed.run(400, step=200)
    assert not directory.has_user("bob")


def test_key_is_reconciled_again_if_the_clock_is_stepped_during_its_reconcile():
    clock = SteppedClock()
    queues = Queues(clock=clock, metrics=NOOP, workers=2)
    queues.add(USER, "a/bob", 0)
    work = queues.get(wait=False)
    clock.stepped_seconds = 1800
    assert queues.get(wait=False) is None  # Another worker notices the step.
    queues.done(work, Result(requeue_after=1500))
    again = queues.get(wait=False)
    assert again.key == "a/bob"
    queues.done(again, Result(requeue_after=1500))
    assert queues.get(wait=False) is None


def test_clock_step_detection_sums_small_jumps_and_sees_forward_jump_after_backward_jump():
    clock = SteppedClock()
    steps, detected = ClockSteps(clock), []
    for clock.stepped_seconds in (3, 6, 6, -600, 0):
        detected.append(steps.detect())
    assert detected == [False, True, False, False, True]
