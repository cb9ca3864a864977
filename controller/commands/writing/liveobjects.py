"""Finds out which accounts, groups, memberships and attributes have objects already."""

from collections.abc import Iterable

from controller.access.generated import is_generated
from controller.access.grants import Grant
from controller.access.specs import allows
from controller.api import LLDAP_GROUP, LLDAP_MEMBERSHIP, Kind
from controller.commands.cluster.connections import listed
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.kubernetes.cache import pair, targets_of
from controller.kubernetes.resource import instance_of
from controller.ownership.entries import Entry, kind_of, name_of, virtual_name
from controller.ownership.ownerattribute import OwnerAttribute, parse_owner
from controller.ownership.ownerstate import OwnerState, owner_state
from informers import RestClient
from lldap import Group, User


class LiveObjects:
    """Knows the objects of the namespaces that the operator watches.

    Without `settings` the cluster was not read, and only the operator's attributes in lldap tell.
    """

    def __init__(
        self,
        settings: Settings | None = None,
        objects: Iterable[tuple[Kind, Resource]] = (),
        *,
        attributes: bool = False,
    ) -> None:
        self.settings = settings
        self._by_key: dict[tuple[str, str], Resource] = {}
        self._by_lldap_name: dict[tuple[str, str], Resource] = {}
        for kind, resource in objects:
            if not attributes:  # Pictures would fill the memory.
                resource.spec.pop("attributes", None)
            resource.metadata.pop("managedFields", None)
            self._by_key[kind.kind, resource.key] = resource
            if kind is LLDAP_MEMBERSHIP and is_generated(resource):
                continue
            if settings is not None and instance_of(resource.raw) == settings.instance:
                for lldap_name in targets_of(kind)(resource.raw):
                    if (kind.kind, lldap_name) not in self._by_lldap_name or resource.recorded.get(
                        "uuid"
                    ):
                        self._by_lldap_name[kind.kind, lldap_name] = resource

    @classmethod
    def read(
        cls, rest: RestClient, settings: Settings, *, attributes: bool = False
    ) -> "LiveObjects":
        """List the objects. Raises what the REST client raises."""
        scopes = [None] if settings.namespaces is None else sorted(settings.namespaces)
        objects = (each for scope in scopes for each in listed(rest, scope))
        return cls(settings, objects, attributes=attributes)

    def state(self, entry: Entry) -> OwnerState:
        """Return whose the entry is."""
        is_owned = self.owner(entry) is not None
        is_named = self.find_by_lldap_name(kind_of(entry), name_of(entry)) is not None
        return owner_state(entry, self.settings, is_owned=is_owned, is_named=is_named)

    def has_object(self, entry: Entry) -> bool:
        """Tell whether an object owns or names the entry. An owner that is out of sight counts."""
        return self.state(entry) not in {OwnerState.FREE, OwnerState.ABANDONED}

    def has_membership(self, user: User, group: Group) -> bool:
        """Tell whether an LldapMembership that somebody wrote names the two."""
        return (
            self.find_by_lldap_name(LLDAP_MEMBERSHIP, pair(user.id, group.display_name)) is not None
        )

    def find_by_lldap_name(self, kind: Kind, lldap_name: str) -> Resource | None:
        """Return an object of this instance for that name in lldap, preferring the owner."""
        return self._by_lldap_name.get((kind.kind, lldap_name))

    def owner(self, entry: Entry) -> Resource | None:
        """Return the object that the entry's owner attribute names."""
        owner_attr = parse_owner(entry.attributes)
        if not isinstance(owner_attr, OwnerAttribute):
            return None
        found = self._by_key.get((kind_of(entry).kind, owner_attr.key))
        return found if found is not None and found.uid == owner_attr.uid else None

    def is_gone(self, entry: Entry) -> bool:
        """Tell whether the entry's owner attribute names an object that is known to be deleted."""
        is_owned = self.owner(entry) is not None
        return owner_state(entry, self.settings, is_owned=is_owned) is OwnerState.ABANDONED

    def admits(self, group: Group, namespace: str) -> bool:
        """Tell whether the group's object is known to be open to the namespace."""
        found = self.owner(group) or self.find_by_lldap_name(LLDAP_GROUP, name_of(group))
        if found is not None:
            return allows(found, namespace)
        owner_attr = parse_owner(group.attributes)
        return (
            self.settings is None
            and isinstance(owner_attr, OwnerAttribute)
            and owner_attr.namespace == namespace
        )

    def built_in(self, group: str) -> Resource | None:
        """Return the object of a built-in group."""
        if self.settings is None:
            return None
        name = virtual_name(self.settings.instance, group)
        return self._by_key.get(
            (LLDAP_GROUP.kind, f"{self.settings.virtual_group_namespace}/{name}")
        )

    def is_recorded_here(self, reason: Grant, instance: str) -> bool:
        """Tell whether this operator may have recorded the reason, and so means its namespace."""
        if reason.author is None:
            return True
        if self.settings is None:
            return reason.author.instance == instance
        return self.settings.is_responsible_for(*reason.author)

    def taken_names(self, namespace: str, entries: Iterable[Entry]) -> dict[str, dict[str, str]]:
        """Return by kind the names of the namespace's objects, with the entry that each owns."""
        taken: dict[str, dict[str, str]] = {}
        for (kind, _), each in self._by_key.items():
            if each.namespace == namespace:
                taken.setdefault(kind, {})[each.name] = ""
        for entry in entries:
            owner_attr = parse_owner(entry.attributes)
            if (
                isinstance(owner_attr, OwnerAttribute)
                and owner_attr.namespace == namespace
                and not self.is_gone(entry)
            ):
                taken.setdefault(kind_of(entry).kind, {})[owner_attr.name] = name_of(entry)
        return taken
