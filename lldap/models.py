"""Users, groups and attributes, named as in lldap's schema. All of them are immutable."""

import enum
import hashlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

LARGE_VALUE = 512
"""Characters. Of a longer value only a digest is kept in bulk: photos would fill the memory."""


class Target(enum.Enum):
    """Says what an attribute belongs to."""

    USER = "USER"
    GROUP = "GROUP"


class AttributeType(enum.Enum):
    """Lists the types of attributes, in lldap's words."""

    STRING = "STRING"
    INTEGER = "INTEGER"
    JPEG_PHOTO = "JPEG_PHOTO"
    DATE_TIME = "DATE_TIME"


class Digest(str):  # noqa: SLOT000 - a slot can have no default
    """Stands for a value longer than LARGE_VALUE; only `values.equal` looks at it.

    A type of its own, because somebody could store the text of a digest as a value.
    """

    size = 0
    """Characters of the value."""

    @classmethod
    def of(cls, value: str) -> "Digest":
        """Return the digest of `value`, as lldap prints it."""
        digest = cls("sha256:" + hashlib.sha256(value.encode()).hexdigest())
        digest.size = len(value)
        return digest


def short(value: str) -> str:
    """Return the value itself, or its Digest if it is long."""
    return Digest.of(value) if len(value) > LARGE_VALUE else value


Attributes = Mapping[str, tuple[str, ...]]
"""Attribute keys to values as read back, built-in and custom ones together.

An unset attribute has no entry; a list may be empty.
"""


class CompactAttributes(Mapping[str, tuple[str, ...]]):
    """Holds attributes in little memory: accounts with the same names share one tuple of them."""

    __slots__ = ("_names", "_values")

    def __init__(self, names: tuple[str, ...], values: tuple[str | tuple[str, ...], ...]) -> None:
        """Take names and their values side by side. A bare string stands for a list of one."""
        self._names = names
        self._values = values

    def __getitem__(self, name: str) -> tuple[str, ...]:
        try:
            value = self._values[self._names.index(name)]
        except ValueError:
            raise KeyError(name) from None
        return (value,) if isinstance(value, str) else value

    def __contains__(self, name: object) -> bool:
        return name in self._names

    def __iter__(self) -> Iterator[str]:
        return iter(self._names)

    def __len__(self) -> int:
        return len(self._names)

    def __eq__(self, other: object) -> bool:
        # Each poll compares all accounts, and Mapping would make two dicts for each.
        if isinstance(other, CompactAttributes) and self._names == other._names:
            return self._values == other._values
        return super().__eq__(other)

    __hash__ = None  # type: ignore[assignment]

    def has_plain_values(self) -> bool:
        """Tell whether there is neither a digest nor a list, as in most accounts."""
        return {str}.issuperset(map(type, self._values))

    def __repr__(self) -> str:
        return repr(dict(self))


def compact(attributes: Attributes) -> Attributes:
    """Return a copy of the attributes that needs little memory."""
    values = [value[0] if len(value) == 1 else value for value in attributes.values()]
    return CompactAttributes(tuple(attributes), tuple(values))


def digested(attributes: Attributes) -> Attributes:
    """Return the attributes with a Digest for each value longer than LARGE_VALUE."""
    return compact({name: tuple(map(short, value)) for name, value in attributes.items()})


def digested_size(attributes: Attributes) -> int:
    """Count the characters of all values that digests stand for."""
    if isinstance(attributes, CompactAttributes) and attributes.has_plain_values():
        return 0
    return sum(
        text.size for value in attributes.values() for text in value if isinstance(text, Digest)
    )


def single(attributes: Attributes, name: str) -> str | None:
    """Return the attribute's only value, or None if it has none or several."""
    value = attributes.get(name, ())
    return value[0] if len(value) == 1 else None


@dataclass(frozen=True, slots=True)
class User:
    """Holds an account. Unset names are empty strings.

    Dates are texts as lldap prints them in attributes: equal if they are the same moment.
    """

    id: str
    email: str
    display_name: str
    first_name: str
    last_name: str
    uuid: str
    creation_date: str
    attributes: Attributes = field(default_factory=dict)

    @property
    def modified_date(self) -> str | None:
        """Return when the user was last changed."""
        return single(self.attributes, "modified_date")

    @property
    def password_modified_date(self) -> str | None:
        """Return when anybody last registered a password, or else the creation date.

        None if this lldap does not tell.
        """
        return single(self.attributes, "password_modified_date")


@dataclass(frozen=True, slots=True)
class AccountState:
    """Holds what decides whether somebody gets into an account, and with which rights."""

    uuid: str
    email: str
    password_modified_date: str | None  # None if this lldap does not tell
    group_ids: frozenset[int]


@dataclass(frozen=True, slots=True)
class Group:
    """Holds a group."""

    id: int
    display_name: str
    uuid: str
    creation_date: str
    attributes: Attributes = field(default_factory=dict)

    @property
    def modified_date(self) -> str | None:
        """Return when the group was last changed."""
        return single(self.attributes, "modified_date")

    def with_members(self, members: Iterable[str]) -> "GroupWithMembers":
        """Return this group with the ids of its members."""
        return GroupWithMembers(
            self.id,
            self.display_name,
            self.uuid,
            self.creation_date,
            self.attributes,
            frozenset(members),
        )


@dataclass(frozen=True, slots=True)
class GroupWithMembers(Group):
    """Holds a group and its `members`, which are user ids."""

    members: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class AttributeSchema:
    """Describes an attribute: its name, its type, and who may see or edit it."""

    name: str
    attribute_type: AttributeType
    is_list: bool = False
    is_visible: bool = False
    is_editable: bool = False
    is_hardcoded: bool = False
    is_readonly: bool = False


@dataclass(frozen=True, slots=True)
class Schema:
    """Holds the attributes that users and groups may have, by attribute key."""

    user: Mapping[str, AttributeSchema] = field(default_factory=dict)
    group: Mapping[str, AttributeSchema] = field(default_factory=dict)

    def of(self, target: Target) -> Mapping[str, AttributeSchema]:
        """Return the attributes of `target`."""
        return self.user if target is Target.USER else self.group


@dataclass(frozen=True, slots=True)
class Directory:
    """Holds all that lldap has, from one read. Values longer than LARGE_VALUE are digests."""

    users: Sequence[User]
    groups: Sequence[GroupWithMembers]
    schema: Schema
