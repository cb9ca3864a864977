"""Computes the RBAC permissions that the operator needs, and those that manifests grant."""

from dataclasses import replace

from controller.api import GROUP, OPERATE_VERB
from controller.commands.cluster.permissions import Permission, needed
from controller.commands.doctor.cluster import POLICIES
from controller.configuration.config import load
from tests.support.kustomize import identity, one

DETECTED = {"leader_elect": "true", "log_format": "json", "pod_name": "p"}


def config(namespace, **environ):
    enough = {"LLDAP_URL": "http://lldap", "LLDAP_ADMIN_PASSWORD": "x", "POD_NAMESPACE": namespace}
    return load({**enough, **environ}, {}, DETECTED)


def granted(manifests):
    """Return the permissions that the bindings in `manifests` grant to the service account."""
    roles = {identity(each)[1:]: each for each in manifests}
    found = set()
    for binding in manifests:
        if binding["kind"] not in {"RoleBinding", "ClusterRoleBinding"}:
            continue
        if not binding["subjects"]:
            continue
        (subject,) = binding["subjects"]
        assert subject["kind"] == "ServiceAccount"
        kind, name = binding["roleRef"]["kind"], binding["roleRef"]["name"]
        role = roles[kind, binding["metadata"]["namespace"] if kind == "Role" else "", name]
        found.update(_expanded(role["rules"], binding["metadata"].get("namespace", "")))
    return set(map(_normalized, found))


def _normalized(right):
    """Express a permission on a Namespace object in one form, so that two can be compared.

    A Role covers the namespace that it is in. A ClusterRole lists namespaces in `resourceNames`.
    """
    if right.resource != "namespaces":
        return right
    return replace(right, namespace="", name=right.name or right.namespace)


def _expanded(rules, namespace):
    for rule in rules:
        for group in rule["apiGroups"]:
            for path in rule["resources"]:
                resource, _, subresource = path.partition("/")
                for verb in rule["verbs"]:
                    for name in rule.get("resourceNames", [""]):
                        yield Permission(verb, group, resource, subresource, namespace, name)


def asked(config, manifests):
    """Return the permissions needed by the operator, and by `doctor` in the operator's Pod."""
    home = config.pod_namespace
    (container,) = one(manifests, "Deployment")["spec"]["template"]["spec"]["containers"]
    shipped = container["envFrom"][0]["configMapRef"]["name"]
    deployment = one(manifests, "Deployment")["metadata"]
    own = deployment["name"].replace("lldap-operator", "lldap-operator-settings")
    # Of the Helm releases, only the one that can replace a raw manifest looks for that ConfigMap.
    looks_for_own = len(container["envFrom"]) > 1 or deployment["name"] == "lldap-operator"
    settings = [shipped, own] if looks_for_own else [shipped]
    policies = {
        Permission("get", "admissionregistration.k8s.io", f"validatingadmission{end}", name=name)
        for end in ("policies", "policybindings")
        for name in POLICIES
    }
    return {
        *map(_normalized, needed(config)),
        *policies,
        Permission(OPERATE_VERB, GROUP, "lldapusers"),
        *(
            Permission("list", "rbac.authorization.k8s.io", "rolebindings", name=name)
            for name in ("lldap-operator-watches", "lldap-operator-generated-passwords")
        ),
        Permission("list", "", "pods", namespace=home),
        Permission("get", "apps", "deployments", namespace=home),
        *(Permission("get", "", "configmaps", namespace=home, name=name) for name in settings),
    }
