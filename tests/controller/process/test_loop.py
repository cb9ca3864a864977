"""Threads around steps, the clock that they are given, and who waits for the end of the process."""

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
    """Counts its steps and waits as it is told, at last for ever."""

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


def test_a_step_follows_when_it_said_so():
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


def test_who_makes_work_wakes_the_loop_also_in_the_middle_of_a_step():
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


def test_stop_ends_what_a_step_waits_for_and_what_it_does_not_is_told():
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


def test_no_step_begins_after_stop():
    steps = []
    loop = Loop("steps", lambda: steps.append(1) or 0.0, clock=SystemClock())
    assert loop.join(0.0)
    loop.stop()
    loop.start()
    assert loop.join(DEADLINE)
    assert steps == []


def test_an_error_on_stop_is_logged_and_stops_all_the_same(caplog):
    def fail():
        raise OSError("cannot be closed")

    steps = Steps(3600.0, on_stop=fail)
    steps.rest()
    finish(steps.loop)
    assert "stopping steps failed" in caplog.text


@pytest.mark.parametrize("error", [ValueError("broken"), SystemExit(3)])
def test_a_thread_never_dies_silently(error, caplog):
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
def test_the_monotonic_clock_counts_time_in_suspend():
    difference = SystemClock().monotonic() - time.clock_gettime(time.CLOCK_BOOTTIME)
    assert abs(difference) < 5.0


@pytest.mark.parametrize("timeout", [None, 1e300, -1.0])
def test_a_wait_ends_when_it_is_notified_or_over(timeout):
    condition = threading.Condition()

    def notify():
        with condition:
            condition.notify_all()

    with condition:
        timer = threading.Timer(0.01, notify)
        timer.start()
        SystemClock().wait(condition, timeout)
    timer.join()
