"""Which object takes over a user or group when its owner is deleted."""

from controller.api import DeletionPolicy
from controller.api.names import SUCCESSOR_ANNOTATION
from controller.configuration.rules import Rules
from controller.configuration.values import Adoption
from controller.kubernetes.cache import Cache
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import Resource, can_inherit, instance_of
from controller.kubernetes.updates import ObjectGone, reread
from controller.ownership.claims import rank_claimants
from controller.ownership.entries import Entry, kind_of, name_of
from controller.ownership.mark import Invitation


def how_to_move(successor: Resource) -> str:
    """What to do to the owner, for a message."""
    return f"set the annotation {SUCCESSOR_ANNOTATION}={successor.key}"


class Transfers:
    """Finds successors, and writes nothing. Any thread."""

    def __init__(self, rules: Rules, cache: Cache, kube: Kube) -> None:
        self._rules = rules
        self._cache = cache
        self._kube = kube

    def invitation(self, owner: Resource) -> Invitation | None:
        """For the successor that the owner names; a name alone is one in its own namespace."""
        text = owner.annotations.get(SUCCESSOR_ANNOTATION, "").strip()
        namespace, _, name = text.rpartition("/")
        if not text:
            return None
        return Invitation(self._rules.instance, namespace or owner.namespace, name)

    def may_inherit(self, owner: Resource, candidate: Resource) -> bool:
        """The one that the owner names, else any of its namespace, or with adoption Always any."""
        named = self.invitation(owner)
        if named is not None:
            return named.key == candidate.key
        return owner.namespace == candidate.namespace or self._rules.adoption is Adoption.ALWAYS

    def successor(self, owner: Resource, entry: Entry) -> Resource | None:
        """The first that may inherit and still claims the entry, by the API server itself.

        The informers may lag: nobody would ever delete what an object inherits that is gone. Raises
        what the REST client raises.
        """
        eligible = [each for each in self._rivals(owner, entry) if self.may_inherit(owner, each)]
        return next(filter(self._still_claims, rank_claimants(eligible)), None)

    def warning(self, owner: Resource, entry: Entry, policy: DeletionPolicy) -> str:
        """Tells the owner that another object wants the same, and what deleting does then."""
        rivals = self._rivals(owner, entry)
        if not rivals or any(self.may_inherit(owner, each) for each in rivals):
            return ""
        if policy is DeletionPolicy.DELETE:
            effect = "deletes it in lldap"
        elif self.invitation(owner) is None:
            effect = "leaves it to whichever object may adopt it"
        else:
            return ""
        return (
            f". {owner.kind} {rivals[0].key} wants it too: deleting this object {effect}. To move "
            f"it there, first {how_to_move(rivals[0])} here"
        )

    def _rivals(self, owner: Resource, entry: Entry) -> list[Resource]:
        claimants = self._cache.claimants(kind_of(entry), name_of(entry))
        return [each for each in claimants if each.uid != owner.uid and not each.deleting]

    def _still_claims(self, candidate: Resource) -> bool:
        try:
            reread(self._kube, candidate)
        except ObjectGone:
            return False
        return can_inherit(candidate) and instance_of(candidate.raw) == self._rules.instance
