"""Chooses the successor that takes over an lldap account or group when its owner is deleted."""

from collections.abc import Iterable

from controller.api import DeletionPolicy
from controller.api.names import SUCCESSOR_ANNOTATION
from controller.api.reasons import Reason
from controller.configuration.settings import Settings
from controller.configuration.values import Adoption
from controller.harness import ObjectGone, Resource, fail, reread
from controller.kubernetes.cache import Cache
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import (
    can_inherit,
    instance_of,
    is_paused,
    is_suspended,
    reserves_name,
)
from controller.ownership.entries import Entry, kind_of, name_of
from controller.ownership.formerowner import noted_owner
from controller.ownership.ownerattribute import Invitation, parse_owner
from controller.ownership.ownership import Ownership
from controller.ownership.ranking import rank_candidates
from lldap import User

# How often a deletion checks whether the object that it waits for is still paused or in dry-run.
SUSPENDED_SECONDS = 30.0


def how_to_move(successor: Resource) -> str:
    """Describe the annotation with which the current owner would name `successor`."""
    return f"the annotation {SUCCESSOR_ANNOTATION}={successor.key}"


def successor_key(owner: Resource) -> str:
    """Return `namespace/name` from the object's successor annotation, or "" without one.

    If the annotation has no namespace, the owner's namespace is used.
    """
    text = str(owner.annotations.get(SUCCESSOR_ANNOTATION, "")).strip()
    namespace, _, name = text.rpartition("/")
    return text and f"{namespace or owner.namespace}/{name}"


def has_left_invitation(resource: Resource, entry: Entry) -> bool:
    """Return whether the same manifest left the entry's invitation behind when it was deleted.

    The entry's former owner then has the object's namespace and name, and the invitation is for the
    object that the successor annotation names. An invitation for another namespace never counts,
    because an admin may have written it to take the account away from this namespace.
    """
    invitation = parse_owner(entry.attributes)
    if not isinstance(invitation, Invitation) or invitation.key != successor_key(resource):
        return False
    former = noted_owner(entry)
    if former is None or invitation.namespace != resource.namespace:
        return False
    return former.key == resource.key and former.instance == invitation.instance


def raise_if_successor_suspended(
    label: str, successor_candidates: Iterable[Resource], loss: str = ""
) -> None:
    """Make a deletion wait if an object that would take over the entry is paused or in dry-run.

    In that case, this raises a ReasonedError with the reason Deleting.
    """
    for heir in filter(is_suspended, successor_candidates):
        state = "paused" if is_paused(heir) else "in dry-run"
        raise fail(
            Reason.DELETING,
            f"{label} is kept for {heir.kind} {heir.key}, which is {state}. Remove that annotation "
            "to hand it over, or delete that object to let this deletion go on"
            + (loss and f": {loss}"),
            after=SUSPENDED_SECONDS,
        )


class Transfers:
    """Finds the object that takes over an lldap account or group when its owner is deleted.

    It writes nothing, and is thread-safe.
    """

    def __init__(self, settings: Settings, cache: Cache, kube: Kube, ownership: Ownership) -> None:
        self._settings = settings
        self._cache = cache
        self._kube = kube
        self._ownership = ownership

    def invitation(self, owner: Resource) -> Invitation | None:
        """Return an invitation for the object in the owner's successor annotation, or None.

        An annotation that names the owner itself is ignored. A file has such an annotation after it
        was moved to the successor's namespace.
        """
        key = successor_key(owner)
        if key in {"", owner.key}:
            return None
        namespace, _, name = key.rpartition("/")
        return Invitation(self._settings.instance, namespace, name)

    def invitation_to_leave(self, owner: Resource, entry: Entry) -> Invitation | None:
        """Return the invitation that the entry gets if it is retained, or None.

        If the named successor does not exist, a paused object may be next in line. An invitation
        would keep that object from taking the entry when it is resumed, so there is none then.
        """
        keys = {each.key for each in self.successor_candidates(owner, entry)}
        return None if keys and successor_key(owner) not in keys else self.invitation(owner)

    def may_inherit(self, owner: Resource, entry: Entry, candidate: Resource) -> bool:
        """Return whether the candidate's namespace and name allow it to succeed `owner`.

        If the named successor is there to take the entry, only that object qualifies. Otherwise
        the annotation may be left over from an earlier move, so it excludes no object. Then any
        object of the same namespace qualifies, and with LLDAP_ADOPTION=Always an object of any
        namespace. `successor_candidates` checks further conditions.
        """
        named = successor_key(owner)
        found = self._cache.by_lldap_name(kind_of(entry), name_of(entry))
        if any(each.key == named and self._can_take(owner, entry, each) for each in found):
            return candidate.key == named
        return owner.namespace == candidate.namespace or self._settings.adoption is Adoption.ALWAYS

    def successor_candidates(self, owner: Resource, entry: Entry) -> list[Resource]:
        """List the cached objects that may take over the owner's lldap entry, best candidate first.

        The list includes paused objects, which can only take over once they are resumed.
        """
        return rank_candidates(
            each
            for each in self._cache.by_lldap_name(kind_of(entry), name_of(entry))
            if self._can_take(owner, entry, each) and self.may_inherit(owner, entry, each)
        )

    def is_excluded(self, entry: Entry, candidate: Resource) -> bool:
        """Return whether the object has another group, or is for another person of that name."""
        ownership = self._ownership
        return ownership.owns_group(candidate) or ownership.is_namesake(candidate, entry)

    def _can_take(self, owner: Resource, entry: Entry, candidate: Resource) -> bool:
        """Return whether another object that names the entry could own it, in any namespace."""
        return (
            candidate.uid != owner.uid
            and reserves_name(candidate, is_named=candidate.key == successor_key(owner))
            and not self.is_excluded(entry, candidate)
        )

    def successor(self, owner: Resource, entry: Entry) -> Resource | None:
        """Return the best candidate that can take over the owner's lldap entry now, or None.

        Each candidate is read again from the API server, because the informer cache may lag. If the
        entry were handed to an object that is already deleted, no finalizer would ever delete the
        entry. Raises StaleObject if a candidate's spec has changed or its deletion has begun since
        it was cached. Errors of the REST client are raised too.
        """
        return next(filter(self._still_names, self.successor_candidates(owner, entry)), None)

    def warning(self, owner: Resource, entry: Entry, policy: DeletionPolicy) -> str:
        """Return a warning if other objects name the owner's lldap entry but none may inherit it.

        The warning is for the owner's Ready message. The result is empty if there is nothing to
        warn about. That includes an entry that would be retained for a named successor.
        """
        competitors = self._competitors(owner, entry)
        if not competitors or any(self.may_inherit(owner, entry, each) for each in competitors):
            return ""
        thing = "account" if isinstance(entry, User) else "group"
        if policy is DeletionPolicy.DELETE:
            effect = f"delete the {thing}"
        elif self.invitation(owner) is None:
            effect = f"leave the {thing} unowned"
        else:
            return ""
        return (
            f"{owner.kind} {competitors[0].key} also names this {thing}, but cannot change it. "
            f"Deleting this object would {effect}. Only if you plan a move there, first add "
            + how_to_move(competitors[0])
        )

    def _competitors(self, owner: Resource, entry: Entry) -> list[Resource]:
        candidates = self._cache.active_by_lldap_name(kind_of(entry), name_of(entry))
        others = (each for each in candidates if each.uid != owner.uid and not each.deleting)
        return [each for each in others if not self._ownership.owns_group(each)]

    def _still_names(self, candidate: Resource) -> bool:
        try:
            reread(self._kube, candidate)
        except ObjectGone:
            return False
        return can_inherit(candidate) and instance_of(candidate.raw) == self._settings.instance
