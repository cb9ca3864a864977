"""A clock that tests can replace, and deadlines that are measured with it."""

import threading
import time
from typing import Protocol


class Clock(Protocol):
    """A source of monotonic time. Implementations must be thread-safe."""

    def monotonic(self) -> float:
        """Return the current monotonic time in seconds."""

    def wait(self, condition: threading.Condition, timeout: float | None) -> None:
        """Wait on `condition`, whose lock the caller holds, for at most `timeout` seconds."""


class SystemClock:
    """The `Clock` that uses the system's real time."""

    def monotonic(self) -> float:
        """Return the current monotonic time in seconds."""
        return time.monotonic()

    def wait(self, condition: threading.Condition, timeout: float | None) -> None:
        """Wait on `condition`, whose lock the caller holds, for at most `timeout` seconds."""
        condition.wait(timeout)


class Deadline:
    """The time by which an operation must finish, given as `seconds` from now."""

    __slots__ = ("_clock", "_end")

    def __init__(self, clock: Clock, seconds: float) -> None:
        self._clock = clock
        self._end = clock.monotonic() + seconds

    def left(self) -> float:
        """Return the seconds until the deadline, which are negative after it."""
        return self._end - self._clock.monotonic()
