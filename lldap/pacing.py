"""Decides when a request may be sent, so that the client slows down when lldap does.

lldap serves all its clients in one thread, and does nothing else while it hashes the password of a
login. With a tenth of a core, that takes seconds. It also finishes a request whose client has given
up. Two rules follow from that:

1. A login is sent *alone*: it waits for its turn, and other requests wait while it runs. So no
   later request spends its timeout behind a hash that this client has asked for. A request that a
   rate limit has refused is repeated alone too, so that other threads cannot use up the limit.
2. After a time-out, nothing is sent for a while. Requests fail at once during that *pause*, and so
   do the requests that were waiting for their turn.
"""

import copy
import math
import threading
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from lldap.clock import Clock, Deadline
from lldap.errors import LldapError

LONGEST_PAUSE = 30.0
"""The limit for a pause in seconds. It is short, because lock-outs wait during a pause too."""

# A pause is twice as long as the previous one, if that ended less than this many seconds ago.
_RELAPSE_SECONDS = 60.0


class Pacer:
    """Lets requests run together or alone, and stops them during a pause. It is thread-safe.

    Turns are given in the order of arrival. A request that needs no turn waits only for the turn
    that is current at its arrival, so neither kind of request can starve the other.
    """

    def __init__(self, clock: Clock, *, call_seconds: float) -> None:
        """Create a pacer. A turn waits at most half of `call_seconds` for earlier requests."""
        self._clock = clock
        self._call_seconds = call_seconds
        # The condition guards all fields below.
        self._changed = threading.Condition()
        # The threads that wait for a turn, behind the thread whose turn it is.
        self._line: deque[int] = deque()
        self._ended_turns = 0
        # This has the thread of each request that needs no turn, and the value of `_ended_turns`
        # from which that request may run.
        self._requests: list[tuple[int, int]] = []
        self._cancellation: Exception | None = None
        self._pause_seconds = 0.0
        self._pause_end = -math.inf
        self.pause_cause: LldapError | None = None
        """The error that began the last pause, or None if a request has been sent since."""

    @contextmanager
    def together(self) -> Iterator[None]:
        """Wait until the current turn is over, and then run a request beside other requests.

        The thread whose turn it is does not wait. During a pause, the pause's cause is raised.
        """
        thread = threading.get_ident()
        with self._changed:
            must_wait = bool(self._line) and self._line[0] != thread
            start = self._ended_turns + must_wait
            self._requests.append((thread, start))
        try:
            with self._changed:
                while self._ended_turns < start:
                    self._clock.wait(self._changed, None)
                if self._pause_end > self._clock.monotonic() and self.pause_cause:
                    raise copy.copy(self.pause_cause)
                self.pause_cause = None
            yield
        finally:
            with self._changed:
                self._requests.remove((thread, start))
                if self._line:
                    self._changed.notify_all()

    @contextmanager
    def alone(self) -> Iterator[None]:
        """Wait for a turn, during which only the current thread sends requests. It is reentrant."""
        thread = threading.get_ident()
        with self._changed:
            is_nested = thread in self._line
            if not is_nested:
                self._line.append(thread)
        if is_nested:
            yield
            return
        try:
            self._wait(lambda: self._line[0] == thread)
            # Do not wait for a bulk read, or until a hanging request times out. The pause after
            # that time-out would refuse this login, and the person's sessions would stay open.
            self._wait(lambda: not self._has_running_requests(thread), self._call_seconds / 2)
            yield
        finally:
            with self._changed:
                self._ended_turns += self._line[0] == thread
                self._line.remove(thread)
                self._changed.notify_all()

    def sleep(self, seconds: float) -> None:
        """Wait for `seconds`, unless `cancel` is called."""
        self._wait(lambda: False, seconds)

    def pause(self, cause: LldapError, seconds: float) -> None:
        """Make all requests fail with a copy of `cause`, for `seconds` or LONGEST_PAUSE.

        Pauses that follow each other closely double in length. A pause that has not ended is left
        as it is, because requests that were sent together time out together.
        """
        with self._changed:
            now = self._clock.monotonic()
            if now < self._pause_end:
                return
            if now < self._pause_end + _RELAPSE_SECONDS:
                seconds = max(seconds, 2 * self._pause_seconds)
            self._pause_seconds = min(seconds, LONGEST_PAUSE)
            self._pause_end = now + self._pause_seconds
            # Store a copy of the error, because the copy does not keep the traceback alive.
            self.pause_cause = copy.copy(cause)

    def cancel(self, error: Exception) -> None:
        """From now on, make `alone` and `sleep` raise a copy of `error` instead of waiting."""
        with self._changed:
            self._cancellation = error
            self._changed.notify_all()

    def _has_running_requests(self, own_thread: int) -> bool:
        return any(
            start <= self._ended_turns and thread != own_thread for thread, start in self._requests
        )

    def _wait(self, is_over: Callable[[], bool], seconds: float = math.inf) -> None:
        deadline = Deadline(self._clock, seconds)
        with self._changed:
            while not is_over() and (left := deadline.left()) > 0:
                if self._cancellation is not None:
                    raise copy.copy(self._cancellation)
                self._clock.wait(self._changed, None if left == math.inf else left)
