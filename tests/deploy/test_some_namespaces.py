"""Tests the restriction of the raw manifest to some namespaces, and what `doctor` says about it."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from controller.process.clock import SystemClock
from sandbox.lldap.http import LldapServer
from sandbox.lldap.server import Lldap
from tests.support.bed import ADMIN_PASSWORD
from tests.support.cluster import new_cluster
from tests.support.commandline import run_cli
from tests.support.docpages import DOCS, blocks
from tests.support.envtest import wait_until
from tests.support.kustomize import DEPLOY, ROOT

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

HOME = "lldap-operator"
AS_OPERATOR = f"--as=system:serviceaccount:{HOME}:{HOME}"
APPLY = ("apply", "--server-side", "--force-conflicts")
SKIP_BINDINGS = "--selector=!lldap-operator.lukidoescode.com/all-namespaces"
INSTALL, PASSWORDS, WATCHED = (
    f"--filename={DEPLOY / name}.yaml"
    for name in ("install", "generated-passwords", "watched-namespace")
)
UNWATCHED = "rights in unwatched namespaces"


def findings_in_pod(plane, subject):
    """Run `doctor` with the operator's own permissions, and return its findings on one subject."""
    environ = {
        "KUBECONFIG": str(plane.operators_kubeconfig),
        "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD,
        "POD_NAME": "lldap-operator-0",
        "POD_NAMESPACE": HOME,
        "WATCH_NAMESPACES": "people",
    }
    # A server that outlives the test would leave behind the threads that it starts on demand.
    with LldapServer(Lldap(SystemClock(), admin_password=ADMIN_PASSWORD)) as lldap:
        environ["LLDAP_URL"] = lldap.url
        _, said, _ = run_cli("doctor", "--verbose", "--timeout=0.01", environ=environ)
    return "".join(re.findall(rf"(?m)^\w+ +{subject}: .*\n(?: .*\n)*", said))


def run_in_shell(plane, commands, folder):
    environ = {"KUBECONFIG": str(plane.write_kubeconfig(plane.admin))}
    environ |= {"PATH": os.environ["PATH"], "HOME": str(plane.folder)}
    shell = ["/bin/sh", "-ec", commands]
    subprocess.run(shell, cwd=folder, env=environ, check=True, capture_output=True)


def may(plane, verb, namespace):
    asked = ("auth", "can-i", verb, "secrets", AS_OPERATOR, f"--namespace={namespace}")
    return plane.kubectl(*asked, check=False).stdout.startswith("yes")


@pytest.fixture(scope="module")
def plane():
    """Install the raw manifest, and restrict it with the command that `doctor` prints."""
    with new_cluster() as cluster:
        cluster.kubectl(*APPLY, INSTALL)
        cluster.make_namespace("people")
        cluster.operators_kubeconfig = cluster.write_kubeconfig(cluster.account(HOME, HOME))
        found = findings_in_pod(cluster, UNWATCHED)
        assert found.startswith(f"ACTION  {UNWATCHED}: ClusterRoleBinding lldap-operator lets")
        run_in_shell(cluster, found.split("`")[1], ROOT)
        widen = (
            *APPLY,
            "--dry-run=server",
            f"--filename={DEPLOY}/operator/clusterrolebinding.yaml",
        )
        wait_until(lambda: cluster.kubectl(*widen, check=False).returncode, "the policy is on")
        yield cluster


@pytest.mark.parametrize("manifest", [INSTALL, PASSWORDS], ids=lambda each: Path(each).name)
def test_restriction_survives_applying_a_manifest_again(plane, manifest):
    ran = plane.kubectl(*APPLY, manifest, check=False)
    assert (ran.returncode, ran.stderr.count("is restricted to some namespaces")) == (1, 1)
    assert f"-l '{SKIP_BINDINGS.partition('=')[2]}'" in ran.stderr
    assert "unless the command has --prune" in ran.stderr
    assert plane.kubectl(*APPLY, SKIP_BINDINGS, manifest).stdout == ran.stdout
    verb = "get" if manifest == INSTALL else "create"
    assert (may(plane, verb, "people"), may(plane, verb, "default")) == (True, False)
    assert findings_in_pod(plane, UNWATCHED).startswith("ok")


def test_upgrade_page_copies_settings_of_the_manifest_into_the_users_config_map(plane, tmp_path):
    (block,) = (e for e in blocks(DOCS / "run/upgrade.md") if "test_some_namespaces" in e.not_run)
    run_in_shell(plane, block.text, tmp_path)
    shipped, own = (
        plane.kubectl(f"-n={HOME}", "get", "configmap", f"{HOME}-{end}", "-o=jsonpath={.data}")
        for end in ("config", "settings")
    )
    assert "LLDAP_URL" in own.stdout
    assert own.stdout == shipped.stdout


def test_upgrade_keeps_printed_patch_for_private_ca_and_repeated_edit_of_memory(plane, tmp_path):
    page = DOCS / "run/install-options.md"
    mount, edit = (e.text for e in blocks(page) if "=ca.crt" in e.text or "1Gi" in e.text)
    (tmp_path / "ca.crt").write_text("a certificate")
    # No Pod runs here, so the rollout would never end.
    run_in_shell(plane, mount.partition("kubectl -n lldap-operator rollout")[0], tmp_path)
    upgrade = f"cp {DEPLOY}/install.yaml .\n{edit.strip()} '{SKIP_BINDINGS}'"
    run_in_shell(plane, upgrade, tmp_path)
    spec = json.loads(plane.kubectl(f"-n={HOME}", "get", f"deploy/{HOME}", "-o=json").stdout)[
        "spec"
    ]
    pod = spec["template"]["spec"]
    (container,) = pod["containers"]
    assert (spec["replicas"], container["resources"]["limits"]) == (3, {"memory": "1Gi"})
    assert {"name": "LLDAP_CA_FILE", "value": "/etc/lldap-operator-ca/ca.crt"} in container["env"]
    for found in (container["volumeMounts"], pod["volumes"]):
        assert {each["name"] for each in found} == {"ca", "credentials", "tmp"}


def test_doctor_in_pod_reports_role_binding_in_namespace_that_is_no_longer_watched(plane):
    plane.kubectl(*APPLY, "--namespace=default", WATCHED)
    found = findings_in_pod(plane, UNWATCHED)
    plane.kubectl("delete", "--namespace=default", WATCHED)
    assert found.startswith(f"ACTION  {UNWATCHED}: RoleBinding lldap-operator-watches lets")
    assert "in namespace default, which it does not watch" in found


def test_doctor_in_pod_reports_operator_that_the_policy_for_secrets_exempts(plane):
    assert findings_in_pod(plane, "limit on Secrets").startswith("ok")
    binding = ("--namespace=people", "rolebinding", "all")
    plane.kubectl(
        "create", *binding, "--clusterrole=cluster-admin", "--group=system:serviceaccounts"
    )
    found = findings_in_pod(plane, "limit on Secrets")
    probe = ("--namespace=people", "create", "secret", "generic", "a", "--dry-run=server")
    plane.kubectl(*probe, AS_OPERATOR)
    plane.kubectl("delete", *binding)
    assert found.startswith("ACTION  limit on Secrets: the operator can write any Secret in")
    assert "RoleBinding all grants it" in found


def test_status_stays_protected_in_namespace_where_operator_has_no_permissions(plane):
    """The policies for the four kinds ask RBAC only to exempt a caller, so they fail closed."""
    user = {"apiVersion": "lldap-operator.lukidoescode.com/v1alpha1", "kind": "LldapUser"}
    user["metadata"] = {"name": "ann", "namespace": "default"}
    user["spec"] = {"username": "ann", "email": "ann@example.org", "passwordPolicy": "Ignore"}
    plane.kubectl("create", "--filename=-", text=json.dumps(user))
    rule = ("--verb=get,patch", "--resource=lldapusers,lldapusers/status")
    plane.kubectl("-n=default", "create", "role", "tenant", *rule)
    plane.kubectl("-n=default", "create", "rolebinding", "tenant", "--role=tenant", "--user=mia")
    patch = ("-n=default", "patch", "lldapuser", "ann", "--subresource=status", "--type=merge")
    forge = (*patch, '--patch={"status":{"instance":"x"}}')
    assert "lldap-operator-status" in plane.kubectl(*forge, "--as=mia", check=False).stderr
    assert "cannot get resource" in plane.kubectl(*forge, AS_OPERATOR, check=False).stderr
