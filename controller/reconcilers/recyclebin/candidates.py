"""Finds the objects that may restore an entry of the recycle bin, and so hold it up."""

from dataclasses import dataclass
from functools import partial

from controller.api import LLDAP_GROUP
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.kubernetes.cache import Cache
from controller.kubernetes.resource import reserves_name
from controller.ownership.entries import Entry, kind_of
from controller.ownership.ownership import Ownership
from controller.ownership.recyclestate import (
    RecycleState,
    lldap_name_in_bin,
)
from controller.ownership.returning import is_other_person
from controller.ownership.successors import LiveSuccessors
from informers import StatusError, StatusKind
from lldap import Group


@dataclass(frozen=True, kw_only=True)
class RestoreCandidates:
    """Looks for such objects in the caches, and on the API server. It is thread-safe."""

    settings: Settings
    cache: Cache
    ownership: Ownership
    live_successors: LiveSuccessors

    def has_cached(self, entry: Entry, state: RecycleState, *, for_deletion: bool) -> bool:
        """Tell whether an object exists that may restore the entry, even a paused one."""
        found = self.cache.by_lldap_name(kind_of(entry), lldap_name_in_bin(entry, state))
        if isinstance(entry, Group):  # After a restore of lldap, its object may have another name.
            groups = self.cache.all(LLDAP_GROUP)
            found += (each for each in groups if each.recorded.get("uuid") == entry.uuid)
        return any(
            reserves_name(each, is_named=each.key == state.successor)
            and not self._is_no_candidate(entry, state, each, for_deletion=for_deletion)
            for each in found
        )

    def _is_no_candidate(
        self, entry: Entry, state: RecycleState, resource: Resource, *, for_deletion: bool
    ) -> bool:
        """An object with another address holds back the deletion, but not the lock-out."""
        ownership = self.ownership
        if not ownership.may_restore(resource, entry, state):
            return True
        is_own = ownership.has_signed_status(resource, entry.uuid)
        return not (for_deletion or is_own) and is_other_person(resource, entry)

    def has_live(self, entry: Entry, state: RecycleState, overdue_seconds: float) -> bool:
        """Ask the API server the same, because the informers may lag."""
        kind, lldap_name, namespace = (
            kind_of(entry),
            lldap_name_in_bin(entry, state),
            state.owner_attr.namespace,
        )
        excludes = partial(self._is_no_candidate, entry, state, for_deletion=state.is_locked_out)
        try:
            return bool(
                self.live_successors.find_named(kind, state.successor, lldap_name, excludes)
                or self.live_successors.find_in(
                    namespace, kind, lldap_name, excludes, overdue_seconds
                )
            )
        except StatusError as error:
            # A RoleBinding goes with its namespace. That must not keep a login open.
            must_know = state.is_locked_out and self.settings.watches(namespace)
            if error.kind is not StatusKind.FORBIDDEN or must_know:
                raise
            return False
