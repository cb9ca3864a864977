"""Starts the operator's HTTP servers, informers, leader election and workers, in that order.

The threads and the shutdown are managed by `Runner`, which is not specific to lldap.
"""

import logging
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from controller.api import KINDS
from controller.kubernetes.client import is_forbidden
from controller.kubernetes.cluster import ClusterId
from controller.operator import SECRETS, Operator
from controller.process.clock import Clock
from controller.process.election import Election
from controller.process.httpserver import Check, HTTPServer
from controller.runtime.runner import Runner, Stop, check_listed
from controller.telemetry.events import EventRecorder
from controller.watching.reflectors import run_reflectors
from informers import Reflector, StatusError, StatusKind

_LOG = logging.getLogger("controller.manager")

# How long the start waits for a kind whose CRD or RBAC permission is missing, before it continues
# without that kind. The API server needs about two seconds to serve a newly created CRD.
PATIENCE_SECONDS = 5.0

_NOT_TO_BE_HAD = {StatusKind.UNKNOWN_RESOURCE, StatusKind.FORBIDDEN}

Checks = Mapping[str, Check]


@dataclass(frozen=True, kw_only=True)
class Process:
    """The components and callbacks that a `Manager` needs to run the operator.

    `serve` takes the liveness and readiness checks, and returns the HTTP servers for metrics and
    probes. It may raise ConfigError. `make_operator` takes the cluster's id and builds the
    operator. `close_lldap` and `close_api` make the clients of lldap and of the API server refuse
    new requests. Calling either of them twice must be safe.

    `check_permissions` checks the operator's RBAC permissions, and returns the seconds until the
    next check.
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
    """Runs the threads of one operator replica, from start-up to shutdown.

    Every replica serves metrics and probes, reads the cluster's id, starts the informers, and joins
    the leader election. Only the leader then connects to lldap and starts the workers. A standby
    replica keeps its informer caches filled, and sends no requests to lldap. If leader election is
    turned off, the replica acts as the leader.

    Call `run` once, from one thread. The liveness and readiness checks are thread-safe.
    """

    def __init__(self, process: Process, stop: Stop) -> None:
        self._process = process
        self._operator: Operator | None = None
        # These are the names of the informers that have passed their readiness check.
        self._ready: set[str] = set()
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
        """Return the liveness checks, which detect failures that a restart of the pod can fix."""
        return self._runner.liveness()

    def readiness(self) -> dict[str, Check]:
        """Return the readiness checks, which cover the cluster's id and each informer's first list.

        lldap is not checked, so the pod stays ready while lldap is down. A namespace in
        WATCH_NAMESPACES that the operator may not list does not count either. Deleting a namespace
        deletes the operator's RoleBinding there, and that must not stop the operator's rollouts.
        """
        names = [*(kind.plural for kind in KINDS), SECRETS]
        return {
            "cluster": self._process.cluster.check,
            **{name: self._check_listed(name) for name in names},
        }

    def _check_listed(self, name: str) -> Check:
        def check() -> str | None:
            if self._operator is None:
                return "not listed yet"
            informer = next(i for i in self._operator.all_informers if i.name == name)
            is_restricted = self._operator.settings.namespaces is not None
            unlisted = (each for each in informer.reflectors if not each.has_listed)
            if is_restricted and all(is_forbidden(each.last_error) for each in unlisted):
                # Remember the result, because an outage of the API server replaces the last error.
                self._ready.add(name)
            return None if name in self._ready else check_listed(informer)

        return check

    # --- start -----------------------------------------------------------------------------

    def run(self) -> int:
        """Run the operator until a stop is requested, and return the exit code.

        The exit code is 1 if the Lease was lost or a thread died, and otherwise 0. Raises
        ConfigError if the start reveals a configuration error, such as an unreadable cluster id.
        """
        code = self._runner.run(self._start)
        if self._process.cluster.mistake is not None:
            raise self._process.cluster.mistake
        return code

    def _start(self) -> bool:
        """Run the start-up phases in order, and return whether the workers were started.

        The start is abandoned if a stop is requested, a thread dies, or the cluster's id proves to
        be unreadable.
        """
        process = self._process
        runner = self._runner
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
        """Return whether the informers have listed enough for the start to continue.

        Normally every kind must be listed. After the monotonic time `patience`, a kind whose CRD or
        RBAC permission is missing is skipped, so that the other kinds can be reconciled.
        """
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
                f"worker-{number}", operator.pool.step, on_stop=operator.stop_workers
            )
        _LOG.info("working")
        unlisted = operator.cache.unlisted_namespaces()
        for namespace in sorted(unlisted):
            _LOG.error(
                "WATCH_NAMESPACES: the namespace %s cannot be listed, so its objects are ignored, "
                "including their lock-outs; doctor says what to do",
                namespace,
            )
        if empty := ", ".join(e for e in operator.empty_namespaces() if e not in unlisted):
            _LOG.warning("WATCH_NAMESPACES: there is no object in %s; check the spelling", empty)


def lacks_crd_or_permission(reflector: Reflector) -> bool:
    """Return whether the reflector last failed because a CRD or an RBAC permission is missing.

    Unlike a temporary error, such a failure can last until a person fixes the installation.
    """
    error = reflector.last_error
    return isinstance(error, StatusError) and error.kind in _NOT_TO_BE_HAD
