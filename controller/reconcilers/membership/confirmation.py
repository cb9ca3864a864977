"""Checks with the API server before a member is removed from a group.

The removal is decided from the informer cache, which may lag behind the API server. For example,
an admin applies an LldapMembership and then removes the same group from the user's spec.groups. If
the edit reaches the cache first, the user would briefly lose the group.
"""

import threading
from typing import NamedTuple

from controller.access.cacheview import Account, CacheView
from controller.access.decision import decide_all
from controller.access.gather import gather_facts
from controller.access.specs import allows, group_name_of, user_id_of
from controller.access.verdict import Cause, Decision, Verdict
from controller.api import LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER
from controller.api.names import USER_LABEL
from controller.api.reasons import Reason
from controller.dispatch.uninstall import UninstallGuard
from controller.harness import ObjectGone, Resource, StaleObject, fail, ready_of, reread
from controller.kubernetes.cache import Cache, pair
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import in_dry_run, is_paused
from controller.ownership.entries import Entry, describe_entry, kind_of, name_of
from controller.ownership.formerowner import former_owner, was_of_namespace
from controller.ownership.ownerattribute import OwnerAttribute, parse_owner
from controller.process.clock import Clock
from controller.reconcilers.common.locks import KeyedLocks
from informers import StatusError, StatusKind
from lldap import Group

# A list of a namespace's LldapMemberships is reused for up to this long, so that an edit that
# removes many members does not cause one list request for each member.
LIST_SECONDS = 30.0

# For removals with these causes, the LldapMemberships are not listed from the API server. A new
# LldapMembership would not keep the member if the account is disabled, or if the group does not
# allow the namespace. For NOT_EXACT, `ExactMembers` has already listed the LldapMemberships.
_WITHOUT_LIST = frozenset({Cause.DISABLED, Cause.NOT_ALLOWED, Cause.NOT_EXACT})


class _Listed(NamedTuple):
    at: float
    edits: int
    """The value of `Confirmation._edits` just before the LldapMemberships were listed."""
    unseen: set[str]
    """The `pair(user, group)` of each listed LldapMembership that the informer cache lacked."""


class Confirmation:
    """Checks that a member's removal was decided from up-to-date objects. It is thread-safe."""

    def __init__(self, kube: Kube, cache: Cache, guard: UninstallGuard, clock: Clock) -> None:
        self._kube = kube
        self._cache = cache
        self._guard = guard
        self._clock = clock
        # Each namespace has its own lock, so that a slow list request blocks no other namespace.
        self._listing = KeyedLocks()
        # This lock guards `_lists`, `_edits` and `_known`.
        self._lock = threading.Lock()
        # This maps a namespace to the result of the last list of its LldapMemberships.
        self._lists: dict[str, _Listed] = {}
        # This counter grows each time `_known` is rebuilt for a new or edited object. It serves as
        # a logical clock, which shows whether a list was made before or after an edit.
        self._edits = 0
        # This maps the uid of each LldapUser and LldapGroup to its metadata.generation, and to the
        # value of `_edits` at which that generation was first seen.
        self._known: dict[str, tuple[int, int]] = {}

    def confirm(self, view: CacheView, account: Account, decision: Decision) -> bool:
        """Return whether the account may now be removed from the decision's group.

        The result is False only if the removal follows from the deletion of an LldapMembership, and
        the operator is being uninstalled. That LldapMembership may be for an included group.

        Raise StaleObject if the decision is based on outdated objects. The requests to the API
        server can also raise ReasonedError and the errors of the REST client.
        """
        if decision.cause is Cause.NOT_EXACT:
            self._raise_if_unlisted(view, account, decision.group)
        source = decision.source
        group = None if decision.cause is Cause.DISABLED else view.owner(decision.group)
        sources = (source, *(each.source for each in decision.evaluations), account.owner, group)
        objects = list({each.uid: each for each in sources if each}.values())
        for each in objects:
            self._raise_if_outdated(each, decision)
        if decision.cause not in _WITHOUT_LIST:
            for entry in (account.user, decision.group):
                self._raise_if_returning(view, entry)
        if _follows_from_deleted_membership(view, account, decision):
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
        """Read the object from the API server, and raise StaleObject if `cached` is outdated.

        The cached object is outdated if the object is gone, or if its generation, its pause or its
        dry-run setting has changed.
        """
        now = Resource(cached.raw)
        try:
            reread(self._kube, now)
        except ObjectGone:
            raise StaleObject from None
        if (is_paused(now), in_dry_run(now)) != (is_paused(cached), in_dry_run(cached)):
            raise StaleObject

    def _raise_if_outdated(self, cached: Resource, decision: Decision) -> None:
        """Call `raise_if_changed` for one of the objects on which a removal is based.

        A removal that one namespace asks for does not wait for the operator's permissions in
        another namespace, which may have been deleted.
        """
        try:
            self.raise_if_changed(cached)
        except StatusError as error:
            source = decision.source
            is_elsewhere = source is not None and cached.namespace != source.namespace
            may_skip = is_elsewhere and decision.cause is not Cause.NOT_EXACT
            if error.kind is not StatusKind.FORBIDDEN or not may_skip:
                raise

    def _raise_if_unlisted(self, view: CacheView, account: Account, group: Group) -> None:
        """Raise ReasonedError if a namespace that cannot be listed may declare this member.

        exactMembers removes a member because no object declares it, so a namespace that only looks
        empty would lose its members. A namespace that the group does not allow keeps no member.
        """
        unlisted = self._cache.unlisted_namespaces()
        owner = view.owner(group)
        if not unlisted or owner is None:
            return
        included = [
            each
            for each in view.groups(account.group_ids)
            if owner.uid in {above.uid for above in self._cache.groups_above([name_of(each)])}
        ]
        entries: list[Entry] = [account.user, *included]
        owners = (parse_owner(each.attributes) for each in entries)
        involved = {each.namespace for each in owners if isinstance(each, OwnerAttribute)}
        involved.update(each.namespace for each in account.record.grants_for(group))
        for namespace in sorted(involved & unlisted):
            if allows(owner, namespace):
                raise fail(
                    Reason.DEPENDENCY_NOT_READY,
                    f"{describe_entry(group)} keeps the member {account.user.id}, because the "
                    f"operator cannot list the namespace {namespace}, whose objects may declare "
                    "that member. Give the operator its permissions there, or remove the namespace "
                    "from WATCH_NAMESPACES",
                    after=LIST_SECONDS,
                )

    def _raise_if_returning(self, view: CacheView, entry: Entry) -> None:
        """Raise StaleObject if a recreated object is about to take this account or group back.

        That LldapUser or LldapGroup may ask for the membership, so the removal waits for the
        object's first reconcile. That wait normally ends a minute after the object's creation at
        the latest. The removal does not wait for an object that is paused or in dry-run.
        """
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
        """Raise StaleObject if the informer cache lacks an explicit LldapMembership for the member.

        Each kind has its own watch. So an LldapMembership that was applied before the edit of an
        LldapUser or LldapGroup may reach the cache after that edit. An earlier list of
        LldapMemberships is reused only if it was made after the objects in `edited` last changed.
        """
        with self._listing.hold([("namespace", namespace)]):
            with self._lock:
                oldest = self._clock.monotonic() - LIST_SECONDS
                self._lists = {name: each for name, each in self._lists.items() if each.at > oldest}
                needed = self._latest_edit(edited)
                listed = self._lists.pop(namespace, None)
                edits = self._edits
            if listed is None or listed.edits < needed:
                unseen = self._list_unseen(namespace)
                listed = _Listed(self._clock.monotonic(), edits, unseen)
            if pair_key in listed.unseen:
                raise StaleObject
            with self._lock:
                self._lists[namespace] = listed

    def _latest_edit(self, edited: list[Resource]) -> int:
        """Return the value of `_edits` at which the latest edit of these objects was first seen.

        A list of LldapMemberships that was made at a lower value may be older than that edit.
        """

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


def _follows_from_deleted_membership(view: CacheView, account: Account, decision: Decision) -> bool:
    """Return whether the account leaves the group because an LldapMembership was deleted.

    For a member that leaves because of includeGroups, the decision is repeated without the
    deletion. A removal that an edit asks for thus never waits for the check for an uninstall.
    """
    causes = {each.cause for each in decision.evaluations}
    if Cause.MEMBERSHIP_DELETED in causes:
        return decision.cause not in _WITHOUT_LIST
    if Cause.NOT_INCLUDED not in causes:
        return False
    facts = gather_facts(view, account, [decision.group]).without_membership_deletions()
    return any(
        each.group.id == decision.group.id and each.verdict is not Verdict.LEAVE
        for each in decide_all(facts, facts.groups)
    )


def _takes_back(view: CacheView, resource: Resource, entry: Entry) -> bool:
    """Return whether the object is a replacement for the former owner of the account or group.

    That is the case if the object was recreated with the former owner's namespace and name. For an
    account, an LldapUser in the former owner's namespace is enough.
    """
    return view.ownership.is_restored(resource, entry) or (
        kind_of(entry) is LLDAP_USER
        and was_of_namespace(view.settings, resource, former_owner(resource, entry))
    )


def _awaits_first_reconcile(view: CacheView, resource: Resource) -> bool:
    if ready_of(resource.recorded).get("reason") in {Reason.PAUSED, Reason.DRY_RUN}:
        return True
    is_unserved = resource.recorded.get("observedGeneration") != resource.generation
    return is_unserved and view.restore_seconds_left(resource) > 0
