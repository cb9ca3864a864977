"""Both API servers as a strict cluster has them: the shipped Roles and policies are in force,
with OwnerReferencesPermissionEnforcement and a garbage collector."""

import copy
import functools
import os
import random
from contextlib import contextmanager
from pathlib import Path

import pytest

from controller.api import INSTANCE_LABEL, LLDAP_USER
from hack.tools import gomodules
from sandbox.apiserver.app import ApiServer
from sandbox.apiserver.authorization import ADMIN, Authenticator, Authorizer, Rule, User
from sandbox.apiserver.transport import InProcessTransport
from sandbox.controlplane import ASSETS_VARIABLE, INSTALLABLE, OPERATOR_NAMESPACE, ControlPlane
from sandbox.demo import manifests
from tests.support.bed import Bed
from tests.support.envtest import APPLY, Api, Key, admin_of, collection, manifest, wait_until
from tests.support.realbed import CRDS, RealApiServerBed

OWN_NAMESPACE = "lldap-system"
RBAC = "rbac.authorization.k8s.io"
ACCOUNT = f"system:serviceaccount:{OPERATOR_NAMESPACE}:lldap-operator"
NO_MANAGER = "needs kube-controller-manager (make envtest ONLY=kube-controller-manager)"
SERVERS = ["sandbox", pytest.param("real", marks=[pytest.mark.envtest, pytest.mark.slow])]
PROBE = {"username": "probe", "email": "probe@example.org", "passwordPolicy": "Ignore"}


@functools.cache
def roles():
    """The operator's Roles and ClusterRoles, as if it were installed into the beds' namespace."""
    found = copy.deepcopy(list(manifests.roles()))
    for role in found:
        if role["kind"] == "Role":
            role["metadata"]["namespace"] = OWN_NAMESPACE
        for rule in role["rules"]:
            if OPERATOR_NAMESPACE in rule.get("resourceNames", ()):
                rule["resourceNames"].append(OWN_NAMESPACE)
    return found


@functools.cache
def policies():
    """The admission policies and their bindings, each with its path."""
    return [
        (f"/apis/{each['apiVersion']}/{INSTALLABLE[each['kind']]}", each)
        for folder in (manifests.GENERATED_PASSWORDS, manifests.POLICIES)
        for each in manifests.documents(folder)
        if isinstance(each, dict) and each["kind"].startswith("ValidatingAdmissionPolicy")
    ]


def sandbox_access(granted):
    """The arguments of an ApiServer on which the token "operator" has these roles."""
    rules = [
        Rule(
            verbs=rule["verbs"],
            groups=rule["apiGroups"],
            resources=rule["resources"],
            names=rule.get("resourceNames", ()),
            namespaces=[role["metadata"]["namespace"]] if role["kind"] == "Role" else None,
        )
        for role in granted
        for rule in role["rules"]
    ]
    return {
        "authenticator": Authenticator({"operator": User(ACCOUNT)}, ADMIN),
        "authorizer": Authorizer({ACCOUNT: rules}),
    }


class InstalledBed(Bed):
    """The operator on the sandbox's API server, with no more than the rights that it ships with."""

    has_policies = True

    def new_api(self, seed):
        return ApiServer(self.clock, random.Random(seed), **sandbox_access(roles()))

    def _install(self):
        super()._install()
        for path, document in policies() if self.has_policies else ():
            self.admin.post(path, document)

    def operators_transport(self):
        return InProcessTransport(self.api, token="operator", user="operator")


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
        """Return when the garbage collector and the policies work on our kinds."""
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
        """Let the real controller empty and end the deleted namespaces during the block."""
        self.start_garbage_collector(self._manager, "namespace")
        try:
            yield
        finally:
            self.install_definitions()

    def grant(self, role):
        """Bind a Role or ClusterRole to the operator; return when it counts."""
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


class InstalledRealBed(RealApiServerBed):
    """The operator on an InstalledPlane, with no more than the rights that it ships with."""

    def __init__(self, plane, **rules):
        super().__init__(plane, user=plane.operator, **rules)

    def _install(self):
        super()._install()
        for role in roles():
            self._plane.grant(role)

    def install_definitions(self):
        self._plane.install_definitions()


@pytest.fixture(scope="session")
def installed_plane():
    assets = Path(os.environ[ASSETS_VARIABLE])
    manager = gomodules.find("kube-controller-manager", assets)
    if manager is None:
        pytest.skip(NO_MANAGER)
    with InstalledPlane(assets, manager) as plane:
        yield plane


@pytest.fixture(params=SERVERS)
def installed_bed(request):
    """Run the test under the shipped Roles and admission policies, once on each API server.

    The real API server is used only if KUBEBUILDER_ASSETS is set.
    """
    if request.param == "sandbox":
        yield InstalledBed()
        return
    with InstalledRealBed(request.getfixturevalue("installed_plane")) as bed:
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
