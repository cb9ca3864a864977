"""Tests that the example operator from the manual of 0.4.0 still works.

The example does not use `Runtime`. It runs against the simulated and the real API server.
"""

import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from controller.harness import (
    Harness,
    HarnessConfig,
    ObjectClient,
    Resource,
    SystemClock,
    Taxonomy,
    converged,
    ready_of,
)
from tests.support.commandline import api_server
from tests.support.docpages import ROOT
from tests.support.envtest import MERGE, admin_of, wait_until

SCRIPT = Path(__file__).parent / "file-operator" / "file_operator.py"
CRD = SCRIPT.with_name("crd.yaml")
# This script runs the example operator so that importing `lldap` or `controller.api` fails.
WITHOUT_LLDAP = f"""
import runpy, sys
sys.modules["lldap"] = sys.modules["controller.api"] = None
runpy.run_path({str(SCRIPT)!r}, run_name="__main__")
"""


class Files:
    def __init__(self, api, namespace):
        self.api, self.path = api, f"/apis/example.org/v1/namespaces/{namespace}/files"

    def create(self, name, annotations=None, **spec):
        metadata = {"name": name, "annotations": annotations or {}}
        body = {"apiVersion": "example.org/v1", "kind": "File", "metadata": metadata, "spec": spec}
        assert self.api.call("POST", self.path, body).ok

    def call(self, method, name, *body, **options):
        return self.api.call(method, f"{self.path}/{name}", *body, **options)

    def reaches(self, name, phase):
        def status():
            return self.call("GET", name).body.get("status", {})

        wait_until(lambda: status().get("phase") == phase, f"{name} is {phase}", 60)
        return status()

    def delete(self, name):
        assert self.call("DELETE", name).ok
        wait_until(lambda: self.call("GET", name).status == 404, f"{name} is gone")


@pytest.fixture
def files(crds, namespace, tmp_path):
    crds.install(SCRIPT.parent)
    command = [sys.executable, "-c", WITHOUT_LLDAP, tmp_path / "files"]
    environ = {"KUBECONFIG": crds.write_kubeconfig(crds.admin)}
    with admin_of(crds) as api, subprocess.Popen(command, cwd=ROOT, env=environ) as operator:
        try:
            yield Files(api, namespace)
            operator.terminate()
            assert operator.wait(30) == 0
        finally:
            operator.kill()


@pytest.mark.slow
def test_example_operator_creates_updates_and_deletes_files_without_importing_lldap(
    files, namespace, tmp_path
):
    folder = tmp_path / "files" / namespace
    motd = folder / "motd"
    files.create("motd", content="hello")
    assert "observedGeneration" not in files.reaches("motd", "FolderMissing")
    (folder / "taken").mkdir(parents=True)
    assert ready_of(files.reaches("motd", "Written"))["status"] == "True"
    assert motd.read_text() == "hello"
    files.call("PATCH", "motd", {"spec": {"content": "bye"}}, content_type=MERGE)
    wait_until(lambda: motd.read_text() == "bye", "the change arrives")
    motd.unlink()
    wait_until(motd.exists, "drift is repaired")

    files.create("taken", content="x")
    conditions = files.reaches("taken", "IsAFolder")["conditions"]
    assert {c["type"]: c["status"] for c in conditions} == {"Ready": "False", "Degraded": "True"}
    events = f"/apis/events.k8s.io/v1/namespaces/{namespace}/events"
    wait_until(lambda: "IsAFolder" in str(files.api.call("GET", events).body), "an event is sent")
    files.create("draft", {"example.org/dry-run": "true"}, content="x")
    assert f"write {namespace}/draft" in ready_of(files.reaches("draft", "DryRun"))["message"]
    files.create("kept", content="x", deletionPolicy="Retain")
    files.reaches("kept", "Written")

    for name in ("motd", "taken", "draft", "kept"):
        files.delete(name)
    assert {each.name for each in folder.iterdir()} == {"taken", "kept"}


@pytest.mark.parametrize(
    ("lacking", "advice"),
    [
        ("      subresources:\n        status: {}\n", "has no status subresource: add"),
        ("                observedGeneration: {type: integer}\n", ".status.observedGeneration"),
    ],
    ids=["subresource", "observedGeneration"],
)
def test_harness_warns_and_retries_when_crd_lacks_status_subresource_or_field(
    crds, tmp_path, lacking, advice
):
    group = f"{len(lacking)}.example.org"
    text = CRD.read_text().replace(lacking, "", 1).replace("example.org", group)
    (tmp_path / "crd.yaml").write_text(text)
    crds.install(tmp_path)
    api, events = f"{group}/v1", []
    handler = SimpleNamespace(finalizer="", converge=lambda *_: converged("Written", "there"))
    with api_server(str(crds.write_kubeconfig(crds.admin)), 30.0, SystemClock()) as rest:
        body = {"apiVersion": api, "kind": "File", "metadata": {"name": "a"}}
        made = rest.post(f"/apis/{api}/namespaces/default/files", body | {"spec": {"content": ""}})
        config = HarnessConfig(
            kube=ObjectClient(rest, api, {"File": "files"}, field_manager="test"),
            resolve=lambda _: None,
            taxonomy=Taxonomy({}),
            recorder=lambda _, *event: events.append(event),
        )
        assert Harness(config).run(Resource(made), handler).rate_limited
    ((kind, _, note),) = events
    assert kind == "Warning"
    assert advice in note
