"""Detects that many objects were deleted together, for example by a mistaken GitOps prune.

Deletions count as together if they lie within one time window, which is as long as the deletion
delay. The deletion times are stored on the accounts and groups in lldap, so they still count after
a restart. They also count in a rebuilt cluster that keeps the cluster id or lists the old id in
LLDAP_DEAD_CLUSTERS. An account or group stops counting when another object takes it over, because
that erases its deletion time.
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
    """Yield the deletion time and entry for each object that was deleted close to `moment`.

    Close means less than one mass-deletion window before or after. Retained accounts and groups
    count too. Otherwise pruning a folder in which most users have deletionPolicy Retain would stay
    below the threshold, and the few other users would lose their passwords.

    Deletions that are already confirmed, or that belong to another operator, are skipped.
    """
    times = ((_deleted_at(settings, each), each) for each in entries)
    return ((at, each) for at, each in times if at and abs(at - moment) < _delay(settings))


def is_among_many(settings: Settings, entries: Iterable[Entry], moment: datetime.datetime) -> bool:
    """Return whether the deletion at `moment` is part of a mass deletion.

    That is the case if one time window contains both `moment` and at least
    LLDAP_MASS_DELETION_THRESHOLD deletions of `entries`. Accounts and groups are counted in
    separate calls.
    """
    threshold = settings.mass_deletion_threshold
    # Stop after twice the threshold. At least half of those deletions lie on the same side of
    # `moment`, so they already reach the threshold within one window.
    times = sorted(at for at, _ in islice(deleted_near(settings, entries, moment), 2 * threshold))
    return any(
        max(last, moment) - min(first, moment) < _delay(settings)
        for first, last in zip(times, times[threshold - 1 :], strict=False)
    )


def is_kept_by_hold(
    settings: Settings, state: RecycleState, others: Iterable[RecycleState]
) -> bool:
    """Return whether the entry's deletion is unconfirmed and close in time to a held deletion.

    An account that reaches spec.expiresAt while its deletion is held is stored as confirmed. It
    still counts as unconfirmed here, because no admin made that decision.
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
