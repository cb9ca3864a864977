"""Tests that common kubectl commands work on both the sandbox and a real API server."""

import json
import os
import re
import shutil
import subprocess
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import pytest

from controller.api import GROUP
from tests.support.kustomize import KUBECTL, NO_KUBECTL

SECONDS = 30.0

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)]

USER = f"""
apiVersion: {GROUP}/v1alpha1
kind: LldapUser
metadata: {{name: NAME, labels: {{{GROUP}/lldap-instance: default}}}}
spec: {{username: NAME, email: NAME@example.org, displayName: SHOWN, passwordPolicy: Ignore}}
"""
READY = {"type": "Ready", "status": "True", "reason": "Verified", "message": "m"}


@dataclass
class Kubectl:
    """A wrapper that runs kubectl with a separate home directory and kubeconfig."""

    environment: dict[str, str]
    folder: Path

    @contextmanager
    def start(self, *arguments):
        with subprocess.Popen(
            [KUBECTL, *arguments],
            env=self.environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        ) as process:
            try:
                yield process
            finally:
                process.kill()

    def read(self, name, path):
        return self("get", "llu", name, "-o", f"jsonpath={{{path}}}")

    def __call__(self, *arguments, stdin="", fails=False):
        with self.start(*arguments) as process:
            output, errors = process.communicate(stdin, timeout=SECONDS)
        assert (process.returncode != 0) == fails, output + errors
        return errors if fails else output

    def apply(self, name, shown, *more, fails=False):
        text = USER.replace("NAME", name).replace("SHOWN", shown)
        return self("apply", "-f", "-", *more, stdin=text, fails=fails)


@pytest.fixture
def kubectl(crds, namespace, tmp_path):
    """Return a kubectl wrapper whose default namespace is the test's own namespace."""
    config = crds.write_kubeconfig(crds.admin)
    shutil.copy(config, tmp_path / "config")
    path = os.environ["PATH"]
    environment = {"KUBECONFIG": str(tmp_path / "config"), "HOME": str(tmp_path), "PATH": path}
    kubectl = Kubectl(environment, tmp_path)
    kubectl("config", "set-context", "--current", f"--namespace={namespace}")
    return kubectl


def test_kubectl_get_shows_printer_columns_of_lldap_user(kubectl):
    kubectl.apply("ann", "Ann")
    head, row = kubectl("get", "llu").splitlines()
    assert head.split() == ["NAME", "USERNAME", "EMAIL", "READY", "REASON", "AGE", "GROUPSREADY"]
    assert row.split()[:5] == ["ann", "ann", "ann@example.org", "Unknown", "Pending"]
    assert "ann@example.org" in kubectl("get", "lldap", "-A")
    assert "lldapuser." in kubectl("get", "llu,llg", "-o", "name")
    assert json.loads(kubectl("get", "llu", "ann", "-o", "json"))["spec"]["displayName"] == "Ann"
    assert "displayName: Ann" in kubectl("get", "llu", "ann", "-o", "yaml")
    assert "not found" in kubectl("get", "llu", "bob", fails=True)


def test_kubectl_get_with_chunk_size_returns_all_objects(kubectl):
    for name in "abcdefg":
        kubectl.apply(name, name)
    names = kubectl("get", "llu", "--chunk-size=2", "-o", "name").split()
    assert [name[-1] for name in names] == list("abcdefg")


def test_kubectl_get_watch_prints_existing_and_new_objects(kubectl):
    kubectl.apply("ann", "Ann")
    with kubectl.start("get", "llu", "-w", "-o", "name") as process:
        assert process.stdout.readline().endswith("/ann\n")
        kubectl.apply("bob", "Bob")
        assert process.stdout.readline().endswith("/bob\n")


def test_kubectl_apply_updates_object_only_when_manifest_changed(kubectl):
    kubectl.apply("ann", "Ann")
    version = kubectl.read("ann", ".metadata.resourceVersion")
    kubectl.apply("ann", "Ann")
    assert kubectl.read("ann", ".metadata.resourceVersion") == version
    kubectl.apply("ann", "Anna")
    assert kubectl.read("ann", ".spec.displayName") == "Anna"
    assert "username cannot be changed" in kubectl(
        "patch", "llu", "ann", "--type=merge", "-p", '{"spec":{"username":"bob"}}', fails=True
    )


def test_server_side_apply_fails_on_field_conflict_unless_forced(kubectl):
    kubectl.apply("ann", "Ann", "--server-side")
    kubectl("patch", "llu", "ann", "--type=merge", "-p", '{"spec":{"displayName":"P"}}')
    told = kubectl.apply("ann", "Anna", "--server-side", fails=True)
    assert 'conflict with "kubectl-patch"' in told
    assert ".spec.displayName" in told
    kubectl.apply("ann", "Anna", "--server-side", "--force-conflicts")
    assert kubectl.read("ann", ".spec.displayName") == "Anna"


def test_server_side_apply_takes_over_fields_from_client_side_apply_without_conflict(kubectl):
    kubectl.apply("ann", "Ann")
    for shown in ("Anna", "Ann"):
        kubectl.apply("ann", shown, "--server-side")
        assert kubectl.read("ann", ".spec.displayName") == shown


def test_kubectl_create_rejects_unknown_field(kubectl):
    text = USER.replace("NAME", "ann").replace("SHOWN", "A, bogus: 1")
    assert 'unknown field "spec.bogus"' in kubectl("create", "-f", "-", stdin=text, fails=True)


def test_kubectl_can_create_get_patch_and_delete_a_secret(kubectl):
    kubectl("create", "secret", "generic", "s", "--from-literal=password=x")
    row = kubectl("get", "secret").splitlines()[1]
    assert row.split()[:3] == ["s", "Opaque", "1"]
    assert kubectl("get", "secret", "s", "-o", "jsonpath={.data.password}") == "eA=="
    kubectl("patch", "secret", "s", "-p", '{"stringData":{"password":"y"}}')
    assert kubectl("get", "secret", "s", "-o", "jsonpath={.data.password}") == "eQ=="
    kubectl("delete", "secret", "s")


def test_kubectl_can_edit_label_annotate_and_replace_an_object(kubectl):
    kubectl.apply("ann", "Ann")
    editor = kubectl.folder / "editor.sh"
    edit = "s/displayName: Ann/displayName: Edited/"
    editor.write_text(f'#!/bin/sh\nsed -i.old "{edit}" "$1" && rm "$1.old"\n')
    editor.chmod(0o700)
    kubectl.environment["EDITOR"] = str(editor)
    kubectl("edit", "llu", "ann")
    assert kubectl.read("ann", ".spec.displayName") == "Edited"
    kubectl("label", "llu", "ann", "a=b")
    kubectl("annotate", "llu", "ann", "c=d")
    assert len(kubectl("get", "llu", "-l", "a=b").splitlines()) == 2
    text = USER.replace("NAME", "ann").replace("SHOWN", "Replaced")
    kubectl("replace", "-f", "-", stdin=text)
    assert kubectl.read("ann", ".spec.displayName") == "Replaced"


def test_kubectl_delete_waits_until_finalizers_are_removed(kubectl):
    kubectl.apply("ann", "Ann")
    kubectl("patch", "llu", "ann", "--type=merge", "-p", '{"metadata":{"finalizers":["a.b/c"]}}')
    with kubectl.start("delete", "llu", "ann") as deletion:
        assert "ann" in deletion.stdout.readline()
        assert kubectl("get", "llu", "ann", "-o", "jsonpath={.metadata.deletionTimestamp}")
        remove = '[{"op":"remove","path":"/metadata/finalizers/0"}]'
        kubectl("patch", "llu", "ann", "--type=json", "-p", remove)
        deletion.communicate(timeout=SECONDS)
    assert deletion.returncode == 0
    kubectl("wait", "--for=delete", "llu/ann", "--timeout=5s")


def test_kubectl_wait_returns_when_ready_condition_becomes_true(kubectl):
    kubectl.apply("ann", "Ann")
    with kubectl.start("wait", "--for=condition=Ready", "llu/ann", "--timeout=20s") as waiting:
        condition = {**READY, "lastTransitionTime": "2026-01-01T00:00:00Z"}
        patch = json.dumps({"status": {"conditions": [condition]}})
        kubectl("patch", "llu", "ann", "--subresource=status", "--type=merge", "-p", patch)
        _, errors = waiting.communicate(timeout=SECONDS)
    assert waiting.returncode == 0, errors


def test_kubectl_describe_shows_events_of_the_object(kubectl, admin):
    kubectl.apply("ann", "Ann")
    live = json.loads(kubectl("get", "llu", "ann", "-o", "json"))["metadata"]
    event = {
        "metadata": {"name": "ann.1"},
        "eventTime": datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ"),
        "reportingController": GROUP,
        "reportingInstance": "pod",
        "action": "Create",
        "reason": "UserCreated",
        "type": "Normal",
        "note": "it is there now",
        "regarding": {
            "kind": "LldapUser",
            "name": "ann",
            "namespace": live["namespace"],
            "uid": live["uid"],
            "apiVersion": f"{GROUP}/v1alpha1",
        },
    }
    path = f"/apis/events.k8s.io/v1/namespaces/{live['namespace']}/events"
    answer = admin.call("POST", path, event)
    assert answer.status == 201, answer.body
    assert re.search(r"Normal\s+UserCreated.*it is there now", kubectl("describe", "llu", "ann"))
    assert "it is there now" in kubectl("get", "events")
    assert "it is there now" in kubectl("events", "--for", "llu/ann")


def test_kubectl_explain_discovery_and_auth_commands_work(kubectl):
    assert "<[]Object>" in kubectl("explain", "llu.spec.attributes")
    assert "llas" in kubectl("api-resources", "--categories=lldap")
    for name in ("secrets", "namespaces", "events", "leases", "customresourcedefinitions"):
        assert f"{name} " in kubectl("api-resources")
    assert f"{GROUP}/v1alpha1" in kubectl("api-versions")
    assert kubectl("auth", "can-i", "create", "llu") == "yes\n"
    assert "admin" in kubectl("auth", "whoami")
    assert "nosuchthing" in kubectl("get", "nosuchthing", fails=True)


@pytest.mark.sandbox
def test_kubectl_delete_removes_namespace_that_contains_objects(kubectl):
    kubectl("create", "namespace", "short-lived")
    kubectl.apply("ann", "Ann", "--namespace=short-lived")
    kubectl("delete", "namespace", "short-lived")
    assert "short-lived" not in kubectl("get", "namespaces")
    assert "not found" in kubectl.apply("bob", "Bob", "--namespace=short-lived", fails=True)
