"""Puts one real API server into many states of the operator's roles, bindings and policies."""

import itertools
import json

from tests.support.envtest import wait_until
from tests.support.policies import ADMISSION, RBAC

_COLLECTIONS = {
    "ClusterRole": f"{RBAC}/clusterroles",
    "ClusterRoleBinding": f"{RBAC}/clusterrolebindings",
    "RoleBinding": f"{RBAC}/namespaces/{{}}/rolebindings",
    "ValidatingAdmissionPolicy": f"{ADMISSION}/validatingadmissionpolicies",
    "ValidatingAdmissionPolicyBinding": f"{ADMISSION}/validatingadmissionpolicybindings",
}
_REVIEWS = "/apis/authorization.k8s.io/v1/subjectaccessreviews"


def state_of(manifests, namespace=""):
    """Return the objects that decide who may write Secrets, as JSON texts by API path.

    Labels are left out, so that two installers give equal texts for equal objects. `namespace` is
    for RoleBindings that name none.
    """
    state = {}
    for each in manifests:
        name = each["metadata"]["name"]
        is_other_policy = each["kind"].startswith("Validating") and "secret" not in name
        is_for_people = name.endswith(("-editor", "-viewer"))
        binds_role = each.get("roleRef", {}).get("kind") == "Role"
        if each["kind"] in _COLLECTIONS and not (is_other_policy or is_for_people or binds_role):
            home = each["metadata"].get("namespace", namespace)
            body = each | {"metadata": {"name": name}}
            state[f"{_COLLECTIONS[each['kind']].format(home)}/{name}"] = json.dumps(
                body, sort_keys=True
            )
    return state


def policies_in(state):
    return sorted(each for each in state.items() if each[0].startswith(ADMISSION))


class PermissionStates:
    """Changes the API server from one state to the next, and waits until it enforces that state.

    The API server reads roles and policies from caches. To see that these have caught up, `enter`
    writes one more object of each kind, and waits for the effect of those objects.
    """

    def __init__(self, admin):
        self._admin = admin
        self._state = {}
        self._markers = (f"marker-{number}" for number in itertools.count())

    def enter(self, state):
        for path in self._state.keys() - state.keys():
            assert self._admin.call("DELETE", path).ok
        for path, text in state.items() - self._state.items():
            self._put(path, json.loads(text))
        if policies_in(state) != policies_in(self._state):
            self._wait_for_policies(next(self._markers))
        self._wait_for_roles(next(self._markers))
        self._state = state

    def _put(self, path, body):
        answer = self._admin.call("PUT", path, body) if path.startswith(RBAC) else None
        if answer is None:
            # A PUT of a policy neither creates it, nor works without its resourceVersion.
            self._admin.call("DELETE", path)
            answer = self._admin.call("POST", path.rpartition("/")[0], body)
        assert answer.ok, answer.body

    def _write(self, kind, name, **fields):
        path = f"{_COLLECTIONS[kind].format('default')}/{name}"
        self._put(path, {"metadata": {"name": name}, **fields})

    def _wait_for_roles(self, marker):
        rule = {"apiGroups": [""], "resources": ["markers"], "verbs": [marker]}
        self._write("ClusterRole", "marker", rules=[rule])
        role = {"kind": "ClusterRole", "name": "marker"}
        kinds = ("ClusterRoleBinding", "RoleBinding")
        for kind in kinds:
            self._write(
                kind, "marker", roleRef=role, subjects=[{"kind": "User", "name": kind + marker}]
            )
        attributes = {"verb": marker, "resource": "markers", "namespace": "default"}

        def is_allowed(user):
            review = {"spec": {"user": user, "resourceAttributes": attributes}}
            return self._admin.call("POST", _REVIEWS, review).body["status"]["allowed"]

        wait_until(lambda: all(is_allowed(kind + marker) for kind in kinds), "roles are in force")

    def _wait_for_policies(self, marker):
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"]}
        rule |= {"resources": ["configmaps"], "resourceNames": [marker]}
        spec = {"matchConstraints": {"resourceRules": [rule]}}
        spec["validations"] = [{"expression": "false"}]
        self._write("ValidatingAdmissionPolicy", marker, spec=spec)
        binding = {"policyName": marker, "validationActions": ["Deny"]}
        self._write("ValidatingAdmissionPolicyBinding", marker, spec=binding)
        probe = ("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": marker}})
        wait_until(lambda: not self._admin.call(*probe, dryRun="All").ok, "policies are in force")
