"""Provides a dedicated real API server with an audit log, kubectl and service accounts."""

import contextlib
import os
import subprocess
import threading
from contextlib import contextmanager
from pathlib import Path

import orjson
import pytest

from sandbox.controlplane import ASSETS_VARIABLE, ControlPlane, User
from tests.support.envtest import admin_of
from tests.support.fastyaml import parse_manifests
from tests.support.kustomize import DEPLOY, KUBECTL, NO_KUBECTL
from tests.support.tuning import TUNING

SECONDS = 60.0
AUDIT = """
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted]
rules: [{level: Metadata, userGroups: ["system:serviceaccounts"]}]
"""
# When a namespace is deleted, `finish_namespaces` deletes these collections in this order.
NAMESPACED = (
    "/apis/rbac.authorization.k8s.io/v1/{}/rolebindings",
    "/apis/rbac.authorization.k8s.io/v1/{}/roles",
    "/api/v1/{}/serviceaccounts",
    "/api/v1/{}/secrets",
    "/api/v1/{}/configmaps",
    "/apis/apps/v1/{}/deployments",
    "/apis/coordination.k8s.io/v1/{}/leases",
    "/apis/events.k8s.io/v1/{}/events",
)


class Cluster(ControlPlane):
    """A real control plane that writes an audit log and enforces RBAC and admission policies.

    Its service accounts have real tokens. It has no namespace controller, so a test must call
    `finish_namespaces` or use `namespace_controller` to complete the deletion of a namespace.
    """

    def _apiserver_flags(self, etcd_port, port):
        (self.folder / "audit.yaml").write_text(AUDIT)
        return [
            *super()._apiserver_flags(etcd_port, port),
            f"--audit-policy-file={self.folder / 'audit.yaml'}",
            f"--audit-log-path={self.folder / 'audit.log'}",
            # Allow privileged Pods in validation, so that Pod Security admission rejects them.
            "--allow-privileged=true",
        ]

    def kill_apiserver(self):
        """Kill kube-apiserver. etcd keeps running, so no acknowledged write is lost."""
        server = self._servers["kube-apiserver"]
        server.kill()
        server.wait()

    def start_apiserver(self):
        """Restart kube-apiserver with the same flags and port, and wait until it is ready."""
        flags = [str(flag) for flag in self._servers["kube-apiserver"].args[1:]]
        self._run("kube-apiserver", *flags)
        self._watch()
        self._wait_until_ready()

    def audited(self, user):
        """Return the audit log entries for the completed requests of the named service account."""
        lines = (self.folder / "audit.log").read_bytes().splitlines()
        entries = [orjson.loads(line) for line in lines]
        return [entry for entry in entries if entry["user"].get("username") == user]

    def kubectl(self, *arguments, check=True, text=None):
        """Run kubectl as an administrator."""
        ran = subprocess.run(
            [KUBECTL, f"--kubeconfig={self.write_kubeconfig(self.admin)}", *arguments],
            env={"HOME": str(self.folder), "PATH": os.environ["PATH"], **TUNING},
            input=text,
            capture_output=True,
            text=True,
            timeout=SECONDS,
            check=False,
        )
        assert ran.returncode == 0 or not check, f"{arguments}: {ran.stdout}{ran.stderr}"
        return ran

    def apply(self, *folders):
        """Apply the named Kustomize folders of deploy/ with server-side apply."""
        for folder in folders:
            self.kubectl("apply", "--server-side", "-k", str(DEPLOY / folder))

    def api(self):
        """Return a context manager that yields an `Api` client with administrator permissions."""
        return admin_of(self)

    def make_namespace(self, name):
        """Create a namespace unless it already exists. It is not cleaned up after the test."""
        with self.api() as api:
            metadata = {"metadata": {"name": name}}
            assert api.call("POST", "/api/v1/namespaces", metadata).status in {201, 409}

    def token(self, namespace, account, seconds=3600):
        """Request a new token for a service account, and return the token."""
        path = f"/api/v1/namespaces/{namespace}/serviceaccounts/{account}/token"
        with self.api() as api:
            answer = api.call("POST", path, {"spec": {"expirationSeconds": seconds}})
        return answer.body["status"]["token"]

    def account(self, namespace, name):
        """Return a `User` that authenticates as the service account with a new token."""
        return User(f"system:serviceaccount:{namespace}:{name}", self.token(namespace, name))

    def released_lease(self, namespace, name):
        """Replace the Lease with one that has no holder, so that the next replica leads at once."""
        path = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"
        body = {
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": name},
            "spec": {"holderIdentity": "", "leaseDurationSeconds": 1},
        }
        with self.api() as api:
            api.call("DELETE", f"{path}/{name}")
            assert api.call("POST", path, body).ok

    def finish_namespaces(self, api):
        """Empty and finalize Terminating namespaces, as the namespace controller would.

        A namespace is finalized only when no object of the operator's four kinds remains in it.
        """
        for namespace in api.call("GET", "/api/v1/namespaces").body["items"]:
            if "deletionTimestamp" not in namespace["metadata"]:
                continue
            name = namespace["metadata"]["name"]
            if self._emptied(api, name):
                body = {"metadata": {"name": name}, "spec": {"finalizers": []}}
                api.call("PUT", f"/api/v1/namespaces/{name}/finalize", body)

    def _emptied(self, api, namespace):
        scope = f"namespaces/{namespace}"
        for path in (*OURS, *NAMESPACED):
            with contextlib.suppress(ValueError):
                api.call("DELETE", path.format(scope))
        return not any(items(api, path.format(scope)) for path in OURS)


@contextmanager
def new_cluster():
    """Run a new Cluster during the `with` block. Skip the test if kubectl is missing."""
    if not KUBECTL:
        pytest.skip(NO_KUBECTL)
    with Cluster(Path(os.environ[ASSETS_VARIABLE])) as cluster:
        yield cluster


def items(api, path):
    """Return the items of the collection at `path`, or an empty list if its CRD was deleted.

    Without the CRD, the API server responds with a plain-text 404, which fails to parse as JSON.
    """
    try:
        return list(api.call("GET", path).body.get("items", []))
    except ValueError:
        return []


OURS = tuple(
    f"/apis/lldap-operator.lukidoescode.com/v1alpha1/{{}}/{plural}"
    for plural in ("lldapmemberships", "lldapusers", "lldapgroups", "lldapattributeschemas")
)


@contextmanager
def namespace_controller(cluster):
    """Finalize Terminating namespaces in a background thread during the `with` block."""
    done = threading.Event()

    def work():
        with cluster.api() as api:
            while not done.wait(1.0):
                cluster.finish_namespaces(api)

    thread = threading.Thread(target=work, name="namespace-controller")
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join(SECONDS)


def documents(file):
    """Return the non-empty YAML documents in a file."""
    return parse_manifests(file.read_text())
