"""Starts the lldap operator's parts, in order, on the runner that any operator can use."""

import logging
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from controller.api import KINDS
from controller.kubernetes.cluster import ClusterId
from controller.operator import SECRETS, Operator
from controller.process.clock import Clock
from controller.process.election import Election
from controller.process.httpserver import Check, HTTPServer
from controller.runtime.runner import STOP_SECONDS, Runner, Stop, check_listed
from controller.telemetry.events import EventRecorder
from controller.watching.reflectors import run_reflectors
from informers import Reflector, StatusError, StatusKind

__all__ = ["STOP_SECONDS", "Checks", "Manager", "Process", "Stop", "lacks_crd_or_permission"]

_LOG = logging.getLogger("controller.manager")

PATIENCE_SECONDS = 5.0  # with a kind that is not served: a new CRD takes two seconds

_NOT_TO_BE_HAD = {StatusKind.UNKNOWN_RESOURCE, StatusKind.FORBIDDEN}

Checks = Mapping[str, Check]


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
    check_permissions: Callable[[], float] | None = None


class Manager:
    """Runs one operator in its own threads, from its start to its end.

    Start: metrics and probes, the cluster's id, informers, election; then, as leader, the gate
    with the mirror of lldap and the workers. A standby has warm informers and leaves lldap alone.

    `run`: one thread, once. The checks: any thread.
    """

    def __init__(self, process: Process, stop: Stop) -> None:
        self._process = process
        self._operator: Operator | None = None
        self._runner = Runner(
            stop,
            elector=process.elector,
            recorder=process.recorder,
            clock=process.clock,
            close_api=process.close_api,
            close_external=process.close_lldap,
        )

    # --- checks ----------------------------------------------------------------------------

    def liveness(self) -> dict[str, Check]:
        """Checks of what a new start mends."""
        return self._runner.liveness()

    def readiness(self) -> dict[str, Check]:
        """Checks of what the operator needs to see its objects; lldap is not among them."""
        names = [*(kind.plural for kind in KINDS), SECRETS]
        return {
            "cluster": self._process.cluster.check,
            **{name: self._check_listed(name) for name in names},
        }

    def _check_listed(self, name: str) -> Check:
        def check() -> str | None:
            if self._operator is None:
                return "not listed yet"
            return check_listed(next(i for i in self._operator.all_informers if i.name == name))

        return check

    # --- start -----------------------------------------------------------------------------

    def run(self) -> int:
        """Work until `stop` wants the end; the exit code: 0, or 1 if something went wrong.

        Raises ConfigError if the configuration turns out to be of no use.
        """
        code = self._runner.run(self._start)
        if self._process.cluster.mistake is not None:
            raise self._process.cluster.mistake
        return code

    def _start(self) -> bool:
        """Every phase begins when the one before it is done; False if one is not to end well."""
        process, runner = self._process, self._runner
        for server in process.serve(self.liveness(), self.readiness()):
            runner.serve(server)
        runner.watching.run("cluster-id", process.cluster.step)
        if not runner.until(lambda: process.cluster.decided) or process.cluster.value is None:
            return False
        if process.check_permissions is not None:
            runner.watching.run("rights", process.check_permissions)
        self._operator = operator = process.make_operator(process.cluster.value)
        patience = process.clock.monotonic() + PATIENCE_SECONDS
        has_looked = partial(self._has_listed, operator, patience)
        if not runner.lead(operator.all_informers, has_looked, run_reflectors):
            return False
        looking = runner.watching.run("gate", operator.gate.step)
        operator.gate.on_close(looking.wake)
        if not runner.until(lambda: operator.gate.probed):
            return False
        self._start_workers(operator)
        return True

    def _has_listed(self, operator: Operator, patience: float) -> bool:
        """Every kind was listed, or cannot be had: then the others go on without it."""
        if operator.has_synced():
            return True
        if self._process.clock.monotonic() < patience:
            return False
        reflectors = [r for informer in operator.all_informers for r in informer.reflectors]
        return all(
            reflector.has_listed or lacks_crd_or_permission(reflector) for reflector in reflectors
        )

    def _start_workers(self, operator: Operator) -> None:
        operator.compare_all()
        for number in range(operator.queues.workers):
            self._runner.workers.run(
                f"worker-{number}", operator.pool.step, on_stop=operator.queues.stop
            )
        _LOG.info("working")
        if empty := ", ".join(operator.empty_namespaces()):
            _LOG.warning("WATCH_NAMESPACES: there is no object in %s; check the spelling", empty)


def lacks_crd_or_permission(reflector: Reflector) -> bool:
    """No CRD, or no right: that may take for ever; everything else passes."""
    error = reflector.last_error
    return isinstance(error, StatusError) and error.kind in _NOT_TO_BE_HAD
