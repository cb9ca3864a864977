"""The changes that reconcilers plan, as plain data.

A reconcile applies the changes. A dry run shows their descriptions instead.
"""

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
    """The arguments of one updateUser or updateGroup request to lldap.

    `fields` holds new values for built-in fields, by Python names such as `display_name`. `insert`
    holds the attributes to set, and `remove` the names of the attributes to remove.
    """

    fields: Mapping[str, str] = field(default_factory=dict)
    insert: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    remove: tuple[str, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.fields or self.insert or self.remove)

    def describe(self, *, is_group: bool) -> str:
        """Describe the update by listing the names of the changed fields and attributes.

        Values are left out. The exception is a group's new name, because it identifies the group.
        """
        steps = {
            "rename to": self.fields.values() if is_group else (),
            "set": () if is_group else [_SPEC_NAMES.get(name, name) for name in self.fields],
            "set attributes": self.insert,
            "remove attributes": self.remove,
        }
        return "; ".join(f"{step} {', '.join(names)}" for step, names in steps.items() if names)


@dataclass(frozen=True, slots=True)
class Change:
    """One planned change, with the description that a dry run shows.

    A change with an empty description is not shown, such as the operator's own bookkeeping.
    """

    description: str


@dataclass(frozen=True, slots=True)
class Create(Change):
    """Create the user, group or attribute."""


@dataclass(frozen=True, slots=True)
class Adopt(Change):
    """Set the owner attribute of an existing account or group, so that the object owns it."""

    adoption_state: AdoptionState


@dataclass(frozen=True, slots=True)
class SetFields(Change):
    """Update the fields and attributes of an account or group in lldap."""

    update: Update


@dataclass(frozen=True, slots=True)
class Join(Change):
    """Add an account to a group."""

    user_id: str
    decision: Decision


@dataclass(frozen=True, slots=True)
class Leave(Change):
    """Remove an account from a group, or finish the clean-up for a group that it has already left.

    The clean-up erases the recorded grants, and ends sessions that have the group's privileges.
    """

    user_id: str
    decision: Decision


@dataclass(frozen=True, slots=True)
class RecordGrants(Change):
    """Write the attribute `kubernetes-grants`, which records why an account is in each group."""

    record: GrantRecord


@dataclass(frozen=True, slots=True)
class CreateMembership(Change):
    """Create the generated LldapMembership for a group in an LldapUser's `spec.groups`."""

    group: str


@dataclass(frozen=True, slots=True)
class OwnMembership(Change):
    """Restore the owner reference and label that link a generated LldapMembership to its user."""

    membership: Resource


@dataclass(frozen=True, slots=True)
class DeleteMembership(Change):
    """Delete an LldapMembership that the operator generated from an LldapUser's `spec.groups`."""

    membership: Resource


def report_of(error: ReasonedError) -> Change:
    """Return a dry-run line for an error that the reconcile would report besides its changes."""
    return Change(f"report {error.reason}: {error.message}")


def describe_changes(changes: list[Change]) -> list[str]:
    """Return the descriptions of the changes, leaving out empty descriptions."""
    return [change.description for change in changes if change.description]
