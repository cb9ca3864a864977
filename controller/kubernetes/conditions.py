"""Keeps the import path and argument names that the condition helpers had in release 0.1.0.

The implementation is in `controller.harness.conditions`.
"""

from controller.harness import Resource, conditions
from controller.harness.conditions import (
    MAX_CONDITION_MESSAGE_BYTES,
    Condition,
    Now,
    bounded,
    find,
    is_ready,
    quoted,
    ready_of,
    same_words,
    seconds_since,
    timestamp,
)

__all__ = [
    "MAX_CONDITION_MESSAGE_BYTES",
    "Condition",
    "Now",
    "bounded",
    "find",
    "is_ready",
    "quoted",
    "ready_of",
    "remove_condition",
    "same_words",
    "seconds_since",
    "set_condition",
    "timestamp",
]


def set_condition(
    resource: Resource,
    kind: str,
    value: str,
    reason: str,
    message: str,
    *,
    now: Now,
    generation: int | None = None,
) -> None:
    """Set the condition of type `kind` in the object's status, in memory only."""
    conditions.set_condition(resource, kind, value, reason, message, now=now, generation=generation)


def remove_condition(resource: Resource, kind: str) -> None:
    """Remove the condition of type `kind` from the object's status, if it is there."""
    conditions.remove_condition(resource, kind)
