"""Defines the operator's own Prometheus metrics, and gathers all metrics in one registry."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cache
from typing import Final

from prometheus_client import ProcessCollector
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily
from prometheus_client.registry import Collector

from controller.api.reasons import Reason
from controller.telemetry.clientmetrics import (
    ElectionMetrics,
    Families,
    InformerMetrics,
    ReconcileMetrics,
    RestMetrics,
    WorkqueueMetrics,
)
from controller.version import VERSION

OK: Final = "ok"
PROOFS: Final = ("holds", "fails", "error")
EVENT_OUTCOMES: Final = ("created", "updated", "failed", "dropped")
READY: Final = ("True", "False", "Unknown")
CALL_SECONDS: Final = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0)

States = Mapping[tuple[str, str, str], int]
"""The number of objects for each combination of kind, Ready status and Ready reason."""


class ObjectStates(Collector):
    """A Prometheus collector that counts the objects by their Ready condition at each scrape."""

    def __init__(self, families: Families, kinds: Sequence[str]) -> None:
        self.count: Callable[[], States] = dict
        """A callback that returns the number of objects in each state.

        It runs at each scrape, so it must be thread-safe and quick, and must not raise.
        """
        self._kinds = kinds
        self._objects = families.note(
            "lldap_operator_objects",
            "gauge",
            "Objects of this instance by the status of their Ready condition.",
            ("kind", "ready"),
        )
        self._conflicts = families.note(
            "lldap_operator_conflicts",
            "gauge",
            "Objects with the reason `Conflict`: another object, instance or cluster owns what "
            "they name.",
            ("kind",),
        )
        families.registry.register(self)

    def collect(self) -> Iterator[CounterMetricFamily | GaugeMetricFamily]:
        """Yield the current number of objects by Ready status, and the number with a conflict."""
        ready = {(kind, status): 0 for kind in self._kinds for status in READY}
        conflicts = {(kind,): 0 for kind in self._kinds}
        for (kind, status, reason), count in self.count().items():
            # Other clients can write any text into the Ready condition's status. Count unexpected
            # values as Unknown, so that they do not become label values.
            ready[kind, status if status in READY else "Unknown"] += count
            conflicts[(kind,)] += count if reason == Reason.CONFLICT else 0
        for row, counts in ((self._objects, ready), (self._conflicts, conflicts)):
            family = row.family()
            for labels, count in counts.items():
                family.add_metric(labels, count)
            yield family


class LldapMetrics:
    """Counts and times the operator's calls to lldap, and counts its logins. It is thread-safe."""

    def __init__(self, families: Families) -> None:
        calls = families.counter(
            "lldap_operator_lldap_calls_total",
            "Calls to lldap; outcome `ok` or the name of the error.",
            ("operation", "outcome"),
        )
        duration = families.histogram(
            "lldap_operator_lldap_call_duration_seconds",
            "How long a call to lldap takes.",
            CALL_SECONDS,
            ("operation",),
        )
        self._calls_of = cache(calls.labels)
        self._duration_of = cache(duration.labels)
        self._logins = families.counter(
            "lldap_operator_lldap_logins_total",
            "Logins of the operator's account; outcome `ok` or the name of the error.",
            ("outcome",),
            known=(OK, "LoginRefused"),
        )

    def observe_call(self, operation: str, outcome: str, seconds: float) -> None:
        """Record the outcome and the duration of a finished call to lldap."""
        self._calls_of(operation, outcome).inc()
        self._duration_of(operation).observe(seconds)

    def observe_login(self, outcome: str) -> None:
        """Count one attempt of the operator to log in to lldap, by its outcome."""
        self._logins.labels(outcome).inc()


class Metrics:
    """Holds all Prometheus metrics of one operator process. It is thread-safe.

    The work queues, informers and clients report through adapters such as `self.workqueue`. Most of
    the operator's own metrics are plain prometheus-client objects, which callers update directly.
    Most gauges get a callback through `set_function`. The callback runs at each scrape, so it must
    be quick and must not raise.
    """

    def __init__(self, kinds: Sequence[str]) -> None:
        families = Families()
        self.registry = families.registry
        self.table = families.table
        self.objects = ObjectStates(families, kinds)
        self.drift_found = families.counter(
            "lldap_operator_drift_found_total",
            "Drift: changes made in lldap that contradict an object.",
            ("kind",),
            known=kinds,
        )
        self.drift_repaired = families.counter(
            "lldap_operator_drift_repaired_total",
            "Changes made in lldap that the operator undid.",
            ("kind",),
            known=kinds,
        )
        self.deletions_waiting = families.gauge(
            "lldap_operator_deletions_waiting",
            "Deletions in lldap that LLDAP_MAX_DELETIONS_PER_MINUTE holds back.",
        )
        self.recycle_bin_entries = families.gauge(
            "lldap_operator_recycle_bin_entries",
            "Accounts and groups in the recycle bin; `doctor` names them.",
        )
        self.delayed_deletions = families.gauge(
            "lldap_operator_delayed_deletions",
            "Accounts and groups in the recycle bin whose deletion delay still runs, as after a "
            "mass deletion. The runbook LldapOperatorDeletionsDelayed says which of them count.",
        )
        self.held_deletions = families.gauge(
            "lldap_operator_held_deletions",
            "Accounts and groups whose deletion waits for a confirmation. They still give access.",
        )
        self.pending_lockouts = families.gauge(
            "lldap_operator_pending_lockouts",
            "Accounts that are disabled, expired or past their deletion delay, and that the "
            "operator has not locked out yet.",
        )
        self.expiring_accounts = families.gauge(
            "lldap_operator_expiring_accounts",
            "Enabled accounts that expire within seven days; `doctor` names them.",
        )
        self.left_in_lldap = families.counter(
            "lldap_operator_left_in_lldap_total",
            "Deleted objects whose account or group stays in lldap because the operator may "
            "not delete it.",
            ("kind", "reason"),
        )
        outcomes = ", ".join(f"`{outcome}`" for outcome in EVENT_OUTCOMES)
        self.events = families.counter(
            "lldap_operator_events_total",
            f"Kubernetes events, by outcome: {outcomes}.",
            ("outcome",),
            known=EVENT_OUTCOMES,
        )
        self.lldap = LldapMetrics(families)
        self.password_registrations = families.counter(
            "lldap_operator_password_registrations_total",
            "Passwords set; outcome `ok` or the name of the error.",
            ("outcome",),
            known=(OK,),
        )
        self.password_proofs = families.counter(
            "lldap_operator_password_proofs_total",
            "Test logins, by result: `holds` (the password works), `fails` or `error`.",
            ("result",),
            known=PROOFS,
        )
        self.gate_open = families.gauge(
            "lldap_operator_gate_open",
            "1 while the operator can use lldap. 0 while it holds all work back, because lldap "
            "does not answer or refuses its login. A standby replica does not call lldap and "
            "always reports 1, so look at the leader.",
        )
        self.relies_on_earlier_login = families.gauge(
            "lldap_operator_relies_on_earlier_login",
            "1 while the operator cannot log in with the password in its Secret, and goes on with "
            "the token of an earlier login. That token lasts for at most a day.",
        )
        self.mirror_age = families.gauge(
            "lldap_operator_mirror_age_seconds",
            "Age of the operator's cache of lldap: seconds since it last read all of lldap.",
        )
        self.poll_interval = families.gauge(
            "lldap_operator_poll_interval_seconds",
            "The present time between two polls of lldap. It grows with the time that a poll "
            "takes. 0 if polling is switched off.",
        )
        self.dead_marks = families.gauge(
            "lldap_operator_dead_marks",
            "Accounts and groups whose owner no longer exists; `doctor` names them.",
        )
        self.undeclared_privileged = families.gauge(
            "lldap_operator_undeclared_privileged_accounts",
            "Members of built-in groups that have no LldapUser, or that no object has put there, "
            "without the operator's account; `access --undeclared` names them.",
        )
        info = families.gauge(
            "lldap_operator_build_info", "Always 1; the version of the operator.", ("version",)
        )
        info.labels(VERSION).set(1)
        self.reconcile = ReconcileMetrics(families, kinds)
        self.workqueue = WorkqueueMetrics(families)
        self.rest = RestMetrics(families)
        self.informers = InformerMetrics(families)
        self.election = ElectionMetrics(families)
        ProcessCollector(registry=self.registry)
