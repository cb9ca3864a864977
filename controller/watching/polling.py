"""Schedules the polls of lldap, which has no watch API, and the periodic resync."""

import math
from collections.abc import Callable

from controller.api import webui
from controller.dispatch.connection import Connection
from controller.process.clock import Clock

SECONDS_PER_READ_SECOND = 100
"""The lowest ratio of the poll interval to the duration of a read.

Polls therefore take at most about 1 % of the time. The interval never exceeds the resync period.
"""
SECONDS_PER_READ_SECOND_WITH_PHOTOS = 33
"""The lowest ratio of the poll interval to the duration of a read if accounts have photos.

Polls may then take 3 % of the time, because lldap loads photos from its database even for a query
that does not request them.
"""
PHOTO_BYTES_A_SECOND = 8_000
"""The average bandwidth that polls may use to download photos, about 0.7 GB a day."""

# Commands print this note for a disabled account with a photo if lldap cannot filter by the date of
# the password, as on PostgreSQL. The operator then downloads the photo every minute, regardless of
# PHOTO_BYTES_A_SECOND.
PHOTO_COST = "the operator downloads its photo every minute, to see whether a password was set"
PHOTO_FIX = (
    f"to remove the photo, {webui.open_entry('Users', 'the account')}, click Clear beside Avatar, "
    'and click "Save changes"'
)


def poll_interval(
    read_seconds: float, *, shortest: float, resync_seconds: float, has_photos: bool = False
) -> float:
    """Return the seconds between two polls of lldap, or 0 if polling is switched off."""
    factor = SECONDS_PER_READ_SECOND_WITH_PHOTOS if has_photos else SECONDS_PER_READ_SECOND
    return _stretch(read_seconds * factor, shortest, resync_seconds)


def photo_interval(photo_bytes: int, *, shortest: float, resync_seconds: float) -> float:
    """Return the seconds between two reads of the attributes of accounts with photos."""
    return _stretch(photo_bytes / PHOTO_BYTES_A_SECOND, shortest, resync_seconds)


def _stretch(needed: float, shortest: float, resync_seconds: float) -> float:
    """Return an interval of at least `needed` seconds, between `shortest` and the resync period.

    The resync period is the upper limit in any case. An interval above `shortest` is rounded up to
    divide that period evenly, so that no expensive poll runs just before a resync. The result is 0
    if polling or the resync is switched off.
    """
    if not shortest or not resync_seconds:
        return 0.0
    if needed <= shortest:
        return min(shortest, resync_seconds)
    return resync_seconds / max(1, resync_seconds // needed)


class LldapPoller:
    """Polls lldap for changes, and enqueues every object at each resync.

    Only one thread may call `step`.
    """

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
        self._failed_at = -math.inf
        self._longest = shortest

    @property
    def interval(self) -> float:
        """The current number of seconds between two polls, or 0 if polling is switched off.

        The interval at most doubles with each poll or resync, but shrinks at once. A read may have
        been slow only because it waited behind a burst of writes, and only another read can show
        that the burst is over.
        """
        needed = poll_interval(
            self._connection.read_seconds,
            shortest=self._shortest,
            resync_seconds=self._resync_seconds,
            has_photos=self._connection.photo_bytes > 0,
        )
        return min(needed, self._longest)

    def step(self) -> float:
        """Poll or resync if either is due, and return the seconds until the next read of lldap.

        Any error propagates to the gate, which then closes and stops all work on lldap. A failed
        read is not repeated before the next one is due, because it may have overloaded lldap.
        """
        now = self._clock.monotonic()
        doubled = 2 * self.interval
        try:
            if now >= self._resync_at:
                self._resync_at = now + self._resync_seconds
                self._connection.refresh()
                self._longest = doubled
                self._compare_all()
            elif now >= self._poll_at():
                self._connection.poll(photos=now >= self._photos_at())
                self._longest = doubled
        except Exception:
            self._failed_at = self._clock.monotonic()
            raise
        return max(0.0, min(self._resync_at, self._poll_at()) - self._clock.monotonic())

    def _photos_at(self) -> float:
        size = self._connection.photo_bytes
        resync = self._resync_seconds
        seconds = photo_interval(size, shortest=self._shortest, resync_seconds=resync)
        return self._connection.photos_read_at + seconds

    def _poll_at(self) -> float:
        return max(self._connection.read_at, self._failed_at) + (self.interval or math.inf)
