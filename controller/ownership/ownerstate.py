"""Says whether a user or group of lldap has an object, for the commands that report on that."""

import enum

from controller.configuration.settings import Settings
from controller.ownership.entries import Entry
from controller.ownership.ownerattribute import OwnerAttribute, UnknownOwner, parse_owner


class OwnerState(enum.Enum):
    """Who has an entry, as one operator sees it."""

    OWNED = enum.auto()
    NAMED = enum.auto()  # An object asks for the entry, but does not own it.
    OTHER_CLUSTER = enum.auto()  # That cluster may be running, or may be gone.
    UNWATCHED = enum.auto()  # The owner is of another instance, or of an unwatched namespace.
    UNREADABLE = enum.auto()  # The owner attribute is not understood.
    ABANDONED = enum.auto()  # The owner attribute names an object that no longer exists.
    FREE = enum.auto()  # The entry has no owner attribute, or only an invitation.


def owner_state(
    entry: Entry, settings: Settings | None, *, is_owned: bool, is_named: bool = False
) -> OwnerState:
    """Return the entry's state. Without `settings`, the cluster was not read.

    The caller says whether one of the objects that it has read owns the entry, or has its name.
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
    is_dead = owner_attr.cluster in settings.dead_clusters
    if owner_attr.cluster != settings.cluster and not is_dead:
        return OwnerState.OTHER_CLUSTER
    is_watched = owner_attr.instance == settings.instance and (
        is_dead or settings.watches(owner_attr.namespace)
    )
    return None if is_watched else OwnerState.UNWATCHED
