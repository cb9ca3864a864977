"""The record of what the operator granted: the attribute kubernetes-grants of an account.

It has one value for each group, with the fields of `Grant` in their order. Only the last can hold
spaces, and `-` stands for an empty one. A value that is not understood is kept and means nothing.
"""

import enum
import functools
import re
import threading
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from controller.api.names import GRANTS_ATTRIBUTE
from controller.kubernetes.resource import Resource
from controller.ownership.seal import Sealer
from lldap import AttributeSchema, AttributeType, Mirror, User

GRANTS_SHAPE: Final = AttributeSchema(GRANTS_ATTRIBUTE, AttributeType.STRING, is_list=True)
LOGOUT_DUE: Final = "logout"  # `by` of a SESSION that nobody has tried to end yet


class Source(enum.StrEnum):
    """What asked for a grant."""

    GROUPS = "groups"
    MEMBERSHIP = "membership"
    INCLUDE = "include"
    SESSION = "session"  # nothing any more, but a token may still have the group's rights


@dataclass(frozen=True, slots=True, kw_only=True)
class Grant:
    """One account's place in one group."""

    source: Source
    group_id: int
    group_uuid: str
    given: bool = False
    """The operator added the member; otherwise it found it there."""
    shared: bool = False
    """It rests on allowedNamespaces of the group."""
    namespace: str = ""
    """Of the object that asked."""
    by: str = ""
    """A digest of the LldapMembership's name, or the id of the included group."""
    owner_uid: str = ""
    """Of the LldapUser when an LldapMembership asked; empty if that one says Retain."""
    name: str = ""
    """The name that was written. It still means the group after a renaming."""

    @property
    def rests_on_group(self) -> bool:
        """Whether the spec of the group can take it back."""
        return self.shared or self.source is Source.INCLUDE

    def __str__(self) -> str:
        flags = ("given" if self.given else "found", "shared" if self.shared else "local")
        words = (text or "-" for text in (self.namespace, self.by, self.owner_uid))
        group = (str(self.group_id), self.group_uuid)
        return " ".join((self.source, *group, *flags, *words, f'"{self.name}"'))


_GRANT: Final = re.compile(
    rf"({'|'.join(Source)}) ([0-9]{{1,10}}) (\S+) (given|found) (shared|local) (\S+) (\S+) (\S+) "
    '"(.*)"',
    re.DOTALL,
)


@functools.lru_cache(maxsize=4096)
def parse_grant(text: str) -> Grant | None:
    """Read one value of the attribute; nothing is raised."""
    found = _GRANT.fullmatch(text)
    if found is None:
        return None
    source, group_id, group_uuid, given, shared, *words, name = found.groups()
    namespace, by, owner_uid = ("" if word == "-" else word for word in words)
    return Grant(
        source=Source(source),
        group_id=int(group_id),
        group_uuid=group_uuid,
        given=given == "given",
        shared=shared == "shared",
        namespace=namespace,
        by=by,
        owner_uid=owner_uid,
        name=name,
    )


def parse_grants(values: Iterable[str]) -> dict[int, Grant]:
    """The grants among the values, by the id of their group."""
    return {grant.group_id: grant for grant in map(parse_grant, values) if grant is not None}


def stored_values(user: User) -> tuple[str, ...]:
    """The attribute as the account has it."""
    return user.attributes.get(GRANTS_ATTRIBUTE, ())


def format_grants(user: User, grants: Mapping[int, Grant]) -> tuple[str, ...]:
    """The attribute as the account is to have it."""
    unknown = (text for text in stored_values(user) if parse_grant(text) is None)
    return (*(str(grant) for _, grant in sorted(grants.items())), *unknown)


class GrantRecords:
    """Reads the grants of accounts. Any thread.

    lldap lets people remove an attribute from themselves that they cannot edit. So a missing one
    is replaced by what this process saw last, or else by the signed copy in the user's status.
    """

    def __init__(self, sealer: Sealer, instance: str) -> None:
        self._sealer = sealer
        self._instance = instance
        self._last_seen: dict[str, tuple[str, ...]] = {}  # by the account's uuid
        self._lock = threading.Lock()  # guards all below
        self._holders: dict[int, set[str]] = {}  # user ids, by the id of the group
        self._generation = 0  # of the mirror that they are from

    def read(self, user: User, owner: Resource | None) -> dict[int, Grant]:
        """The grants of the account, by the id of their group."""
        values = stored_values(user)
        if values:
            # Not replaced: a reader without the account's lock may have an older version.
            self._last_seen.setdefault(user.uuid, values)
        elif user.uuid in self._last_seen:
            values = self._last_seen.get(user.uuid, ())
        elif owner is not None:
            values = self._copy_in_status(user, owner)
        return parse_grants(values)

    def remember(self, user: User) -> None:
        """The operator has written the attribute as `user` has it."""
        self._last_seen[user.uuid] = stored_values(user)
        with self._lock:
            self._index_locked(user)

    def holders(self, mirror: Mirror, group_id: int) -> set[str]:
        """Who may have a grant that rests on the group. After a failure that need be no member."""
        with self._lock:
            if self._generation != mirror.generation:
                self._generation, self._holders = mirror.generation, {}
                for user in mirror.users():
                    self._index_locked(user)
            return set(self._holders.get(group_id, ()))

    def _index_locked(self, user: User) -> None:
        for grant in parse_grants(stored_values(user)).values():
            if grant.rests_on_group:
                self._holders.setdefault(grant.group_id, set()).add(user.id)

    def forget(self, user: User) -> None:
        """The account is deleted."""
        self._last_seen.pop(user.uuid, None)

    def copy_to_status(self, user: User, owner: Resource) -> None:
        """Copy all but plain LldapMemberships, whose own statuses say the same."""
        values = [
            str(grant)
            for grant in self.read(user, owner).values()
            if grant.source is not Source.MEMBERSHIP or grant.shared
        ]
        seal = values and self._sealer.seal(owner.uid, self._instance, _sealed(user, values))
        for field, value in (("grants", values), ("grantsSeal", seal)):
            if seal:
                owner.status[field] = value
            else:
                owner.status.pop(field, None)

    def _copy_in_status(self, user: User, owner: Resource) -> tuple[str, ...]:
        values, seal = owner.recorded.get("grants"), owner.recorded.get("grantsSeal")
        if values and self._sealer.holds(seal, owner.uid, self._instance, _sealed(user, values)):
            return tuple(values)
        return ()


def _sealed(user: User, values: Iterable[str]) -> list[str]:
    return [GRANTS_ATTRIBUTE, user.uuid, *values]
