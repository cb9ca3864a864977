"""Tests how commands find out that the operator's Pods run with other settings than they read.

tests/deploy/test_restarts.py checks the times of changes on a real API server.
"""

import datetime

import pytest

from controller.commands.plugin.discovery import find_operator, find_own_operator
from controller.commands.plugin.mismatches import RunningOperator
from tests.controller.commands.plugin.installs import CRASHING, HOME, Cluster, pod, secret

EARLIER = "2026-01-01T11:00:00Z"
LATER = "2026-01-01T13:00:00Z"
LATEST = "2026-01-01T14:00:00Z"
NOW = datetime.datetime.fromisoformat("2026-01-01T12:04:00Z")
FILES = {
    "LLDAP_ADMIN_PASSWORD_FILE": "/etc/lldap-operator/password",
    "LLDAP_PASSWORD_HASH_KEY_FILE": "/etc/lldap-operator/hash-key",
}


@pytest.fixture(params=["operator", "setups/one-admin"])
def cluster(request):
    """Return an installation whose Pod `old` started at noon, with the current settings."""
    cluster = Cluster(secret(), pod("old"), folder=request.param)
    cluster.one("Deployment")["status"] = {"replicas": 1, "updatedReplicas": 1}
    cluster.environ = {"POD_NAME": "old", **FILES, **cluster.one("ConfigMap")["data"]}
    edit(cluster, EARLIER)
    return cluster


def edit(cluster, time, **settings):
    config = cluster.one("ConfigMap")
    config["data"] |= settings
    config["metadata"]["managedFields"] = [{"time": time, "fieldsV1": {"f:data": {}}}]


def by_plugin(cluster):
    reader = cluster.reader()
    return described(RunningOperator(find_operator(reader, None, None), reader, now=NOW))


def in_pod(cluster):
    reader = cluster.reader()
    found = find_own_operator(reader, HOME, "old")
    return described(RunningOperator(found, reader, cluster.environ, now=NOW))


def described(running):
    return [(each.is_fault, f"{each.subject}: {each.found}") for each in running.mismatches()]


def test_unchanged_installation_has_no_mismatch(cluster):
    assert by_plugin(cluster) == in_pod(cluster) == []


def test_command_in_pod_names_changed_and_removed_settings_but_not_their_values(cluster):
    edit(cluster, LATER, LLDAP_ADOPTION="Never")
    del cluster.one("ConfigMap")["data"]["LOG_LEVEL"]
    ((is_fault, found),) = in_pod(cluster)
    assert not is_fault
    assert "Pod old started before the last change of LLDAP_ADOPTION, LOG_LEVEL," in found
    assert "Never" not in found


def test_command_in_pod_ignores_change_that_left_the_values_as_they_were(cluster):
    edit(cluster, LATER)
    assert in_pod(cluster) == []


def test_older_pod_is_reported_when_only_one_pod_was_restarted(cluster):
    cluster.objects.append(pod("older", "2026-01-01T10:00:00Z"))
    assert by_plugin(cluster) == in_pod(cluster)
    assert "may run with older settings" in in_pod(cluster)[0][1]


def test_terminating_pod_and_pod_of_other_deployment_are_not_outdated(cluster):
    edit(cluster, LATER, LLDAP_ADOPTION="Never")
    cluster.one("Pod")["metadata"]["deletionTimestamp"] = LATEST
    cluster.objects += [pod("new", LATEST), pod("other", deployment=f"{HOME}-team")]
    assert by_plugin(cluster) == in_pod(cluster) == []


def test_node_clock_that_is_behind_causes_no_mismatch(cluster):
    edit(cluster, LATER)
    cluster.one("Pod")["metadata"]["creationTimestamp"] = LATER
    assert by_plugin(cluster) == []


@pytest.mark.parametrize(("rolled_out", "count"), [(EARLIER, 1), (LATEST, 0)])
def test_plugin_uses_end_of_last_rollout_if_it_may_not_list_pods(cluster, rolled_out, count):
    cluster.forbidden = {"pods"}
    edit(cluster, LATER)
    progress = {"type": "Progressing", "status": "True", "lastUpdateTime": rolled_out}
    cluster.one("Deployment")["status"]["conditions"] = [progress]
    assert len(by_plugin(cluster)) == count


@pytest.mark.parametrize(
    ("name", "value", "is_fault", "words"),
    [
        ("LLDAP_ADOPTON", "Never", True, "Write LLDAP_ADOPTION"),
        ("LLDAP_ADOPTION", "No", True, "no new Pod"),
        ("LLDAP_RECYCLE_BIN_SECOND", "7d", False, "ignores it. Write LLDAP_RECYCLE_BIN_SECONDS"),
        ("LLDAP_ADOPT", "Never", False, "Write LLDAP_ADOPTION"),
        ("lldap_adoption", "Never", False, "Write LLDAP_ADOPTION"),
        ("WATCH_NAMESPACE", "people", False, "Write WATCH_NAMESPACES"),
        ("LLDAP_COLOUR", "red", False, "Leave it out"),
    ],
)
def test_unknown_or_invalid_setting_is_reported(cluster, name, value, is_fault, words):
    edit(cluster, EARLIER, **{name: value})
    for mismatches in (by_plugin(cluster), in_pod(cluster)):
        ((fault, found),) = mismatches
        assert (fault, found.startswith(f"{name}: "), words in found) == (is_fault, True, True)


def test_variables_for_libraries_or_for_other_variables_are_not_unknown(cluster):
    edit(cluster, EARLIER, HTTPS_PROXY="http://proxy", TZ="UTC", SSL_CERT_FILE="/ca")
    cluster.container["env"] += [
        {"name": "LLDAP_HOST", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}},
        {"name": "METRICS_ADDRESS", "value": "$(LLDAP_HOST):8080"},
    ]
    assert in_pod(cluster) == []


def test_command_in_pod_says_that_it_does_not_see_the_operators_flags(cluster):
    cluster.container["args"].append("--lldap-adoption=Never")
    assert by_plugin(cluster) == []
    ((_, found),) = in_pod(cluster)
    assert "gives the operator --lldap-adoption" in found


def waiting(reason, created="2026-01-01T12:00:00Z", **more):
    return pod("new", created, ready=False, state={"waiting": {"reason": reason, **more}})


NO_NODE = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "full."}
NO_QUOTA = {"type": "ReplicaFailure", "status": "True", "message": "exceeded quota"}
TOO_LATE = {"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded"}
UNSCHEDULED = {"status": {"conditions": [NO_NODE]}}
EVICTED = {"status": {**pod("new", **CRASHING)["status"], "phase": "Failed"}}


@pytest.mark.parametrize(
    ("new_pod", "conditions", "is_fault", "words"),
    [
        (pod("new", **CRASHING), [], True, "Pod new has crashed (Error, exit code 2)"),
        (pod("new", ready=False, lastState=CRASHING["lastState"]), [], True, "has crashed"),
        (waiting("ImagePullBackOff", message="no x:1"), [], True, "(ImagePullBackOff: no x:1)"),
        (pod("new") | UNSCHEDULED, [], False, "yet: Pod new has no node (Unschedulable: full)"),
        (pod("new", EARLIER) | UNSCHEDULED, [], True, "stuck: Pod new has no node (Unschedulable"),
        (pod("new") | UNSCHEDULED, [NO_QUOTA], True, "no Pod can be created (exceeded quota)"),
        (pod("new"), [NO_QUOTA], True, "no Pod can be created (exceeded quota)"),
        (pod("new"), [TOO_LATE], True, "stuck: ProgressDeadlineExceeded"),
        (waiting("ContainerCreating"), [TOO_LATE], True, "stuck: Pod new has not started its"),
        (waiting("ContainerCreating", EARLIER), [], True, "stuck: Pod new has not started its"),
        (waiting("ContainerCreating"), [], False, "has not replaced all its Pods yet"),
        (pod("new") | EVICTED, [], False, "has not replaced all its Pods yet"),
    ],
)
def test_unfinished_rollout_is_reported_with_its_cause(
    cluster, new_pod, conditions, is_fault, words
):
    cluster.objects.append(new_pod)
    cluster.one("Deployment")["status"] |= {"replicas": 2, "conditions": conditions}
    for mismatches in (by_plugin(cluster), in_pod(cluster)):
        ((fault, found),) = mismatches
        assert (fault, words in found) == (is_fault, True), found


TLS = {"secretName": "tls"}
WRONG_KEY = {"name": HOME, "items": [{"key": "ca.crt", "path": "ca.crt"}]}


@pytest.mark.parametrize(
    ("volume", "forbidden", "is_fault", "words"),
    [
        ({"secret": TLS}, set(), True, f"mount a volume (Secret {HOME}/tls does not exist)"),
        ({"configMap": {"name": "ca"}}, set(), True, f"(ConfigMap {HOME}/ca does not exist)"),
        ({"projected": {"sources": [{"secret": WRONG_KEY}]}}, set(), True, "has no key ca.crt)"),
        ({"secret": TLS | {"optional": True}}, set(), False, "Pod new has not started its"),
        ({"configMap": {"name": "ca"}}, {"configmaps/ca"}, False, "Pod new has not started its"),
    ],
)
def test_waiting_pod_is_reported_with_the_missing_source_of_its_volume(
    cluster, volume, forbidden, is_fault, words
):
    deployment = cluster.one("Deployment")
    deployment["spec"]["template"]["spec"]["volumes"].append({"name": "more", **volume})
    deployment["status"]["replicas"] = 2
    cluster.objects.append(waiting("ContainerCreating"))
    cluster.forbidden = forbidden
    for mismatches in (by_plugin(cluster), in_pod(cluster)):
        ((fault, found),) = mismatches
        assert (fault, words in found) == (is_fault, True), found


def test_refused_setting_explains_stuck_rollout_without_permission_to_list_pods(cluster):
    cluster.forbidden = {"pods"}
    edit(cluster, LATER, LLDAP_ADOPTON="Never")
    cluster.one("Deployment")["status"]["replicas"] = 2
    _, (is_fault, found) = by_plugin(cluster)
    assert (is_fault, "is stuck: its new Pods refuse their settings" in found) == (True, True)


def test_pod_that_belongs_to_no_operator_is_not_compared(cluster):
    assert find_own_operator(cluster.reader(), HOME, "a-job") is None
    del cluster.one("ConfigMap")["data"]["LLDAP_URL"]
    assert find_own_operator(cluster.reader(), HOME, "old") is None
