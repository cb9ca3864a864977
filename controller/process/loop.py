"""Background threads that call a `step()` function repeatedly until they are stopped."""

import logging
import math
import threading
from collections.abc import Callable
from typing import Final

from controller.process.clock import Clock

_logger = logging.getLogger(__name__)

FOREVER: Final = math.inf
"""The delay that a step returns to make its loop sleep until `Loop.wake` is called."""


class Loop:
    """A thread that calls `step()` repeatedly. Each step returns the seconds until the next one.

    `stop()` ends the loop, but does not interrupt a step that is already under way. Use `on_stop`
    to unblock that step, for example by closing a stream or shutting down a queue. If `wake()` is
    called during a step, the next step follows at once. An exception from `step()` ends the thread,
    and is logged and stored in `error`.

    The thread is a daemon, so that a step that hangs cannot keep the process from exiting. The code
    that starts a loop should also join it. All methods are thread-safe.
    """

    def __init__(
        self,
        name: str,
        step: Callable[[], float],
        *,
        clock: Clock,
        on_stop: Callable[[], None] | None = None,
    ) -> None:
        """Create the loop without starting its thread.

        `step` returns the seconds until the next step, or FOREVER to sleep until `wake` is called.
        """
        self.name = name
        self.error: BaseException | None = None
        self._step = step
        self._clock = clock
        self._on_stop = on_stop
        # This condition's lock guards `_woken` and `_stopping`.
        self._condition = threading.Condition()
        self._woken = False
        self._stopping = False
        self._thread = threading.Thread(target=self._run, name=name, daemon=True)

    @property
    def running(self) -> bool:
        """Whether the thread has been started and has not ended."""
        return self._thread.is_alive()

    def start(self) -> None:
        """Start the thread. A loop can be started only once."""
        self._thread.start()

    def wake(self) -> None:
        """Run the next step as soon as possible, without waiting for its delay."""
        with self._condition:
            self._woken = True
            self._condition.notify_all()

    def stop(self) -> None:
        """Prevent further steps, then call `on_stop`.

        This does not wait for the thread to end, and may be called more than once.
        """
        with self._condition:
            self._stopping = True
            self._condition.notify_all()
        if self._on_stop is None:
            return
        try:
            self._on_stop()
        # Log the error instead of raising it, so that the caller still stops its other loops.
        except Exception:
            _logger.exception("stopping %s failed", self.name)

    def join(self, timeout: float) -> bool:
        """Wait up to `timeout` seconds for the thread. Return True if it is no longer running.

        A thread that was never started also counts as not running.
        """
        if self._thread.ident is not None:
            self._thread.join(max(0.0, timeout))
        return not self._thread.is_alive()

    def _run(self) -> None:
        try:
            delay = 0.0
            while self._pause(delay):
                delay = self._step()
        # Catch SystemExit too, which would otherwise end the thread without any log message.
        except BaseException as error:
            self.error = error
            _logger.exception("%s ended by an error", self.name)

    def _pause(self, seconds: float) -> bool:
        """Wait until the next step is due. Return False if the loop has been stopped."""
        due = self._clock.monotonic() + seconds
        with self._condition:
            while not (self._woken or self._stopping):
                left = due - self._clock.monotonic()
                if left <= 0:
                    break
                self._clock.wait(self._condition, None if left == math.inf else left)
            self._woken = False
            return not self._stopping


class Loops:
    """A thread-safe group of loops that are stopped together, in reverse order of their start."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._loops: list[Loop] = []

    def run(
        self,
        name: str,
        step: Callable[[], float],
        *,
        on_stop: Callable[[], None] | None = None,
    ) -> Loop:
        """Start a new `Loop` in this group, and return it."""
        loop = Loop(name, step, clock=self._clock, on_stop=on_stop)
        self._loops.append(loop)
        loop.start()
        return loop

    @property
    def running(self) -> list[str]:
        """The names of the loops whose threads are still running."""
        return [loop.name for loop in self._loops if loop.running]

    @property
    def failed(self) -> list[str]:
        """The names of the loops that ended with an exception."""
        return [loop.name for loop in self._loops if loop.error is not None]

    def stop(self) -> None:
        """Stop all loops without waiting for their threads. This may be called more than once."""
        for loop in reversed(self._loops):
            loop.stop()

    def join(self, seconds: float) -> bool:
        """Wait up to `seconds` in total for all loops to end, and return whether they have."""
        deadline = self._clock.monotonic() + seconds
        for loop in self._loops:
            loop.join(deadline - self._clock.monotonic())
        return not self.running
