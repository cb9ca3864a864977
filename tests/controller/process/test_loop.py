"""Tests for `Loop`, a thread that calls a step function repeatedly, and for `SystemClock`."""

import logging
import threading
import time

import pytest

from controller.process.clock import SystemClock
from controller.process.loop import FOREVER, Loop
from tests.support.clock import FakeClock

DEADLINE = 5.0
LONG = 60.0


def until(condition):
    end = time.monotonic() + DEADLINE
    while not condition():
        assert time.monotonic() < end, "never came true"
        time.sleep(0.001)


def finish(loop):
    loop.stop()
    assert loop.join(DEADLINE)


class Steps:
    """A running Loop whose step records the time and returns each of `waits`, then FOREVER."""

    def __init__(self, *waits, **options):
        self.clock = FakeClock()
        self.at = []
        self._waits = list(waits)
        self.loop = Loop("steps", self, clock=self.clock, **options)
        self.loop.start()

    def __call__(self):
        self.at.append(self.clock.monotonic() - 1000.0)
        return self._waits.pop(0) if self._waits else FOREVER

    def rest(self):
        until(lambda: self.clock.waiters == 1)
        return self.at


def test_loop_runs_next_step_after_delay_returned_by_previous_step():
    steps = Steps(0.0, 10.0)
    assert steps.rest() == [0.0, 0.0]
    steps.clock.advance(9.0)
    assert steps.rest() == [0.0, 0.0]
    steps.clock.advance(1.0)
    until(lambda: len(steps.at) == 3)
    steps.rest()
    steps.clock.advance(1e9)
    assert steps.rest() == [0.0, 0.0, 10.0]
    finish(steps.loop)


def test_wake_triggers_another_step_whether_loop_is_idle_or_busy():
    steps = Steps()
    steps.rest()
    steps.loop.wake()
    until(lambda: len(steps.at) == 2)
    finish(steps.loop)

    woken = []

    def step():
        woken.append(1)
        if len(woken) == 1:
            loop.wake()
        return FOREVER

    loop = Loop("steps", step, clock=FakeClock())
    loop.start()
    until(lambda: len(woken) == 2)
    finish(loop)


def test_join_times_out_on_blocked_step_unless_on_stop_unblocks_it():
    closed, inside = threading.Event(), threading.Event()

    def step():
        inside.set()
        assert closed.wait(DEADLINE)
        return 0.0

    loop = Loop("stream", step, clock=SystemClock())
    loop.start()
    assert inside.wait(DEADLINE)
    loop.stop()
    assert not loop.join(0.01)
    closed.set()
    assert loop.join(DEADLINE)
    loop = Loop("stream", step, clock=SystemClock(), on_stop=closed.set)
    closed.clear()
    loop.start()
    finish(loop)
    assert loop.error is None


def test_loop_runs_no_step_when_stopped_before_start():
    steps = []
    loop = Loop("steps", lambda: steps.append(1) or 0.0, clock=SystemClock())
    assert loop.join(0.0)
    loop.stop()
    loop.start()
    assert loop.join(DEADLINE)
    assert steps == []


def test_loop_logs_error_and_still_stops_when_on_stop_raises(caplog):
    def fail():
        raise OSError("cannot be closed")

    steps = Steps(3600.0, on_stop=fail)
    steps.rest()
    finish(steps.loop)
    assert "stopping steps failed" in caplog.text


@pytest.mark.parametrize("error", [ValueError("broken"), SystemExit(3)])
def test_loop_logs_and_stores_exception_raised_by_step(error, caplog):
    def step():
        raise error

    loop = Loop(
        "worker-3",
        step,
        clock=FakeClock(),
    )
    with caplog.at_level(logging.ERROR):
        loop.start()
        assert loop.join(DEADLINE)
    assert loop.error is error
    assert "worker-3 ended by an error" in caplog.text


# --- the machine's clock ---------------------------------------------------------------------


@pytest.mark.skipif(not hasattr(time, "CLOCK_BOOTTIME"), reason="only Linux tells")
def test_monotonic_clock_includes_time_in_system_suspend():
    difference = SystemClock().monotonic() - time.clock_gettime(time.CLOCK_BOOTTIME)
    assert abs(difference) < 5.0


@pytest.mark.parametrize("timeout", [None, 1e300, -1.0])
def test_clock_wait_accepts_none_huge_and_negative_timeouts(timeout):
    condition = threading.Condition()

    def notify():
        with condition:
            condition.notify_all()

    with condition:
        timer = threading.Timer(0.01, notify)
        timer.start()
        SystemClock().wait(condition, timeout)
    timer.join()
