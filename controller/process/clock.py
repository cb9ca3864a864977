"""An injectable clock that provides monotonic time, wall-clock time and timed waits."""

import datetime
import threading
import time
from typing import Protocol

# On Linux, CLOCK_BOOTTIME keeps counting while the machine is suspended. Without it, a leader could
# resume after its Lease has expired and believe that the Lease is still valid.
_MONOTONIC_CLOCK = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)

STEP_SECONDS = 5.0
"""The smallest forward jump of the wall clock that `ClockSteps` reports."""


def micro_time(moment: datetime.datetime) -> str:
    """Format a UTC time as a Kubernetes MicroTime, which Leases and events use.

    The API server rejects the value with 400 or 422 unless it has exactly six decimals.
    """
    return moment.strftime("%Y-%m-%dT%H:%M:%S.%fZ")


class Clock(Protocol):
    """A source of time that is passed as an argument, so that tests can substitute a fake clock."""

    def monotonic(self) -> float:
        """Return the seconds since an arbitrary moment, unaffected by changes of the wall clock."""
        ...

    def now(self) -> datetime.datetime:
        """Return the wall-clock time in UTC. It can jump, so use `monotonic` for durations."""
        ...

    def wait(self, condition: threading.Condition, timeout: float | None) -> None:
        """Wait until `condition` is notified or `timeout` seconds have passed.

        The caller must hold the condition's lock. The wait may end early, so the caller must check
        again whether the awaited state has been reached.
        """
        ...


class SystemClock:
    """The machine's clock. It is thread-safe."""

    __slots__ = ()

    def monotonic(self) -> float:
        """Return the seconds since an arbitrary moment. On Linux, time in suspend is included."""
        return time.clock_gettime(_MONOTONIC_CLOCK)

    def now(self) -> datetime.datetime:
        """Return the wall-clock time in UTC."""
        return datetime.datetime.now(datetime.UTC)

    def wait(self, condition: threading.Condition, timeout: float | None) -> None:
        """Wait on `condition`, whose lock the caller holds. A `timeout` of None means no limit."""
        if timeout is None:
            condition.wait()
        elif timeout > 0:
            condition.wait(min(timeout, threading.TIMEOUT_MAX))


class ClockSteps:
    """Detects forward jumps of the wall clock, as when NTP corrects it after a boot.

    Backward jumps need no handling, because a timer for a wall-clock time then fires early and is
    simply set again. This class is not thread-safe.
    """

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._lowest_offset = self._offset()
        self.count = 0
        """The number of forward jumps that have been detected so far."""

    def detect(self) -> bool:
        """Return whether the wall clock has jumped forward since the last detected jump.

        A jump is measured against the monotonic clock. Small jumps add up until they reach
        STEP_SECONDS.
        """
        offset = self._offset()
        if offset - self._lowest_offset < STEP_SECONDS:
            self._lowest_offset = min(self._lowest_offset, offset)
            return False
        self._lowest_offset = offset
        self.count += 1
        return True

    def _offset(self) -> float:
        return self._clock.now().timestamp() - self._clock.monotonic()
