"""Decides when lldap is read, since it has no watch: the polls and the resync."""

import math
from collections.abc import Callable

from controller.api import webui
from controller.dispatch.connection import Connection
from controller.process.clock import Clock

SECONDS_PER_READ_SECOND = 100  # Polling takes at most 1 % of the time.
# It may take 3 % if there are photos, which lldap loads even for a list without attributes.
SECONDS_PER_READ_SECOND_WITH_PHOTOS = 33
PHOTO_BYTES_A_SECOND = 8_000  # That is 0.7 GB a day.

# Commands say this of a disabled account that is checked outside that budget.
PHOTO_COST = "the operator downloads its photo every minute, to see whether a password was set"
PHOTO_FIX = (
    f"to remove the photo, {webui.open_entry('Users', 'the account')}, click Clear beside Avatar, "
    'and click "Save changes"'
)


def poll_interval(
    read_seconds: float, *, shortest: float, resync_seconds: float, has_photos: bool = False
) -> float:
    """Return the seconds between two reads of lldap, or 0 if polling is switched off."""
    factor = SECONDS_PER_READ_SECOND_WITH_PHOTOS if has_photos else SECONDS_PER_READ_SECOND
    return _stretch(read_seconds * factor, shortest, resync_seconds)


def photo_interval(photo_bytes: int, *, shortest: float, resync_seconds: float) -> float:
    """Return the seconds between two reads of the attributes of accounts with photos."""
    return _stretch(photo_bytes / PHOTO_BYTES_A_SECOND, shortest, resync_seconds)


def _stretch(needed: float, shortest: float, resync_seconds: float) -> float:
    """A stretched interval divides the resync's period, so that no costly poll just precedes it."""
    if not shortest or not resync_seconds:
        return 0.0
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
        return poll_interval(
            self._connection.read_seconds,
            shortest=self._shortest,
            resync_seconds=self._resync_seconds,
            has_photos=self._connection.photo_bytes > 0,
        )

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
            self._connection.poll(photos=now >= self._photos_at())
        return max(0.0, min(self._resync_at, self._poll_at()) - self._clock.monotonic())

    def _photos_at(self) -> float:
        size, resync = self._connection.photo_bytes, self._resync_seconds
        seconds = photo_interval(size, shortest=self._shortest, resync_seconds=resync)
        return self._connection.photos_read_at + seconds

    def _poll_at(self) -> float:
        return self._connection.read_at + (self.interval or math.inf)
