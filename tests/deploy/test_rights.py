"""What the Roles grant is what the code asks for, in every variant, and nothing else."""

from dataclasses import replace

import pytest

from controller.commands.cluster.rights import Right, needed
from controller.commands.doctor import POLICIES
from controller.configuration.config import load
from tests.deploy.test_folders import SECURE
from tests.support.kustomize import build, identity, one, overlay

DETECTED = {"leader_elect": "true", "log_format": "json", "pod_name": "p"}


def config(namespace, **environ):
    enough = {"LLDAP_URL": "http://lldap", "LLDAP_ADMIN_PASSWORD": "x", "POD_NAMESPACE": namespace}
    return load({**enough, **environ}, {}, DETECTED)


def granted(manifests):
    """The rights that the bindings of `manifests` give to the operator's account."""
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
    """A Role reads its own namespace, and a ClusterRole those that it names."""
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
                        yield Right(verb, group, resource, subresource, namespace, name)


def asked(config):
    """What the operator needs, and `doctor` in its Pod."""
    return set(map(_normalized, needed(config))) | {
        Right("get", "admissionregistration.k8s.io", f"validatingadmission{end}", name=name)
        for end in ("policies", "policybindings")
        for name in POLICIES
    }


@pytest.mark.parametrize(
    ("folder", "namespace", "environ"),
    [
        ("operator", "lldap-operator", {}),
        ("operator-namespaced", "lldap-operator", {"WATCH_NAMESPACES": "lldap-operator"}),
        ("second-instance", "lldap-operator-team", {"LLDAP_INSTANCE": "team"}),
    ],
)
def test_a_folder_grants_what_the_operator_needs(folder, namespace, environ):
    assert granted(build(folder)) == asked(config(namespace, **environ))


def test_one_more_namespace(tmp_path):
    (binding,) = overlay(tmp_path, "{namespace: team-a, resources: [DEPLOY/watched-namespace]}")
    assert binding["metadata"]["namespace"] == "team-a"
    two = config("lldap-operator", WATCH_NAMESPACES="lldap-operator,team-a")
    assert granted([*build("operator-namespaced"), binding]) == asked(two)


def test_the_component_for_metrics_grants_the_two_reviews(tmp_path):
    secure = replace(config("lldap-operator"), metrics_auth=True)
    assert granted(overlay(tmp_path, SECURE)) == asked(secure)


@pytest.mark.parametrize("folder", ["operator", "operator-namespaced", "second-instance"])
def test_the_component_for_generated_passwords_adds_three_verbs(folder, tmp_path):
    component = "DEPLOY/components/generated-passwords"
    found = overlay(tmp_path, f"{{resources: [DEPLOY/{folder}], components: [{component}]}}")
    new = granted(found) - granted(build(folder))
    namespace = "lldap-operator" if folder == "operator-namespaced" else ""
    assert new == {
        Right(verb, "", "secrets", "", namespace) for verb in ("create", "patch", "delete")
    }
    policy, binding = (one(found, f"ValidatingAdmissionPolicy{end}") for end in ("", "Binding"))
    assert binding["spec"]["policyName"] == policy["metadata"]["name"]
