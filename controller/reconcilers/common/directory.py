"""Reads and changes single users and groups of lldap, and keeps the mirror in step."""

import threading
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from typing import Any, TypeVar

from controller.api import LLDAP_USER
from controller.dispatch.gate import Gate
from controller.harness import Resource
from controller.ownership.entries import Entry, kind_of, lldap_name_of
from controller.ownership.formerowner import FORMER_OWNER_SHAPE
from controller.ownership.notes import Notes, notes_of
from controller.ownership.ownerattribute import OperatorAttribute
from controller.reconcilers.common.changes import Update
from controller.reconcilers.common.locks import Key, KeyedLocks, group_lock
from lldap import AttributeSchema, Client, Group, Mirror, NotFound, Target, UnknownAttribute, User
from lldap.names import LLDAP_ADMIN
from lldap.serverkey import ServerKey

E = TypeVar("E", bound=Entry)


@dataclass(frozen=True, kw_only=True)
class LiveDirectory:
    """Calls lldap and updates the cache. Whoever reads or changes an entry holds its lock.

    A pass has two versions of its account. The one that it has read shows lldap at one moment,
    which a comparison with the password's date needs. `latest` adds what the pass has written
    since: use it to read an attribute of the operator's, or to compute its next value.
    """

    client: Client
    mirror: Mirror
    gate: Gate
    owner_attribute_schema: OperatorAttribute
    server_key: ServerKey
    refresh: Callable[[], None]
    """Reads all of lldap into the mirror, now."""
    locks: KeyedLocks = field(default_factory=KeyedLocks)
    _learning: threading.Lock = field(default_factory=threading.Lock)
    _own: dict[tuple[Target, str], OperatorAttribute] = field(default_factory=dict)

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
            self.owner_attribute_schema.ensure()
            yield

    def named_by(self, resource: Resource) -> Entry | None:
        """What has the name in the spec of an LldapUser or LldapGroup, by the mirror."""
        if kind_of(resource) is LLDAP_USER:
            return self.mirror.user(lldap_name_of(resource))
        return self.mirror.group_by_name(lldap_name_of(resource))

    def read_named_by(self, resource: Resource) -> Entry | None:
        """The same by lldap itself."""
        if kind_of(resource) is LLDAP_USER:
            return self.read_user(lldap_name_of(resource), report=False)
        found = self.client.find_group_by_name(lldap_name_of(resource))
        return None if found is None else self.read_group(found, report=False)

    def reread(self, entry: Entry, *, report: bool = False) -> Entry | None:
        """What has its id now. The caller is the entry's own reconcile, unless it sets `report`."""
        if isinstance(entry, User):
            return self.read_user(entry.id, report=report)
        return self.read_group(entry.id, report=report)

    def read_user(self, user_id: str, *, report: bool = True) -> User | None:
        """The account as it is now; the mirror learns of its groups too.

        A poll cannot find a change that this read has put into the mirror, so the next poll is
        told of it. Only a caller that has made the change, or deals with it, may turn `report` off.
        """
        try:
            user, groups = self.client.user_with_groups(user_id)
        except NotFound:
            self.mirror.miss_user(user_id)
            return None
        if not self._are_mirrored(groups):  # one is new or renamed: by its name it may give rights
            with self._learning:  # one read serves all workers that have met it
                if not self._are_mirrored(groups):
                    self.refresh()
        self.mirror.put_user(user, report=report)
        self.mirror.set_groups(user.id, groups)
        return user

    def _are_mirrored(self, groups: Mapping[int, str]) -> bool:
        return all(
            (group := self.mirror.group(group_id)) is not None and group.display_name == name
            for group_id, name in groups.items()
        )

    def read_group(self, group_id: int, *, report: bool = True) -> Group | None:
        """The group as it is now; the mirror learns of its members too."""
        try:
            group = self.client.group(group_id)
        except NotFound:
            self.mirror.miss_group(group_id)
            return None
        self.mirror.put_group(group, report=report)
        return group

    def update(self, entry: Entry, update: Update) -> None:
        """Send the change. The mirror learns of it when the entry is read again."""
        insert, remove = update.insert, update.remove
        if isinstance(entry, User):
            self.client.update_user(entry.id, **update.fields, insert=insert, remove=remove)
        else:
            self.client.update_group(entry.id, **update.fields, insert=insert, remove=remove)

    def write_own(self, entry: E, shape: AttributeSchema, update: Update) -> E:
        """Send a change of an attribute of the operator's, and return the entry with that change.

        The attribute is added to lldap's schema if needed. The cache learns of the change of an
        account at once, and of that of a group when the group is read again.
        """
        target = Target.USER if isinstance(entry, User) else Target.GROUP
        self.ensure_own(target, shape)
        try:
            self.update(entry, update)
        except UnknownAttribute:  # Somebody has deleted the attribute from the schema.
            self.mirror.drop_attribute(target, shape.name)
            self.ensure_own(target, shape)
            self.update(entry, update)
        # Another step may have put other attributes into the cache since `entry` was read.
        cached = self.mirror.user(entry.id) if isinstance(entry, User) else None
        if cached is not None and cached.uuid == entry.uuid:
            self.mirror.put_user(_updated(cached, update))
        return _updated(entry, update)

    def edit_notes(self, edit: Callable[[Group], Notes]) -> None:
        """Change the notes of lldap_admin. The caller holds no lock of a group."""
        if (admins := self.mirror.group_by_name(LLDAP_ADMIN)) is None:
            return
        with self.locks.hold([group_lock(admins.id)]):
            live = self.client.group(admins.id)
            if live.uuid != admins.uuid:
                return  # This is a new lldap, in which nobody was deleted.
            if (notes := edit(live)) != notes_of(live):
                name = FORMER_OWNER_SHAPE.name
                update = Update(insert={name: notes}) if notes else Update(remove=(name,))
                self.write_own(live, FORMER_OWNER_SHAPE, update)
            self.read_group(admins.id)

    def ensure_own(self, target: Target, shape: AttributeSchema) -> None:
        """Add an attribute of the operator's to lldap's schema unless it is there."""
        attribute = OperatorAttribute(self.client, self.mirror, shape, [target])
        self._own.setdefault((target, shape.name), attribute).ensure()

    def latest(self, user: User) -> User:
        """Return the account with the operator's attributes as they were written last."""
        cached = self.mirror.user(user.id)
        return cached if cached is not None and cached.uuid == user.uuid else user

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


def _updated(entry: E, update: Update) -> E:
    kept = {name: values for name, values in entry.attributes.items() if name not in update.remove}
    changes: dict[str, Any] = {**update.fields, "attributes": {**kept, **update.insert}}
    return replace(entry, **changes)
