"""Adds the note about changes that have not reached lldap to the message of an unready object."""

from collections.abc import Sequence

from controller.api import RECONCILING, STALLED
from controller.harness import MAX_CONDITION_MESSAGE_BYTES, Resource, find, ready_of
from controller.harness.conditions import READY, bounded, same_words

_HEADING = ". Not applied to lldap yet: "
_LONGEST_CHANGE = 100


def add_note(resource: Resource, changes: Sequence[str]) -> None:
    """Append the note to Ready's message, and to the conditions that repeat that message."""
    if not changes:
        return
    message = _with_note(ready_of(resource.status)["message"], changes)
    # Keep the stored message if only quoted ids differ, so that a retry does not write the status.
    stored = str(ready_of(resource.recorded).get("message"))
    if same_words(stored, message):
        message = stored
    repeating = [find(resource.status, each) for each in (READY, RECONCILING, STALLED)]
    resource.status["conditions"] = [
        {**each, "message": message} if each in repeating else each
        for each in resource.status["conditions"]
    ]


def _with_note(message: str, changes: Sequence[str]) -> str:
    """Return the message and the note, within the size limit of a condition's message.

    The note names as many changes as fit, and counts the others. It always names the first change,
    even if the message must then be cut.
    """
    for count in range(len(changes), 0, -1):
        named = ", ".join(bounded(each, _LONGEST_CHANGE) for each in changes[:count])
        more = f", and {len(changes) - count} more" if count < len(changes) else ""
        note = _HEADING + named + more
        room = MAX_CONDITION_MESSAGE_BYTES - len(note.encode())
        if len(message.encode()) <= room:
            break
    return bounded(message, room) + note


def without_note(message: str) -> str:
    """Return the part of a condition's message that describes the cause of the failure."""
    return message.partition(_HEADING)[0]
