"""Simulates a cluster's nodes, so that pages of the manual can run on a real API server.

The test API server has no kubelet and no Deployment controller. This module runs the operator as a
subprocess instead, and writes the statuses that kubectl and Helm wait for.
"""

import base64
import json
import shutil
import time
from contextlib import ExitStack, contextmanager

from controller.process.clock import SystemClock
from sandbox.controlplane import free_ports
from sandbox.lldap.server import ADMIN, Lldap
from tests.support.cluster import namespace_controller
from tests.support.docsetups import ONE_ADMIN
from tests.support.docshell import POD_SETTINGS, Shell
from tests.support.docwalk import Walk
from tests.support.envtest import START_SECONDS, wait_until
from tests.support.live import LONG_LEASE, LiveLldap, Replica

HOME = "lldap-operator"
PODS = f"/api/v1/namespaces/{HOME}/pods"
DEPLOYMENT = f"/apis/apps/v1/namespaces/{HOME}/deployments/{HOME}"
LLDAP = "/apis/apps/v1/namespaces/lldap/deployments/lldap"
REPLICA_SETS = f"/apis/apps/v1/namespaces/{HOME}/replicasets"
POD = "lldap-operator-0"
LOOK_SECONDS = 1.0
PASSWORD_FILE, POD_CONFIG = "pod-password", "pod-kubeconfig"


class Nodes:
    """Runs the operator while its Deployment and Secret exist, and serves an lldap for it.

    The lldap admin password comes from the Secret `lldap/lldap`. If that Secret is missing, the
    password comes from the operator's Secret. The admin's name is `admin`, unless lldap's
    Deployment sets LLDAP_LDAP_USER_DN. The operator logs in as that admin.

    If `real_lldap` is given, the operator uses that LldapProcess instead.
    """

    def __init__(self, cluster, folder, stack, real_lldap=None):
        self._cluster = cluster
        self._folder = folder
        self._stack = stack
        self._api = stack.enter_context(cluster.api())
        (self.port,) = free_ports(1)
        self._replica = None
        self._rollout = None
        self._admin = ADMIN
        self.lldap = real_lldap
        self.url = real_lldap.url if real_lldap else f"http://127.0.0.1:{self.port}"

    def look(self):
        """Start or stop the operator to match its Deployment, and mark rollouts as complete."""
        api = self._api
        if (server := api.call("GET", LLDAP)).ok:
            _report_rolled_out(api, server.body, LLDAP)
        answer = api.call("GET", DEPLOYMENT)
        wanted = _has_replicas(answer) and self._secret(api, HOME, HOME)
        rollout = _rollout(answer.body) if wanted else None
        if self._replica is not None and rollout != self._rollout:
            self._replica.stop()
            self._replica = None
            assert api.call("DELETE", f"{PODS}/{POD}").status in {200, 404}
        self._rollout = rollout
        if wanted and self._replica is None:
            self._start(api)
        if wanted:
            _report_rolled_out(api, answer.body)

    def _secret(self, api, namespace, name):
        answer = api.call("GET", f"/api/v1/namespaces/{namespace}/secrets/{name}")
        data = answer.body.get("data", {}) if answer.ok else {}
        return {key: base64.b64decode(value) for key, value in data.items()}

    def _start(self, api):
        own = self._secret(api, HOME, HOME)
        assert len(own["hash-key"]) >= 32
        admin = self._secret(api, "lldap", "lldap").get("admin-password", own["password"])
        if self.lldap is None:
            self.lldap = LiveLldap(Lldap(SystemClock(), admin_password=admin.decode()))
            self._rename_admin(api, admin.decode())
            self._stack.enter_context(self.lldap.door(port=self.port))
        account = self._cluster.account(HOME, HOME)
        config = self._cluster.write_kubeconfig(account)
        shutil.copy(config, self._folder / POD_CONFIG)
        (self._folder / PASSWORD_FILE).write_bytes(own["password"])
        settings = _settings(api) | {"LLDAP_ADMIN_USERNAME": self._admin}
        (self._folder / POD_SETTINGS).write_text(" ".join(map("=".join, settings.items())))
        environ = {"KUBECONFIG": str(config), "LLDAP_URL": self.url, **settings}
        environ |= {"LOG_FORMAT": "json", "LOG_LEVEL": "info"}
        replica = Replica(POD, self._folder / POD, LONG_LEASE | environ)
        # Remove the log that an earlier run of the operator left behind.
        replica.log.unlink(missing_ok=True)
        replica.password_file.write_bytes(own["password"])
        self._cluster.released_lease(HOME, "lldap-operator-default")
        self._stack.callback(replica.kill)
        replica.start()
        replica.wait_ready()
        wait_until(lambda: "working" in replica.text(), "the operator works", START_SECONDS)
        self._replica = replica
        self._show_pod(api)

    def _rename_admin(self, api, password):
        """Give the new lldap's only account the name that lldap's Deployment asks for."""
        if not (server := api.call("GET", LLDAP)).ok:
            return
        (container,) = server.body["spec"]["template"]["spec"]["containers"]
        variables = {each["name"]: each.get("value") for each in container["env"]}
        self._admin = variables.get("LLDAP_LDAP_USER_DN", ADMIN)
        with self.lldap.lldap.database() as store:
            store.delete_user(ADMIN)
            store.create_user(self._admin, "", "Administrator")
            store.add_member(self._admin, 1)
        self.lldap.lldap.set_password(self._admin, password)

    @staticmethod
    def _show_pod(api):
        """Create the operator's Pod object for commands that look for it. No kubelet runs it."""
        deployment = api.call("GET", DEPLOYMENT).body
        template = deployment["spec"]["template"]
        body = {"metadata": {**template["metadata"], "name": POD}, "spec": template["spec"]}
        answer = api.call("POST", PODS, body)
        assert answer.status == 201, answer.body


def own_pod_command(*, is_owned=True):
    """Return the command that makes the Pod belong to the Deployment, or that undoes this."""
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"{HOME}-1", "uid": "1"}
    metadata = {
        "labels": {"pod-template-hash": "1" if is_owned else None},
        "ownerReferences": [owner] if is_owned else None,
    }
    patch = json.dumps({"metadata": metadata})
    return f"kubectl -n {HOME} patch pod {POD} --type=merge -p '{patch}'"


def variables_from_config_maps(api, container):
    """Return the variables that the kubelet would give a container from its `envFrom`."""
    variables = {}
    for source in (each["configMapRef"] for each in container["envFrom"]):
        answer = api.call("GET", f"/api/v1/namespaces/{HOME}/configmaps/{source['name']}")
        assert answer.ok or source.get("optional"), answer.body
        variables |= answer.body.get("data", {})
    return variables


def _settings(api):
    """Return the settings from the ConfigMaps that decide what the operator does.

    Other variables are left out, because the test supplies its own server addresses.
    """
    (container,) = api.call("GET", DEPLOYMENT).body["spec"]["template"]["spec"]["containers"]
    data = variables_from_config_maps(api, container)
    wanted = {*ONE_ADMIN, "LLDAP_ADOPTION", "LLDAP_CLUSTER_ID"}
    wanted |= {"LLDAP_MASS_DELETION_SCOPE", "WATCH_NAMESPACES"}
    if data["LLDAP_URL"].startswith("http://127.0.0.1:"):
        wanted.add("LLDAP_URL")
    return {variable: data[variable] for variable in data.keys() & wanted}


def _rollout(deployment):
    """Return a value that changes when the Deployment is created again or restarted."""
    annotations = deployment["spec"]["template"]["metadata"].get("annotations", {})
    return deployment["metadata"]["uid"], annotations.get("kubectl.kubernetes.io/restartedAt")


def _has_replicas(answer):
    is_there = answer.ok and "deletionTimestamp" not in answer.body["metadata"]
    return is_there and answer.body["spec"]["replicas"] > 0


def _report_rolled_out(api, deployment, path=DEPLOYMENT):
    """Write the status that `kubectl rollout status` and `helm --wait` wait for."""
    generation = deployment["metadata"]["generation"]
    if deployment["status"].get("observedGeneration") == generation:
        return
    if path == DEPLOYMENT:
        _report_replica_set(api, deployment)
    counts = ("replicas", "updatedReplicas", "readyReplicas", "availableReplicas")
    status = dict.fromkeys(counts, deployment["spec"]["replicas"])
    status["observedGeneration"] = generation
    status["conditions"] = [
        {"type": "Available", "status": "True"},
        {"type": "Progressing", "status": "True", "reason": "NewReplicaSetAvailable"},
    ]
    answer = api.call("PUT", f"{path}/status", {**deployment, "status": status})
    assert answer.status in {200, 404, 409}, answer.body


def _report_replica_set(api, deployment):
    """Create a ready ReplicaSet for the Deployment, because `helm --wait` in Helm 3 checks it."""
    spec = {key: deployment["spec"][key] for key in ("replicas", "selector", "template")}
    owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": HOME, "controller": True}
    owner["uid"] = deployment["metadata"]["uid"]
    metadata = {**spec["template"]["metadata"], "name": HOME, "ownerReferences": [owner]}
    api.call("DELETE", f"{REPLICA_SETS}/{HOME}")
    answer = api.call("POST", REPLICA_SETS, {"metadata": metadata, "spec": spec})
    assert answer.ok, answer.body
    status = dict.fromkeys(("replicas", "readyReplicas"), spec["replicas"])
    status["observedGeneration"] = 1
    assert api.call("PUT", f"{REPLICA_SETS}/{HOME}/status", {**answer.body, "status": status}).ok


class ClusterWalk(Walk):
    """Follows pages of the manual on a real API server instead of a test bed."""

    def __init__(self, shell, nodes):
        super().__init__(None, shell)
        self.nodes = nodes
        self._looked = 0.0

    def _settle(self):
        self.nodes.look()
        self._looked = time.monotonic()

    def _meanwhile(self):
        if time.monotonic() >= self._looked + LOOK_SECONDS:
            self._settle()


@contextmanager
def cluster_walk(cluster, folder, real_lldap=None):
    """Yield a ClusterWalk for a cluster in which the operator is not installed yet."""
    with ExitStack() as stack:
        stack.enter_context(namespace_controller(cluster))
        nodes = Nodes(cluster, folder, stack, real_lldap)
        environment = {"KUBECONFIG": str(cluster.write_kubeconfig(cluster.admin))}
        pod = {
            "LLDAP_URL": nodes.url,
            "LLDAP_ADMIN_PASSWORD_FILE": str(folder / PASSWORD_FILE),
            "POD_NAMESPACE": HOME,
            "KUBECONFIG": str(folder / POD_CONFIG),
        }
        yield ClusterWalk(Shell(folder, environment, pod, nodes.url), nodes)
