"""Decides whether enough objects were deleted together for the hold, without I/O.

Deletions count as together if they lie within one time window, which is as long as the deletion
delay. With LLDAP_MASS_DELETION_SCOPE=Namespace, their objects must also have been in the same
namespace.

The deletion times are stored on the accounts and groups in lldap, so they still count after a
restart. They also count in a rebuilt cluster that keeps the cluster id or lists the old id in
LLDAP_DEAD_CLUSTERS. An account or group stops counting when another object takes it over, because
that erases its deletion time.
"""

import datetime
from collections.abc import Iterable, Iterator
from itertools import islice

from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.configuration.settings import Settings
from controller.configuration.values import MassDeletionScope
from controller.ownership.entries import Entry
from controller.ownership.formerowner import noted_owner, retained_at
from controller.ownership.ownerattribute import OwnerAttribute, parse_owner
from controller.ownership.recyclestate import RecycleState, recycle_state


def counted_in(settings: Settings, namespace: str) -> str | None:
    """Return the namespace whose deletions count together with a deletion in `namespace`.

    None means that the deletions of all namespaces count.
    """
    return namespace if settings.mass_deletion_scope is MassDeletionScope.NAMESPACE else None


def deleted_near(
    settings: Settings, entries: Iterable[Entry], moment: datetime.datetime, namespace: str
) -> Iterator[tuple[datetime.datetime, Entry]]:
    """Yield the time and entry of each deletion that counts together with one in `namespace`.

    These deletions lie less than one time window before or after `moment`. Retained
    accounts and groups count too. Otherwise pruning a folder in which most users have
    deletionPolicy Retain would stay below the threshold, and the few other users would lose their
    passwords.

    Deletions that are already confirmed, or that belong to another operator, are skipped.
    """
    if counted_in(settings, namespace) is not None:
        entries = (each for each in entries if _former_namespace(each) == namespace)
    times = ((_deleted_at(settings, each), each) for each in entries)
    return ((at, each) for at, each in times if at and abs(at - moment) < _delay(settings))


def reaches_threshold(settings: Settings, entries: Iterable[Entry], state: RecycleState) -> bool:
    """Return whether the deletion that `state` describes reaches the hold's threshold.

    That is the case if one time window contains both this deletion and at least
    LLDAP_MASS_DELETION_THRESHOLD deletions of `entries`. Accounts and groups are counted in
    separate calls.
    """
    threshold = settings.mass_deletion_threshold
    moment = state.deleted_at
    near = deleted_near(settings, entries, moment, state.owner_attr.namespace)
    # Stop after twice the threshold. At least half of those deletions lie on the same side of
    # `moment`, so they already reach the threshold within one window.
    times = sorted(at for at, _ in islice(near, 2 * threshold))
    return any(
        max(last, moment) - min(first, moment) < _delay(settings)
        for first, last in zip(times, times[threshold - 1 :], strict=False)
    )


def describe_threshold(settings: Settings, kind: str, namespace: str) -> str:
    """Return a clause which says that many objects of `kind` were deleted, and where.

    The clause names no other namespace, because the tenants of `namespace` can read it.
    """
    where = f"in the namespace {namespace}"
    if counted_in(settings, namespace) is None:
        where = "in the whole cluster"
    return (
        f"{settings.mass_deletion_threshold} or more {kind}s were deleted {where} within "
        f"{_delay(settings).total_seconds():.0f} seconds"
    )


def is_kept_by_hold(
    settings: Settings, state: RecycleState, others: Iterable[RecycleState]
) -> bool:
    """Return whether the entry's deletion is unconfirmed and counts together with a held deletion.

    An account that reaches spec.expiresAt while its deletion is held is stored as confirmed. It
    still counts as unconfirmed here, because no admin made that decision.
    """
    scope = counted_in(settings, state.owner_attr.namespace)
    return (not state.is_confirmed or state.had_expired) and any(
        each.held
        and counted_in(settings, each.owner_attr.namespace) == scope
        and abs(each.deleted_at - state.deleted_at) < _delay(settings)
        for each in others
    )


def _former_namespace(entry: Entry) -> str | None:
    """Return the namespace of the deleted object of an entry that is retained or in the bin.

    This runs for all of lldap at each deletion, so it does not parse the recycle-bin attribute.
    """
    if RECYCLE_BIN_ATTRIBUTE in entry.attributes:
        owner_attr = parse_owner(entry.attributes)
        if isinstance(owner_attr, OwnerAttribute):
            return owner_attr.namespace
    former = noted_owner(entry)
    return former.namespace if former else None


def _deleted_at(settings: Settings, entry: Entry) -> datetime.datetime | None:
    if state := recycle_state(entry):
        return state.deleted_at if state.is_of(settings) and not state.is_confirmed else None
    return retained_at(settings, entry)


def _delay(settings: Settings) -> datetime.timedelta:
    return datetime.timedelta(
        seconds=settings.mass_deletion_seconds or settings.deletion_delay_seconds
    )
