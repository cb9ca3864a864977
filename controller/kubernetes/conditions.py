"""The conditions of `controller.harness`, under the path and argument names of 0.1.0."""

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
    """Set one condition."""
    conditions.set_condition(resource, kind, value, reason, message, now=now, generation=generation)


def remove_condition(resource: Resource, kind: str) -> None:
    """Remove a condition, if it is there."""
    conditions.remove_condition(resource, kind)
