"""The gate, which stops work on lldap during an outage.

While lldap is down, reconciles that need lldap wait, and a single thread probes lldap. Otherwise
every object would retry on its own.
"""

import logging
import random
import threading
from collections.abc import Callable, Collection, Sequence

from controller.api.reasons import Reason
from controller.harness import UNTIL_WOKEN, ReasonedError, fail
from controller.process.clock import Clock

# The range of the random pause between two probes while lldap is down. The pause is short enough to
# notice soon that lldap is back, and long enough not to flood lldap with logins. A periodic job
# that is due during the pause ends it early.
PROBE_SECONDS = (1.0, 5.0)
# While lldap is usable, the operator checks at this interval that it still has admin privileges,
# and that lldap has not been replaced by another installation. A recent read of all of lldap takes
# the place of a check.
CHECK_SECONDS = 5.0
# When an outage of lldap has lasted this long, the LldapGroup of lldap_admin is enqueued to report
# it. A shorter outage, such as a restart, does not change that object's status unless the object
# has work to do.
OUTAGE_SECONDS = 15.0

_LOG = logging.getLogger("controller.dispatch.gate")

WorkKey = tuple[str, str]
"""An object's kind and its `namespace/name`."""
Job = Callable[[], float]
"""A function that does periodic work if it is due, and returns the seconds until the next run."""


class Gate:
    """Tracks whether lldap is usable, and which objects wait for it. It is thread-safe.

    The gate is open while lldap is usable. It starts closed, and a successful probe opens it.

    - `probe` runs while the gate is closed. It raises if lldap is not usable.
    - `check` runs every few seconds while the gate is open. It verifies the privileges, and detects
      a replaced lldap. If it raises, the gate closes.
    - `explain` converts an error of `probe`, `check` or a `while_open` job into a reason and a
      message. The gate logs the result when it closes or the message changes, with the traceback of
      any `__cause__`.
    - `opened` receives the keys of the waiting objects when the gate opens, in the order in which
      they began to wait. It is called without the gate's lock.
    """

    def __init__(
        self,
        probe: Callable[[], None],
        check: Callable[[], None],
        *,
        explain: Callable[[Exception], ReasonedError],
        opened: Callable[[Collection[WorkKey]], None],
        clock: Clock,
        random: random.Random,
    ) -> None:
        self._probe = probe
        self._check = check
        self._explain = explain
        self._opened = opened
        self._clock = clock
        self._random = random
        self.probed = False
        """Whether the first probe of lldap has finished, successfully or not."""
        self._looked = clock.monotonic()
        """The time at which the last successful probe or check ended, or the gate was created."""
        self._opened_at = self._closed_at = clock.monotonic()
        self._wake: Callable[[], None] = lambda: None
        self._jobs_while_open: Sequence[Job] = ()
        self._jobs: Sequence[Job] = ()
        # This lock guards `_closed` and `_waiting`.
        self._lock = threading.Lock()
        self._closed: ReasonedError | None = fail(
            Reason.LLDAP_UNAVAILABLE, "lldap was not reached yet since the operator started"
        )
        self._waiting: dict[WorkKey, None] = {}

    def on_close(self, wake: Callable[[], None]) -> None:
        """Register `wake`, a callback that makes `step` run immediately when the gate closes.

        Most connection errors are isolated, so an immediate probe usually opens the gate again.

        `wake` is not called if the gate opened less than CHECK_SECONDS ago. Otherwise each error of
        an unstable connection would cause a probe, and most probes read all of lldap.
        """
        self._wake = wake

    def set_jobs(self, *, while_open: Sequence[Job], always: Sequence[Job]) -> None:
        """Set the periodic jobs that `step` runs.

        The jobs in `while_open` run only while lldap is usable. If such a job raises, the gate
        closes. The jobs in `always` also run during an outage.
        """
        self._jobs_while_open = while_open
        self._jobs = always

    @property
    def is_open(self) -> bool:
        """Whether lldap is considered usable, so that reconciles may send requests to it."""
        return self._closed is None

    @property
    def outage(self) -> str:
        """The error message if lldap has been unusable for at least OUTAGE_SECONDS, or else ""."""
        closed = self._closed
        has_lasted = self._clock.monotonic() >= self._closed_at + OUTAGE_SECONDS
        return closed.message if closed is not None and has_lasted else ""

    def check(self, key: WorkKey) -> None:
        """Raise a ReasonedError with the cause of the outage if lldap is not usable.

        In that case `key` is remembered, and is enqueued when lldap is usable again.
        """
        with self._lock:
            closed = self._closed
            if closed is None:
                return
            self._waiting[key] = None
        raise ReasonedError(closed.reason, closed.message, after=UNTIL_WOKEN)

    def wait(self, key: WorkKey) -> bool:
        """Register `key` to be enqueued when lldap is usable again, and return True.

        If lldap is usable now, register nothing and return False.
        """
        with self._lock:
            if self._closed is None:
                return False
            self._waiting[key] = None
            return True

    def forget(self, key: WorkKey) -> None:
        """Remove the key of a deleted object from the keys that wait for lldap."""
        with self._lock:
            self._waiting.pop(key, None)

    def close(self, error: ReasonedError) -> None:
        """Mark lldap as unusable because of `error`, until a probe succeeds."""
        with self._lock:
            if self._closed is None:
                self._closed_at = self._clock.monotonic()
            before, self._closed = self._closed, error
        if before is None and self._clock.monotonic() >= self._opened_at + CHECK_SECONDS:
            self._wake()
        if before is None or before.message != error.message:
            _LOG.warning(
                "lldap cannot be used: %s: %s",
                error.reason,
                error.message,
                exc_info=error.__cause__,
            )

    def step(self) -> float:
        """Run the probe, check or jobs that are due, and return the seconds until the next call.

        A closed gate probes lldap. An open gate runs its periodic check instead. Call this method
        from one thread only.
        """
        waits = []
        try:
            waits += self._step_while_open() if self.is_open else self._step_while_closed()
        except Exception as error:  # noqa: BLE001 - any error closes the gate and is logged
            self.close(self._explain(error))
        self.probed = True
        if not self.is_open:
            waits = [self._random.uniform(*PROBE_SECONDS)]
        return min([*waits, *(job() for job in self._jobs)])

    def _step_while_open(self) -> list[float]:
        waits = [job() for job in self._jobs_while_open]
        left = self._looked + CHECK_SECONDS - self._clock.monotonic()
        if left <= 0:
            self._check()
            self._looked = self._clock.monotonic()
            left = CHECK_SECONDS
        return [left, *waits]

    def _step_while_closed(self) -> list[float]:
        self._probe()
        self._looked = self._clock.monotonic()
        self._open()
        return [CHECK_SECONDS]

    def _open(self) -> None:
        with self._lock:
            waiting, self._waiting = self._waiting, {}
            self._closed = None
            self._opened_at = self._clock.monotonic()
        _LOG.info("lldap can be used; objects that waited: %d", len(waiting))
        self._opened(waiting.keys())
