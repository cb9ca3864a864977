"""Tests the Prometheus alerts, their runbooks and the Grafana dashboard."""

import re
import subprocess

import pytest
import yaml

from controller.telemetry.metrics import Metrics
from hack.tools.cache import promtool
from tests.support.docpages import DOCS, blocks
from tests.support.envtest import ROOT
from tests.support.helm import render
from tests.support.kustomize import build, one, overlay
from tests.support.promql import DASHBOARD, alerts, panels, rule_file, uses

RUNBOOKS = ROOT / "docs" / "run" / "runbooks"
CASES = ROOT / "tests" / "data" / "promtool" / "alerts.yaml"
PROMTOOL = promtool()
NO_PROMTOOL = "needs promtool (make tools)"
# These labels and this metric come from Prometheus and its client library, not from `Metrics`.
OF_PROMETHEUS = {"namespace", "pod", "job", "instance", "le"}
OF_THE_PROCESS = {"process_resident_memory_bytes"}
BUILD_INFO = "lldap_operator_build_info"
SECONDS = 60.0

EXPRESSIONS = [(rule["alert"], rule["expr"]) for rule in alerts()] + list(panels())


def _families():
    """Return the label names of each series that the operator defines, by series name."""
    found = {}
    for row in Metrics(kinds=()).table:
        suffixes = ("_bucket", "_sum", "_count") if row.type == "histogram" else ("",)
        found.update({row.name + suffix: set(row.labels) for suffix in suffixes})
    return found


@pytest.mark.parametrize(("name", "expression"), EXPRESSIONS)
def test_alert_and_panel_queries_use_only_existing_metrics_and_labels(name, expression):
    families = _families()
    asked = uses(expression)
    assert asked.series
    assert asked.series <= families.keys() | OF_THE_PROCESS
    known = set().union(*(families.get(series, set()) for series in asked.series))
    assert asked.labels <= known | OF_PROMETHEUS


def test_each_alert_has_a_runbook_and_each_runbook_has_an_alert():
    names = {rule["alert"] for rule in alerts()}
    assert names == {page.stem for page in RUNBOOKS.glob("*.md")} - {"README"}
    for rule in alerts():
        assert rule["annotations"]["runbook"] == f"docs/run/runbooks/{rule['alert']}.md"
        assert rule["labels"]["severity"] in {"critical", "warning", "info"}
        page = (RUNBOOKS / f"{rule['alert']}.md").read_text()
        assert page.startswith(f"# {rule['alert']}\n")
        assert f"Severity: {rule['labels']['severity']}." in page
        assert "\n## What to do\n" in page
    listed = re.findall(r"\| \[(\w+)\]", (RUNBOOKS / "README.md").read_text())
    assert set(listed) == names


def runbook_links(manifests):
    groups = one(manifests, "PrometheusRule")["spec"]["groups"]
    annotations = (rule["annotations"] for group in groups for rule in group["rules"])
    return [(each["runbook"], each.get("runbook_url")) for each in annotations]


def both_links(base):
    return [(f"{base}/{rule['annotations']['runbook']}",) * 2 for rule in alerts()]


def test_chart_links_runbook_and_runbook_url_to_runbook_base_url():
    values = {"rules": True, "runbookBaseUrl": "https://git.example.org/main/"}
    assert runbook_links(render(monitoring=values)) == both_links("https://git.example.org/main")


def test_documented_overlay_links_runbook_and_runbook_url_of_every_alert(tmp_path):
    page = DOCS / "run/monitoring.md"
    (text,) = (each.text for each in blocks(page) if each.file == "linked/kustomization.yaml")
    text = text.replace("../deploy", "DEPLOY").replace("../monitoring", "DEPLOY/monitoring")
    base = yaml.safe_load(text)["commonAnnotations"]["repository"]
    assert runbook_links(overlay(tmp_path, text)) == both_links(base)


def test_alerts_have_no_runbook_url_without_a_base_url():
    paths = [(rule["annotations"]["runbook"], None) for rule in alerts()]
    assert runbook_links(build("monitoring")) == paths
    assert runbook_links(render(monitoring={"rules": True})) == paths


def test_monitoring_objects_have_the_kube_prometheus_stack_release_label():
    whole = build("monitoring")
    assert {each["metadata"]["labels"].get("release") for each in whole} == {
        "kube-prometheus-stack"
    }


# --- promtool ------------------------------------------------------------------------------------


def test_each_alert_has_a_firing_and_a_non_firing_promtool_case():
    steady, *faults = yaml.safe_load(CASES.read_text())["tests"]
    assert not [look for look in steady["promql_expr_test"] if look["exp_samples"]]
    fires = set()
    for case in faults:
        before, after = case["promql_expr_test"]
        (alert,) = re.findall(r'alertname="(\w+)"', after["expr"])
        assert before["expr"] == after["expr"]
        assert not before["exp_samples"]
        assert after["exp_samples"]
        fires.add(alert)
    assert fires == {rule["alert"] for rule in alerts()}


def _promtool(*arguments, folder):
    if not PROMTOOL:
        pytest.skip(NO_PROMTOOL)
    ran = subprocess.run(
        [PROMTOOL, *arguments],
        cwd=folder,
        capture_output=True,
        text=True,
        timeout=SECONDS,
        check=False,
    )
    assert ran.returncode == 0, ran.stdout + ran.stderr
    return ran.stdout


def test_alert_rules_pass_promtool_check(tmp_path):
    (tmp_path / "rules.yaml").write_text(rule_file())
    said = _promtool("check", "rules", "--lint-fatal", "rules.yaml", folder=tmp_path)
    assert f"{len(alerts())} rules found" in said


def _run_cases(cases, folder):
    (folder / "rules.yaml").write_text(rule_file())
    (folder / "cases.yaml").write_text(
        yaml.safe_dump({"rule_files": ["rules.yaml"], "tests": cases})
    )
    return _promtool("test", "rules", "cases.yaml", folder=folder)


def _shared_series(pod, values):
    """Return promtool input for the queried metrics that other controllers also export.

    The series have the operator's namespace and Lease name, so only `pod` tells them apart.
    """
    names = set().union(*(uses(expression).series for _, expression in EXPRESSIONS))
    labels = f'namespace="o", pod="{pod}", name="l", controller="LldapUser", code="500", le="+Inf"'
    return [
        {"series": f"{name}{{{labels}}}", "values": values}
        for name in sorted(names)
        if not name.startswith("lldap_operator_")
    ]


@pytest.mark.parametrize("neighbour", ["_x90", "0x90", "0+500x90"], ids=["none", "idle", "failing"])
def test_alerts_fire_as_expected_regardless_of_metrics_of_other_controllers(tmp_path, neighbour):
    cases = yaml.safe_load(CASES.read_text())["tests"]
    for case in cases:
        case["input_series"] += _shared_series("another", neighbour)
    assert "SUCCESS" in _run_cases(cases, tmp_path)


@pytest.mark.parametrize(("pod", "shown"), [("a", True), ("another", False)])
def test_dashboard_panels_show_this_operator_and_exclude_other_controllers(tmp_path, pod, shown):
    build_info = {"series": 'lldap_operator_build_info{namespace="o", pod="a"}', "values": "1x10"}
    queries = [
        {
            "expr": f"group({text})".replace("$namespace", "o").replace("$__rate_interval", "5m"),
            "eval_time": "10m",
            "exp_samples": [{"labels": "{}", "value": 1}] if shown else [],
        }
        for title, text in panels()
        if not any(name.startswith("lldap_") for name in uses(text).series - {BUILD_INFO})
        and title not in {"Operator", "Version"}
    ]
    assert len(queries) > 10
    series = [build_info, *_shared_series(pod, "0+5x10")]
    case = {"interval": "1m", "input_series": series, "promql_expr_test": queries}
    assert "SUCCESS" in _run_cases([case], tmp_path)


def test_dashboard_panels_ignore_standby_replica_and_count_first_counter_increment(tmp_path):
    leader_and_standby = {
        BUILD_INFO: ("1x10", "1x10"),
        "leader_election_master_status": ("1x10", "0x10"),
        "workqueue_depth": ("2x10", "57x10"),
        "lldap_operator_pending_lockouts": ("3x10", "4x10"),
        # This counter first appears with the value 1, and disappears when the leader restarts.
        "lldap_operator_left_in_lldap_total": ("_x5 1 1 stale", "_x10"),
    }
    shown = {
        "Objects in the queue": 2,
        "Pending lock-outs over time": 3,
        "Deleted objects that stayed in lldap": 1,
    }
    series = [
        {"series": f'{name}{{namespace="o", pod="{pod}"}}', "values": values}
        for name, both in leader_and_standby.items()
        for pod, values in zip("ab", both, strict=True)
    ]
    queries = [
        {
            "expr": dict(panels())[title].replace("$namespace", "o"),
            "eval_time": "10m",
            "exp_samples": [{"labels": "{}", "value": value}],
        }
        for title, value in shown.items()
    ]
    case = {"interval": "1m", "input_series": series, "promql_expr_test": queries}
    assert "SUCCESS" in _run_cases([case], tmp_path)


# --- the first row of the dashboard --------------------------------------------------------------

TILES = {panel["title"]: panel for panel in DASHBOARD["panels"] if panel["type"] != "row"}
LEADS, GATE = "leader_election_master_status", "lldap_operator_gate_open"
LOCK_OUTS, HELD = "lldap_operator_pending_lockouts", "lldap_operator_held_deletions"
NOT_READY, AGE = "lldap_operator_objects", "lldap_operator_mirror_age_seconds"
ALONE = {BUILD_INFO: 1, GATE: 1, NOT_READY: 0, LOCK_OUTS: 0, HELD: 0, AGE: 9}
LEADER = {**ALONE, LEADS: 1}
# A standby replica never calls lldap, so its gate_open metric stays 1 (lldap is available).
STANDBY = {**ALONE, LEADS: 0, AGE: "NaN"}
DEAD = dict.fromkeys(LEADER, "stale")


def _scrapes(pod, last, namespace="o"):
    """Yield the series of a replica that is healthy at first and reports `last` in minute 10."""
    for name, value in last.items():
        labels = f'namespace="{namespace}", pod="{pod}"'
        labels += ', kind="LldapUser", ready="False"' if name == NOT_READY else ""
        yield {"series": f"{name}{{{labels}}}", "values": f"{LEADER[name]}x9 {value}"}


def _tile_query(title, samples):
    return {
        "expr": dict(panels())[title].replace("$namespace", "o|p").replace("$__range", "6h"),
        "eval_time": "10m",
        "exp_samples": [{"labels": labels, "value": value} for labels, value in samples.items()],
    }


def _colour(tile, value):
    """Return the colour in which Grafana shows `value` on the tile. None means no data.

    Without data, Grafana uses the mapping for null or the base threshold, so the two must agree.
    """
    field = tile["fieldConfig"]["defaults"]
    base, *steps = field["thresholds"]["steps"]
    if value is None:
        assert field["mappings"][0]["options"]["result"]["color"] == base["color"]
        return base["color"]
    return [step["color"] for step in steps if step["value"] <= value][-1]


def test_dashboard_opens_with_only_five_tiles_that_use_instant_queries():
    titles = ["Operator", "lldap", "Objects not Ready", "Pending lock-outs", "Held deletions"]
    assert list(TILES) == titles
    assert all(row["collapsed"] for row in DASHBOARD["panels"][1 + len(TILES) :])
    targets = [target for tile in TILES.values() for target in tile["targets"]]
    assert all(target["instant"] and not target["range"] for target in targets)


SITUATIONS = {
    "healthy": ([LEADER, STANDBY], [1, 1, 0, 0, 0], "green green green green green"),
    "no election": ([ALONE], [1, 1, 0, 0, 0], "green green green green green"),
    "dead": ([DEAD], [0, *[None] * 4], "red orange orange orange orange"),
    "only a standby": ([DEAD, STANDBY], [0, *[None] * 4], "red orange orange orange orange"),
    "never scraped": ([], [None] * 5, "red orange orange orange orange"),
    "lldap dead": ([{**LEADER, GATE: 0}, STANDBY], [1, 0, 0, 0, 0], "green red green green green"),
    "lldap never read": (
        [{**LEADER, GATE: 0, AGE: "NaN"}],
        [1, 0, 0, 0, None],
        "green red green green orange",
    ),
    "work for the admin": (
        [{**LEADER, NOT_READY: 2, LOCK_OUTS: 1, HELD: 3}, {**STANDBY, NOT_READY: 2, LOCK_OUTS: 4}],
        [1, 1, 2, 1, 3],
        "green green red red red",
    ),
}


@pytest.mark.parametrize(("replicas", "values", "colours"), SITUATIONS.values(), ids=SITUATIONS)
def test_dashboard_tile_is_green_only_if_active_replica_reports_healthy_value(
    tmp_path, replicas, values, colours
):
    assert list(map(_colour, TILES.values(), values)) == colours.split()
    series = [each for pod, last in enumerate(replicas) for each in _scrapes(pod, last)]
    series += _shared_series("another", "1x10")
    queries = []
    for title, value in zip(TILES, values, strict=True):
        labels = '{kind="LldapUser"}' if title == "Objects not Ready" else '{namespace="o"}'
        queries.append(_tile_query(title, {} if value is None else {labels: value}))
    case = {"interval": "1m", "input_series": series, "promql_expr_test": queries}
    assert "SUCCESS" in _run_cases([case], tmp_path)


def test_operator_tile_shows_dead_instance_even_if_another_instance_is_healthy(tmp_path):
    series = [*_scrapes("a", LEADER), *_scrapes("b", DEAD, namespace="p")]
    query = _tile_query("Operator", {'{namespace="o"}': 1, '{namespace="p"}': 0})
    case = {"interval": "1m", "input_series": series, "promql_expr_test": [query]}
    assert "SUCCESS" in _run_cases([case], tmp_path)
