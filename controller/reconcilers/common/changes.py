"""What reconcilers plan. A pass applies these, and a dry run prints their `words`."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from controller.access.grants import GrantRecord
from controller.access.verdict import Decision
from controller.api.user import USER_MODEL_FIELDS
from controller.harness import ReasonedError, Resource
from controller.ownership.adoption import AdoptionState

_SPEC_NAMES = {python: name for name, python in USER_MODEL_FIELDS.items()}


@dataclass(frozen=True, slots=True)
class Update:
    """One updateUser or updateGroup. `fields` are lldap's fields by their names in Python."""

    fields: Mapping[str, str] = field(default_factory=dict)
    insert: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    remove: tuple[str, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.fields or self.insert or self.remove)

    def describe(self, *, is_group: bool) -> str:
        """Names and no values, but for a group's new name: a group is known by it."""
        steps = {
            "rename to": self.fields.values() if is_group else (),
            "set": () if is_group else [_SPEC_NAMES.get(name, name) for name in self.fields],
            "set attributes": self.insert,
            "remove attributes": self.remove,
        }
        return "; ".join(f"{step} {', '.join(names)}" for step, names in steps.items() if names)


@dataclass(frozen=True, slots=True)
class Change:
    """One change. Without `words` it only keeps the operator's own records."""

    description: str


@dataclass(frozen=True, slots=True)
class Create(Change):
    """Create the user, group or attribute."""


@dataclass(frozen=True, slots=True)
class Adopt(Change):
    """Write the object's owner attribute."""

    adoption_state: AdoptionState


@dataclass(frozen=True, slots=True)
class SetFields(Change):
    """Change fields and attributes."""

    update: Update


@dataclass(frozen=True, slots=True)
class Join(Change):
    """Add an account to a group."""

    user_id: str
    decision: Decision


@dataclass(frozen=True, slots=True)
class Leave(Change):
    """Take an account out of a group."""

    user_id: str
    decision: Decision


@dataclass(frozen=True, slots=True)
class RecordGrants(Change):
    """Write the attribute kubernetes-grants."""

    record: GrantRecord


@dataclass(frozen=True, slots=True)
class CreateMembership(Change):
    """Create the LldapMembership for a name in spec.groups."""

    group: str


@dataclass(frozen=True, slots=True)
class OwnMembership(Change):
    """Give such a membership its owner reference and label back."""

    membership: Resource


@dataclass(frozen=True, slots=True)
class DeleteMembership(Change):
    """Delete such a membership."""

    membership: Resource


def report_of(error: ReasonedError) -> Change:
    """Return the line of a dry run that names a failure which the other changes do not wait for."""
    return Change(f"report {error.reason}: {error.message}")


def describe_changes(changes: list[Change]) -> list[str]:
    """What people are told of them."""
    return [change.description for change in changes if change.description]
