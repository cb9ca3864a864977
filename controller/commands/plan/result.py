"""A plan as data."""

import enum
from dataclasses import dataclass, field


class Action(enum.StrEnum):
    """What becomes of a user, group or attribute."""

    CREATE = "create"
    CHANGE = "change"
    DELETE = "delete"


@dataclass(frozen=True, slots=True)
class GroupChange:
    """A group that a user joins or leaves. `through` is the included group that brings it."""

    group: str
    through: str | None = None


@dataclass(frozen=True, slots=True)
class FieldChange:
    """A field with its old and its new value. None means that it has no value."""

    field: str
    old: object
    new: object


@dataclass(slots=True)
class Entry:
    """All that changes for one user, group or attribute."""

    type: str
    name: str
    action: Action = Action.CHANGE
    privileged: bool = False
    """Privileges in lldap grow or last longer, or somebody else can log in with them."""
    steps: list[str] = field(default_factory=list)
    fields: list[FieldChange] = field(default_factory=list)
    joins: list[GroupChange] = field(default_factory=list)
    leaves: list[GroupChange] = field(default_factory=list)

    def __bool__(self) -> bool:
        return bool(self.steps or self.fields or self.joins or self.leaves)


@dataclass(frozen=True, slots=True)
class Blocked:
    """An object that would not be as declared. Unless it is `new`, it is so already."""

    object: str
    reason: str
    message: str
    new: bool


@dataclass(frozen=True, slots=True)
class PossibleDeletion:
    """An object that applying may delete. The plan's changes do not include that."""

    object: str
    why: str


@dataclass(frozen=True, slots=True)
class Plan:
    """What applying would do, and what is `unknown` about it."""

    changes: list[Entry]
    blocked: list[Blocked]
    warnings: list[str]
    unknown: list[str]
    may_be_deleted: list[PossibleDeletion] = field(default_factory=list)

    @property
    def has_changes(self) -> bool:
        """Whether there is anything to do, or a deletion cannot be ruled out."""
        return bool(self.changes or self.may_be_deleted) or any(each.new for each in self.blocked)

    def count(self, action: Action) -> int:
        """Count the entries that have this action."""
        return sum(each.action is action for each in self.changes)
