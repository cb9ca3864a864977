"""Decides what becomes of a user or group when its object is deleted. It does no I/O."""

import enum
from dataclasses import dataclass

from controller.api import webui
from controller.api.reasons import Reason
from controller.harness import Resource
from controller.ownership.entries import Entry, describe_entry
from controller.ownership.ownerattribute import Invitation, OwnerAttribute, parse_owner
from controller.ownership.recyclestate import recycle_state

Refusal = tuple[Reason, str]


class Action(enum.Enum):
    """What is done with the entry."""

    DELETE = enum.auto()
    RECYCLE = enum.auto()  # It goes into the recycle bin.
    RETAIN = enum.auto()  # It stays without an owner.
    TRANSFER = enum.auto()  # It stays with the successor.
    PROTECT = enum.auto()  # It is the object's, which may not change it.
    IGNORE = enum.auto()  # It is not the object's.


@dataclass(frozen=True, slots=True, kw_only=True)
class DeletionFacts:
    """Holds all that the decision knows about an entry and its deleted object."""

    entry: Entry
    is_owned: bool = True
    built_in: Refusal | None = None
    """This is set for the operator's own account, and for a built-in group."""
    protecting_groups: tuple[str, ...] = ()
    suspended_groups: tuple[Resource, ...] = ()
    """These objects of the protecting groups are paused or in dry-run, and no other is active."""
    successor: Resource | None = None
    """This object can take over now."""
    suspended_successors: tuple[Resource, ...] = ()
    invitation: Invitation | None = None
    retains: bool = False
    """The deletion policy, written or not, is Retain."""
    says_retain: bool = False
    has_recycle_bin: bool = False


@dataclass(frozen=True, slots=True)
class Deletion:
    """The plan for one entry.

    `words` are for a dry run, and empty if the spec says all. `refusal` says why the entry is left
    alone. Nothing happens while the objects in `waits_for` are paused or in dry-run.
    """

    entry: Entry
    action: Action
    description: str = ""
    successor: Resource | None = None
    refusal: Refusal | None = None
    waits_for: tuple[Resource, ...] = ()


def decide_deletion(facts: DeletionFacts) -> Deletion:
    """Decide for the real reconcile and for the dry run alike."""
    entry, name = facts.entry, describe_entry(facts.entry)
    if recycle_state(entry):
        return Deletion(entry, Action.IGNORE)
    if facts.built_in or not facts.is_owned:
        refusal = None if facts.retains else facts.built_in or _not_owned(entry)
        return Deletion(entry, Action.IGNORE, refusal=refusal)
    leave = "" if facts.says_retain else f"leave {name} in lldap"
    if facts.protecting_groups:
        why = (
            f"it is in a built-in group of lldap ({', '.join(facts.protecting_groups)}), and this "
            f"namespace may not change it. To end its login, {webui.delete_entry('Users', 'it')}"
        )
        refusal, waits_for = (Reason.PROTECTED_ACCOUNT, why), facts.suspended_groups
        description = _waiting(waits_for) or leave
        return Deletion(entry, Action.PROTECT, description, refusal=refusal, waits_for=waits_for)
    if facts.successor is not None:
        description = f"hand {name} over to {facts.successor.key}"
        return Deletion(entry, Action.TRANSFER, description, facts.successor)
    if facts.retains:
        description = f"keep {name} for {facts.invitation.key}" if facts.invitation else leave
        return Deletion(entry, Action.RETAIN, description)
    action, description = (
        (Action.RECYCLE, f"move {name} to the recycle bin")
        if facts.has_recycle_bin
        else (Action.DELETE, f"delete {name}")
    )
    waits_for = facts.suspended_successors
    return Deletion(entry, action, _waiting(waits_for) or description, waits_for=waits_for)


def _waiting(suspended: tuple[Resource, ...]) -> str:
    if not suspended:
        return ""
    return f"wait while {suspended[0].kind} {suspended[0].key} is paused or in dry-run"


def _not_owned(entry: Entry) -> Refusal:
    match owner_attr := parse_owner(entry.attributes):
        case None:
            return Reason.NOT_ADOPTED, "lldap does not name this object as its owner"
        case OwnerAttribute():
            where = f"cluster {owner_attr.cluster}, instance {owner_attr.instance}"
            return Reason.CONFLICT, f"it belongs to {owner_attr.key} ({where})"
        case Invitation():
            return Reason.CONFLICT, f"it is kept for {owner_attr.key}"
    return Reason.CONFLICT, f'it has an owner that this operator does not know ("{owner_attr}")'
