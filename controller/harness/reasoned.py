"""Errors that carry the reason and the message for an object's Ready condition."""

import math
from typing import Final

UNTIL_WOKEN: Final = math.inf
"""A retry delay that schedules no retry, because another component will enqueue the object.

For example, the circuit breaker enqueues waiting objects when the external system recovers.
"""


class ReasonedError(Exception):
    """A failure with the reason and the message to show in the object's Ready condition.

    People read the message, so it should name the object, what is wrong and what to do. It must
    never contain a secret.

    The reason normally decides when the object is retried. `requeue_transient` overrides that with
    the interval `Cadences.transient`, even for a terminal reason. `after` overrides both with a
    number of seconds, or with UNTIL_WOKEN.
    """

    def __init__(
        self,
        reason: str,
        message: str,
        *,
        requeue_transient: bool = False,
        after: float | None = None,
    ) -> None:
        super().__init__(message)
        self.reason = reason
        self.message = message
        self.requeue_transient = requeue_transient
        self.after = after


def fail(reason: str, message: str, *, after: float | None = None) -> ReasonedError:
    """Return an error to raise from a handler, with the reason and message for Ready.

    The object is retried after `after` seconds, or by the rule for `reason` if `after` is None.
    """
    return ReasonedError(reason, message, after=after)


def fail_requeue(reason: str, message: str) -> ReasonedError:
    """Return an error to raise from a handler, with the retry delay `Cadences.transient`.

    That delay overrides the retry rule for `reason`.
    """
    return ReasonedError(reason, message, requeue_transient=True)


def reasoned(error: BaseException) -> ReasonedError | None:
    """Return the first ReasonedError among `error` and its causes, or None.

    Only explicit causes (`raise ... from`) are followed. An error that merely occurred while a
    ReasonedError was being handled is a separate fault, and must not take that error's reason.
    """
    seen: set[int] = set()
    found: BaseException | None = error
    while found is not None and id(found) not in seen:
        if isinstance(found, ReasonedError):
            return found
        seen.add(id(found))
        found = found.__cause__
    return None


def reason_of(error: BaseException) -> str | None:
    """Return the reason of the first ReasonedError among `error` and its causes, or None."""
    found = reasoned(error)
    return found.reason if found else None


def requeue_transient_of(error: BaseException) -> bool:
    """Return whether the first ReasonedError in the chain of causes has `requeue_transient` set."""
    found = reasoned(error)
    return found.requeue_transient if found else False
