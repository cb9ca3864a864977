"""The results of a reconcile: `Outcome` from the handler, and `Result` for the work queue."""

from dataclasses import dataclass, replace
from typing import Self


@dataclass(frozen=True, slots=True)
class Outcome:
    """The result of a handler's `converge`, from which the harness sets the Ready condition.

    `converged` may be True only if the handler has read the external state back, or the server's
    response has confirmed it. `requeue_after` is the number of seconds until the next reconcile.
    With None, the harness uses `Cadences.ready` or `Cadences.progressing`.
    """

    converged: bool
    reason: str
    message: str
    requeue_after: float | None = None

    def after(self, seconds: float) -> Self:
        """Return a copy of this outcome that requeues the object after `seconds`."""
        return replace(self, requeue_after=seconds)


def converged(reason: str, message: str) -> Outcome:
    """Report that the external state was verified to match the spec."""
    return Outcome(True, reason, message)


def progressing(reason: str, message: str) -> Outcome:
    """Report that nothing failed, but the external state is not yet verified to match the spec."""
    return Outcome(False, reason, message)


@dataclass(frozen=True, slots=True)
class Result:
    """Whether and when an object is requeued after a reconcile.

    With `rate_limited`, the object is requeued with the work queue's exponential back-off.
    Otherwise its back-off is reset, and it is requeued after `requeue_after` seconds. If that is
    None, no further reconcile is scheduled. `terminal` and `error` describe a failure for logs,
    metrics and the circuit breaker. The lldap operator's work queues also use `error` to lower the
    priority of an object that keeps failing.
    """

    requeue_after: float | None = None
    rate_limited: bool = False
    terminal: bool = False
    error: BaseException | None = None


DONE = Result()
AT_ONCE = Result(requeue_after=0.0)
LATER = Result(rate_limited=True)
"""Retry with back-off without reporting a failure, for example after a write conflict."""
