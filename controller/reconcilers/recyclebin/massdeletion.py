"""Tells whether an object was deleted together with many others, as by a mistaken prune.

It reads only what lldap records, so a restart or a new cluster changes no answer. An entry stops
counting when another object takes it, because that removes its record.
"""

import datetime
from collections.abc import Iterable
from itertools import islice

from controller.configuration.settings import Settings
from controller.ownership.entries import Entry
from controller.ownership.formerowner import retained_at
from controller.ownership.recyclestate import RecycleState, recycle_state


def deleted_near(
    settings: Settings, entries: Iterable[Entry], moment: datetime.datetime
) -> Iterable[tuple[datetime.datetime, Entry]]:
    """Yield the entries whose objects were deleted less than one delay before or after the moment.

    Retained entries count too. Otherwise a pruned folder of retained people would cost the one or
    two others in it their passwords.
    """
    times = ((_deleted_at(settings, each), each) for each in entries)
    return ((at, each) for at, each in times if at and abs(at - moment) < _delay(settings))


def is_among_many(settings: Settings, entries: Iterable[Entry], moment: datetime.datetime) -> bool:
    """Tell whether one delay holds the moment, and as many deletions as the threshold."""
    threshold = settings.mass_deletion_threshold
    # Twice the threshold is enough: half of that many lie on one side of the moment.
    times = sorted(at for at, _ in islice(deleted_near(settings, entries, moment), 2 * threshold))
    return any(
        max(last, moment) - min(first, moment) < _delay(settings)
        for first, last in zip(times, times[threshold - 1 :], strict=False)
    )


def is_kept_by_hold(
    settings: Settings, state: RecycleState, others: Iterable[RecycleState]
) -> bool:
    """Tell whether the entry was deleted with one that is held, and no admin has confirmed it.

    An account that expires during its hold is recorded as confirmed, although nobody decided that.
    """
    return (not state.is_confirmed or state.had_expired) and any(
        each.held and abs(each.deleted_at - state.deleted_at) < _delay(settings) for each in others
    )


def _deleted_at(settings: Settings, entry: Entry) -> datetime.datetime | None:
    if state := recycle_state(entry):
        return state.deleted_at if state.is_of(settings) and not state.is_confirmed else None
    return retained_at(settings, entry)


def _delay(settings: Settings) -> datetime.timedelta:
    return datetime.timedelta(
        seconds=settings.mass_deletion_seconds or settings.deletion_delay_seconds
    )
