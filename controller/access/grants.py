"""Reads and formats the record of grants, which is the attribute kubernetes-grants of an account.

The attribute has one value for each reason, with the fields of `Grant` in their order. Values that
begin with `author` say which operator wrote which reasons, and `revision` counts revocations. A
value that is not understood is kept and means nothing. docs/adr/0004-grants.md has the format.
"""

import enum
import functools
import hashlib
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple, Self

from controller.api.names import GRANTS_ATTRIBUTE
from lldap import AttributeSchema, AttributeType, Group, User

GRANTS_SHAPE: Final = AttributeSchema(GRANTS_ATTRIBUTE, AttributeType.STRING, is_list=True)
LOGOUT_DUE: Final = "logout"  # This is `by` of a session note that nobody has acted on yet.
ENDED: Final = "ended"  # This is `owner_uid` of a reason that must not outlast its object.


class Source(enum.StrEnum):
    """Says what asked for a grant."""

    GROUPS = "groups"
    MEMBERSHIP = "membership"
    INCLUDE = "include"
    SESSION = "session"  # Nothing asks any more, but a token may still have the group's rights.


class Author(NamedTuple):
    """Names the operator that recorded a reason."""

    cluster: str
    instance: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Grant:
    """Records one reason for which an account is in a group."""

    source: Source
    group_id: int
    group_uuid: str
    given: bool = False
    """The operator added the member. Otherwise the account was in the group before."""
    shared: bool = False
    """The group belonged to another namespace when the reason was recorded."""
    namespace: str = ""
    """The namespace of the object that asked."""
    by: str = ""
    """A digest of the LldapMembership's name, or the id of the included group."""
    owner_uid: str = ""
    """The uid of the LldapUser when an LldapMembership asked. It is empty with Retain."""
    name: str = ""
    """The group's name as it was written. It still means the group after a renaming."""
    author: Author | None = None
    """It is None for a reason that an older release recorded."""

    @property
    def key(self) -> tuple[Source, int, str, str]:
        """Tell this reason from the other reasons of its author."""
        return self.source, self.group_id, self.namespace, self.by

    @property
    def has_membership(self) -> bool:
        """Tell whether the reason belongs to an LldapMembership, and was not retained."""
        return self.source is Source.MEMBERSHIP and bool(self.by)

    def __str__(self) -> str:
        flags = ("given" if self.given else "found", "shared" if self.shared else "local")
        words = (text or "-" for text in (self.namespace, self.by, self.owner_uid))
        group = (str(self.group_id), self.group_uuid)
        return " ".join((self.source, *group, *flags, *words, f'"{self.name}"'))


@dataclass(frozen=True, slots=True)
class GrantRecord:
    """Holds all that is recorded for one account. Both mappings are by the id of the group."""

    grants: Mapping[int, tuple[Grant, ...]] = field(default_factory=dict)
    sessions: Mapping[int, Grant] = field(default_factory=dict)
    """Notes on built-in groups that the account has left without a logout."""
    revision: int = 0
    """It grows when a membership's reason is erased, so an older copy has a lower one."""

    def grants_for(self, group: Group) -> tuple[Grant, ...]:
        """Return the reasons for this very group. lldap may give its id to a later group."""
        found = self.grants.get(group.id)
        return tuple(each for each in found if each.group_uuid == group.uuid) if found else ()

    def all_grants(self) -> Iterator[Grant]:
        """Yield the reasons for all groups."""
        for grants in self.grants.values():
            yield from grants

    @property
    def group_ids(self) -> set[int]:
        """Return the ids of the groups for which there is a reason or a session note."""
        return {*self.grants, *self.sessions}

    def without(self, group_ids: set[int]) -> Self:
        """Return a copy that says nothing about these groups."""
        return replace(
            self,
            grants={key: each for key, each in self.grants.items() if key not in group_ids},
            sessions={key: each for key, each in self.sessions.items() if key not in group_ids},
        )

    def is_equivalent(self, other: "GrantRecord") -> bool:
        """Compare without regard to order, which two operators need not agree on."""
        return (self.revision, self.sessions) == (other.revision, other.sessions) and (
            self.grants == other.grants or set(self.all_grants()) == set(other.all_grants())
        )


_GRANT: Final = re.compile(
    rf"({'|'.join(Source)}) ([0-9]{{1,10}}) (\S+) (given|found) (shared|local) (\S+) (\S+) (\S+) "
    '"(.*)"',
    re.DOTALL,
)
_AUTHOR: Final = re.compile(r"author (\S+) (\S+)((?: [0-9]+:[0-9a-f]+)+)")
_REVISION: Final = re.compile("revision ([0-9]{1,18})")


@functools.lru_cache(maxsize=4096)
def parse_grant(text: str) -> Grant | None:
    """Read one value of the attribute. Return None if it is no reason or session note."""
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
    """Return the main reason for each group by its id. It is an inclusion only if nothing else."""
    return {grant.group_id: grant for grant in map(parse_grant, values) if grant is not None}


@functools.lru_cache(maxsize=1024)
def parse_record(values: tuple[str, ...]) -> GrantRecord:
    """Read all values of the attribute."""
    authors, revision = defaultdict(list), 0
    for text in values:
        if found := _AUTHOR.fullmatch(text):
            for reference in found[3].split():
                authors[reference].append(Author(found[1], found[2]))
        elif found := _REVISION.fullmatch(text):
            revision = int(found[1])
    grants: dict[int, tuple[Grant, ...]] = {}
    sessions = {}
    for grant in filter(None, map(parse_grant, values)):
        if grant.source is Source.SESSION:
            sessions[grant.group_id] = grant
            continue
        signed = [replace(grant, author=each) for each in authors.get(_reference(grant.key), ())]
        grants[grant.group_id] = (*grants.get(grant.group_id, ()), *(signed or [grant]))
    return GrantRecord(grants, sessions, revision)


def stored_values(user: User) -> tuple[str, ...]:
    """Return the attribute as the account has it."""
    return user.attributes.get(GRANTS_ATTRIBUTE, ())


def format_record(record: GrantRecord, stored: Iterable[str] = ()) -> tuple[str, ...]:
    """Return the values of the attribute, with those of `stored` that are not understood."""
    grants = sorted(record.all_grants(), key=_position)
    references = defaultdict(list)
    for each in grants:
        if each.author is not None:
            references[each.author].append(_reference(each.key))
    return (
        *dict.fromkeys(map(str, grants)),
        *(str(note) for key, note in sorted(record.sessions.items()) if key not in record.grants),
        *(" ".join(("author", *author, *refs)) for author, refs in sorted(references.items())),
        *([f"revision {record.revision}"] if record.revision else []),
        *(text for text in stored if not _is_understood(text)),
    )


def _position(grant: Grant) -> tuple[int, bool, bool, bool]:
    """Sort the main reason of a group last, because older releases read only that value."""
    is_direct, is_named = grant.source is not Source.INCLUDE, grant.source is Source.GROUPS
    return grant.group_id, grant.has_membership, is_named, is_direct


@functools.lru_cache(maxsize=4096)
def _reference(key: tuple[Source, int, str, str]) -> str:
    source, group_id, namespace, by = key
    return f"{group_id}:{hashlib.sha256(f'{source} {namespace} {by}'.encode()).hexdigest()[:6]}"


def _is_understood(text: str) -> bool:
    return bool(parse_grant(text) or _AUTHOR.fullmatch(text) or _REVISION.fullmatch(text))
