"""Stops work while lldap is down: one thread asks lldap again, not every object."""

import logging
import random
import threading
from collections.abc import Callable, Collection, Sequence

from controller.api.reasons import Reason
from controller.harness import UNTIL_WOKEN, ReasonedError, fail
from controller.process.clock import Clock

PROBE_SECONDS = (1.0, 5.0)  # between two probes: soon after a restart, yet no storm of logins
CHECK_SECONDS = 5.0  # while open: an lldap that was replaced, or rights that are gone
OUTAGE_SECONDS = 15.0  # A shorter one, such as a restart of lldap, is in no idle object's status.

_LOG = logging.getLogger("controller.dispatch.gate")

WorkKey = tuple[str, str]  # kind, namespace/name
Job = Callable[[], float]
"""Does periodic work if it is due, and returns the seconds until it is due again."""


class Gate:
    """Open or closed, and who waits. It is thread-safe.

    It starts closed: the first good probe opens it. `probe` logs in, checks the operator's own
    rights and reads the mirror anew; `check`, every few seconds while it is open, looks whether it
    is the same lldap and the rights are there; both raise when work cannot go on. `opened` is told
    the keys that waited, outside the lock. `explain` makes the reason of a probe's error; one that
    it does not know is the cause of what it makes.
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
        self.probed = False  # whether the first probe has ended, well or not
        self._looked = clock.monotonic()  # when the last probe or check ended
        self._opened_at = self._closed_at = clock.monotonic()
        self._wake: Callable[[], None] = lambda: None
        self._jobs_while_open: Sequence[Job] = ()
        self._jobs: Sequence[Job] = ()
        self._lock = threading.Lock()  # guards the next two
        self._closed: ReasonedError | None = fail(
            Reason.LLDAP_UNAVAILABLE, "lldap was not reached yet since the operator started"
        )
        self._waiting: set[WorkKey] = set()

    def on_close(self, wake: Callable[[], None]) -> None:
        """`wake` is called when `step` should run at once: most broken connections are one alone.

        Not so soon after it has opened: a connection that comes and goes would make a probe, which
        reads all of lldap, of every error.
        """
        self._wake = wake

    def set_jobs(self, *, while_open: Sequence[Job], always: Sequence[Job]) -> None:
        """Have `step` run these jobs. An error of one in `while_open` closes the gate."""
        self._jobs_while_open, self._jobs = while_open, always

    @property
    def is_open(self) -> bool:
        """Whether lldap can be worked with."""
        return self._closed is None

    @property
    def outage(self) -> str:
        """Why lldap has not been usable for a while, or nothing."""
        closed, has_lasted = (
            self._closed,
            self._clock.monotonic() >= self._closed_at + OUTAGE_SECONDS,
        )
        return closed.message if closed is not None and has_lasted else ""

    def check(self, key: WorkKey) -> None:
        """Return if lldap can be worked with, else raise why not. `key` is queued when it can."""
        with self._lock:
            closed = self._closed
            if closed is None:
                return
            self._waiting.add(key)
        raise ReasonedError(closed.reason, closed.message, after=UNTIL_WOKEN)

    def wait(self, key: WorkKey) -> bool:
        """Have `key` queued when lldap can be worked with again. False if it can now."""
        with self._lock:
            if self._closed is None:
                return False
            self._waiting.add(key)
            return True

    def forget(self, key: WorkKey) -> None:
        """The object is gone."""
        with self._lock:
            self._waiting.discard(key)

    def close(self, error: ReasonedError) -> None:
        """Stop work for lldap until a probe succeeds."""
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
        """Probe if closed, run jobs and check if open; seconds until the next step. One thread."""
        waits = []
        try:
            waits += self._step_while_open() if self.is_open else self._step_while_closed()
        except Exception as error:  # noqa: BLE001 - whatever it is, the gate is closed and says so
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
            self._looked, left = self._clock.monotonic(), CHECK_SECONDS
        return [left, *waits]

    def _step_while_closed(self) -> list[float]:
        self._probe()
        self._looked = self._clock.monotonic()
        self._open()
        return [CHECK_SECONDS]

    def _open(self) -> None:
        with self._lock:
            waiting, self._waiting = self._waiting, set()
            self._closed = None
            self._opened_at = self._clock.monotonic()
        _LOG.info("lldap can be used; objects that waited: %d", len(waiting))
        self._opened(waiting)
