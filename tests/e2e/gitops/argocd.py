"""Runs Argo CD's controller and repo server as processes, and drives Applications through Git."""

import itertools
import json
import os
import secrets
import subprocess

import yaml

from hack.tools.argocd import PROGRAMS
from sandbox.controlplane import free_ports
from tests.e2e.gitops.repository import Repository, wait
from tests.support.cluster import documents
from tests.support.envtest import MERGE
from tests.support.kustomize import DEPLOY

SAMPLES = DEPLOY / "gitops" / "argocd"
APPLICATIONS = "/apis/argoproj.io/v1alpha1/namespaces/argocd/applications"
PROJECT = {
    "apiVersion": "argoproj.io/v1alpha1",
    "kind": "AppProject",
    "metadata": {"name": "default", "namespace": "argocd"},
    "spec": {
        "sourceRepos": ["*"],
        "destinations": [{"server": "*", "namespace": "*"}],
        "clusterResourceWhitelist": [{"group": "*", "kind": "*"}],
    },
}


def start(stack, cluster, folder):
    """Start Argo CD with the health checks from deploy/. It stops when `stack` closes."""
    cluster.make_namespace("argocd")
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {
            "name": "argocd-secret",
            "namespace": "argocd",
            "labels": {"app.kubernetes.io/part-of": "argocd"},
        },
        "stringData": {"server.secretkey": secrets.token_hex(16)},
    }
    settings = [secret, PROJECT, *documents(SAMPLES / "argocd-cm.yaml")]
    cluster.kubectl("apply", "-f", "-", text=yaml.safe_dump_all(settings))

    kubeconfig = json.loads(cluster.write_kubeconfig(cluster.admin).read_text())
    kubeconfig["contexts"][0]["context"]["namespace"] = "argocd"
    (folder / "kubeconfig").write_text(json.dumps(kubeconfig))
    environ = {
        "PATH": f"{PROGRAMS}:{os.environ['PATH']}",
        "HOME": str(folder),
        "TMPDIR": str(folder),
        "KUBECONFIG": str(folder / "kubeconfig"),
        "ARGOCD_FAKE_IN_CLUSTER": "true",
        "ARGOCD_GPG_ENABLED": "false",
        "ARGOCD_ASK_PASS_SOCK": str(folder / "ask-pass"),
    }
    for name in ("TLS_DATA_PATH", "SSH_DATA_PATH", "PLUGINSOCKFILEPATH"):
        (folder / name).mkdir()
        environ[f"ARGOCD_{name}"] = str(folder / name)

    def run(name, program, *flags):
        with (folder / f"{name}.log").open("wb") as log:
            process = subprocess.Popen(
                [PROGRAMS / program, *flags],
                env=environ | {"ARGOCD_BINARY_NAME": name},
                cwd=folder,
                stdout=log,
                stderr=log,
            )
        stack.callback(process.wait)
        stack.callback(process.kill)

    redis_port, repo_port = free_ports(2)
    redis = f"--redis=127.0.0.1:{redis_port}"
    run("redis", "redis-server", "--port", str(redis_port), "--bind", "127.0.0.1", "--save", "")
    run("argocd-repo-server", "argocd", redis, f"--port={repo_port}", "--disable-tls")
    run(
        "argocd-application-controller",
        "argocd",
        redis,
        f"--repo-server=127.0.0.1:{repo_port}",
        "--repo-server-plaintext",
        "--persist-resource-health",
    )


class Application(Repository):
    """A sample Argo CD Application from deploy/gitops, with its own Git repository in `folder`."""

    prunes_first = True

    def __init__(self, api, folder, sample="people"):
        super().__init__(api, folder)
        (self.manifest,) = documents(SAMPLES / f"{sample}.yaml")
        self.manifest["metadata"]["name"] = self.name
        if sample == "people":
            self.manifest["spec"]["destination"]["namespace"] = self.name
        self.manifest["spec"]["source"]["repoURL"] = folder.as_uri()
        self._path = f"{APPLICATIONS}/{self.name}"

    def refresh(self):
        if not self.api.call("GET", self._path).ok:
            self._apply(self._path, self.manifest)
        self._merge({"annotations": {"argocd.argoproj.io/refresh": "normal"}})

    def set_path(self, path):
        self.manifest["spec"]["source"]["path"] = path
        self._apply(self._path, self.manifest)

    def allow_empty_folder(self):
        """Let Argo CD prune all objects, which it refuses by default. Call this before a sync."""
        self.manifest["spec"]["syncPolicy"]["automated"]["allowEmpty"] = True

    def apply_every_file(self):
        """Use the sample of 0.13.0, which people have copied. Call this before a sync."""
        self.manifest["spec"]["syncPolicy"]["syncOptions"].remove("ApplyOutOfSyncOnly=true")

    def delete_with_its_resources(self):
        self._merge({"finalizers": ["resources-finalizer.argocd.argoproj.io"]})
        assert self.api.call("DELETE", self._path).ok
        wait(lambda: self.api.call("GET", self._path).status, 404)

    def status(self):
        return self.api.call("GET", self._path).body.get("status", {})

    def wait_synced(self, health="Healthy", sync="Synced"):
        """Wait until Argo CD reports the given health and sync status for the last commit.

        The last sync operation must also have succeeded. Pass `health=None` to accept any health. A
        Deployment never becomes healthy in this test, because no Pods run.
        """
        head = self._git("rev-parse", "HEAD")
        looks = itertools.count(1)

        def look():
            if next(looks) % 30 == 0:
                # Request a refresh, because Argo CD polls the repository only every few minutes.
                self.refresh()
            status = self.status()
            seen = (
                status.get("sync", {}).get("revision"),
                status.get("sync", {}).get("status"),
                status.get("operationState", {}).get("phase"),
                health and status.get("health", {}).get("status"),
            )
            return seen == (head, sync, "Succeeded", health) or (seen, self._complaints(status))

        wait(look)

    def verdicts(self):
        """Return a dict from each object's name to its health in Argo CD and the reason."""
        return {
            each["name"]: (health["status"], health.get("message", "").partition(":")[0])
            for each in self.status().get("resources", [])
            if (health := each.get("health"))
        }

    def _complaints(self, status):
        unhealthy = [
            (each["name"], each["health"].get("message"))
            for each in status.get("resources", [])
            if each.get("health", {}).get("status", "Healthy") != "Healthy"
        ]
        return status.get("conditions"), status.get("operationState", {}).get("message"), unhealthy

    def _merge(self, metadata):
        assert self.api.call("PATCH", self._path, {"metadata": metadata}, content_type=MERGE).ok
