"""Tests what the roles view, edit and admin allow after an upgrade from 0.12.5.

In 0.12.5, edit and admin could write the operator's objects. The tests run a real API server, and
the controller that computes these roles from the labels of other ClusterRoles.
"""

import os
from pathlib import Path

import pytest

from controller.api import GROUP, KINDS, LLDAP_ATTRIBUTE_SCHEMA
from hack.tools import gomodules
from sandbox.controlplane import ASSETS_VARIABLE
from tests.compat.released.commits import COMMITS, NO_HISTORY, unpack
from tests.support.cluster import new_cluster
from tests.support.envtest import wait_until
from tests.support.helm import helm
from tests.support.installed import NO_MANAGER
from tests.support.kustomize import DEPLOY

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

HOME = "lldap-operator"
TEAM = "team-a"
ROLES = ("view", "edit", "admin")
READING = {(kind.plural, verb) for kind in KINDS for verb in ("get", "list", "watch")}
TEAM_KINDS = [kind for kind in KINDS if kind is not LLDAP_ATTRIBUTE_SCHEMA]
WRITING = {
    (kind.plural, verb)
    for kind in TEAM_KINDS
    for verb in ("create", "update", "patch", "delete", "deletecollection")
}
SERVER_SIDE = ("apply", "--server-side", "--force-conflicts")
ANN = f"""
apiVersion: {GROUP}/v1alpha1
kind: LldapUser
metadata: {{name: ann}}
spec: {{username: ann, email: ann@example.org, passwordPolicy: Ignore, groups: [staff]}}
"""


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    """Return the folder deploy/ of 0.12.5."""
    folder = tmp_path_factory.mktemp("release")
    if not unpack(COMMITS["0.12.5"], ["deploy"], folder):
        pytest.skip(NO_HISTORY)
    return folder / "deploy"


@pytest.fixture(scope="module")
def plane():
    """Start a cluster in which the users view, edit and admin have those roles in one namespace."""
    manager = gomodules.find("kube-controller-manager", Path(os.environ[ASSETS_VARIABLE]))
    if manager is None:
        pytest.skip(NO_MANAGER)
    with new_cluster() as cluster:
        cluster.start_garbage_collector(manager, "clusterrole-aggregation")
        for name in (HOME, TEAM):
            cluster.make_namespace(name)
        for role in ROLES:
            bind(cluster, role, f"--user={role}")
        yield cluster


@pytest.fixture
def cluster(plane):
    """Remove the installation after the test, with the field managers that it has left."""
    yield plane
    ours = ("-l", "app.kubernetes.io/part-of=lldap-operator")
    # The API server fails to finalize a CRD whose objects were never listed, and may not retry.
    plane.kubectl("get", ",".join(kind.crd_name for kind in KINDS))
    plane.kubectl("delete", "crds", "--all")
    plane.kubectl("delete", "clusterroles,clusterrolebindings", *ours)
    plane.kubectl("delete", "validatingadmissionpolicies,validatingadmissionpolicybindings", *ours)
    kinds = "deployments,configmaps,secrets,serviceaccounts,roles,rolebindings,netpol,pdb"
    plane.kubectl("-n", HOME, "delete", kinds, "--all")
    wait_until(lambda: not allowed(plane, "admin"), "the role admin has lost the operator's kinds")


def bind(cluster, role, subject):
    cluster.kubectl("-n", TEAM, "create", "rolebinding", role, f"--clusterrole={role}", subject)


def allowed(cluster, user, namespace=TEAM, groups=()):
    """Ask the API server which verbs the user has for the operator's kinds."""

    def may(api, resource, verb):
        asked = {"namespace": namespace, "group": GROUP, "resource": resource, "verb": verb}
        review = {"spec": {"user": user, "groups": groups, "resourceAttributes": asked}}
        path = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
        return api.call("POST", path, review).body["status"]["allowed"]

    verbs = {verb for _, verb in READING | WRITING}
    with cluster.api() as api:
        return {(k.plural, verb) for k in KINDS for verb in verbs if may(api, k.plural, verb)}


def raw(*command):
    return lambda cluster, deploy: cluster.kubectl(*command, "-f", str(deploy / "install.yaml"))


def kustomize(*command):
    def install(cluster, deploy):
        for folder in ("crds", "policies", "user-roles", "operator"):
            cluster.kubectl(*command, "-k", str(deploy / folder))

    return install


def chart(cluster, deploy, *flags):
    there = (f"--kubeconfig={cluster.write_kubeconfig(cluster.admin)}", f"--namespace={HOME}")
    helm("upgrade", "--install", HOME, deploy / "chart", *there, *flags, values={})


def adoption(cluster):
    shown = "--output=jsonpath={..envFrom[0].configMapRef.name}"
    name = cluster.kubectl("-n", HOME, "get", "deployment", HOME, shown).stdout
    shown = "--output=jsonpath={.data.LLDAP_ADOPTION}"
    return cluster.kubectl("-n", HOME, "get", "configmap", name, shown).stdout


@pytest.mark.parametrize(
    ("install", "upgrade"),
    [
        pytest.param(raw(*SERVER_SIDE), raw(*SERVER_SIDE), id="server-side"),
        pytest.param(raw("apply"), raw("apply"), id="client-side"),
        pytest.param(raw("apply"), raw(*SERVER_SIDE), id="client-side, then server-side"),
        pytest.param(kustomize(*SERVER_SIDE), kustomize(*SERVER_SIDE), id="Kustomize"),
        pytest.param(kustomize("apply"), kustomize("apply"), id="Kustomize, client-side"),
        pytest.param(chart, chart, id="Helm"),
    ],
)
def test_upgrade_leaves_built_in_roles_only_reading_and_ends_adoption(
    cluster, old, install, upgrade
):
    install(cluster, old)
    for role in ("edit", "admin"):
        wait_until(lambda role=role: allowed(cluster, role) == READING | WRITING, f"{role} writes")
    upgrade(cluster, DEPLOY)
    for kind in KINDS:
        role = f"clusterrole/{HOME}-{kind.kind.lower()}-editor"
        labels = cluster.kubectl("get", role, "--output=jsonpath={.metadata.labels}").stdout
        assert '"true"' not in labels
    for role in ROLES:
        wait_until(lambda role=role: allowed(cluster, role) == READING, f"{role} only reads")
    assert adoption(cluster) == ""


def test_upgrade_takes_the_permission_away_although_another_field_manager_gave_it(cluster, old):
    raw(*SERVER_SIDE, "--field-manager=former-tool")(cluster, old)
    wait_until(lambda: allowed(cluster, "edit") == READING | WRITING, "edit writes")
    raw(*SERVER_SIDE)(cluster, DEPLOY)
    for role in ROLES:
        wait_until(lambda role=role: allowed(cluster, role) == READING, f"{role} only reads")


def test_team_that_is_bound_before_the_upgrade_still_writes_in_its_namespace_only(cluster, old):
    raw(*SERVER_SIDE)(cluster, old)
    for kind in TEAM_KINDS:
        bind(cluster, f"{HOME}-{kind.kind.lower()}-editor", f"--group={TEAM}")
    wait_until(lambda: allowed(cluster, "edit") == READING | WRITING, "edit writes")
    raw(*SERVER_SIDE)(cluster, DEPLOY)
    wait_until(lambda: allowed(cluster, "edit") == READING, "edit only reads")
    assert allowed(cluster, "edit", groups=[TEAM]) == READING | WRITING
    assert allowed(cluster, "edit", "default", groups=[TEAM]) == set()

    create = ("-n", TEAM, "--as=edit", "create", "--dry-run=server", "-f", "-")
    assert "forbidden" in cluster.kubectl(*create, text=ANN, check=False).stderr
    cluster.kubectl(f"--as-group={TEAM}", *create, text=ANN)


def test_admin_of_a_namespace_cannot_bind_the_editor_roles(cluster):
    raw(*SERVER_SIDE)(cluster, DEPLOY)
    wait_until(lambda: allowed(cluster, "admin") == READING, "admin reads")
    binding = ("own", f"--clusterrole={HOME}-lldapuser-editor", "--user=admin")
    ran = cluster.kubectl("-n", TEAM, "--as=admin", "create", "rolebinding", *binding, check=False)
    assert "attempting to grant RBAC permissions not currently held" in ran.stderr
