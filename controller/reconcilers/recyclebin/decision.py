"""Decides what happens next to an entry in the recycle bin. It does no I/O."""

import enum
from dataclasses import dataclass


class Action(enum.Enum):
    """The next step for an entry."""

    WAIT = enum.auto()  # Nothing is due.
    WAIT_FOR_CANDIDATE = enum.auto()  # An object has come that may restore the entry.
    RECORD = enum.auto()  # Write the state into lldap again.
    HOLD = enum.auto()  # Lengthen the delay until somebody confirms the deletion.
    CONFIRM = enum.auto()  # End the hold, because the account has expired.
    LOCK_OUT = enum.auto()  # Disable the account.
    EMPTY = enum.auto()  # Rename the group and remove its members.
    CLEAN_UP = enum.auto()  # Delete the generated Secret, and attributes that waited for the entry.
    POSTPONE = enum.auto()  # Give the entry a new period.
    DELETE = enum.auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class BinFacts:
    """Holds all that the decision knows about an entry."""

    is_group: bool = False
    is_recorded: bool = True
    """lldap has the entry's state, under this cluster's id."""
    is_past_delay: bool = False
    """The lock-out has begun."""
    seconds_left: float = 0.0
    """Until the lock-out, or after that until the deletion."""
    is_held: bool = False
    needs_confirmation: bool = False
    """It is part of a mass deletion, or the last admin."""
    gives_access: bool = True
    has_leftovers: bool = False
    has_candidate: bool = False
    why_postponed: str = ""
    """Why the entry is not deleted at the end of its period, if there is a reason."""


def decide_bin(facts: BinFacts) -> Action:
    """Return the action of the first rule that applies."""
    end_access = Action.EMPTY if facts.is_group else Action.LOCK_OUT
    settings = (
        (not facts.is_recorded, Action.RECORD),
        # A lock-out that has begun waits for no object.
        (facts.is_past_delay and facts.gives_access, end_access),
        (facts.is_past_delay and facts.has_leftovers, Action.CLEAN_UP),
        (facts.needs_confirmation and not facts.is_held, Action.HOLD),
        (facts.is_held and (facts.seconds_left <= 0 or facts.is_past_delay), Action.CONFIRM),
        (facts.seconds_left > 0, Action.WAIT),
        (facts.has_candidate, Action.WAIT_FOR_CANDIDATE),
        (not facts.is_past_delay, end_access),
        (bool(facts.why_postponed), Action.POSTPONE),
    )
    return next((action for applies, action in settings if applies), Action.DELETE)
