"""The Roles and admission policies that the operator ships with, prepared for the test beds."""

import copy
import functools

from sandbox.apiserver.authorization import ADMIN, Authenticator, Authorizer, Rule, User
from sandbox.controlplane import INSTALLABLE, OPERATOR_NAMESPACE
from sandbox.demo import manifests

OWN_NAMESPACE = "lldap-system"
ACCOUNT = f"system:serviceaccount:{OPERATOR_NAMESPACE}:lldap-operator"


@functools.cache
def roles():
    """Return the operator's Roles and ClusterRoles, adapted to the test beds' namespace."""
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
    """Return the API path and the manifest of each admission policy and policy binding."""
    return [
        (f"/apis/{each['apiVersion']}/{INSTALLABLE[each['kind']]}", each)
        for folder in (manifests.GENERATED_PASSWORDS, manifests.POLICIES)
        for each in manifests.documents(folder)
        if isinstance(each, dict) and each["kind"].startswith("ValidatingAdmissionPolicy")
    ]


def sandbox_access(granted):
    """Return ApiServer arguments that give the token "operator" the roles in `granted`."""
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
