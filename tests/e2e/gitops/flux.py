"""Runs Flux's kustomize-controller as a local process, and simulates Flux's source-controller."""

import datetime
import hashlib
import json
import subprocess
import sys

from sandbox.controlplane import free_ports
from tests.e2e.gitops.repository import Repository, wait
from tests.support.cluster import documents
from tests.support.envtest import MERGE
from tests.support.kustomize import DEPLOY

VARIABLE = "KUSTOMIZE_CONTROLLER"
SAMPLES = DEPLOY / "gitops" / "flux"
SOURCES = "source.toolkit.fluxcd.io"
REPOSITORIES = f"/apis/{SOURCES}/v1/namespaces/flux-system/gitrepositories"
KUSTOMIZATIONS = "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/flux-system/kustomizations"
# kustomize-controller also watches these kinds, and does not start without their CRDs.
UNUSED_SOURCES = {"OCIRepository": "ocirepositories", "Bucket": "buckets"}


def start(stack, cluster, folder, program):
    """Run kustomize-controller until `stack` closes."""
    for kind, plural in UNUSED_SOURCES.items():
        cluster.kubectl("create", "-f", "-", text=json.dumps(_definition(kind, plural)))
    cluster.make_namespace("flux-system")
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
    """The sample Flux Kustomization from deploy/gitops, with its own Git repository in `folder`.

    A local HTTP server serves an archive of each commit until `stack` closes.
    """

    prunes_first = False

    def __init__(self, stack, api, folder):
        super().__init__(api, folder)
        (self._source,) = documents(SAMPLES / "gitrepository.yaml")
        (self._manifest,) = documents(SAMPLES / "kustomization-sample.yaml")
        for manifest in (self._source, self._manifest):
            manifest["metadata"]["name"] = self.name
        self._manifest["spec"]["sourceRef"]["name"] = self.name
        self._source_path = f"{REPOSITORIES}/{self.name}"
        self._path = f"{KUSTOMIZATIONS}/{self.name}"
        self._archives = folder.with_name(f"{self.name}-archives")
        self._archives.mkdir()
        (self._port,) = free_ports(1)
        options = ("--bind=127.0.0.1", f"--directory={self._archives}", str(self._port))
        log = folder.with_name(f"source-{self.name}.log")
        _run(stack, [sys.executable, "-m", "http.server", *options], log)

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
        self._apply(self._source_path, self._source)
        self._apply(self._path, self._manifest)
        assert self.api.call("PATCH", f"{self._source_path}/status", body, content_type=MERGE).ok

    def set_path(self, path):
        """Change the Kustomization's path. The change is applied with the next commit."""
        self._manifest["spec"]["path"] = f"./{path}"

    def allow_empty_folder(self):
        """Do nothing, because Flux always prunes all objects of an empty folder."""

    def apply_every_file(self):
        """Do nothing, because Flux always checks every file."""

    def wait_synced(self, **_states_of_argo_cd):
        """Wait until Flux has applied the last commit, and its health checks have passed."""

        def look():
            status = self.api.call("GET", self._path).body.get("status", {})
            return status.get("lastAppliedRevision") == self._revision() or status.get("conditions")

        wait(look)

    def _revision(self):
        return f"main@sha1:{self._git('rev-parse', 'HEAD')}"
