"""Tests that a real API server accepts the manifests, and that Pod Security admits their Pods."""

import copy
from typing import Any

import pytest

from tests.support.envtest import ROOT, wait_until
from tests.support.kustomize import DEPLOY, FOLDERS, build, one

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

Pod = dict[str, Any]
NAMESPACES = ("lldap-operator", "lldap-operator-team", "lldap")


@pytest.fixture(scope="module")
def prepared(cluster):
    """Install this project's CRDs and the Prometheus operator's, and create the namespaces."""
    cluster.install(DEPLOY / "crds")
    cluster.install(ROOT / "tests" / "data" / "deploy")
    for name in NAMESPACES:
        cluster.make_namespace(name)
    return cluster


@pytest.fixture
def admin(prepared):
    with prepared.api() as api:
        yield api


@pytest.mark.parametrize("folder", FOLDERS)
def test_each_deploy_folder_passes_server_dry_run_without_warnings(prepared, folder):
    ran = prepared.kubectl(
        "apply",
        "--server-side",
        "--dry-run=server",
        "--validate=strict",
        *(["--namespace=default"] if folder == "watched-namespace" else []),
        f"--kustomize={DEPLOY / folder}",
    )
    assert ran.stdout.count("serverside-applied") == len(build(folder))
    assert not ran.stderr


def test_strict_dry_run_reports_misspelt_field(prepared):
    built = (DEPLOY / "operator" / "poddisruptionbudget.yaml").read_text()
    ran = prepared.kubectl(
        *("apply", "--server-side", "--dry-run=server", "--validate=strict", "-f", "-"),
        text=built.replace("maxUnavailable", "maxUnvailable"),
        check=False,
    )
    assert "maxUnvailable" in ran.stderr


def test_applying_namespaced_variant_revokes_cluster_wide_secret_access(prepared):
    def may_read_secrets(namespace):
        account = "--as=system:serviceaccount:lldap-operator:lldap-operator"
        asked = ("auth", "can-i", "get", "secrets", account, f"--namespace={namespace}")
        return prepared.kubectl(*asked, check=False).stdout.strip() == "yes"

    for how in (["--server-side=false"], ["--server-side", "--force-conflicts"]):
        for folder, everywhere in (("operator", True), ("operator-namespaced", False)):
            prepared.kubectl("apply", *how, "-k", str(DEPLOY / folder))
            wait_until(lambda all_=everywhere: may_read_secrets("default") is all_, folder)
            assert may_read_secrets("lldap-operator")


# --- Pod Security --------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def restricted(prepared):
    """Apply the shipped Namespaces with their Pod Security labels, and return the operator's."""
    prepared.kubectl("apply", "-f", str(DEPLOY / "operator" / "namespace.yaml"))
    prepared.kubectl("apply", "-f", str(DEPLOY / "lldap" / "namespace.yaml"))
    return "lldap-operator"


def pod_of(manifest):
    template = manifest["spec"]["template"]
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"generateName": "p-", "labels": template["metadata"]["labels"]},
        "spec": copy.deepcopy(template["spec"]),
    }


def admitted(admin, namespace, pod):
    return admin.call("POST", f"/api/v1/namespaces/{namespace}/pods", pod, dryRun="All")


@pytest.mark.parametrize("folder", ["operator", "operator-namespaced", "second-instance"])
def test_operator_pod_is_admitted_under_restricted_pod_security(admin, restricted, folder):
    deployment = next(
        each
        for each in build(folder)
        if each["kind"] == "Deployment" and "operator" in each["metadata"]["name"]
    )
    answer = admitted(admin, restricted, pod_of(deployment))
    assert answer.status == 201, answer.body
    assert not answer.warning


@pytest.mark.parametrize(
    ("kind", "name"), [("Deployment", "lldap"), ("StatefulSet", "lldap-postgres")]
)
def test_sample_lldap_pods_pass_pod_security_admission(admin, restricted, kind, name):
    pod = pod_of(one(build("lldap"), kind, name))
    claims = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    pod["spec"]["volumes"] += claims if kind == "StatefulSet" else []
    answer = admitted(admin, "lldap", pod)
    assert answer.status == 201, answer.body


def test_operator_namespace_rejects_pod_with_host_network(admin, restricted):
    pod = pod_of(one(build("operator"), "Deployment"))
    pod["spec"]["hostNetwork"] = True
    answer = admitted(admin, restricted, pod)
    assert answer.status == 403, answer.body
    assert 'violates PodSecurity "restricted:latest"' in answer.body["message"]
