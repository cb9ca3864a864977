"""Owns the threads of an operator's process, and ends them in order."""

import logging
import threading
from collections.abc import Callable, Sequence

from controller.harness import EventRecorder, run_informer
from controller.process.clock import Clock
from controller.process.election import Election
from controller.process.httpserver import Check, HTTPServer
from controller.process.loop import Loops
from informers import SharedInformer

_LOG = logging.getLogger("controller.manager")

STOP_SECONDS = 4.5  # from the signal to the end; 5 are promised, on a busy machine too
GRACE_SECONDS = 3.2  # of these for the work in hand; then its connections are closed
JOIN_SECONDS = 0.5  # kept for the last threads
FLUSH_SECONDS = 1.0  # for the last events
FIRST_POLL_SECONDS = 0.002  # it doubles from there: most phases are short
POLL_SECONDS = 0.05  # between two looks whether the next phase may begin
IDLE_SECONDS = 0.25  # between two looks whether the process is to end; part of the 5 seconds


class Stop:
    """Asked to end, or has lost its Lease. Any thread; `request` also from a signal handler.

    A signal handler runs between any two steps of the main thread, which may hold any lock: so
    nothing here takes one.
    """

    def __init__(self) -> None:
        self._requested = False
        self.lease_lost: str | None = None
        """Why; None while that has not happened."""

    def request(self) -> None:
        """Finish the work in hand, then end."""
        self._requested = True

    def lose(self, why: str) -> None:
        """Another replica may be at work: end at once."""
        self.lease_lost = why

    @property
    def wanted(self) -> bool:
        """Whether the process is to end."""
        return self._requested or self.lease_lost is not None


def check_listed(informer: SharedInformer) -> str | None:
    """Say why the informer keeps its replica from being ready, if it does."""
    if informer.has_synced():
        return None  # a replica does not become better by being taken out of service
    error = informer.last_error
    return "not listed yet" if error is None else f"cannot be listed: {error}"


class Runner:
    """Runs any operator until it is stopped, loses its Lease, or one of its threads dies.

    It stops the workers, then the informers, then the rest. The Lease is given back only when no
    work is left: a call that had to be cut off may still be carried out.

    Call `run` once. The checks are thread-safe; the other methods are for its `start`.
    """

    def __init__(
        self,
        stop: Stop,
        *,
        elector: Election,
        recorder: EventRecorder,
        clock: Clock,
        close_api: Callable[[], None],
        close_external: Callable[[], None] = lambda: None,
    ) -> None:
        """The two functions end the calls to the API server and to the external system."""
        self._stop = stop
        self._elector = elector
        self._recorder = recorder
        self._clock = clock
        self._close_api = close_api
        self._close_external = close_external
        self._listening: list[HTTPServer] = []
        self.workers = Loops(clock)
        self.watching = Loops(clock)  # the API server's objects, and the external system
        self._talking = Loops(clock)  # until the end: servers and events
        self._election = Loops(clock)
        self._all = (self.workers, self.watching, self._talking, self._election)

    def liveness(self) -> dict[str, Check]:
        """Checks of what a new start mends."""
        return {"threads": self._check_threads, "leader": self._elector.check}

    def _check_threads(self) -> str | None:
        failed = self._failed
        return f"ended by an error: {', '.join(failed)}" if failed else None

    @property
    def _failed(self) -> list[str]:
        return [name for loops in self._all for name in loops.failed]

    def run(self, start: Callable[[], bool]) -> int:
        """Call `start`, which tells whether work has begun, and wait for the end.

        Return the exit code: 1 if the Lease was lost or a thread died, otherwise 0.
        """
        try:
            self._talking.run("events", self._recorder.step)
            if start():
                self.until(lambda: False, IDLE_SECONDS)
        finally:
            self._shut_down()
        if self._stop.lease_lost is not None:
            _LOG.error("the Lease is lost: %s", self._stop.lease_lost)
            return 1
        return 1 if self._failed else 0

    def serve(self, server: HTTPServer) -> None:
        """Answer the server's requests, and close it at the end."""
        self._listening.append(server)
        self._talking.run(f"http-{server.server_port}", server.step)

    def lead(
        self,
        informers: Sequence[SharedInformer],
        has_synced: Callable[[], bool],
        run: Callable[[SharedInformer, Loops], None] = run_informer,
    ) -> bool:
        """Fill the caches, then wait until this replica may write. False if the process is to end.

        A replica whose caches stay empty never takes the Lease from a replica that could work.
        """
        for informer in informers:
            run(informer, self.watching)
        if not self.until(has_synced):
            return False
        self._election.run("election", self._elector.step)
        return self.until(self._may_work)

    def _may_work(self) -> bool:
        term = self._elector.term
        return term is not None and self._clock.monotonic() >= term.may_work_at

    def until(self, condition: Callable[[], bool], pause_seconds: float = POLL_SECONDS) -> bool:
        """Wait for a condition; False if the process is to end first, or a thread has died."""
        pause, seconds = threading.Condition(), FIRST_POLL_SECONDS
        while not self._stop.wanted and not self._failed:
            if condition():
                return True
            with pause:
                self._clock.wait(pause, seconds)
            seconds = min(2 * seconds, pause_seconds)
        return False

    # --- the end ---------------------------------------------------------------------------

    def _shut_down(self) -> None:
        """End everything in less than STOP_SECONDS."""
        end = self._clock.monotonic() + STOP_SECONDS
        self.workers.stop()
        idle = self.workers.join(0.0 if self._stop.lease_lost else GRACE_SECONDS)
        self.watching.stop()
        self._close_external()
        self._talking.stop()
        self._election.stop()
        if not idle:
            _LOG.warning("calls are still under way and are cut off; the Lease is left to run out")
        elif self._stop.lease_lost is None:
            # In a thread, for no server is waited for.
            farewell = threading.Thread(target=self._say_farewell, name="farewell", daemon=True)
            farewell.start()
            farewell.join(end - JOIN_SECONDS - self._clock.monotonic())
        self._close_api()
        self._join_all()

    def _say_farewell(self) -> None:
        """Give the Lease back and send the last events."""
        if self._election.join(STOP_SECONDS):
            self._elector.release()
        if self._talking.join(STOP_SECONDS):
            self._recorder.flush(FLUSH_SECONDS)

    def _join_all(self) -> None:
        end = self._clock.monotonic() + JOIN_SECONDS
        running = []
        for loops in self._all:
            loops.join(end - self._clock.monotonic())
            running += loops.running
        for server in self._listening:
            server.server_close()
        if running:  # daemon threads in calls that cannot be cut off: they end with the process
            _LOG.warning("still in a call at the end: %s", ", ".join(running))
