"""Decides when lldap is read, since it has no watch: the polls and the resync."""

import math
from collections.abc import Callable

from controller.dispatch.connection import Connection
from controller.process.clock import Clock

SECONDS_PER_READ_SECOND = 100  # Polling takes at most 1 % of the time.


def poll_interval(read_seconds: float, *, shortest: float, resync_seconds: float) -> float:
    """Return the seconds between two reads of lldap, or 0 if polling is switched off.

    A stretched interval divides the resync's period, so that no costly poll comes just before a
    resync, which reads lldap anyway.
    """
    if not shortest or not resync_seconds:
        return 0.0
    needed = read_seconds * SECONDS_PER_READ_SECOND
    if needed <= shortest:
        return min(shortest, resync_seconds)
    return resync_seconds / max(1, resync_seconds // needed)


class LldapPoller:
    """Polls lldap, and has every object compared with it at each resync. One thread steps it."""

    def __init__(
        self,
        connection: Connection,
        compare_all: Callable[[], None],
        *,
        shortest: float,
        resync_seconds: float,
        clock: Clock,
    ) -> None:
        self._connection = connection
        self._compare_all = compare_all
        self._shortest = shortest
        self._resync_seconds = resync_seconds
        self._clock = clock
        self._resync_at = clock.monotonic() + (resync_seconds or math.inf)

    @property
    def interval(self) -> float:
        """Return the present `poll_interval`."""
        seconds = self._connection.read_seconds
        return poll_interval(seconds, shortest=self._shortest, resync_seconds=self._resync_seconds)

    def step(self) -> float:
        """Read lldap if it is time, and return the seconds until the next read.

        Raises what lldap's client raises. The gate then closes, and what opens it has every object
        compared too.
        """
        now = self._clock.monotonic()
        if now >= self._resync_at:
            self._resync_at = now + self._resync_seconds
            self._connection.refresh()
            self._compare_all()
        elif now >= self._poll_at():
            self._connection.poll()
        return max(0.0, min(self._resync_at, self._poll_at()) - self._clock.monotonic())

    def _poll_at(self) -> float:
        return self._connection.read_at + (self.interval or math.inf)
