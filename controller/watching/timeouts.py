"""The back-off for keys whose own request to lldap has timed out.

Each time-out pauses all work on lldap. If one object's request always times out, for example
because its account has a huge photo, the usual back-off of a few milliseconds would let that object
begin one pause after another.
"""

from controller.process.clock import Clock
from lldap import LldapError, OutcomeUnknown
from workqueue import ItemExponential

FIRST_SECONDS = 15.0
"""The back-off after a key's first time-out. It doubles with each further one.

It outlasts the usual pause, so that other keys can finish before this key may time out again.
"""
LONGEST_SECONDS = 300.0

_Key = tuple[str, str]


class TimeOuts:
    """Counts the time-outs of each key since its last successful reconcile. It is thread-safe."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._delays = ItemExponential[_Key](FIRST_SECONDS, LONGEST_SECONDS)
        # This maps each key to the monotonic time at which its back-off ends.
        self._ends: dict[_Key, float] = {}

    def note(self, key: _Key, error: BaseException | None) -> float:
        """Note how a reconcile has ended. Return the back-off after a time-out, and otherwise 0.

        Only a reconcile without an error resets the count.
        """
        if error is None:
            self._delays.forget(key)
        if not _has_caused_pause(error):
            return 0.0
        seconds = self._delays.when(key)
        self._ends[key] = self._clock.monotonic() + seconds
        return seconds

    def end_back_off(self, key: _Key) -> None:
        """End the back-off of a key that a worker has taken, which replaces the delayed retry."""
        self._ends.pop(key, None)

    def count(self, key: _Key) -> int:
        """Return the number of the key's time-outs since its last successful reconcile."""
        return self._delays.num_requeues(key)

    def backing_off(self) -> set[_Key]:
        """Return the keys whose back-off has not ended yet."""
        now = self._clock.monotonic()
        return {key for key, end in self._ends.copy().items() if end > now}

    def forget(self, key: _Key) -> None:
        """End the key's back-off, and reset its count of time-outs."""
        self.end_back_off(key)
        self._delays.forget(key)


def may_have_caused_outage(error: BaseException) -> bool:
    """Return whether the reconcile's own request was sent, but got no usable response."""
    return isinstance(error, OutcomeUnknown) and not error.is_overload


def _has_caused_pause(error: BaseException | None) -> bool:
    """Return whether the error is a time-out of an own request, or was raised in handling one.

    For example, a reconcile reads an account after a write has timed out, and the pause refuses
    that read.
    """
    while error is not None and not (isinstance(error, LldapError) and error.caused_pause):
        error = error.__context__
    return error is not None
