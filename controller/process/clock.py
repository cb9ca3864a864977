"""The clock that the controller is given: monotonic time, wall time, waiting."""

import datetime
import threading
import time
from typing import Protocol

# Linux: time that also counts while the machine is suspended. A leader that slept through its
# lease with the lid closed must not wake up believing that no time has passed.
_MONOTONIC_CLOCK = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)

STEP_SECONDS = 5.0
"""The smallest gain of the wall clock that counts as a step."""


def micro_time(moment: datetime.datetime) -> str:
    """A time as Leases and events want it: with exactly six decimals, else 422 or 400."""
    return moment.strftime("%Y-%m-%dT%H:%M:%S.%fZ")


class Clock(Protocol):
    """Time as an argument, so that a test can move it."""

    def monotonic(self) -> float:
        """Seconds from some fixed moment; never jumps."""
        ...

    def now(self) -> datetime.datetime:
        """The wall clock in UTC, for people and for the wire; may jump."""
        ...

    def wait(self, condition: threading.Condition, timeout: float | None) -> None:
        """Wait on `condition`, which the caller holds, until notified or `timeout` seconds passed.

        May return early: the caller looks again at what it waits for.
        """
        ...


class SystemClock:
    """The machine's clock. It is thread-safe."""

    __slots__ = ()

    def monotonic(self) -> float:
        """Seconds from some fixed moment, time in suspend included where the system can."""
        return time.clock_gettime(_MONOTONIC_CLOCK)

    def now(self) -> datetime.datetime:
        """The wall clock in UTC."""
        return datetime.datetime.now(datetime.UTC)

    def wait(self, condition: threading.Condition, timeout: float | None) -> None:
        """Wait on `condition`, which the caller holds; None waits for a notification."""
        if timeout is None:
            condition.wait()
        elif timeout > 0:
            condition.wait(min(timeout, threading.TIMEOUT_MAX))


class ClockSteps:
    """Detects forward steps of the wall clock, as when NTP corrects it after a boot.

    A backward step needs no handling: a timer then fires early, and is set again. This class is
    not thread-safe.
    """

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._lowest_offset = self._offset()
        self.count = 0
        """The number of steps that were detected."""

    def detect(self) -> bool:
        """Return whether the wall clock has gained on the monotonic clock since the last step.

        Small gains add up until they reach STEP_SECONDS.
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
