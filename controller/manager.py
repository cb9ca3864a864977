"""Starts and stops everything, in order, and owns every thread."""

import logging
import threading
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from controller.api import KINDS
from controller.kubernetes.cluster import ClusterId
from controller.operator import SECRETS, Operator
from controller.process.clock import Clock
from controller.process.election import Election
from controller.process.httpserver import Check, HTTPServer
from controller.process.loop import Loops
from controller.telemetry.events import EventRecorder
from informers import Reflector, SharedInformer, StatusError, StatusKind

_LOG = logging.getLogger("controller.manager")

STOP_SECONDS = 4.5  # from the signal to the end; 5 are promised, on a busy machine too
GRACE_SECONDS = 3.2  # of these for the work in hand; then its connections are closed
JOIN_SECONDS = 0.5  # kept for the last threads
FLUSH_SECONDS = 1.0  # for the last events
PATIENCE_SECONDS = 5.0  # with a kind that is not served: a new CRD takes two seconds
FIRST_POLL_SECONDS = 0.002  # it doubles from there: most phases are short
POLL_SECONDS = 0.05  # between two looks whether the next phase may begin
IDLE_SECONDS = 0.25  # between two looks whether the process is to end; part of the 5 seconds

_NOT_TO_BE_HAD = {StatusKind.UNKNOWN_RESOURCE, StatusKind.FORBIDDEN}

Checks = Mapping[str, Check]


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


@dataclass(frozen=True, kw_only=True)
class Process:
    """What a manager runs.

    `serve` makes the servers of metrics and probes, given the checks of liveness and readiness,
    and may raise ConfigError; `make_operator` is given the cluster's id. `close_lldap` and
    `close_api` refuse new calls and may be called twice.
    """

    cluster: ClusterId
    make_operator: Callable[[str], Operator]
    elector: Election
    recorder: EventRecorder
    serve: Callable[[Checks, Checks], Sequence[HTTPServer]]
    clock: Clock
    close_lldap: Callable[[], None]
    close_api: Callable[[], None]
    check_rights: Callable[[], float] | None = None


class Manager:
    """Runs one operator in its own threads, from its start to its end.

    Start: metrics and probes, the cluster's id, informers, election; then, as leader, the gate
    with the mirror of lldap and the workers. A standby has warm informers and leaves lldap alone.
    Stop: workers, informers, then the rest. The Lease is given back only when no work is left: a
    call that had to be cut off may still be carried out.

    `run`: one thread, once. The checks: any thread.
    """

    def __init__(self, process: Process, stop: Stop) -> None:
        self._process = process
        self._stop = stop
        self._operator: Operator | None = None
        self._listening: Sequence[HTTPServer] = ()
        self._workers = Loops(process.clock)
        self._watching = Loops(process.clock)  # the API server's objects, and lldap
        self._talking = Loops(process.clock)  # until the end: servers and events
        self._election = Loops(process.clock)
        self._all = (self._workers, self._watching, self._talking, self._election)

    # --- checks ----------------------------------------------------------------------------

    def liveness(self) -> dict[str, Check]:
        """Checks of what a new start mends."""
        return {"threads": self._check_threads, "leader": self._process.elector.check}

    def readiness(self) -> dict[str, Check]:
        """Checks of what the operator needs to see its objects; lldap is not among them."""
        names = [*(kind.plural for kind in KINDS), SECRETS]
        return {
            "cluster": self._process.cluster.check,
            **{name: self._check_listed(name) for name in names},
        }

    def _check_threads(self) -> str | None:
        failed = self._failed
        return f"ended by an error: {', '.join(failed)}" if failed else None

    @property
    def _failed(self) -> list[str]:
        return [name for loops in self._all for name in loops.failed]

    def _check_listed(self, name: str) -> Check:
        def check() -> str | None:
            if self._operator is None:
                return "not listed yet"
            informer = next(i for i in self._operator.all_informers if i.name == name)
            if informer.has_synced():
                return None  # a replica does not become better by being taken out of service
            error = informer.last_error
            return "not listed yet" if error is None else f"cannot be listed: {error}"

        return check

    # --- start -----------------------------------------------------------------------------

    def run(self) -> int:
        """Work until `stop` wants the end; the exit code: 0, or 1 if something went wrong.

        Raises ConfigError if the configuration turns out to be of no use.
        """
        try:
            if self._start():
                self._until(lambda: False, IDLE_SECONDS)
        finally:
            self._shut_down()
        if self._process.cluster.mistake is not None:
            raise self._process.cluster.mistake
        if self._stop.lease_lost is not None:
            _LOG.error("the Lease is lost: %s", self._stop.lease_lost)
            return 1
        return 1 if self._failed else 0

    def _start(self) -> bool:
        """Every phase begins when the one before it is done; False if one is not to end well."""
        process = self._process
        self._serve()
        if not self._until(lambda: process.cluster.decided) or process.cluster.value is None:
            return False
        if process.check_rights is not None:
            self._watching.run("rights", process.check_rights)
        self._operator = operator = process.make_operator(process.cluster.value)
        for informer in operator.all_informers:
            self._start_informer(informer)
        patience = process.clock.monotonic() + PATIENCE_SECONDS
        if not self._until(lambda: self._has_looked(operator, patience)):
            return False
        self._election.run("election", process.elector.step)
        if not self._until(self._may_work):
            return False
        looking = self._watching.run("gate", operator.gate.step)
        operator.gate.on_close(looking.wake)
        if not self._until(lambda: operator.gate.probed):
            return False
        self._start_workers(operator)
        return True

    def _serve(self) -> None:
        process = self._process
        self._listening = process.serve(self.liveness(), self.readiness())
        for server in self._listening:
            self._talking.run(f"http-{server.server_port}", server.step)
        self._talking.run("events", process.recorder.step)
        self._watching.run("cluster-id", process.cluster.step)

    def _start_informer(self, informer: SharedInformer) -> None:
        for reflector in informer.reflectors:
            self._watching.run(
                f"reflector {reflector.name}", reflector.step, on_stop=reflector.stop
            )
        for registration in informer.registrations:
            telling = self._watching.run(
                f"handler {informer.name}", registration.step, on_stop=registration.stop
            )
            registration.on_pending(telling.wake)

    def _has_looked(self, operator: Operator, patience: float) -> bool:
        """Every kind was listed, or cannot be had: then the others go on without it."""
        if operator.has_synced():
            return True
        if self._process.clock.monotonic() < patience:
            return False
        reflectors = [r for informer in operator.all_informers for r in informer.reflectors]
        return all(reflector.has_listed or not_to_be_had(reflector) for reflector in reflectors)

    def _may_work(self) -> bool:
        term = self._process.elector.term
        return term is not None and self._process.clock.monotonic() >= term.may_work_at

    def _start_workers(self, operator: Operator) -> None:
        operator.compare_all()
        for number in range(operator.queues.workers):
            self._workers.run(f"worker-{number}", operator.pool.step, on_stop=operator.queues.stop)
        _LOG.info("working")
        if empty := ", ".join(operator.empty_namespaces()):
            _LOG.warning("WATCH_NAMESPACES: there is no object in %s; check the spelling", empty)

    def _until(self, condition: Callable[[], bool], pause_seconds: float = POLL_SECONDS) -> bool:
        """Wait for a condition; False if the process is to end first, or a thread has died."""
        pause, seconds = threading.Condition(), FIRST_POLL_SECONDS
        while not self._stop.wanted and not self._failed:
            if condition():
                return True
            with pause:
                self._process.clock.wait(pause, seconds)
            seconds = min(2 * seconds, pause_seconds)
        return False

    # --- the end ---------------------------------------------------------------------------

    def _shut_down(self) -> None:
        """End everything in less than STOP_SECONDS."""
        process = self._process
        end = process.clock.monotonic() + STOP_SECONDS
        self._workers.stop()
        idle = self._workers.join(0.0 if self._stop.lease_lost else GRACE_SECONDS)
        self._watching.stop()
        process.close_lldap()
        self._talking.stop()
        self._election.stop()
        if not idle:
            _LOG.warning("calls are still under way and are cut off; the Lease is left to run out")
        elif self._stop.lease_lost is None:
            # In a thread, for no server is waited for.
            farewell = threading.Thread(target=self._say_farewell, name="farewell", daemon=True)
            farewell.start()
            farewell.join(end - JOIN_SECONDS - process.clock.monotonic())
        process.close_api()
        self._join_all()

    def _say_farewell(self) -> None:
        """Give the Lease back and send the last events."""
        if self._election.join(STOP_SECONDS):
            self._process.elector.release()
        if self._talking.join(STOP_SECONDS):
            self._process.recorder.flush(FLUSH_SECONDS)

    def _join_all(self) -> None:
        end = self._process.clock.monotonic() + JOIN_SECONDS
        running = []
        for loops in self._all:
            loops.join(end - self._process.clock.monotonic())
            running += loops.running
        for server in self._listening:
            server.server_close()
        if running:  # daemon threads in calls that cannot be cut off: they end with the process
            _LOG.warning("still in a call at the end: %s", ", ".join(running))


def not_to_be_had(reflector: Reflector) -> bool:
    """No CRD, or no right: that may take for ever; everything else passes."""
    error = reflector.last_error
    return isinstance(error, StatusError) and error.kind in _NOT_TO_BE_HAD
