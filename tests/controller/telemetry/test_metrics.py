"""Tests for the names, types, labels and values of the Prometheus metrics."""

import re
from dataclasses import replace

import pytest
from prometheus_client import generate_latest
from prometheus_client.openmetrics.exposition import generate_latest as openmetrics
from prometheus_client.openmetrics.parser import text_string_to_metric_families

from controller.harness import Result
from controller.telemetry.metrics import Metrics
from informers import by_namespace
from tests.informers.scripted import Rig, ScriptedListWatch, page
from tests.support.envtest import ROOT
from tests.support.system import needs_linux
from workqueue import QueueStats

KINDS = ("LldapUser", "LldapGroup")

PAGE = ROOT / "docs" / "reference" / "metrics.md"


def documented():
    """Return the type and labels of each metric in docs/reference/metrics.md, by metric name."""
    rows = re.findall(r"^\| `(\w+)`<br>(\w+)(?: by ([^|]+))? \|", PAGE.read_text(), re.MULTILINE)
    return {name: (kind, set(filter(None, labels.split(", ")))) for name, kind, labels in rows}


@pytest.fixture
def metrics():
    return Metrics(kinds=KINDS)


def value(metrics, series, /, **labels):
    return metrics.registry.get_sample_value(series, labels)


EMPTY = QueueStats(depth={}, adds=0, retries=0, unfinished_seconds=0.0, longest_running_seconds=0.0)


def feed(metrics):
    """Record sample observations, so that the metrics without initial series are exported too."""
    observer = metrics.workqueue.register("LldapUser", lambda: replace(EMPTY, depth={0: 1, 10: 2}))
    observer.queue_duration(0.2)
    observer.work_duration(0.3)
    metrics.reconcile.measured("LldapUser", lambda key: Result())("a/b")
    metrics.rest.request(
        method="GET", host="api", code="200", seconds=0.1, request_bytes=0, response_bytes=99
    )
    metrics.informers.listed("LldapUser", 0.5, 3)
    metrics.informers.event("LldapUser", "ADDED")
    metrics.informers.failed("LldapUser", "EXPIRED")
    metrics.informers.handler_failed("LldapUser")
    metrics.election.leading("lldap-operator-default", leader=True)
    metrics.election.slow_path("lldap-operator-default")
    metrics.lldap.observe_call("createUser", "ok", 0.01)
    metrics.left_in_lldap.labels("LldapUser", "ProtectedAccount").inc()


def test_exported_metrics_match_documented_names_types_and_labels(metrics):
    feed(metrics)
    found = {}
    for family in text_string_to_metric_families(openmetrics(metrics.registry).decode()):
        suffix = "_total" if family.type == "counter" else ""
        for sample in family.samples:
            assert not sample.name.endswith("_created")
            found[family.name + suffix] = (family.type, set(sample.labels) - {"le"})
    process = {name for name in found if name.startswith("process_")}

    assert not documented().keys() - found.keys(), (
        "A metric with labels is exported only once it has a series. Give a counter its label "
        "values with `known=`. Only if that is not possible, record a value in `feed()`."
    )
    exported = {name: found[name] for name in found.keys() - process}
    assert exported == documented(), "run `make generate`"


# The process metrics are read from /proc.
@needs_linux
def test_process_resident_memory_metric_is_exported(metrics):
    assert metrics.registry.get_sample_value("process_resident_memory_bytes") > 0


def test_series_are_exported_as_zero_before_first_observation(metrics):
    """Prometheus misses the first increase of a series that did not exist before."""
    metrics.election.leading("x", leader=False)
    metrics.workqueue.register("LldapUser", lambda: EMPTY)
    zeros = {
        sample
        for sample in generate_latest(metrics.registry).decode().splitlines()
        if sample.endswith(" 0.0")
    }

    assert {
        'controller_runtime_reconcile_total{controller="LldapGroup",result="error"} 0.0',
        'controller_runtime_reconcile_errors_total{controller="LldapGroup"} 0.0',
        'controller_runtime_reconcile_panics_total{controller="LldapGroup"} 0.0',
        'lldap_operator_drift_found_total{kind="LldapGroup"} 0.0',
        'lldap_operator_conflicts{kind="LldapGroup"} 0.0',
        'lldap_operator_objects{kind="LldapGroup",ready="Unknown"} 0.0',
        'lldap_operator_events_total{outcome="dropped"} 0.0',
        'lldap_operator_password_proofs_total{result="error"} 0.0',
        'lldap_operator_lldap_logins_total{outcome="LoginRefused"} 0.0',
        'leader_election_master_status{name="x"} 0.0',
        'leader_election_slowpath_total{name="x"} 0.0',
        'workqueue_depth{controller="LldapUser",name="LldapUser",priority="0"} 0.0',
    } <= zeros


def test_workqueue_metrics_read_current_queue_stats_on_each_scrape(metrics):
    now = QueueStats({10: 3}, adds=5, retries=2, unfinished_seconds=1.5, longest_running_seconds=1)
    metrics.workqueue.register("LldapUser", lambda: now)
    labels = {"name": "LldapUser", "controller": "LldapUser"}

    assert value(metrics, "workqueue_depth", **labels, priority="10") == 3
    assert value(metrics, "workqueue_adds_total", **labels) == 5
    assert value(metrics, "workqueue_retries_total", **labels) == 2
    assert value(metrics, "workqueue_unfinished_work_seconds", **labels) == 1.5
    assert value(metrics, "workqueue_longest_running_processor_seconds", **labels) == 1
    now = EMPTY
    assert value(metrics, "workqueue_depth", **labels, priority="10") == 0, "it stays, at 0"


@pytest.mark.parametrize(
    ("result", "label", "errors"),
    [
        (Result(), "success", (0, 0)),
        (Result(requeue_after=5.0), "requeue_after", (0, 0)),
        (Result(rate_limited=True), "requeue", (0, 0)),
        (Result(rate_limited=True, error=OSError()), "error", (1, 0)),
        (Result(requeue_after=600.0, terminal=True, error=OSError()), "error", (1, 1)),
        (Result(terminal=True), "error", (1, 1)),
    ],
)
def test_reconcile_counter_is_labelled_by_reconcile_result(metrics, result, label, errors):
    active = []

    def reconcile(key):
        assert key == "team-a/alice"
        active.append(value(metrics, "controller_runtime_active_workers", controller="LldapUser"))
        return result

    assert metrics.reconcile.measured("LldapUser", reconcile)("team-a/alice") is result

    def count(name, **labels):
        return value(metrics, f"controller_runtime_{name}", controller="LldapUser", **labels)

    assert count("reconcile_total", result=label) == 1
    failed = (count("reconcile_errors_total"), count("terminal_reconcile_errors_total"))
    assert failed == errors
    assert count("reconcile_panics_total") == 0
    assert count("reconcile_time_seconds_count") == 1
    assert active == [1]
    assert count("active_workers") == 0


def test_unexpected_reconcile_exception_counts_as_panic_and_is_reraised(metrics):
    def reconcile(_key):
        raise ZeroDivisionError

    with pytest.raises(ZeroDivisionError):
        metrics.reconcile.measured("LldapGroup", reconcile)("a/b")

    for what in ("panics", "errors"):
        name = f"controller_runtime_reconcile_{what}_total"
        assert value(metrics, name, controller="LldapGroup") == 1
    assert value(metrics, "controller_runtime_active_workers", controller="LldapGroup") == 0


def test_objects_gauge_counts_by_kind_and_ready_status(metrics):
    metrics.objects.count = lambda: {
        ("LldapUser", "True", "Verified"): 7,
        ("LldapUser", "False", "Conflict"): 2,
        ("LldapUser", "False", "Pending"): 1,
        ("LldapGroup", "what somebody wrote", "Conflict"): 1,
    }

    def objects(kind, ready):
        return value(metrics, "lldap_operator_objects", kind=kind, ready=ready)

    assert objects("LldapUser", "True") == 7
    assert objects("LldapUser", "False") == 3
    assert objects("LldapGroup", "Unknown") == 1
    assert value(metrics, "lldap_operator_conflicts", kind="LldapUser") == 2
    assert value(metrics, "lldap_operator_conflicts", kind="LldapGroup") == 1


@pytest.mark.parametrize("namespaces", [None, ["a", "b"]])
def test_handler_failures_start_at_zero_under_the_name_that_handlers_report(metrics, namespaces):
    sources = by_namespace(namespaces, lambda _: ScriptedListWatch([page(7)]))
    rig = Rig(sources, metrics=metrics.informers)
    for reflector in rig.informer.reflectors:
        reflector.step()
    series = "lldap_operator_informer_handler_failures_total"
    assert value(metrics, series, informer=rig.registration.name) == 0
