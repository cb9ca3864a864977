"""Replacements for the lldap client and the password client that write to an in-memory copy.

The simulated operator uses them during a plan, so that the real lldap is not changed.
"""

import itertools
import uuid
from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import TypeVar

from controller.commands.plan.secrets import STAND_IN
from controller.process.clock import Clock
from lldap import (
    Attributes,
    AttributeSchema,
    Client,
    Directory,
    Group,
    GroupWithMembers,
    NotFound,
    Schema,
    Session,
    Target,
    UniqueViolation,
    User,
)
from lldap.names import email_key, group_key, user_key
from lldap.opaque import KeptKey, Version
from lldap.operations import Values
from lldap.passwords import Passwords
from lldap.snapshot import Snapshot

_T = TypeVar("_T")

_PASSWORD_DATE = "password_modified_date"  # noqa: S105 - the name of an attribute


def snapshot_of(directory: Directory) -> Snapshot:
    """Return an indexed snapshot of the users, groups and schema in `directory`."""
    return Snapshot.of(directory, lambda _attributes: None)


class LldapCopy(Client):
    """An lldap client that reads and writes `snapshot`, an in-memory copy of lldap.

    Like lldap, it refuses a duplicate e-mail address, group name or attribute name. A request that
    this class does not override goes to the real lldap through `session`, so that session must
    refuse writes. The class is not thread-safe.
    """

    def __init__(self, session: Session, directory: Directory, clock: Clock) -> None:
        super().__init__(session)
        self.snapshot = snapshot_of(directory)
        self.writes = 0
        self._clock = clock
        # Give new groups ids far above the real ids. An object's status or an account's record of
        # grants may still hold the id of a deleted group, and must not match a new group.
        self._group_ids = itertools.count(2**30)

    def read_directory(self, _known: Iterable[str] = ()) -> Directory:
        """Return all users, groups and attributes of the copy."""
        users = self.snapshot.users.values()
        groups = map(self.group, self.snapshot.groups)
        return Directory(list(users), list(groups), self.schema())

    def user_with_groups(self, user_id: str) -> tuple[User, dict[int, str]]:
        """Return a user and the names of its groups by id. Raises NotFound."""
        user = _existing(self.snapshot.users.get(user_key(user_id)))
        group_ids = self.snapshot.group_ids_by_user.get(user.id, ())
        return user, {each: self.snapshot.groups[each].display_name for each in group_ids}

    def find_user_by_email(self, email: str) -> str | None:
        """Return the id of the user with this e-mail address, if there is one."""
        return self.snapshot.user_ids_by_email.get(email_key(email))

    def find_group_by_name(self, display_name: str) -> int | None:
        """Return the id of the group with this name, if there is one."""
        return self.snapshot.group_ids_by_name.get(group_key(display_name))

    def group(self, group_id: int) -> GroupWithMembers:
        """Return a group with its members. Raises NotFound."""
        group = _existing(self.snapshot.groups.get(group_id))
        return group.with_members(self.snapshot.members[group_id])

    def schema(self) -> Schema:
        """Return the attributes of users and groups."""
        return Schema(*(dict(self.snapshot.schemas[each]) for each in (Target.USER, Target.GROUP)))

    def create_user(
        self, user_id: str, email: str, *, attributes: Values | None = None, **names: str | None
    ) -> User:
        """Create a user. Raises UniqueViolation if the e-mail address is taken."""
        dates = self._dates(Target.USER, _PASSWORD_DATE)
        self._put_user(User(user_id, email, "", "", "", str(uuid.uuid4()), self._now(), dates))
        self.update_user(user_id, insert=attributes, remove=(), **names)
        return self.user(user_id)

    def update_user(
        self,
        user_id: str,
        *,
        insert: Values | None = None,
        remove: Iterable[str] = (),
        **fields: str | None,
    ) -> None:
        """Change the fields and attributes of a user."""
        user = self.user(user_id)
        attributes = self._changed(Target.USER, user.attributes, insert, remove)
        given = {name: text for name, text in fields.items() if text is not None}
        self._put_user(replace(user, attributes=attributes, **given))

    def record_new_password(self, user_id: str) -> None:
        """Update the account's modification dates, as lldap does when a password is set."""
        self.update_user(user_id, insert=self._dates(Target.USER, _PASSWORD_DATE))

    def delete_user(self, user_id: str) -> None:
        """Delete a user and its memberships."""
        self._writable().drop_user(user_id)

    def create_group_with_details(
        self, display_name: str, attributes: Values | None = None
    ) -> Group:
        """Create a group. Raises UniqueViolation if the name is taken."""
        values = self._changed(Target.GROUP, {}, attributes, ())
        group = Group(next(self._group_ids), display_name, str(uuid.uuid4()), self._now(), values)
        self._put_group(group.with_members(()))
        return group

    def update_group(
        self,
        group_id: int,
        *,
        display_name: str | None = None,
        insert: Values | None = None,
        remove: Iterable[str] = (),
    ) -> None:
        """Change the name and the attributes of a group."""
        group = self.group(group_id)
        values = self._changed(Target.GROUP, group.attributes, insert, remove)
        name = display_name or group.display_name
        self._put_group(replace(group, display_name=name, attributes=values))

    def delete_group(self, group_id: int) -> None:
        """Delete a group and its memberships."""
        self._writable().drop_group(group_id)

    def add_user_to_group(self, user_id: str, group_id: int) -> None:
        """Add a user to a group."""
        self._writable().add_edge(user_id, group_id)

    def remove_user_from_group(self, user_id: str, group_id: int) -> None:
        """Remove a user from a group."""
        self._writable().remove_edge(user_id, group_id)

    def add_attribute(self, target: Target, attribute: AttributeSchema) -> None:
        """Add an attribute to the schema. Raises UniqueViolation if the name is taken."""
        if attribute.name in self.snapshot.schemas[target]:
            raise UniqueViolation("lldap has an attribute of this name")
        self._writable().put_attribute(target, attribute)

    def delete_attribute(self, target: Target, name: str) -> None:
        """Delete an attribute and its values."""
        self._writable().drop_attribute(target, name)

    def _writable(self) -> Snapshot:
        self.writes += 1
        return self.snapshot

    def _put_user(self, user: User) -> None:
        if self.find_user_by_email(user.email) not in {None, user.id}:
            raise UniqueViolation("another user has this e-mail")
        self._writable().put_user(user)

    def _put_group(self, group: GroupWithMembers) -> None:
        if self.find_group_by_name(group.display_name) not in {None, group.id}:
            raise UniqueViolation("another group has this name")
        self._writable().put_group(group)

    def _changed(
        self, target: Target, old: Attributes, insert: Values | None, remove: Iterable[str]
    ) -> Attributes:
        kept = {name: old[name] for name in old.keys() - remove}
        inserted = {name: tuple(values) for name, values in (insert or {}).items()}
        return {**kept, **inserted, **self._dates(target, "modified_date")}

    def _dates(self, target: Target, name: str) -> Attributes:
        """Return the attribute `name` set to the current time, or {} if lldap's schema lacks it."""
        return {name: (self._now(),)} if name in self.snapshot.schemas[target] else {}

    def _now(self) -> str:
        return self._clock.now().isoformat(timespec="microseconds")


def _existing(found: _T | None) -> _T:
    if found is None:
        raise NotFound("it is not in lldap")
    return found


class PasswordsCopy(Passwords):
    """A password client that stores new passwords in memory instead of setting them in lldap.

    If the simulation has not set an account's password, the client `real` verifies the password
    against the real lldap.
    """

    def __init__(self, real: Passwords, lldap: LldapCopy) -> None:
        self._real = real
        self._lldap = lldap
        # This maps an account's uuid to the password that the simulation has set.
        self._passwords: dict[str, bytes] = {}

    def was_set(self, user: User) -> bool:
        """Return whether the simulated operator has set a password for the account."""
        return user.uuid in self._passwords

    def set_password(
        self,
        username: str,
        password: bytes,
        *,
        registered: Callable[[], None] = lambda: None,
        kept: KeptKey | None = None,  # noqa: ARG002 - the simulation derives no key
    ) -> Version:
        """Store the password in memory, and update the account's modification dates."""
        self._passwords[self._lldap.user(username).uuid] = password
        self._lldap.record_new_password(username)
        registered()
        return next(iter(Version))

    def has_password(self, username: str, password: bytes) -> bool:
        """Return whether `password` is the account's password.

        Use the password that the simulation has set, or else verify against the real lldap.
        STAND_IN, the placeholder for a password that the plan cannot read, always matches.
        """
        if password == STAND_IN:
            return True
        known = self._passwords.get(self._lldap.user(username).uuid)
        return self._real.has_password(username, password) if known is None else known == password

    def is_misregistered(self, username: str, password: bytes) -> bool:
        """Return the result of `Passwords.is_misregistered` for the account in the real lldap.

        Return False without a request if the simulation has set the account's password, or if
        `password` is the placeholder STAND_IN.
        """
        is_new = self.was_set(self._lldap.user(username))
        return (
            not is_new and password != STAND_IN and self._real.is_misregistered(username, password)
        )

    def needs_logout(self) -> bool:
        """Return whether lldap needed logouts when the command logged in.

        A plan does not ask lldap again, because lldap would store a new token for each request.
        """
        return self._real.last_known_to_need_logout

    def end_sessions(self, user_id: str, password: bytes) -> bool:
        """Return whether the account's sessions could be ended, without ending them.

        Ending the sessions requires a login, so it succeeds only with the correct password.
        """
        return self.has_password(user_id, password)
