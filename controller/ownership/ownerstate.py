"""Says whether a user or group of lldap has an object, for the commands that report on that."""

import enum

from controller.configuration.rules import Rules
from controller.ownership.entries import Entry
from controller.ownership.mark import Mark, UnknownMark, mark_of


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
    entry: Entry, rules: Rules | None, *, is_owned: bool, is_named: bool = False
) -> OwnerState:
    """Return the entry's state. Without `rules`, the cluster was not read.

    The caller says whether one of the objects that it has read owns the entry, or has its name.
    """
    mark = mark_of(entry.attributes)
    if isinstance(mark, UnknownMark):
        return OwnerState.UNREADABLE
    if isinstance(mark, Mark) and (elsewhere := _owned_elsewhere(mark, rules)):
        return elsewhere
    if is_owned:
        return OwnerState.OWNED
    if is_named:
        return OwnerState.NAMED
    return OwnerState.ABANDONED if isinstance(mark, Mark) else OwnerState.FREE


def _owned_elsewhere(mark: Mark, rules: Rules | None) -> OwnerState | None:
    if rules is None or not rules.cluster:
        return OwnerState.UNWATCHED
    is_dead = mark.cluster in rules.dead_clusters
    if mark.cluster != rules.cluster and not is_dead:
        return OwnerState.OTHER_CLUSTER
    is_watched = mark.instance == rules.instance and (is_dead or rules.watches(mark.namespace))
    return None if is_watched else OwnerState.UNWATCHED
