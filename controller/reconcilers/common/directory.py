"""Reads and changes single users and groups of lldap, and keeps the mirror in step."""

import threading
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field

from controller.api import LLDAP_USER
from controller.kubernetes.resource import Resource
from controller.lifecycle.gate import Gate
from controller.ownership.binned import binned_group
from controller.ownership.entries import Entry, claim_of, kind_of
from controller.ownership.mark import OperatorAttribute
from controller.reconcilers.common.changes import Update
from controller.reconcilers.common.locks import Key, KeyedLocks
from lldap import AttributeSchema, Client, Group, Mirror, NotFound, Target, UnknownAttribute, User
from lldap.serverkey import ServerKey


@dataclass(frozen=True, kw_only=True)
class LiveDirectory:
    """Calls lldap and updates the cache. Whoever reads or changes an entry holds its lock."""

    client: Client
    mirror: Mirror
    gate: Gate
    owner_attribute: OperatorAttribute
    password_attribute: OperatorAttribute
    server_key: ServerKey
    refresh: Callable[[], None]
    """Reads all of lldap into the mirror, now."""
    locks: KeyedLocks = field(default_factory=KeyedLocks)
    _learning: threading.Lock = field(default_factory=threading.Lock)

    @contextmanager
    def reading(self, resource: Resource, locks: Iterable[Key]) -> Iterator[None]:
        """Check that lldap works, and hold the locks. Nothing is written, so a dry run uses it."""
        self.gate.check((resource.kind, resource.key))
        with self.locks.hold(locks):
            yield

    @contextmanager
    def writing(self, resource: Resource, locks: Iterable[Key]) -> Iterator[None]:
        """Do the same as `reading`, and add the owner attribute to lldap's schema if needed."""
        with self.reading(resource, locks):
            self.owner_attribute.ensure()
            yield

    def named_by(self, resource: Resource) -> Entry | None:
        """What has the name in the spec of an LldapUser or LldapGroup, by the mirror."""
        if kind_of(resource) is LLDAP_USER:
            return self.mirror.user(claim_of(resource))
        name = claim_of(resource)
        return self.mirror.group_by_name(name) or binned_group(self.mirror, name)

    def read_named_by(self, resource: Resource) -> Entry | None:
        """The same by lldap itself."""
        if kind_of(resource) is LLDAP_USER:
            return self.read_user(claim_of(resource))
        found = self.client.find_group_by_name(claim_of(resource))
        return None if found is None else self.read_group(found)

    def reread(self, entry: Entry) -> Entry | None:
        """What has its id now."""
        return self.read_user(entry.id) if isinstance(entry, User) else self.read_group(entry.id)

    def read_user(self, user_id: str) -> User | None:
        """The account as it is now; the mirror learns of its groups too."""
        try:
            user, groups = self.client.user_with_groups(user_id)
        except NotFound:
            self.mirror.drop_user(user_id)
            return None
        if not self._are_mirrored(groups):  # one is new or renamed: by its name it may give rights
            with self._learning:  # one read serves all workers that have met it
                if not self._are_mirrored(groups):
                    self.refresh()
        self.mirror.put_user(user)
        self.mirror.set_groups(user.id, groups)
        return user

    def _are_mirrored(self, groups: Mapping[int, str]) -> bool:
        return all(
            (group := self.mirror.group(group_id)) is not None and group.display_name == name
            for group_id, name in groups.items()
        )

    def read_group(self, group_id: int) -> Group | None:
        """The group as it is now; the mirror learns of its members too."""
        try:
            group = self.client.group(group_id)
        except NotFound:
            self.mirror.drop_group(group_id)
            return None
        self.mirror.put_group(group)
        return group

    def update(self, entry: Entry, update: Update) -> None:
        """Send the change. The mirror learns of it when the entry is read again."""
        insert, remove = update.insert, update.remove
        if isinstance(entry, User):
            self.client.update_user(entry.id, **update.fields, insert=insert, remove=remove)
        else:
            self.client.update_group(entry.id, **update.fields, insert=insert, remove=remove)

    def update_with_schema(self, entry: Entry, update: Update, shape: AttributeSchema) -> None:
        """Send a change that sets an attribute of the operator's, which lldap may not have yet."""
        target = Target.USER if isinstance(entry, User) else Target.GROUP
        attribute = OperatorAttribute(self.client, self.mirror, shape, [target])
        attribute.ensure()
        try:
            self.update(entry, update)
        except UnknownAttribute:  # Somebody has deleted the attribute from the schema.
            self.mirror.drop_attribute(target, shape.name)
            attribute.ensure()
            self.update(entry, update)

    def delete(self, entry: Entry) -> None:
        """Delete it; one that is gone is success."""
        if isinstance(entry, User):
            with suppress(NotFound):
                self.client.delete_user(entry.id)
            self.mirror.drop_user(entry.id)
        else:
            with suppress(NotFound):
                self.client.delete_group(entry.id)
            self.mirror.drop_group(entry.id)
