"""Tests the admission policies that check the RBAC permissions of the requesting user.

The tests use real service accounts and the shipped Roles.
"""

from contextlib import ExitStack

import pytest
import yaml

from controller.api import GROUP, LLDAP_GROUP
from tests.support.cluster import new_cluster
from tests.support.envtest import MERGE, Api, Key, manifest, wait_until
from tests.support.kustomize import overlay
from tests.support.policies import RBAC, assert_denied

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

# The component's own copy of the policy for Secrets is removed, so each denial names one policy.
INSTALL = """
resources: [DEPLOY/policies, DEPLOY/operator]
components: [DEPLOY/components/generated-passwords]
patches:
  - target: {name: lldap-operator-secrets}
    patch: "{$patch: delete, kind: Any, metadata: {name: any}}"
"""
SECRETS = "/api/v1/namespaces/default/secrets"
TYPE = "servicebinding.io/ldap"
LABEL = "app.kubernetes.io/managed-by"
CHANGE = {"stringData": {"password": "another"}}


def rule(group, resource, *verbs):
    return {"apiGroups": [group], "resources": [resource], "verbs": verbs or WRITE}


WRITE = ("create", "patch", "delete")
RULES = {
    "gitops": [rule("*", "*", "*")],
    "team-gitops": [rule(GROUP, "*", "*"), rule("", "secrets")],
    "installer": [
        rule(GROUP, "lldapusers", "operate"),
        rule("", "secrets"),
        rule("admissionregistration.k8s.io", "validatingadmissionpolicybindings"),
    ],
    "second-installer": [
        rule(GROUP, "lldapusers", "operate"),
        rule("", "secrets"),
        rule("rbac.authorization.k8s.io", "clusterrolebindings"),
    ],
    "group-editor": [rule(GROUP, "lldapgroups")],
    # The API server has built-in ClusterRoles for these two service accounts.
    "generic-garbage-collector": [],
    "namespace-controller": [],
}


@pytest.fixture(scope="module")
def clients(tmp_path_factory):
    with new_cluster() as cluster, ExitStack() as stack:
        cluster.apply("crds")
        admin = stack.enter_context(cluster.api())
        accounts = {name: account(cluster, admin, name) for name in RULES}
        built = overlay(tmp_path_factory.mktemp("overlay"), INSTALL)
        cluster.kubectl("apply", "--server-side", "-f", "-", text=yaml.safe_dump_all(built))
        accounts["operator"] = cluster.account("lldap-operator", "lldap-operator")
        apis = {
            name: Api(cluster.url, stack.enter_context(cluster.session(user)))
            for name, user in accounts.items()
        }

        def in_force():
            answers = [
                apis["operator"].call("POST", SECRETS, secret("Opaque"), dryRun="All"),
                apis["group-editor"].create(LLDAP_GROUP, group(includeGroups=["a"]), dryRun="All"),
            ]
            return all("ValidatingAdmissionPolicy" in str(each.body) for each in answers)

        wait_until(in_force, "the policies are in force")
        yield {**apis, "admin": admin}


@pytest.fixture
def as_(clients):
    """Yield an API client for each account, by the account's name."""
    yield clients
    for api in clients.values():
        api._session.close()


def account(cluster, admin, name):
    named = {"metadata": {"name": name}}
    binding = {
        "roleRef": {"kind": "ClusterRole", "name": name},
        "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": "kube-system"}],
    }
    assert admin.call("POST", "/api/v1/namespaces/kube-system/serviceaccounts", named).ok
    assert admin.call("POST", f"{RBAC}/clusterroles", {**named, "rules": RULES[name]}).ok
    assert admin.call("POST", f"{RBAC}/clusterrolebindings", named | binding).ok
    return cluster.account("kube-system", name)


def secret(kind=TYPE, manager="lldap-operator", **metadata):
    labels = {"labels": {LABEL: manager}} if manager else {}
    return {"metadata": {"generateName": "login-", **labels, **metadata}, "type": kind}


def create(api, body):
    answer = api.call("POST", SECRETS, body)
    assert answer.ok, answer.body
    return f"{SECRETS}/{answer.body['metadata']['name']}"


def patch(api, path, body):
    return api.call("PATCH", path, body, content_type=MERGE)


def test_operator_may_create_patch_and_delete_its_own_secrets(as_):
    owner = {"apiVersion": f"{GROUP}/v1alpha1", "kind": "LldapUser", "name": "a", "uid": "1"}
    path = create(as_["operator"], secret(ownerReferences=[owner]))
    assert patch(as_["operator"], path, CHANGE | {"metadata": {"ownerReferences": None}}).ok
    assert_denied(patch(as_["operator"], path, {"metadata": {"labels": None}}), "secret-writes")
    assert as_["operator"].call("DELETE", path).ok


@pytest.mark.parametrize(
    ("kind", "manager"),
    [("Opaque", None), ("Opaque", "lldap-operator"), (TYPE, None), (TYPE, "Helm")],
)
def test_operator_may_not_write_secret_without_its_type_and_label(as_, kind, manager):
    operator, path = as_["operator"], create(as_["admin"], secret(kind, manager))
    relabel = {"metadata": {"labels": {LABEL: "lldap-operator"}}}
    assert_denied(
        operator.call("POST", SECRETS, secret(kind, manager)), "secret-writes", TYPE, LABEL
    )
    assert_denied(patch(operator, path, CHANGE), "secret-writes")
    assert_denied(patch(operator, path, CHANGE | relabel), "secret-writes")
    assert_denied(operator.call("DELETE", path), "secret-writes")


@pytest.mark.parametrize("who", ["admin", "gitops", "team-gitops", "installer", "second-installer"])
def test_admin_gitops_and_installer_accounts_may_write_any_secret(as_, who):
    path = create(as_[who], secret("Opaque", None))
    assert patch(as_[who], path, CHANGE).ok
    assert as_[who].call("DELETE", path).ok


def test_garbage_collector_and_namespace_controller_may_delete_any_secret(as_):
    first, second = (create(as_["admin"], secret("Opaque", None)) for _ in range(2))
    assert as_["generic-garbage-collector"].call("DELETE", first).ok
    assert as_["namespace-controller"].call("DELETE", SECRETS).ok
    assert as_["admin"].call("GET", second).status == 404


def group(**spec):
    spec = {"displayName": "media", **spec}
    return manifest(LLDAP_GROUP, Key("default", "media"), spec, finalizers=[LLDAP_GROUP.finalizer])


@pytest.mark.parametrize("field", ["includeGroups", "allowedNamespaces"])
def test_group_access_fields_require_permission_to_create_memberships(as_, field):
    editor = as_["group-editor"]

    def edit(api, value):
        return api.patch(LLDAP_GROUP, group(), {"spec": {field: value}})

    assert_denied(editor.create(LLDAP_GROUP, group(**{field: ["a"]})), "group-members", field)
    assert editor.create(LLDAP_GROUP, group(**{field: None})).ok
    assert edit(editor, []).ok
    assert edit(as_["team-gitops"], ["a"]).ok
    for value in (None, [], ["a", "b"]):
        assert_denied(edit(editor, value), "group-members")
    assert editor.patch(LLDAP_GROUP, group(), {"spec": {"deletionPolicy": "Retain"}}).ok

    assert editor.delete(LLDAP_GROUP, "default", "media").ok
    assert_denied(edit(editor, ["b"]), "group-members")
    assert editor.patch(LLDAP_GROUP, group(), {"metadata": {"finalizers": None}}).ok
