"""Tests on a real API server that a forgotten restart is noticed, and an unchanged apply is not.

The API server records the time of a change in whole seconds, so these tests wait a second between
the start of a Pod and the next change. No kubelet runs, so the tests write the Pods themselves.
"""

import json
import time
from contextlib import closing

import pytest

from controller.commands.doctor.findings import DoctorFindings
from controller.commands.doctor.pods import check_pods
from controller.commands.servers import Servers
from controller.process.clock import SystemClock
from tests.controller.commands.plugin.installs import HOME, pod, secret
from tests.docs.readme import SETTINGS
from tests.support.cluster import new_cluster
from tests.support.docnodes import variables_from_config_maps
from tests.support.envtest import MERGE, wait_until
from tests.support.fastyaml import parse_manifests
from tests.support.helm import CHART, HelmError, helm
from tests.support.kustomize import DEPLOY

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

PODS = f"/api/v1/namespaces/{HOME}/pods"
FINE = "ok      settings: no change of Deployment lldap-operator/lldap-operator waits"
OUTDATED = "ACTION  settings: ConfigMap lldap-operator/lldap-operator-config"


class Installation:
    def __init__(self, cluster, api):
        self.cluster = cluster
        self._api = api
        self._environ = {}

    def restart(self):
        """Replace the operator's Pod with one that has the ConfigMap's present values."""
        path = f"/apis/apps/v1/namespaces/{HOME}/deployments/{HOME}"
        spec = self._api.call("GET", path).body["spec"]["template"]["spec"]
        (container,) = spec["containers"]
        data = variables_from_config_maps(self._api, container)
        self._environ = data | {each["name"]: each.get("value") for each in container["env"]}
        self._environ |= {"POD_NAME": "running", "POD_NAMESPACE": HOME}
        self._api.call("DELETE", f"{PODS}/running")
        running = pod("running", "2000-01-01T00:00:00Z")
        assert self._api.call("POST", PODS, running | {"spec": spec}).ok
        status = {"status": running["status"]}
        assert self._api.call("PATCH", f"{PODS}/running/status", status, content_type=MERGE).ok
        time.sleep(1)

    def by_plugin(self):
        return self._check(self.cluster.admin, {}, operator_namespace=HOME, lldap_url="http://x")

    def in_pod(self):
        return self._check(self.cluster.account(HOME, HOME), self._environ)

    def _check(self, user, environ, **flags):
        environ = environ | {"KUBECONFIG": str(self.cluster.write_kubeconfig(user))}
        with closing(Servers(flags, environ, SystemClock())) as servers:
            servers.use_operator()
            check_pods(servers, findings := DoctorFindings())
        return "\n".join(findings.lines(verbose=True))

    def assert_fine(self):
        assert self.by_plugin().startswith(FINE)
        assert self.in_pod().startswith(FINE)


@pytest.fixture(scope="module")
def cluster():
    with new_cluster() as cluster:
        cluster.make_namespace(HOME)
        cluster.kubectl("create", "-f", "-", text=json.dumps({"apiVersion": "v1", **secret()}))
        yield cluster


@pytest.fixture
def installation(cluster):
    kinds = "deployments,configmaps,roles,rolebindings,serviceaccounts,pdb,networkpolicies"
    cluster.kubectl("-n", HOME, "delete", kinds, "--all")
    with cluster.api() as api:
        yield Installation(cluster, api)


def own_objects(manifest):
    """Leave out the cluster-scoped objects, which take long to apply and would outlast the test."""
    documents = manifest.split("\n---\n")
    return "\n---\n".join(e for e in documents if "namespace" in parse_manifests(e)[0]["metadata"])


SERVER_SIDE = ("apply", "--server-side", "--force-conflicts", "-f", "-")
CLIENT_SIDE = ("apply", "-f", "-")


@pytest.mark.parametrize(
    ("file", "first", "other"),
    [
        ("install.yaml", SERVER_SIDE, CLIENT_SIDE),
        ("install-one-admin.yaml", CLIENT_SIDE, SERVER_SIDE),
    ],
)
def test_raw_manifest_is_outdated_only_between_a_change_and_the_restart(
    installation, file, first, other
):
    kubectl = installation.cluster.kubectl
    manifest = own_objects((DEPLOY / file).read_text())
    manifest = manifest.replace("USERNAME: admin", "USERNAME: kubernetes")
    kubectl(*first, text=manifest)
    installation.restart()
    added = manifest.replace("  LOG_LEVEL: info\n", '  LOG_LEVEL: info\n  WORKERS: "3"\n')
    for changed in (added, manifest):
        kubectl(*first, text=changed)
        assert installation.by_plugin().startswith(OUTDATED)
        assert "started before the last change of WORKERS" in installation.in_pod()
        installation.restart()
    for apply in (first, other, other, first):
        kubectl(*apply, text=manifest)
        installation.assert_fine()


def edit_by_hand(installation):
    kubectl = installation.cluster.kubectl
    (name,) = kubectl("-n", HOME, "get", "configmaps", "-o=name").stdout.split()
    kubectl("-n", HOME, "patch", name, "--patch", '{"data": {"LLDAP_ADOPTION": "Never"}}')
    assert installation.by_plugin().startswith(OUTDATED)
    assert "started before the last change of LLDAP_ADOPTION" in installation.in_pod()


def test_kustomize_is_outdated_after_an_edit_by_hand_but_not_after_a_new_label(installation):
    kubectl = installation.cluster.kubectl
    manifest = own_objects(kubectl("kustomize", str(DEPLOY / "operator")).stdout)
    kubectl(*SERVER_SIDE, text=manifest)
    installation.restart()
    kubectl(*SERVER_SIDE, text=manifest.replace("part-of: lldap-operator", "part-of: logins"))
    installation.assert_fine()
    edit_by_hand(installation)


def test_helm_is_outdated_after_an_edit_by_hand_but_not_after_an_unchanged_upgrade(installation):
    cluster = installation.cluster
    there = (f"--kubeconfig={cluster.write_kubeconfig(cluster.admin)}", f"--namespace={HOME}")
    values = {part: {"enabled": False} for part in ("crds", "policies", "userRoles")}
    helm("install", HOME, CHART, *there, values=values)
    installation.restart()
    helm("upgrade", HOME, CHART, *there, values=values)
    installation.assert_fine()
    edit_by_hand(installation)


def test_doctor_in_pod_names_the_permission_that_an_older_role_lacks(installation):
    kubectl = installation.cluster.kubectl
    kubectl(*SERVER_SIDE, text=own_objects((DEPLOY / "install.yaml").read_text()))
    installation.restart()
    kubectl("-n", HOME, "delete", "role", HOME)
    wait_until(lambda: installation.in_pod().startswith("unknown settings"), "the Role is gone")
    assert "needs to list pods in namespace lldap-operator" in installation.in_pod()


def apply_own_settings(installation, **more):
    metadata = {"name": "lldap-operator-settings", "namespace": HOME}
    own = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": SETTINGS | more}
    installation.cluster.kubectl(*SERVER_SIDE, text=json.dumps(own))


def test_own_settings_are_missed_until_applied_and_outlast_each_raw_manifest(installation):
    kubectl = installation.cluster.kubectl
    missing = "ACTION  settings: ConfigMap lldap-operator/lldap-operator-settings does not exist"
    manifest = own_objects((DEPLOY / "install.yaml").read_text())
    kubectl(*SERVER_SIDE, text=manifest)
    installation.restart()
    assert installation.in_pod().startswith(missing)
    apply_own_settings(installation, LLDAP_ADOPTION="Never", LLDAP_CLUSTER_ID="attic")
    assert "started before the last change of LLDAP_ADMIN_USERNAME" in installation.in_pod()
    installation.restart()
    kubectl(*SERVER_SIDE, text=manifest)
    installation.assert_fine()

    kubectl(*SERVER_SIDE, text=own_objects((DEPLOY / "install-one-admin.yaml").read_text()))
    installation.restart()
    assert "overrides the values of LLDAP_ADOPTION in" in installation.in_pod()

    kubectl(*SERVER_SIDE, text=manifest)
    kubectl("-n", HOME, "delete", "configmap", "lldap-operator-settings")
    assert installation.in_pod().startswith(missing)
    assert installation.by_plugin().startswith(missing)


def test_helm_refuses_to_drop_own_settings_and_doctor_reports_later_differences(installation):
    cluster = installation.cluster
    there = (f"--kubeconfig={cluster.write_kubeconfig(cluster.admin)}", f"--namespace={HOME}")
    helm("uninstall", HOME, "--ignore-not-found", *there)
    apply_own_settings(installation, LLDAP_ADOPTION="Never")
    values = {part: {"enabled": False} for part in ("crds", "policies", "userRoles")}
    values["lldap"] = {
        "url": SETTINGS["LLDAP_URL"],
        "username": SETTINGS["LLDAP_ADMIN_USERNAME"],
        "existingSecret": HOME,
    }
    with pytest.raises(HelmError, match=r"your values differ from it in LLDAP_ADOPTION\. Copy"):
        helm("install", HOME, CHART, *there, values=values)
    helm("install", "team", CHART, "--dry-run=server", *there, values=values | {"instance": "team"})
    helm("install", HOME, CHART, *there, values=values | {"settings": {"LLDAP_ADOPTION": "Never"}})
    installation.restart()
    installation.assert_fine()
    apply_own_settings(installation, WORKERS="3")
    assert "copy these settings into values.yaml" in installation.in_pod()
