"""The data inside a `Mirror`: lldap's users, groups, memberships and schema, with indexes."""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import replace
from typing import TypeVar

from lldap.models import (
    Attributes,
    AttributeSchema,
    Directory,
    Group,
    GroupWithMembers,
    Schema,
    Target,
    User,
    compact,
)
from lldap.names import email_key, group_key

Index = Callable[[Attributes], str | None]

_Id = TypeVar("_Id")


class Snapshot:
    """A mutable snapshot of lldap's contents. It is not thread-safe, so `Mirror` locks it.

    An edge is the membership of one user in one group. Edges are stored in `members`, even if the
    user is unknown. An edge of an unknown group is dropped.

    Members are stored apart from the `Group` objects, which are immutable because callers receive
    them. Otherwise, adding one member would copy the whole set of members.
    """

    def __init__(self, index: Index, schema: Schema | None = None) -> None:
        schema = schema or Schema()
        self._index = index
        self.users: dict[str, User] = {}
        self.groups: dict[int, Group] = {}
        # This maps each group id to the user ids of the group's members.
        self.members: dict[int, set[str]] = {}
        self.schemas = {target: dict(schema.of(target)) for target in Target}
        self.user_ids_by_email: dict[str, str] = {}
        self.group_ids_by_name: dict[str, int] = {}
        self.user_ids_by_index: dict[str, tuple[str, ...]] = {}
        self.group_ids_by_index: dict[str, tuple[int, ...]] = {}
        self.group_ids_by_user: dict[str, tuple[int, ...]] = {}

    @classmethod
    def of(cls, directory: Directory, index: Index) -> "Snapshot":
        """Build a snapshot from the result of a full read of lldap."""
        snapshot = cls(index, directory.schema)
        for user in directory.users:
            snapshot.put_user(user)
        edges: dict[str, list[int]] = defaultdict(list)
        for group in directory.groups:
            snapshot._show_group(group)
            snapshot.members[group.id] = set(group.members)
            for user_id in group.members:
                edges[user_id].append(group.id)
        snapshot.group_ids_by_user = {user_id: tuple(ids) for user_id, ids in edges.items()}
        return snapshot

    def drop_user(self, user_id: str) -> None:
        """Remove the user and the user's memberships."""
        for group_id in self.group_ids_by_user.get(user_id, ()):
            self.remove_edge(user_id, group_id)
        self._forget_user(user_id)

    def put_group(self, group: GroupWithMembers) -> None:
        """Store `group`, and replace its stored members with `group.members`."""
        old = self.members.get(group.id, set())
        self._show_group(group)
        self.members[group.id] = set(group.members)
        for user_id in group.members - old:
            _add(self.group_ids_by_user, user_id, group.id)
        for user_id in old - group.members:
            _remove(self.group_ids_by_user, user_id, group.id)

    def drop_group(self, group_id: int) -> None:
        """Remove the group and its memberships."""
        self._forget_group(group_id)
        for user_id in self.members.pop(group_id, ()):
            _remove(self.group_ids_by_user, user_id, group_id)

    def has_edge(self, user_id: str, group_id: int) -> bool:
        """Return whether the user is a member of the group."""
        return user_id in self.members.get(group_id, ())

    def add_edge(self, user_id: str, group_id: int) -> None:
        """Add the user to the group's members. Do nothing if the group is unknown."""
        members = self.members.get(group_id)
        if members is not None and user_id not in members:
            members.add(user_id)
            _add(self.group_ids_by_user, user_id, group_id)

    def remove_edge(self, user_id: str, group_id: int) -> None:
        """Remove the user from the group's members."""
        members = self.members.get(group_id)
        if members is not None and user_id in members:
            members.remove(user_id)
            _remove(self.group_ids_by_user, user_id, group_id)

    def put_attribute(self, target: Target, attribute: AttributeSchema) -> None:
        """Add or replace the attribute's definition in the user or group schema."""
        self.schemas[target][attribute.name] = attribute

    def drop_attribute(self, target: Target, name: str) -> None:
        """Remove the attribute from the schema, and its values from all users or groups."""
        self.schemas[target].pop(name, None)
        if target is Target.USER:
            for user in [user for user in self.users.values() if name in user.attributes]:
                self.put_user(replace(user, attributes=_without(user.attributes, name)))
        else:
            for group in [group for group in self.groups.values() if name in group.attributes]:
                self._show_group(replace(group, attributes=_without(group.attributes, name)))

    def put_user(self, user: User) -> None:
        """Add or replace `user`, without changing the user's memberships."""
        self._forget_user(user.id)
        self.users[user.id] = user
        # Most addresses are in lower case already. Reusing that string as the key saves memory.
        key = email_key(user.email)
        self.user_ids_by_email[user.email if key == user.email else key] = user.id
        _add(self.user_ids_by_index, self._index(user.attributes), user.id)

    def _show_group(self, group: Group) -> None:
        self._forget_group(group.id)
        self.groups[group.id] = Group(
            group.id, group.display_name, group.uuid, group.creation_date, group.attributes
        )
        self.group_ids_by_name[group_key(group.display_name)] = group.id
        _add(self.group_ids_by_index, self._index(group.attributes), group.id)

    def _forget_user(self, user_id: str) -> None:
        user = self.users.pop(user_id, None)
        if user is not None:
            key = email_key(user.email)
            # Another user may have taken over this e-mail address in the meantime.
            if self.user_ids_by_email.get(key) == user_id:
                del self.user_ids_by_email[key]
            _remove(self.user_ids_by_index, self._index(user.attributes), user_id)

    def _forget_group(self, group_id: int) -> None:
        group = self.groups.pop(group_id, None)
        if group is None:
            return
        key = group_key(group.display_name)
        # Another group may have taken over this name in the meantime.
        if self.group_ids_by_name.get(key) == group_id:
            del self.group_ids_by_name[key]
        _remove(self.group_ids_by_index, self._index(group.attributes), group_id)


def _without(attributes: Attributes, name: str) -> Attributes:
    return compact({key: value for key, value in attributes.items() if key != name})


def _add(ids: dict[str, tuple[_Id, ...]], value: str | None, found: _Id) -> None:
    if value is not None:
        ids[value] = (*ids.get(value, ()), found)


def _remove(ids: dict[str, tuple[_Id, ...]], value: str | None, lost: _Id) -> None:
    if value is None:
        return
    left = tuple([other for other in ids.get(value, ()) if other != lost])
    if left:
        ids[value] = left
    else:
        ids.pop(value, None)
