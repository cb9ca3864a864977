"""Finds the LldapUsers and LldapGroups that may restore an account or group in the recycle bin.

The sweeper looks for such an object before it begins the entry's lock-out, and again before it
deletes the entry. If it finds one, that step waits.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from controller.access.cacheview import CacheView
from controller.access.privileges import may_write
from controller.api import LLDAP_GROUP
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.kubernetes.resource import reserves_name
from controller.ownership.entries import Entry, kind_of
from controller.ownership.recyclestate import (
    RecycleState,
    lldap_name_in_bin,
)
from controller.ownership.returning import is_other_person
from controller.ownership.status import OwnershipStatus
from controller.reconcilers.common.successors import LiveSuccessors
from informers import StatusError, StatusKind
from lldap import Group


@dataclass(frozen=True, kw_only=True)
class RestoreCandidates:
    """Finds objects that may restore an entry from the recycle bin. It is thread-safe."""

    settings: Settings
    cache_view: Callable[[], CacheView]
    live_successors: LiveSuccessors

    def has_cached(self, entry: Entry, state: RecycleState, *, for_deletion: bool) -> bool:
        """Return whether `cached_candidate` finds an object that may restore the entry."""
        found = cached_candidate(self.cache_view(), entry, state, for_deletion=for_deletion)
        return found is not None

    def has_live(self, entry: Entry, state: RecycleState, overdue_seconds: float) -> bool:
        """Return whether the API server has an object that may restore the entry.

        This finds objects that were applied so recently that the informer cache lacks them.
        """
        kind = kind_of(entry)
        lldap_name = lldap_name_in_bin(entry, state)
        namespace = state.owner_attr.namespace
        excludes = partial(
            _is_no_candidate, self.cache_view(), entry, state, for_deletion=state.is_locked_out
        )
        try:
            return bool(
                self.live_successors.find_named(kind, state.successor, lldap_name, excludes)
                or self.live_successors.find_in(
                    namespace, kind, lldap_name, excludes, overdue_seconds
                )
            )
        except StatusError as error:
            # Deleting a namespace also deletes the operator's RoleBinding there. The resulting
            # Forbidden error must not prevent the lock-out. It only blocks the final deletion, and
            # only while the operator is configured to watch that namespace. It never blocks a brief
            # entry, whose deletion was meant to be final.
            is_kept = self.settings.watches(namespace) and not state.is_brief(self.settings)
            must_know = state.is_locked_out and is_kept
            if error.kind is not StatusKind.FORBIDDEN or must_know:
                raise
            return False


def cached_candidate(
    view: CacheView, entry: Entry, state: RecycleState, *, for_deletion: bool
) -> Resource | None:
    """Return an object of the informer cache that may restore the entry, or None.

    A paused object counts too. Set `for_deletion` if the entry is about to be deleted rather
    than locked out. An LldapUser that seems to be for another person then also counts.
    """
    found = view.cache.by_lldap_name(kind_of(entry), lldap_name_in_bin(entry, state))
    if isinstance(entry, Group):
        # Also match by status.uuid. After lldap's database is restored from a backup, the group
        # may have an older name than the displayName of its LldapGroup.
        groups = view.cache.all(LLDAP_GROUP)
        found += (each for each in groups if OwnershipStatus(each.recorded).uuid == entry.uuid)
    for each in found:
        is_ignored = _is_no_candidate(view, entry, state, each, for_deletion=for_deletion)
        if reserves_name(each, is_named=each.key == state.successor) and not is_ignored:
            return each
    return None


def _is_no_candidate(
    view: CacheView, entry: Entry, state: RecycleState, resource: Resource, *, for_deletion: bool
) -> bool:
    """Return whether the object must be ignored when looking for one that restores the entry.

    An LldapUser with another e-mail address seems to be for another person. Such an object
    delays the account's final deletion, but not its lock-out. A brief entry's deletion was
    meant to be final, so it waits neither for such an object, nor for an object whose restore
    the protection of built-in groups refuses.
    """
    ownership = view.ownership
    if not ownership.may_restore(resource, entry, state):
        return True
    is_brief = state.is_brief(view.settings)
    if is_brief and not may_write(view, resource.namespace, entry):
        return True
    is_own = ownership.has_signed_status(resource, entry.uuid)
    is_awaited = for_deletion and not is_brief
    return not (is_awaited or is_own) and is_other_person(resource, entry)
