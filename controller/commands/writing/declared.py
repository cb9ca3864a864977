"""Finds out which accounts, groups, memberships and attributes have objects already."""

from collections.abc import Iterable

from controller.access.generated import is_generated
from controller.access.grants import Grant
from controller.access.specs import allows
from controller.api import LLDAP_GROUP, LLDAP_MEMBERSHIP, Kind
from controller.commands.cluster.connections import listed
from controller.configuration.rules import Rules
from controller.harness import Resource
from controller.kubernetes.cache import pair, targets_of
from controller.kubernetes.resource import instance_of
from controller.ownership.entries import Entry, kind_of, name_of, virtual_name
from controller.ownership.mark import Mark, mark_of
from controller.ownership.ownerstate import OwnerState, owner_state
from informers import RestClient
from lldap import Group, User


class Declared:
    """Knows the objects of the namespaces that the operator watches.

    Without `rules` the cluster was not read, and only the operator's attributes in lldap tell.
    """

    def __init__(
        self,
        rules: Rules | None = None,
        objects: Iterable[tuple[Kind, Resource]] = (),
        *,
        attributes: bool = False,
    ) -> None:
        self.rules = rules
        self._by_key: dict[tuple[str, str], Resource] = {}
        self._by_claim: dict[tuple[str, str], Resource] = {}
        for kind, resource in objects:
            if not attributes:  # Pictures would fill the memory.
                resource.spec.pop("attributes", None)
            resource.metadata.pop("managedFields", None)
            self._by_key[kind.kind, resource.key] = resource
            if kind is LLDAP_MEMBERSHIP and is_generated(resource):
                continue
            if rules is not None and instance_of(resource.raw) == rules.instance:
                for claim in targets_of(kind)(resource.raw):
                    if (kind.kind, claim) not in self._by_claim or resource.recorded.get("uuid"):
                        self._by_claim[kind.kind, claim] = resource

    @classmethod
    def read(cls, rest: RestClient, rules: Rules, *, attributes: bool = False) -> "Declared":
        """List the objects. Raises what the REST client raises."""
        scopes = [None] if rules.namespaces is None else sorted(rules.namespaces)
        objects = (each for scope in scopes for each in listed(rest, scope))
        return cls(rules, objects, attributes=attributes)

    def state(self, entry: Entry) -> OwnerState:
        """Return whose the entry is."""
        is_owned = self.owner(entry) is not None
        is_named = self.claimant(kind_of(entry), name_of(entry)) is not None
        return owner_state(entry, self.rules, is_owned=is_owned, is_named=is_named)

    def has_object(self, entry: Entry) -> bool:
        """Tell whether an object owns or names the entry. An owner that is out of sight counts."""
        return self.state(entry) not in {OwnerState.FREE, OwnerState.ABANDONED}

    def has_membership(self, user: User, group: Group) -> bool:
        """Tell whether an LldapMembership that somebody wrote names the two."""
        return self.claimant(LLDAP_MEMBERSHIP, pair(user.id, group.display_name)) is not None

    def claimant(self, kind: Kind, claim: str) -> Resource | None:
        """Return an object of this instance for that name in lldap, preferring the owner."""
        return self._by_claim.get((kind.kind, claim))

    def owner(self, entry: Entry) -> Resource | None:
        """Return the object that the entry's owner attribute names."""
        mark = mark_of(entry.attributes)
        if not isinstance(mark, Mark):
            return None
        found = self._by_key.get((kind_of(entry).kind, mark.key))
        return found if found is not None and found.uid == mark.uid else None

    def is_gone(self, entry: Entry) -> bool:
        """Tell whether the entry's owner attribute names an object that is known to be deleted."""
        is_owned = self.owner(entry) is not None
        return owner_state(entry, self.rules, is_owned=is_owned) is OwnerState.ABANDONED

    def admits(self, group: Group, namespace: str) -> bool:
        """Tell whether the group's object is known to be open to the namespace."""
        found = self.owner(group) or self.claimant(LLDAP_GROUP, name_of(group))
        if found is not None:
            return allows(found, namespace)
        mark = mark_of(group.attributes)
        return self.rules is None and isinstance(mark, Mark) and mark.namespace == namespace

    def built_in(self, group: str) -> Resource | None:
        """Return the object of a built-in group."""
        if self.rules is None:
            return None
        name = virtual_name(self.rules.instance, group)
        return self._by_key.get((LLDAP_GROUP.kind, f"{self.rules.virtual_group_namespace}/{name}"))

    def is_recorded_here(self, reason: Grant, instance: str) -> bool:
        """Tell whether this operator may have recorded the reason, and so means its namespace."""
        if reason.author is None:
            return True
        if self.rules is None:
            return reason.author.instance == instance
        return self.rules.answers_for(*reason.author)

    def taken_names(self, namespace: str, entries: Iterable[Entry]) -> dict[str, dict[str, str]]:
        """Return by kind the names of the namespace's objects, with the entry that each owns."""
        taken: dict[str, dict[str, str]] = {}
        for (kind, _), each in self._by_key.items():
            if each.namespace == namespace:
                taken.setdefault(kind, {})[each.name] = ""
        for entry in entries:
            mark = mark_of(entry.attributes)
            if isinstance(mark, Mark) and mark.namespace == namespace and not self.is_gone(entry):
                taken.setdefault(kind_of(entry).kind, {})[mark.name] = name_of(entry)
        return taken
