"""Asks the API server before anybody is taken out of a group: the informers may lag."""

import threading
from typing import NamedTuple

from controller.access.cacheview import Account, CacheView
from controller.access.specs import group_name_of, user_id_of
from controller.access.verdict import Cause, Decision
from controller.api import LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER
from controller.api.names import USER_LABEL
from controller.api.reasons import Reason
from controller.dispatch.uninstall import UninstallGuard
from controller.harness import ObjectGone, Resource, StaleObject, ready_of, reread
from controller.kubernetes.cache import Cache, pair
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import in_dry_run, is_paused
from controller.ownership.entries import Entry, kind_of, name_of
from controller.ownership.formerowner import former_owner, was_of_namespace
from controller.process.clock import Clock
from controller.reconcilers.common.locks import KeyedLocks

LIST_SECONDS = 30.0  # For so long one list serves the revocations that follow from the same edits.

# These do not depend on other memberships, or came by the watch of memberships itself.
_WITHOUT_LIST = frozenset({Cause.DISABLED, Cause.NOT_ALLOWED, Cause.NOT_EXACT})


class _Listed(NamedTuple):
    at: float
    edits: int  # The list is newer than the edits up to this number.
    unseen: set[str]  # This has the `pair` of each written membership that the cache lacked.


class Confirmation:
    """Checks with the API server that a revocation rests on current objects. It is thread-safe."""

    def __init__(self, kube: Kube, cache: Cache, guard: UninstallGuard, clock: Clock) -> None:
        self._kube = kube
        self._cache = cache
        self._guard = guard
        self._clock = clock
        self._listing = KeyedLocks()  # A slow list holds up its own namespace only.
        self._lock = threading.Lock()  # It guards the next three.
        self._lists: dict[str, _Listed] = {}  # The key is the namespace.
        self._edits = 0  # This counts how often `_known` was renewed.
        # For each user and group, this has its generation and the count at which it was first seen.
        self._known: dict[str, tuple[int, int]] = {}

    def confirm(self, view: CacheView, account: Account, decision: Decision) -> bool:
        """Tell whether to take the account out, which is not so in an uninstall.

        Raises StaleObject if the decision rests on an old version of an object, ReasonedError, and
        what the REST client raises.
        """
        source = decision.source
        group = None if decision.cause is Cause.DISABLED else view.owner(decision.group)
        sources = (source, *(each.source for each in decision.evaluations), account.owner, group)
        objects = list({each.uid: each for each in sources if each}.values())
        for each in objects:
            self.raise_if_changed(each)
        if decision.cause not in _WITHOUT_LIST:
            for entry in (account.user, decision.group):
                self._raise_if_returning(view, entry)
        causes = {each.cause for each in decision.evaluations}
        if Cause.MEMBERSHIP_DELETED in causes and decision.cause not in _WITHOUT_LIST:
            if self._guard.uninstalling(LLDAP_MEMBERSHIP):
                return False
            if decision.cause is Cause.MEMBERSHIP_DELETED and source and source.deleting:
                return True
        asker = account.owner or source
        if asker is not None and decision.cause not in _WITHOUT_LIST:
            edited = [each for each in objects if each.kind != LLDAP_MEMBERSHIP.kind]
            pair_key = pair(account.user.id, decision.group.display_name)
            self._raise_if_unseen(asker.namespace, pair_key, edited)
        return True

    def raise_if_changed(self, cached: Resource) -> None:
        """Raise StaleObject unless the object still says the same."""
        now = Resource(cached.raw)
        try:
            reread(self._kube, now)
        except ObjectGone:
            raise StaleObject from None
        if (is_paused(now), in_dry_run(now)) != (is_paused(cached), in_dry_run(cached)):
            raise StaleObject

    def _raise_if_returning(self, view: CacheView, entry: Entry) -> None:
        """A returning object may ask for the membership. It gets one pass to take its entry."""
        if view.owner(entry) is not None:
            return
        for each in self._cache.by_lldap_name(kind_of(entry), name_of(entry)):
            if each.deleting or not _takes_back(view, each, entry):
                continue
            if not view.is_active(each):
                self.raise_if_changed(each)
            elif _awaits_first_reconcile(view, each):
                raise StaleObject

    def _raise_if_unseen(self, namespace: str, pair_key: str, edited: list[Resource]) -> None:
        """A membership that was applied before the edit of a user or group may arrive after it."""
        with self._listing.hold([("namespace", namespace)]):
            with self._lock:
                oldest = self._clock.monotonic() - LIST_SECONDS
                self._lists = {name: each for name, each in self._lists.items() if each.at > oldest}
                needed, listed = self._latest_edit(edited), self._lists.pop(namespace, None)
                edits = self._edits
            if listed is None or listed.edits < needed:
                unseen = self._list_unseen(namespace)
                listed = _Listed(self._clock.monotonic(), edits, unseen)
            if pair_key in listed.unseen:
                raise StaleObject
            with self._lock:
                self._lists[namespace] = listed

    def _latest_edit(self, edited: list[Resource]) -> int:
        """Return the count at which all of these generations were known."""

        def first_seen(uid: str, generation: int) -> int:
            known, count = self._known.get(uid, (None, 0))
            return count if known == generation else self._edits + 1

        if any(first_seen(each.uid, each.generation) > self._edits for each in edited):
            cached = self._cache.generations(LLDAP_USER) | self._cache.generations(LLDAP_GROUP)
            self._known = {uid: (each, first_seen(uid, each)) for uid, each in cached.items()}
            self._edits += 1
        return max((first_seen(each.uid, each.generation) for each in edited), default=0)

    def _list_unseen(self, namespace: str) -> set[str]:
        known = self._cache.generations(LLDAP_MEMBERSHIP)
        found = self._kube.objects(LLDAP_MEMBERSHIP.kind, namespace, f"!{USER_LABEL}")
        return {
            pair(user_id_of(m), group_name_of(m))
            for m in map(Resource, found)
            if m.uid not in known
        }


def _takes_back(view: CacheView, resource: Resource, entry: Entry) -> bool:
    """Tell whether the object was restored, or is for an account that its namespace had last."""
    return view.ownership.is_restored(resource, entry) or (
        kind_of(entry) is LLDAP_USER
        and was_of_namespace(view.settings, resource, former_owner(resource, entry))
    )


def _awaits_first_reconcile(view: CacheView, resource: Resource) -> bool:
    if ready_of(resource.recorded).get("reason") in {Reason.PAUSED, Reason.DRY_RUN}:
        return True
    is_unserved = resource.recorded.get("observedGeneration") != resource.generation
    return is_unserved and view.restore_seconds_left(resource) > 0
