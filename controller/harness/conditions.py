"""Reads and sets status conditions, and limits the length of their messages."""

import datetime
import math
import re
from collections.abc import Callable
from typing import Any, Final, Protocol

from controller.harness.resource import Object, Resource

READY: Final = "Ready"
PROGRESSING: Final = "Progressing"
DEGRADED: Final = "Degraded"

MAX_CONDITION_MESSAGE_BYTES = 512

Condition = dict[str, Any]
Now = Callable[[], datetime.datetime]

_CUT = "…"
_SENTENCES = 256
"""The smallest limit, in bytes, at which `bounded` keeps the end of a text too.

Smaller limits are used for names and quotations, of which only the beginning is kept.
"""
_COMMAND = re.compile(rb"`[^`]*`")
# Commands and quotations are matched too, so that a full stop inside them ends no sentence.
_SENTENCE_END = re.compile(r"`[^`]*`|“.*?”|(?P<stop>\.)(?= )".encode())
_QUOTED_BYTES = 240
_QUOTATION = re.compile(r"“([^”]*)”?")
# This matches words that can differ between two responses with the same error, such as numbers,
# timestamps, ids and memory addresses.
_VARYING = re.compile(r"\S*(?:\d|[0-9a-f]{8})\S*", re.IGNORECASE)
_COMPARED = 100
"""How many characters of a quotation `same_words` compares.

The end is ignored, because the point at which a long quotation was cut depends on the length of the
ids in it.
"""
# These characters can control a terminal, start a new line or reverse the direction of text.
CONTROL_CHARACTERS: Final = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")


class StatusObject(Protocol):
    """An object on which conditions can be set. `status` is the status that will be written."""

    status: Object

    @property
    def generation(self) -> int:
        """The `metadata.generation` from which `status` was computed."""
        ...


def escape_controls(text: str) -> str:
    """Return `text` on one line, with control characters replaced by Python escape sequences."""
    return CONTROL_CHARACTERS.sub(lambda found: ascii(found[0])[1:-1], text)


def bounded(text: str, limit: int = MAX_CONDITION_MESSAGE_BYTES) -> str:
    """Return `text` cut to at most `limit` bytes of UTF-8, with control characters escaped.

    A message gives the cause first and the remedy last, so a long message is cut in the middle. Its
    last sentences stay whole as far as they fit into two thirds of the limit. A command in
    backticks is either kept whole or left out. With a limit below 256 bytes, the text is cut at the
    end instead.
    """
    # Encoding errors are replaced, because a lone surrogate cannot be encoded as UTF-8.
    encoded = escape_controls(text).encode(errors="replace")
    if len(encoded) <= limit:
        return encoded.decode()
    if limit < _SENTENCES:
        return _head(encoded, limit) + _CUT
    remedy = encoded[_start_of_remedy(encoded, limit) :]
    tail = remedy.decode(errors="ignore")
    cut = _head(encoded, limit - len(remedy)) + _CUT + tail
    if cut.count("“") <= cut.count("”"):
        return cut
    # Close the quotation that was cut. Otherwise `same_words` would take all later text for a part
    # of it, and the status would keep an outdated remedy or note.
    head = _head(encoded, limit - len(remedy) - len("”".encode()))
    return head + _CUT + ("”" if head.count("“") > head.count("”") else "") + tail


def _head(message: bytes, limit: int) -> str:
    """Return the beginning of a message that fits into `limit` bytes together with an ellipsis."""
    end, _ = _enclosing_span(message, limit - len(_CUT.encode()))
    return message[:end].decode(errors="ignore")


def _start_of_remedy(message: bytes, limit: int) -> int:
    """Return the offset from which `bounded` keeps the end of an overlong message."""
    earliest = len(message) - limit * 2 // 3
    for found in _SENTENCE_END.finditer(message):
        if found["stop"] and found.end() >= earliest:
            return found.end()
    start, end = _enclosing_span(message, len(message) - limit // 3)
    return start if start >= earliest else end


def _enclosing_span(message: bytes, offset: int) -> tuple[int, int]:
    """Return the span of the command that a cut at `offset` would split, or else `offset` twice."""
    spans = (each.span() for each in _COMMAND.finditer(message))
    return next((span for span in spans if span[0] < offset < span[1]), (offset, offset))


def quoted(text: str) -> str:
    """Wrap text from a server in curly quotation marks, for use in a message.

    `same_words` ignores ids and timestamps between these marks. A long text is cut, so that the
    surrounding message still has room to say what to do.
    """
    plain = text.replace("“", '"').replace("”", '"').strip()
    return f"“{bounded(plain, _QUOTED_BYTES)}”"


def same_words(one: str, other: str) -> bool:
    """Return whether two messages are equal, ignoring ids and numbers inside `quoted` text.

    The end of a long quotation is ignored too.
    """
    return one == other or _QUOTATION.sub(_gist, one) == _QUOTATION.sub(_gist, other)


def _gist(quotation: re.Match[str]) -> str:
    return f"“{_VARYING.sub('#', quotation[1])[:_COMPARED]}”"


def find(status: Object, kind: str) -> Condition | None:
    """Return the condition of type `kind`, if the status has one."""
    for condition in status.get("conditions") or ():
        if condition.get("type") == kind:
            found: Condition = condition
            return found
    return None


def ready_of(status: Object) -> Condition:
    """Return the Ready condition, or an empty one if there is none yet."""
    return find(status, READY) or {}


def timestamp(when: datetime.datetime) -> str:
    """Format a UTC time in whole seconds, as the API server does."""
    return when.strftime("%Y-%m-%dT%H:%M:%SZ")


def seconds_since(text: object, now: Now) -> float:
    """Return the seconds since the timestamp `text`.

    The result is infinity if `text` is not a timestamp with a time zone.
    """
    try:
        return (now() - datetime.datetime.fromisoformat(str(text))).total_seconds()
    # ValueError means that the text is not a timestamp, and TypeError that it has no time zone.
    except (ValueError, TypeError):
        return math.inf


def set_condition(
    obj: StatusObject,
    kind: str,
    value: str,
    reason: str,
    message: str,
    *,
    now: Now,
    generation: int | None = None,
) -> None:
    """Set the condition of type `kind` in `obj.status`.

    lastTransitionTime changes only when the condition's status does. `generation` becomes the
    observedGeneration, and defaults to the object's generation. The old message is kept if the new
    one differs only in quoted ids or numbers, which avoids a status write for each retry.

    The list of conditions is replaced rather than edited, because the informer cache may share it.
    """
    old = find(obj.status, kind)
    since = old.get("lastTransitionTime") if old and old.get("status") == value else None
    new: Condition = {
        "type": kind,
        "status": value,
        "reason": reason,
        "message": bounded(message),
        "observedGeneration": obj.generation if generation is None else generation,
        "lastTransitionTime": since or timestamp(now()),
    }
    if new == old:
        return
    if old and same_words(str(old.get("message")), new["message"]):
        new["message"] = old["message"]
        if new == old:
            return
    conditions = obj.status.get("conditions") or []
    replaced = [new if c is old else c for c in conditions]
    obj.status["conditions"] = replaced if old else [*conditions, new]


def remove_condition(obj: StatusObject, kind: str) -> None:
    """Remove a condition, if it is there."""
    if find(obj.status, kind) is not None:
        obj.status["conditions"] = [c for c in obj.status["conditions"] if c.get("type") != kind]


def ready_true(obj: StatusObject, reason: str, message: str, *, now: Now) -> None:
    """Set Ready to True. Call this only once the external state is verified to match the spec."""
    set_condition(obj, READY, "True", reason, message, now=now)


def ready_false(obj: StatusObject, reason: str, message: str, *, now: Now) -> None:
    """Set Ready to False."""
    set_condition(obj, READY, "False", reason, message, now=now)


def mark_degraded(obj: StatusObject, kind: str, reason: str, message: str, *, now: Now) -> None:
    """Set the condition of type `kind` to True, to report a terminal failure.

    Call `remove_condition` when the failure is over.
    """
    set_condition(obj, kind, "True", reason, message, now=now)


def is_ready(obj: Object | Resource) -> bool:
    """Return whether Ready is True for the object's current generation.

    For a Resource, this reads `Resource.status`, which includes changes that are not written yet.
    """
    if isinstance(obj, Resource):
        obj = {"metadata": obj.metadata, "status": obj.status}
    ready = find(obj.get("status") or {}, READY)
    return (
        ready is not None
        and ready.get("status") == "True"
        and ready.get("observedGeneration") == obj["metadata"].get("generation")
    )
