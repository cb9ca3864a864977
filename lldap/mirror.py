"""A picture of lldap that is cheap to look at."""

import threading
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from lldap.clock import Clock
from lldap.differences import Difference, Differences
from lldap.errors import NotAdmin
from lldap.models import (
    AttributeSchema,
    Directory,
    Group,
    GroupWithMembers,
    Schema,
    Target,
    User,
    digested,
)
from lldap.names import LLDAP_ADMIN, attribute_key, email_key, group_key, user_key
from lldap.operations import Client
from lldap.picture import Index, Picture

SLOW_READ_SECONDS = 2.0
"""A read in pages costs lldap about this much for some thousand users, a whole one ever more."""


@dataclass(frozen=True, slots=True)
class Refreshed:
    """Says what one refresh did.

    What is named here was changed by us while lldap was read: the mirror shows our own version of
    it, and what the read said about it was left out.
    """

    generation: int
    users: frozenset[str]
    groups: frozenset[int]
    edges: frozenset[tuple[str, int]]
    attributes: frozenset[tuple[Target, str]]
    differences: Differences = field(default_factory=Differences, compare=False)
    """What others have changed since the read before. The first read has none."""


class _Change(NamedTuple):
    """Holds a change of ours. `kind` is the field of Refreshed that names what was changed."""

    kind: str
    name: Any
    show: Callable[[Picture], None]


class Mirror:
    """Caches lldap and our own confirmed changes. It is thread-safe; only bulk reads do I/O.

    - Lookups take ids and names in any letter case, as lldap does, and do not depend on how much
      there is. What they return is immutable.
    - It only nominates: somebody else may have changed lldap since it was read. Read a target by
      itself before changing or deleting it.
    - Call the methods of changes after lldap has confirmed a change, under the lock of its target,
      in the order of the confirmations. Whoever re-reads a target puts what was read, too.
    - A refresh never takes back a change that was confirmed after its read began.
    - Values longer than `models.LARGE_VALUE` are shown as digests.
    """

    def __init__(self, own_user: str, index: Index, *, clock: Clock) -> None:
        """Start empty. `own_user` is the operator's account.

        `index` gives the value under which `users_by_index` and `groups_by_index` find an account
        or a group; None: they do not.
        """
        self._own_user = user_key(own_user)
        self._index = index
        self._clock = clock
        self._refreshing = threading.Lock()  # one read at a time
        self._lock = threading.Lock()  # guards all below, and what _picture holds
        self._picture = Picture(index)
        self._changes: list[_Change] | None = None  # since the read under way began
        self._generation = 0
        self._shown_since: float | None = None
        self._slow = False
        self._differences = Differences()  # what reads of single entries have shown

    # What was read

    @property
    def generation(self) -> int:
        """Return how often the cache was refreshed. Polls do not count."""
        with self._lock:
            return self._generation

    @property
    def loaded(self) -> bool:
        """Tell whether anything was read at all."""
        return self.generation > 0

    @property
    def age(self) -> float | None:
        """Return the seconds since the last read with all attributes began, or None."""
        with self._lock:
            since = self._shown_since
        return None if since is None else self._clock.monotonic() - since

    def refresh(self, reader: Client, expected: Iterable[str] = ()) -> Refreshed:
        """Read lldap and show what was read, with what was changed since kept.

        `expected` are ids of users that are probably there, beyond those shown already. The
        reader is told ids, which help it to be quicker, at the first read, at a poll, and once
        a read took longer than SLOW_READ_SECONDS.

        Raises what the read raises, and NotAdmin if lldap's lists do not show the operator's own
        account in lldap_admin: another account is not shown everything, so that such a read is
        worth nothing. What is shown then stays.
        """
        return self._read(reader, expected, is_poll=False)

    def poll(
        self, reader: Client, expected: Iterable[str] = (), *, photos: bool = True
    ) -> Differences:
        """Do what `refresh` does without a new generation, and return what others have changed.

        Without `photos`, an account with a photo keeps its cached attributes, unless
        `Client.read_directory_without_photos` sees a change.
        """
        return self._read(reader, expected, is_poll=True, photos=photos).differences

    def _read(
        self, reader: Client, expected: Iterable[str], *, is_poll: bool, photos: bool = True
    ) -> Refreshed:
        with self._refreshing:
            began = self._clock.monotonic()
            with self._lock:
                self._changes = []
                ids_help = is_poll or self._slow or not self._generation
                known = [*self._picture.users, *expected] if ids_help else []
            try:
                if photos or self._shown_since is None:
                    directory, since = reader.read_directory(known), began
                else:
                    directory = reader.read_directory_without_photos(known, self.user_with_groups)
                    since = self._shown_since
                self._require_admin(directory)
                return self._take_over(Picture.of(directory, self._index), since, is_poll=is_poll)
            finally:
                with self._lock:
                    self._changes = None
                    self._slow |= self._clock.monotonic() - began > SLOW_READ_SECONDS

    def _require_admin(self, directory: Directory) -> None:
        for group in directory.groups:
            if group_key(group.display_name) == LLDAP_ADMIN and self._own_user in group.members:
                return
        raise NotAdmin(f"{self._own_user} is not in {LLDAP_ADMIN}")

    def _take_over(self, fresh: Picture, since: float, *, is_poll: bool) -> Refreshed:
        """Show `fresh`, which may be of before or after each of our own changes during its read."""
        with self._lock:
            changes = self._changes or []
            for change in changes:
                change.show(fresh)
            differences, self._differences = self._differences, Differences()
            if self._shown_since is not None:
                differences.add(self._picture, fresh)
            self._picture, fresh = fresh, self._picture  # the old one is freed after the lock
            self._shown_since = since
            self._generation += not is_poll
            changed = {
                kind: frozenset(change.name for change in changes if change.kind == kind)
                for kind in ("users", "groups", "edges", "attributes")
            }
            return Refreshed(self._generation, **changed, differences=differences)

    # Lookups

    @property
    def server_uuid(self) -> str | None:
        """Return the uuid of lldap_admin, which identifies an lldap, or None before a read."""
        group = self.group_by_name(LLDAP_ADMIN)
        return None if group is None else group.uuid

    def users(self) -> tuple[User, ...]:
        """Return all users."""
        with self._lock:
            return tuple(self._picture.users.values())

    def groups(self) -> tuple[Group, ...]:
        """Return all groups."""
        with self._lock:
            return tuple(self._picture.groups.values())

    def schema(self) -> Schema:
        """Return all attributes."""
        with self._lock:
            schemas = self._picture.schemas
            return Schema(dict(schemas[Target.USER]), dict(schemas[Target.GROUP]))

    def user(self, user_id: str) -> User | None:
        """Return the user of that id."""
        with self._lock:
            return self._picture.users.get(user_key(user_id))

    def user_with_groups(self, user_id: str) -> tuple[User | None, frozenset[int]]:
        """Return the user of that id, and the ids of its groups."""
        return self.user(user_id), self.groups_of(user_id)

    def group(self, group_id: int) -> Group | None:
        """Return the group of that id."""
        with self._lock:
            return self._picture.groups.get(group_id)

    def group_by_name(self, display_name: str) -> Group | None:
        """Return the group of that name."""
        key = group_key(display_name)
        with self._lock:
            found = self._picture.group_ids_by_name.get(key)
            return None if found is None else self._picture.groups[found]

    def email_owner(self, email: str) -> str | None:
        """Return the id of the user with that e-mail."""
        key = email_key(email)
        with self._lock:
            return self._picture.user_ids_by_email.get(key)

    def groups_of(self, user_id: str) -> frozenset[int]:
        """Return the ids of the groups that the user is in."""
        key = user_key(user_id)
        with self._lock:
            return frozenset(self._picture.group_ids_by_user.get(key, ()))

    def member(self, user_id: str, group_id: int) -> bool:
        """Tell whether the user is in the group."""
        key = user_key(user_id)
        with self._lock:
            return self._picture.has_edge(key, group_id)

    def members(self, group_id: int) -> frozenset[str]:
        """Return the ids of the users in the group."""
        with self._lock:
            return frozenset(self._picture.members.get(group_id, ()))

    def has_members(self, group_id: int) -> bool:
        """Tell whether anybody is in the group."""
        with self._lock:
            return bool(self._picture.members.get(group_id))

    def attribute(self, target: Target, name: str) -> AttributeSchema | None:
        """Return the attribute of that name."""
        key = attribute_key(name)
        with self._lock:
            return self._picture.schemas[target].get(key)

    def users_by_index(self, value: str) -> tuple[User, ...]:
        """Return the users for which the index has that value."""
        with self._lock:
            picture = self._picture
            return tuple(picture.users[found] for found in picture.user_ids_by_index.get(value, ()))

    def groups_by_index(self, value: str) -> tuple[Group, ...]:
        """Return the groups for which the index has that value."""
        with self._lock:
            picture = self._picture
            ids = picture.group_ids_by_index.get(value, ())
            return tuple(picture.groups[found] for found in ids)

    def holders(self, target: Target, name: str) -> list[str]:
        """Return the names of the users or groups that have a value of the attribute."""
        key = attribute_key(name)
        if target is Target.USER:
            return [user.id for user in self.users() if key in user.attributes]
        return [group.display_name for group in self.groups() if key in group.attributes]

    # Our own changes, after lldap has confirmed them

    def put_user(self, user: User, *, report: bool = False) -> None:
        """Store the user. Its groups stay as they were.

        With `report`, the next bulk read reports how the user differed from the cached one.
        """
        shown = replace(user, attributes=digested(user.attributes))
        with self._lock:
            if report:
                self._differences.add_entry(self._picture.users.get(user_key(user.id)), shown)
            self._change_locked("users", user.id, lambda picture: picture.put_user(shown))

    def drop_user(self, user_id: str) -> None:
        """Remove the user and its memberships."""
        key = user_key(user_id)
        self._change("users", key, lambda picture: picture.drop_user(key))

    def miss_user(self, user_id: str) -> None:
        """Remove a user that a read has not found. The next bulk read reports the difference."""
        self.set_groups(user_id, ())
        with self._lock:
            if user := self._picture.users.get(user_key(user_id)):
                self._differences.users[user.id] = Difference(user, None)
        self.drop_user(user_id)

    def set_groups(self, user_id: str, group_ids: Iterable[int]) -> None:
        """Store the groups that a read has found. The next bulk read reports the differences."""
        wanted = frozenset(group_ids)
        shown = self.groups_of(user_id)
        with self._lock:
            for group_id in sorted(wanted ^ shown):
                self._differences.edges[user_key(user_id), group_id] = group_id in wanted
        for group_id in wanted - shown:
            self.add_edge(user_id, group_id)
        for group_id in shown - wanted:
            self.remove_edge(user_id, group_id)

    def put_group(self, group: GroupWithMembers, *, report: bool = False) -> None:
        """Store the group. The next bulk read reports the differences in its members.

        With `report`, it reports those in its name and attributes too.
        """
        shown = replace(group, attributes=digested(group.attributes))
        with self._lock:
            cached = self._picture.groups.get(group.id)
            before = self._picture.members.get(group.id, set())
            self._differences.add_members(group.id, before, set(group.members))
            self._change_locked("groups", group.id, lambda picture: picture.put_group(shown))
            if report:
                self._differences.add_entry(cached, self._picture.groups[group.id])

    def drop_group(self, group_id: int) -> None:
        """Remove the group and its memberships."""
        self._change("groups", group_id, lambda picture: picture.drop_group(group_id))

    def miss_group(self, group_id: int) -> None:
        """Remove a group that a read has not found. The next bulk read reports the difference."""
        with self._lock:
            if group := self._picture.groups.get(group_id):
                self._differences.groups[group_id] = Difference(group, None)
                self._differences.add_members(group_id, self._picture.members[group_id], set())
        self.drop_group(group_id)

    def add_edge(self, user_id: str, group_id: int) -> None:
        """Store that the user is in the group, unless the group is not cached."""
        key = user_key(user_id)
        self._change("edges", (key, group_id), lambda picture: picture.add_edge(key, group_id))

    def remove_edge(self, user_id: str, group_id: int) -> None:
        """Store that the user is not in the group."""
        key = user_key(user_id)
        self._change("edges", (key, group_id), lambda picture: picture.remove_edge(key, group_id))

    def put_attribute(self, target: Target, attribute: AttributeSchema) -> None:
        """Add the attribute to the schema."""
        shown = replace(attribute, name=attribute_key(attribute.name))
        name = (target, shown.name)
        self._change("attributes", name, lambda picture: picture.put_attribute(target, shown))

    def drop_attribute(self, target: Target, name: str) -> None:
        """Remove the attribute from the schema, and everybody's values of it."""
        key = attribute_key(name)
        self._change(
            "attributes", (target, key), lambda picture: picture.drop_attribute(target, key)
        )

    def _change(self, kind: str, name: object, show: Callable[[Picture], None]) -> None:
        with self._lock:
            self._change_locked(kind, name, show)

    def _change_locked(self, kind: str, name: object, show: Callable[[Picture], None]) -> None:
        """Show a change of ours now, and again on top of what is being read."""
        show(self._picture)
        if self._changes is not None:
            self._changes.append(_Change(kind, name, show))
