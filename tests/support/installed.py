"""A real API server that is configured like a strict cluster.

It enforces the shipped admission policies and OwnerReferencesPermissionEnforcement, and it has a
garbage collector.
"""

import os
from contextlib import contextmanager
from pathlib import Path

import pytest

from controller.api import INSTANCE_LABEL, LLDAP_USER
from hack.tools import gomodules
from sandbox.controlplane import ASSETS_VARIABLE, ControlPlane
from sandbox.demo import manifests
from tests.support.bed import Bed
from tests.support.envtest import APPLY, Api, Key, admin_of, collection, manifest, wait_until
from tests.support.permissions import policies
from tests.support.realbed import CRDS, RealApiServerBed

RBAC = "rbac.authorization.k8s.io"
NO_MANAGER = "needs kube-controller-manager (make envtest ONLY=kube-controller-manager)"
# Only the cases on the real API server are sampled. samples.py names the folders that CI exempts.
REPEATED = pytest.mark.sampled(every=3, ci=3, per_file=True)
SERVERS = ["sandbox", pytest.param("real", marks=[pytest.mark.envtest, pytest.mark.slow, REPEATED])]
PROBE = {"username": "probe", "email": "probe@example.org", "passwordPolicy": "Ignore"}


class InstalledPlane(ControlPlane):
    """A real API server with the CRDs, the policies and a garbage collector."""

    def __init__(self, assets, manager):
        super().__init__(assets)
        self._manager = manager

    def _apiserver_flags(self, etcd_port, port):
        plugin = "--enable-admission-plugins=OwnerReferencesPermissionEnforcement"
        return [*super()._apiserver_flags(etcd_port, port), plugin]

    def _start(self):
        super()._start()
        with admin_of(self) as admin:
            for path, document in policies():
                assert admin.call("POST", path, document).ok
        self.install_definitions()

    def install_definitions(self):
        """Install the CRDs, and wait until garbage collection and the policies apply to them."""
        self.install(manifests.CRDS)
        self.start_garbage_collector(self._manager)
        key = Key("default", "probe")
        with admin_of(self) as admin:
            wait_until(lambda: admin.create(LLDAP_USER, manifest(LLDAP_USER, key, PROBE)).ok, "it")
            path = f"{collection(LLDAP_USER, key.namespace)}/{key.name}"
            admin.call("DELETE", path, propagationPolicy="Foreground")
            wait_until(lambda: not admin.call("GET", path).ok, "garbage is collected", 90)
            wrong = manifest(LLDAP_USER, key, PROBE, labels={INSTANCE_LABEL: "No_instance"})
            wait_until(lambda: not admin.create(LLDAP_USER, wrong, dryRun="All").ok, "policies")

    @contextmanager
    def namespace_controller(self):
        """Run the real namespace controller during the block, to finish namespace deletions."""
        self.start_garbage_collector(self._manager, "namespace")
        try:
            yield
        finally:
            self.install_definitions()

    def grant(self, role):
        """Bind a Role or ClusterRole to the operator, and wait until the binding takes effect."""
        kind, name = role["kind"], role["metadata"]["name"]
        namespace = role["metadata"].get("namespace", "")
        binding = {
            "kind": f"{kind}Binding",
            "metadata": {"name": name},
            "roleRef": {"apiGroup": RBAC, "kind": kind, "name": name},
            "subjects": [{"apiGroup": RBAC, "kind": "User", "name": self.operator.name}],
        }
        base = f"/apis/{RBAC}/v1" + (f"/namespaces/{namespace}" if namespace else "")
        with admin_of(self) as admin:
            for each in (role, binding):
                path = f"{base}/{each['kind'].lower()}s/{name}"
                body = {"apiVersion": f"{RBAC}/v1", **each}
                assert admin.call("PATCH", path, body, content_type=APPLY, fieldManager="tests").ok
        wait_until(lambda: self._allows(role["rules"][0], namespace), f"{kind} {name} counts")

    def _allows(self, rule, namespace):
        asked = {
            "verb": rule["verbs"][0],
            "group": rule["apiGroups"][0],
            "resource": rule["resources"][0],
            "name": rule.get("resourceNames", [""])[0],
            "namespace": namespace,
        }
        path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
        with self.session(self.operator) as session:
            review = {"spec": {"resourceAttributes": asked}}
            return Api(self.url, session).call("POST", path, review).body["status"]["allowed"]


@pytest.fixture(scope="session")
def installed_plane(shared_servers):
    assets = Path(os.environ[ASSETS_VARIABLE])
    manager = gomodules.find("kube-controller-manager", assets)
    if manager is None:
        pytest.skip(NO_MANAGER)
    return shared_servers.enter_context(InstalledPlane(assets, manager))


@pytest.fixture(params=SERVERS)
def installed_bed(request):
    """Run the test under the shipped Roles and admission policies, once on each API server.

    The real API server is used only if KUBEBUILDER_ASSETS is set.
    """
    if request.param == "sandbox":
        yield Bed(installed=True)
        return
    with RealApiServerBed(request.getfixturevalue("installed_plane"), installed=True) as bed:
        yield bed


@pytest.fixture(params=SERVERS)
def bed_without_policies(request):
    """Run the test with all permissions and no admission policy, once on each API server."""
    if request.param == "sandbox":
        yield Bed()
        return
    plane = request.getfixturevalue("real_plane")
    plane.install(CRDS)
    with RealApiServerBed(plane) as bed:
        yield bed
