"""Classifies lldap accounts and groups by their owner, for the operator and the commands."""

import enum

from controller.configuration.settings import Settings
from controller.ownership.entries import Entry
from controller.ownership.ownerattribute import OwnerAttribute, UnknownOwner, parse_owner


class OwnerState(enum.Enum):
    """The ownership of an lldap account or group, as one instance of the operator sees it."""

    OWNED = enum.auto()
    # An object's spec names the account or group, but the object does not own it.
    NAMED = enum.auto()
    # The owner is in another cluster, which may or may not still exist.
    OTHER_CLUSTER = enum.auto()
    # The owner belongs to another instance or an unwatched namespace, or the caller does not know
    # this cluster's id, for example because it has not read the cluster.
    UNWATCHED = enum.auto()
    # The value of the attribute `kubernetes-owner` cannot be parsed.
    UNREADABLE = enum.auto()
    # The owner attribute names an object that no longer exists or has moved to another instance.
    ABANDONED = enum.auto()
    FREE = enum.auto()  # The entry has no owner attribute, or only an invitation.


def owner_state(
    entry: Entry, settings: Settings | None, *, is_owned: bool, is_named: bool = False
) -> OwnerState:
    """Classify the ownership of an lldap account or group.

    `settings` is None if the command has not read the cluster. `is_owned` says whether one of the
    objects that the caller has read owns the entry. `is_named` says whether the spec of one of
    those objects names the entry.
    """
    owner_attr = parse_owner(entry.attributes)
    if isinstance(owner_attr, UnknownOwner):
        return OwnerState.UNREADABLE
    if isinstance(owner_attr, OwnerAttribute) and (
        elsewhere := _owned_elsewhere(owner_attr, settings)
    ):
        return elsewhere
    if is_owned:
        return OwnerState.OWNED
    if is_named:
        return OwnerState.NAMED
    return OwnerState.ABANDONED if isinstance(owner_attr, OwnerAttribute) else OwnerState.FREE


def _owned_elsewhere(owner_attr: OwnerAttribute, settings: Settings | None) -> OwnerState | None:
    if settings is None or not settings.cluster:
        return OwnerState.UNWATCHED
    if not settings.is_own_cluster(owner_attr.cluster):
        return OwnerState.OTHER_CLUSTER
    is_seen = settings.can_see_owner(owner_attr.cluster, owner_attr.namespace)
    return None if is_seen and owner_attr.instance == settings.instance else OwnerState.UNWATCHED
