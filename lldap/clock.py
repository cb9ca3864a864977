"""Where the time comes from."""

import threading
import time
from typing import Protocol


class Clock(Protocol):
    """Tells the time. It must be thread-safe."""

    def monotonic(self) -> float:
        """Return the seconds on a clock that never goes back."""

    def wait(self, condition: threading.Condition, timeout: float | None) -> None:
        """Wait on `condition`, held by the caller. This package works with a clock without it."""


class SystemClock:
    """Tells the time by the machine's own clock."""

    def monotonic(self) -> float:
        """Return the seconds on a clock that never goes back."""
        return time.monotonic()

    def wait(self, condition: threading.Condition, timeout: float | None) -> None:
        """Wait on `condition`, held by the caller, as a work queue needs it."""
        condition.wait(timeout)


class Deadline:
    """Marks the time at which something has to be over."""

    __slots__ = ("_clock", "_end")

    def __init__(self, clock: Clock, seconds: float) -> None:
        self._clock = clock
        self._end = clock.monotonic() + seconds

    def left(self) -> float:
        """Return the seconds until the deadline, which are negative after it."""
        return self._end - self._clock.monotonic()
