"""The data classes that hold the result of `plan`. Their fields are the keys of its JSON output."""

import enum
from dataclasses import dataclass, field


class PlannedAction(enum.StrEnum):
    """Whether a user, group, attribute or Secret would be created, changed or deleted."""

    CREATE = "create"
    CHANGE = "change"
    DELETE = "delete"


@dataclass(frozen=True, slots=True)
class GroupChange:
    """A group that a user would join or leave.

    If the user is a member only because `group` lists another group in spec.includeGroups,
    `through` is the name of that other group. Otherwise it is None.
    """

    group: str
    through: str | None = None


@dataclass(frozen=True, slots=True)
class FieldChange:
    """The old and the new value of a changed field.

    None stands for a value that is unset, empty or false. The old e-mail address of a restored
    account is also given as None.
    """

    field: str
    old: object
    new: object


@dataclass(slots=True)
class PlannedChange:
    """The planned changes to one user, group, attribute or Secret, shown as one line of text."""

    type: str
    name: str
    action: PlannedAction = PlannedAction.CHANGE
    privileged: bool = False
    """Whether the change affects privileged access to lldap, and so needs a careful review.

    This is the case if privileges grow or last longer, if another person may be able to log in to a
    privileged account, or if lldap loses its last admin apart from the operator.
    """
    steps: list[str] = field(default_factory=list)
    fields: list[FieldChange] = field(default_factory=list)
    joins: list[GroupChange] = field(default_factory=list)
    leaves: list[GroupChange] = field(default_factory=list)

    def __bool__(self) -> bool:
        return bool(self.steps or self.fields or self.joins or self.leaves)


@dataclass(frozen=True, slots=True)
class Blocked:
    """An object whose spec the operator could not carry out after the manifests are applied.

    `reason` and `message` are based on the Ready condition. `new` is False if the object is already
    blocked for the same reason, and the manifests do not change its spec.
    """

    object: str
    reason: str
    message: str
    new: bool


@dataclass(frozen=True, slots=True)
class PossibleDeletion:
    """An object that may or may not be pruned when the manifests are applied.

    The simulation keeps the object, so `Plan.changes` does not show the effects of deleting it.
    """

    object: str
    why: str


class RemainingAccess(str):
    """A warning about a list entry or a membership that stays although the manifests lack it.

    A plan can have hundreds of them, so the text and Markdown outputs show only the first few.
    """

    __slots__ = ()


@dataclass(frozen=True, slots=True)
class Plan:
    """The predicted result of applying the manifests.

    `unknown` has a line of text for each effect that could not be predicted.
    """

    changes: list[PlannedChange]
    blocked: list[Blocked]
    warnings: list[str]
    unknown: list[str]
    may_be_deleted: list[PossibleDeletion] = field(default_factory=list)

    @property
    def has_changes(self) -> bool:
        """Whether the plan has a change, a possible deletion or a newly blocked object."""
        return bool(self.changes or self.may_be_deleted) or any(each.new for each in self.blocked)

    def count(self, action: PlannedAction) -> int:
        """Count the entries that have this action."""
        return sum(each.action is action for each in self.changes)
