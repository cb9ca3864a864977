"""The conditions in a status, and the length of their messages."""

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
_SENTENCES = 256  # bytes: what is shorter is a word or a quotation, and keeps its beginning
_QUOTED_BYTES = 240
_QUOTATION = re.compile(r"“([^”]*)”?")
# What differs from one answer to the next: a number, a moment, an id, an address in memory.
_VARYING = re.compile(r"\S*(?:\d|[0-9a-f]{8})\S*", re.IGNORECASE)
_COMPARED = 100  # characters of a quotation: where a server's text was cut depends on its ids
# What can steer a terminal, begin a line or reverse the direction of text.
CONTROL_CHARACTERS: Final = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")


class StatusObject(Protocol):
    """Has a draft `status` to write, and the `generation` of its spec."""

    status: Object

    @property
    def generation(self) -> int:
        """Return the generation that the draft was computed from."""
        ...


def escape_controls(text: str) -> str:
    """Return `text` on one line, with control characters written as Python escapes them."""
    return CONTROL_CHARACTERS.sub(lambda found: ascii(found[0])[1:-1], text)


def bounded(text: str, limit: int = MAX_CONDITION_MESSAGE_BYTES) -> str:
    """Return `text` in at most `limit` bytes of UTF-8, with control characters escaped.

    A long message loses its middle: it begins with what it is about and ends with what to do.
    """
    encoded = escape_controls(text).encode(errors="replace")  # a lone surrogate has no encoding
    if len(encoded) <= limit:
        return encoded.decode()
    last = limit // 3 if limit >= _SENTENCES else 0
    head = encoded[: limit - last - len(_CUT.encode())].decode(errors="ignore")
    return head + _CUT + encoded[len(encoded) - last :].decode(errors="ignore")


def quoted(text: str) -> str:
    """Put a server's words into quotation marks that nothing else uses.

    `same_words` ignores ids and times in there. A long text is cut, so that the message still has
    room for what to do.
    """
    plain = text.replace("“", '"').replace("”", '"').strip()
    return f"“{bounded(plain, _QUOTED_BYTES)}”"


def same_words(one: str, other: str) -> bool:
    """Tell whether two messages say the same, apart from ids and numbers in quoted texts."""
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
    """Format a time in whole seconds and UTC, as the API server does."""
    return when.strftime("%Y-%m-%dT%H:%M:%SZ")


def seconds_since(text: object, now: Now) -> float:
    """Return the seconds since a `timestamp`, or infinity if the text is no time."""
    try:
        return (now() - datetime.datetime.fromisoformat(str(text))).total_seconds()
    except (ValueError, TypeError):  # no time, or one without a zone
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
    """Set one condition. lastTransitionTime changes only when the status does.

    `generation` is what was reconciled, by default that of the object. A message that says the same
    as the old one is not replaced. The list is replaced, not changed, because the informer's cache
    may share it.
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
    """Set Ready to True. Call it only after the state was seen to be what the object asks for."""
    set_condition(obj, READY, "True", reason, message, now=now)


def ready_false(obj: StatusObject, reason: str, message: str, *, now: Now) -> None:
    """Set Ready to False."""
    set_condition(obj, READY, "False", reason, message, now=now)


def mark_degraded(obj: StatusObject, kind: str, reason: str, message: str, *, now: Now) -> None:
    """Show a terminal failure in the condition of type `kind`; `remove_condition` ends it."""
    set_condition(obj, kind, "True", reason, message, now=now)


def is_ready(obj: Object | Resource) -> bool:
    """Tell whether Ready is True for the current generation. A Resource's draft status counts."""
    if isinstance(obj, Resource):
        obj = {"metadata": obj.metadata, "status": obj.status}
    ready = find(obj.get("status") or {}, READY)
    return (
        ready is not None
        and ready.get("status") == "True"
        and ready.get("observedGeneration") == obj["metadata"].get("generation")
    )
