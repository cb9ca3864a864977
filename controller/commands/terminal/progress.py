"""A progress line that shows how long a command has run, and how many requests it has sent."""

import sys
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout, suppress
from typing import TextIO, cast

from controller.commands.terminal.output import Stream
from controller.commands.terminal.text import counted
from controller.process.clock import Clock

QUIET_SECONDS = 2.0
STEP_SECONDS = 0.25
_ERASE = "\r\x1b[K"


class Progress:
    """Draws a progress line when a command has printed nothing for two seconds. Thread-safe.

    To count requests, pass this object as `metrics` to the REST client and to the lldap session.
    """

    def __init__(self, command: str, terminal: TextIO, clock: Clock) -> None:
        self._command = command
        self._terminal = terminal
        self._clock = clock
        self._began = self._printed = clock.monotonic()
        self._requests: Counter[str] = Counter()
        # Within `shown`, writes to sys.stdout and sys.stderr hold this lock, so that the output and
        # the progress line do not mix.
        self._lock = threading.RLock()
        self._is_drawn = False

    def request(self, **_: object) -> None:
        """Count a request to the API server."""
        self._requests["the cluster"] += 1

    def observe_call(self, operation: str, outcome: str, seconds: float) -> None:  # noqa: ARG002
        """Count a request to lldap."""
        self._requests["lldap"] += 1

    def observe_login(self, outcome: str) -> None:
        """Count a login to lldap."""
        self.observe_call("login", outcome, 0.0)

    def step(self) -> float:
        """Draw the progress line if output has paused. Return the seconds until the next call."""
        with self._lock:
            now = self._clock.monotonic()
            if now - self._printed >= QUIET_SECONDS:
                sent = [
                    f"{counted(n, 'request')} to {to}" for to, n in dict(self._requests).items()
                ]
                message = ", ".join([f"working for {now - self._began:.0f} s", *sent])
                # Turn off line wrapping while drawing. On a narrow terminal the text would
                # otherwise take several rows, and only the last row would be erased.
                self._draw(f"\x1b[?7l{self._command}: {message}\x1b[?7h")
        return STEP_SECONDS

    @contextmanager
    def hidden(self) -> Iterator[None]:
        """Erase the progress line, and keep it hidden during the `with` block."""
        with self._lock:
            if self._is_drawn:
                self._draw("")
            try:
                yield
            finally:
                self._printed = self._clock.monotonic()

    @contextmanager
    def shown(self) -> Iterator[None]:
        """Show the progress line during the `with` block, and erase it before any other output."""
        ended = threading.Event()

        def run() -> None:
            while not ended.wait(self.step()):
                pass

        def guard(use: Callable[[], object]) -> object:
            with self.hidden():
                return use()

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        try:
            with (
                redirect_stdout(cast("TextIO", Stream(sys.stdout, guard))),
                redirect_stderr(cast("TextIO", Stream(sys.stderr, guard))),
            ):
                yield
        finally:
            ended.set()
            thread.join()
            guard(lambda: None)

    def _draw(self, text: str) -> None:
        self._is_drawn = bool(text)
        with suppress(OSError):
            self._terminal.write(f"{_ERASE}{text}")
            self._terminal.flush()
