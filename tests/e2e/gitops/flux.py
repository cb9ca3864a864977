"""Runs Flux's kustomize-controller as a local process, and simulates Flux's source-controller."""

import datetime
import hashlib
import json
import subprocess
import sys

from sandbox.controlplane import free_ports
from tests.e2e.gitops.repository import Repository, wait
from tests.support.envtest import MERGE
from tests.support.kustomize import DEPLOY

VARIABLE = "KUSTOMIZE_CONTROLLER"
SAMPLES = DEPLOY / "gitops" / "flux"
SOURCES = "source.toolkit.fluxcd.io"
REPOSITORY = f"/apis/{SOURCES}/v1/namespaces/flux-system/gitrepositories/people"
KUSTOMIZATION = "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/flux-system/kustomizations/people"
# kustomize-controller also watches these kinds, and does not start without their CRDs.
UNUSED_SOURCES = {"OCIRepository": "ocirepositories", "Bucket": "buckets"}


def start(stack, cluster, folder, program):
    """Apply the Flux samples from deploy/, and run kustomize-controller until `stack` closes."""
    for kind, plural in UNUSED_SOURCES.items():
        cluster.kubectl("create", "-f", "-", text=json.dumps(_definition(kind, plural)))
    cluster.make_namespace("flux-system")
    for sample in ("gitrepository.yaml", "kustomization-sample.yaml"):
        cluster.kubectl("apply", "-f", SAMPLES / sample)
    environ = {"KUBECONFIG": str(cluster.write_kubeconfig(cluster.admin)), "TMPDIR": str(folder)}
    command = [program, "--metrics-addr=0", "--health-addr=0"]
    _run(stack, command, folder / "kustomize-controller.log", environ)


def _definition(kind, plural):
    schema = {"openAPIV3Schema": {"type": "object"}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{SOURCES}"},
        "spec": {
            "group": SOURCES,
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        },
    }


def _run(stack, command, log, environ=None):
    with log.open("wb") as file:
        process = subprocess.Popen(command, env=environ, stdout=file, stderr=file)
    stack.callback(process.wait)
    stack.callback(process.kill)


class Kustomization(Repository):
    """The Git repository that the sample Flux Kustomization syncs.

    A local HTTP server serves an archive of each commit until `stack` closes.
    """

    def __init__(self, stack, api, folder):
        super().__init__(api, folder)
        self._archives = folder.with_name("archives")
        self._archives.mkdir()
        (self._port,) = free_ports(1)
        options = ("--bind=127.0.0.1", f"--directory={self._archives}", str(self._port))
        _run(stack, [sys.executable, "-m", "http.server", *options], folder.with_name("source.log"))

    def refresh(self):
        """Archive the last commit, and publish it as the GitRepository's `status.artifact`."""
        archive = self._archives / f"{self._git('rev-parse', 'HEAD')}.tar.gz"
        self._git("archive", f"--output={archive}", "HEAD")
        artifact = {
            "path": archive.name,
            "url": f"http://127.0.0.1:{self._port}/{archive.name}",
            "revision": self._revision(),
            "digest": f"sha256:{hashlib.sha256(archive.read_bytes()).hexdigest()}",
            "lastUpdateTime": datetime.datetime.now(datetime.UTC).isoformat(),
        }
        body = {"status": {"artifact": artifact}}
        assert self.api.call("PATCH", f"{REPOSITORY}/status", body, content_type=MERGE).ok

    def wait_synced(self, **_states_of_argo_cd):
        """Wait until Flux has applied the last commit, and its health checks have passed."""

        def look():
            status = self.api.call("GET", KUSTOMIZATION).body.get("status", {})
            return status.get("lastAppliedRevision") == self._revision() or status.get("conditions")

        wait(look)

    def _revision(self):
        return f"main@sha1:{self._git('rev-parse', 'HEAD')}"
