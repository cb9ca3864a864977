"""Looks up the Kubernetes objects that already exist for lldap's entries."""

from collections.abc import Iterable

from controller.access.generated import is_generated
from controller.access.grants import Grant
from controller.access.specs import allows
from controller.api import LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER, Kind
from controller.api.reasons import Reason
from controller.commands.cluster.connections import listed
from controller.configuration.settings import Settings
from controller.harness import Resource, ready_of
from controller.kubernetes.cache import pair, targets_of
from controller.kubernetes.resource import instance_of
from controller.ownership.entries import Entry, kind_of, name_of, virtual_name
from controller.ownership.ownerattribute import OwnerAttribute, parse_owner
from controller.ownership.ownerstate import OwnerState, owner_state
from controller.ownership.status import OwnershipStatus
from informers import RestClient
from lldap import Group, User


def was_refused_account(user: Resource) -> bool:
    """Return whether the operator did not allow the LldapUser to adopt the account it names."""
    refusals = {Reason.NOT_ADOPTED, Reason.PROTECTED_ACCOUNT}
    is_refused = ready_of(user.recorded).get("reason") in refusals
    return is_refused and not OwnershipStatus(user.recorded).uuid


class LiveObjects:
    """An index of the operator's objects in the namespaces that the operator watches.

    If `settings` is None, the cluster was not read. The methods then rely on the owner attributes
    in lldap, and assume that each owner still exists.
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
            # Drop spec.attributes unless the caller needs it, because avatars use a lot of memory.
            if not attributes:
                resource.spec.pop("attributes", None)
            resource.metadata.pop("managedFields", None)
            self._by_key[kind.kind, resource.key] = resource
            if kind is LLDAP_MEMBERSHIP and is_generated(resource):
                continue
            if settings is not None and instance_of(resource.raw) == settings.instance:
                has_entry = bool(OwnershipStatus(resource.recorded).uuid)
                for lldap_name in targets_of(kind)(resource.raw):
                    if has_entry or (kind.kind, lldap_name) not in self._by_lldap_name:
                        self._by_lldap_name[kind.kind, lldap_name] = resource

    @classmethod
    def read(
        cls, rest: RestClient, settings: Settings, *, attributes: bool = False
    ) -> "LiveObjects":
        """List the operator's objects in the watched namespaces. API errors are not caught."""
        scopes = [None] if settings.namespaces is None else sorted(settings.namespaces)
        objects = (each for scope in scopes for each in listed(rest, scope))
        return cls(settings, objects, attributes=attributes)

    def ignore_refused_user(self, username: str) -> None:
        """Treat the account as having no LldapUser if its LldapUser may not adopt it."""
        user = self.find_by_lldap_name(LLDAP_USER, username)
        if user is not None and was_refused_account(user):
            del self._by_lldap_name[LLDAP_USER.kind, username]

    def state(self, entry: Entry) -> OwnerState:
        """Classify the ownership of an lldap account or group, such as owned, abandoned or free."""
        is_owned = self.owner(entry) is not None
        is_named = self.find_by_lldap_name(kind_of(entry), name_of(entry)) is not None
        return owner_state(entry, self.settings, is_owned=is_owned, is_named=is_named)

    def has_object(self, entry: Entry) -> bool:
        """Return whether an object owns the lldap account or group, or names it in its spec.

        An owner that cannot be checked, such as an object in another cluster, is assumed to exist.
        """
        return self.state(entry) not in {OwnerState.FREE, OwnerState.ABANDONED}

    def has_membership(self, user: User, group: Group) -> bool:
        """Return whether an explicit (not generated) LldapMembership names this user and group."""
        return (
            self.find_by_lldap_name(LLDAP_MEMBERSHIP, pair(user.id, group.display_name)) is not None
        )

    def find_by_lldap_name(self, kind: Kind, lldap_name: str) -> Resource | None:
        """Return this instance's object that declares the given name in lldap, or None.

        If several objects declare the name, prefer an object that has recorded a uuid in its
        status. Generated LldapMemberships are ignored.
        """
        return self._by_lldap_name.get((kind.kind, lldap_name))

    def owner(self, entry: Entry) -> Resource | None:
        """Return the object that the entry's owner attribute names, or None if it is unknown."""
        owner_attr = parse_owner(entry.attributes)
        if not isinstance(owner_attr, OwnerAttribute):
            return None
        found = self._by_key.get((kind_of(entry).kind, owner_attr.key))
        return found if found is not None and found.uid == owner_attr.uid else None

    def is_gone(self, entry: Entry) -> bool:
        """Return whether the entry's owner attribute names an object that is known to be gone."""
        is_owned = self.owner(entry) is not None
        return owner_state(entry, self.settings, is_owned=is_owned) is OwnerState.ABANDONED

    def admits(self, group: Group, namespace: str) -> bool:
        """Return whether the group's LldapGroup is known to accept members from `namespace`."""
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
        """Return the LldapGroup of a built-in group such as lldap_admin, or None if unknown."""
        if self.settings is None:
            return None
        name = virtual_name(self.settings.instance, group)
        return self._by_key.get(
            (LLDAP_GROUP.kind, f"{self.settings.virtual_group_namespace}/{name}")
        )

    def built_in_allows(self, group: str, namespace: str) -> bool:
        """Return whether the built-in group's LldapGroup is known to allow `namespace`."""
        found = self.built_in(group)
        return found is not None and allows(found, namespace)

    def is_recorded_here(self, reason: Grant, instance: str) -> bool:
        """Return whether this operator, rather than another installation, may have made the grant.

        The namespace in another installation's grant may refer to a different cluster.
        """
        if reason.author is None:
            return True
        if self.settings is None:
            return reason.author.instance == instance
        return self.settings.is_responsible_for(*reason.author)

    def taken_names(self, namespace: str, entries: Iterable[Entry]) -> dict[str, dict[str, str]]:
        """Return the object names that are in use in `namespace`, grouped by kind.

        Each object name maps to the name of the account or group in `entries` that the object owns,
        or to "" if the object owns none of `entries`.
        """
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
