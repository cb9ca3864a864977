"""Pairs lldap's accounts and groups with the Kubernetes objects, for checks that compare them."""

import datetime
from collections import defaultdict
from dataclasses import dataclass
from functools import cached_property

from controller.api import LLDAP_USER, Kind
from controller.commands.cluster.connections import OperatorDeployment
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.ownership.entries import Entry, kind_of, lldap_name_of, name_of
from controller.ownership.ownerattribute import owner_uid
from controller.ownership.ownerstate import OwnerState, owner_state
from controller.ownership.status import OwnershipStatus
from lldap import Directory

SHOWN_FOR = datetime.timedelta(days=7)
"""How long `doctor` reports an item of status.undoneChanges, or status.passwordReplacedAt."""


@dataclass(frozen=True)
class Inventory:
    """A snapshot of lldap's accounts and groups, and of the objects that this operator manages."""

    directory: Directory
    objects: list[Resource]
    settings: Settings
    operator: OperatorDeployment | None
    now: datetime.datetime

    @property
    def entries(self) -> list[Entry]:
        """The accounts and then the groups, each sorted by name."""
        users = self.directory.users
        groups = self.directory.groups
        return [*sorted(users, key=name_of), *sorted(groups, key=name_of)]

    @property
    def users(self) -> list[Resource]:
        """The LldapUser objects that this operator manages."""
        return [each for each in self.objects if each.kind == LLDAP_USER.kind]

    def owner(self, entry: Entry) -> Resource | None:
        """Return the object whose status.uuid is the uuid of this account or group, or None."""
        return self._by_uuid.get((kind_of(entry).kind, entry.uuid))

    def find_by_lldap_name(self, entry: Entry) -> Resource | None:
        """Return an object whose spec has the name of this account or group, or None."""
        return next(reversed(self.competitors(kind_of(entry), name_of(entry))), None)

    def competitors(self, kind: Kind, name: str) -> list[Resource]:
        """Return all objects of this kind whose spec has `name` as the username or group name."""
        return self._by_lldap_name.get((kind.kind, name), [])

    def state(self, entry: Entry) -> OwnerState:
        """Return the ownership of the account or group, such as owned, abandoned or free."""
        owner = self.owner(entry)
        candidate = self.find_by_lldap_name(entry)
        is_owned = bool(owner or (candidate and candidate.uid == owner_uid(entry.attributes)))
        return owner_state(entry, self.settings, is_owned=is_owned, is_named=bool(candidate))

    @cached_property
    def _by_uuid(self) -> dict[tuple[str, object], Resource]:
        return {(each.kind, OwnershipStatus(each.recorded).uuid): each for each in self.objects}

    @cached_property
    def _by_lldap_name(self) -> dict[tuple[str, str], list[Resource]]:
        found = defaultdict(list)
        for each in self.objects:
            found[each.kind, lldap_name_of(each)].append(each)
        return found
