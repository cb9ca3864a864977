"""Parses and formats the record of grants, which is the account's attribute kubernetes-grants.

A grant is one cause for which the account is in a group. docs/adr/0004-grants.md explains why the
record is kept in lldap. The attribute has three kinds of value:

- `groups 7 <uuid> given local people - - "wiki"` is one grant. Its words are the fields of `Grant`
  in their order, except the author. The two flags are written as `given` or `found`, and as
  `shared` or `local`. `-` stands for an empty word.
- `author <cluster> <instance> 7:1a2b3c ...` says that this operator recorded the listed grants.
  Each grant is identified by its group's id and a digest.
- `revision 3` is a counter that reveals a restored database.

Unknown values are kept and ignored, as version 0.2 does too. The exception is `sha256:...`, which
releases up to 0.12.3 added at each resync if an `author` value was long. These digests are removed,
because they can fill the attribute up to MariaDB's limit.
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
LOGOUT_DUE: Final = "logout"
"""The `by` of a SESSION value for which the operator has not yet tried to end the sessions."""
ENDED: Final = "ended"
"""The `owner_uid` of a grant that must end, not be retained, once its object is gone."""


class Source(enum.StrEnum):
    """The kind of field or object that asked for a membership."""

    GROUPS = "groups"
    MEMBERSHIP = "membership"
    INCLUDE = "include"
    SESSION = "session"
    """Not a grant, but a note that the account has left a built-in group or is about to leave it.

    A login token that was issued before may still carry the group's privileges.
    """


class Author(NamedTuple):
    """The cluster and instance name of the operator that recorded a grant."""

    cluster: str
    instance: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Grant:
    """One recorded cause for which an account is in a group."""

    source: Source
    group_id: int
    group_uuid: str
    given: bool = False
    """Whether the member counts as added by the operator, as opposed to added in lldap's web UI.

    It is true for every includeGroups grant. Deleting an LldapMembership with Retain clears it.
    """
    shared: bool = False
    """Whether the grant crossed namespaces when it was recorded.

    That is the case if the group had an LldapGroup outside the namespace that asked for the
    membership. In a grant that was inferred from an LldapMembership, it can be false even then.

    The flag does not say whether a namespace is allowed, because the group's current LldapGroup
    decides that. It only distinguishes two cases: a namespace was removed from allowedNamespaces,
    or the group has moved to another namespace. The difference matters after an upgrade and after
    a change of LLDAP_VIRTUAL_GROUP_NAMESPACE, because neither may remove a member.
    """
    namespace: str = ""
    """The namespace of the object that asked for the membership."""
    by: str = ""
    """The digest of the LldapMembership's name, or the id of the included group.

    It is empty for a name in spec.groups, and after an LldapMembership was deleted with Retain. In
    a SESSION value, it is empty or `LOGOUT_DUE`.
    """
    owner_uid: str = ""
    """The uid that the account's LldapUser had when an LldapMembership's grant was recorded.

    It is empty if that LldapMembership has deletionPolicy Retain, or if there was no LldapUser. It
    is `ENDED` if the grant of an LldapMembership or of spec.groups is marked as ended.
    """
    name: str = ""
    """The group name that the spec wrote. It normally keeps working after that group is renamed.

    In an includeGroups grant, it names the included group, not the group with `group_id`.
    """
    author: Author | None = None
    """The operator that recorded the grant.

    It is None if an older release recorded the grant, and can be None if the grant was recovered
    from an object's status.
    """

    @property
    def key(self) -> tuple[Source, int, str, str]:
        """The values that distinguish this grant from the other grants of the same author."""
        return self.source, self.group_id, self.namespace, self.by

    @property
    def is_direct(self) -> bool:
        """Whether the grant does not come from includeGroups."""
        return self.source is not Source.INCLUDE

    @property
    def has_membership(self) -> bool:
        """Whether this is the grant of an LldapMembership, and still has the digest of its name.

        The digest is cleared when the member is retained, for example after a deletion with Retain.
        """
        return self.source is Source.MEMBERSHIP and bool(self.by)

    def __str__(self) -> str:
        flags = ("given" if self.given else "found", "shared" if self.shared else "local")
        words = (text or "-" for text in (self.namespace, self.by, self.owner_uid))
        group = (str(self.group_id), self.group_uuid)
        return " ".join((self.source, *group, *flags, *words, f'"{self.name}"'))


@dataclass(frozen=True, slots=True)
class GrantRecord:
    """An account's parsed attribute kubernetes-grants. Both mappings are keyed by group id."""

    grants: Mapping[int, tuple[Grant, ...]] = field(default_factory=dict)
    sessions: Mapping[int, Grant] = field(default_factory=dict)
    """Notes on built-in groups that the account has left or is leaving, while a logout is due."""
    revision: int = 0
    """A counter that grows when the grant of an LldapMembership is erased.

    A lower number than the operator has seen before shows that lldap's database was restored.
    """

    def grants_for(self, group: Group) -> tuple[Grant, ...]:
        """Return the grants for the group, matched by uuid too because lldap may reuse an id."""
        found = self.grants.get(group.id)
        return tuple(each for each in found if each.group_uuid == group.uuid) if found else ()

    def all_grants(self) -> Iterator[Grant]:
        """Yield the account's grants for all groups."""
        for grants in self.grants.values():
            yield from grants

    @property
    def group_ids(self) -> set[int]:
        """The ids of the groups for which the record has a grant or a note on open sessions."""
        return {*self.grants, *self.sessions}

    def without(self, group_ids: set[int]) -> Self:
        """Return a copy without the grants and session notes for these groups."""
        return replace(
            self,
            grants={key: each for key, each in self.grants.items() if key not in group_ids},
            sessions={key: each for key, each in self.sessions.items() if key not in group_ids},
        )

    def is_equivalent(self, other: "GrantRecord") -> bool:
        """Return whether both records are equal apart from the order of their grants.

        The order is ignored because two operators may write the same grants in different orders.
        """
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
_STRAY_DIGEST: Final = re.compile("sha256:[0-9a-f]{64}")


@functools.lru_cache(maxsize=4096)
def parse_grant(text: str) -> Grant | None:
    """Parse one value of kubernetes-grants. Return None if it is no grant or session note."""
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
    """Return the last grant in `values` for each group, keyed by group id.

    `format_record` sorts the values so that this is an includeGroups grant only if the group has no
    grant from another source. A session note is returned like a grant.
    """
    return {grant.group_id: grant for grant in map(parse_grant, values) if grant is not None}


@functools.lru_cache(maxsize=1024)
def parse_record(values: tuple[str, ...]) -> GrantRecord:
    """Parse all values of the attribute kubernetes-grants."""
    authors = defaultdict(list)
    revision = 0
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
    """Return the unparsed values of the account's attribute kubernetes-grants."""
    return user.attributes.get(GRANTS_ATTRIBUTE, ())


def needs_write(record: GrantRecord, user: User) -> bool:
    """Return whether the account's attribute differs from `record`, or has digests to remove."""
    values = stored_values(user)
    is_stored = record.is_equivalent(parse_record(values))
    return not is_stored or any(map(_STRAY_DIGEST.fullmatch, values))


def format_record(record: GrantRecord, stored: Iterable[str] = ()) -> tuple[str, ...]:
    """Format the record as values of kubernetes-grants, keeping unknown values from `stored`."""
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
    """Return a sort key that puts a group's includeGroups grants before its other grants.

    `parse_grants` reads only the last grant of each group.
    """
    is_named = grant.source is Source.GROUPS
    return grant.group_id, grant.has_membership, is_named, grant.is_direct


@functools.lru_cache(maxsize=4096)
def _reference(key: tuple[Source, int, str, str]) -> str:
    source, group_id, namespace, by = key
    return f"{group_id}:{hashlib.sha256(f'{source} {namespace} {by}'.encode()).hexdigest()[:6]}"


def _is_understood(text: str) -> bool:
    patterns = (_AUTHOR, _REVISION, _STRAY_DIGEST)
    return bool(parse_grant(text)) or any(each.fullmatch(text) for each in patterns)
