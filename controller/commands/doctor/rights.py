"""Checks that the operator has no RBAC permissions beyond those that its installation intends."""

import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Final

from controller.api import GROUP, LLDAP_USER, OPERATE_VERB
from controller.api.commands import restrict_command
from controller.commands.cluster.permissions import (
    Permission,
    review_access,
    service_account_name,
    watched_namespaces,
)
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.servers import Servers
from informers import Object, StatusError

_SHIPPED_ACCOUNT: Final = "system:serviceaccount:lldap-operator:lldap-operator"
_SHIPPED_CLUSTER_BINDINGS: Final = (
    "ClusterRoleBinding lldap-operator",
    "ClusterRoleBinding lldap-operator-generated-passwords",
)
# The operator's own permissions allow listing only the RoleBindings with these names.
_SHIPPED_ROLE_BINDINGS: Final = ("lldap-operator-watches", "lldap-operator-generated-passwords")
_ROLE_BINDINGS: Final = "/apis/rbac.authorization.k8s.io/v1/rolebindings"
_ALLOWED_BY: Final = re.compile(r'allowed by (\w*RoleBinding) "([^"/]+)')
_PAGE: Final = "docs/run/install-options.md#some-namespaces-only"


class RightsChecks:
    """Finds permissions that the operator should not have, by access reviews.

    `caller` is the Kubernetes username under which `doctor` runs. The checks are skipped if the
    plugin has found no operator and `doctor` does not run in the operator's Pod, because the
    operator's service account is then unknown. Each check may raise ApiFailure.
    """

    def __init__(self, servers: Servers, caller: str, findings: DoctorFindings) -> None:
        self._servers = servers
        self._findings = findings
        self._watched = watched_namespaces(servers.config)
        self._account = ""
        if servers.operator:
            self._account = service_account_name(servers.operator)
        elif servers.environ.get("POD_NAME") and caller.startswith("system:serviceaccount:"):
            self._account = caller

    def check_limit_on_secrets(self, subject: str) -> None:
        """Report if the operator may write Secrets, but the admission policy would not limit it.

        This asks the same questions as deploy/policies/secret-writes.yaml.
        """
        if not self._account:
            return
        for namespace in dict.fromkeys(("", *self._watched)):
            writes = any(self._find_grant(each) for each in _secret_writes(namespace))
            if writes and (exemption := self._find_exemption(namespace)):
                cause, fix = exemption
                where = f"namespace {namespace}" if namespace else "the cluster"
                found = f"the operator can write any Secret in {where}, because {cause}"
                self._findings.attention(subject, found, fix)
                return
        self._findings.ok(subject, "the operator is not exempt from the policy for Secrets")

    def check_unwatched_namespaces(self, subject: str) -> None:
        """Report each binding that gives the operator permissions outside WATCH_NAMESPACES."""
        if not self._account or not self._servers.config.watch_namespaces:
            return
        reported = set()
        for namespace in ("", *sorted({*self._bound_namespaces()} - {*self._watched})):
            for permission in _watching(namespace):
                binding = self._find_grant(permission)
                # An access review for a namespace also finds the ClusterRoleBindings again.
                scope = namespace if binding.startswith("RoleBinding") else ""
                if binding and (binding, scope) not in reported:
                    reported.add((binding, scope))
                    where = ", which it does not watch" if namespace else " in all namespaces"
                    found = f"{binding} lets the operator {permission}{where}"
                    self._findings.attention(subject, found, self._how_to_withdraw(binding))
        if not reported:
            self._findings.ok(subject, "no binding was found that gives the operator any")

    def _find_grant(self, permission: Permission) -> str:
        """Return the kind and name of a binding that grants the permission, or "" if none does."""
        status = review_access(self._servers.rest, permission, self._servers.operator)
        if status.get("allowed") is not True:
            return ""
        # Only the RBAC authorizer names the binding.
        named = _ALLOWED_BY.search(status.get("reason", ""))
        return " ".join(named.groups()) if named else "the cluster's authorizer"

    def _find_exemption(self, namespace: str) -> tuple[str, str] | None:
        """Return why the policy for Secrets skips the operator in `namespace`, and the remedy."""
        operate = Permission(OPERATE_VERB, GROUP, LLDAP_USER.plural, namespace=namespace)
        if not self._find_grant(operate):
            cause = f"the admission policy applies only to accounts that may {operate}"
            return cause, "apply the operator's manifests of this release again"
        for permission in (
            Permission("*", GROUP, LLDAP_USER.plural, namespace=namespace),
            Permission(
                "patch", "admissionregistration.k8s.io", "validatingadmissionpolicybindings"
            ),
            Permission("patch", "rbac.authorization.k8s.io", "clusterrolebindings"),
        ):
            if binding := self._find_grant(permission):
                cause = f"the admission policy exempts accounts that may {permission}"
                return cause, f"take that permission away from the operator. {binding} grants it"
        return None

    def _bound_namespaces(self) -> Iterator[str]:
        """Yield the namespaces in which a RoleBinding that `doctor` may list names the operator."""
        selectors = ([("fieldSelector", f"metadata.name={e}")] for e in _SHIPPED_ROLE_BINDINGS)
        for query in ([], *selectors):
            with suppress(StatusError):
                for binding in self._servers.rest.get(_ROLE_BINDINGS, query=query)["items"]:
                    if self._account in _usernames(binding):
                        yield binding["metadata"]["namespace"]

    def _how_to_withdraw(self, binding: str) -> str:
        if binding.startswith("RoleBinding"):
            return "remove the operator from that RoleBinding, or watch the namespace"
        if binding not in _SHIPPED_CLUSTER_BINDINGS or self._account != _SHIPPED_ACCOUNT:
            return f"replace that grant with a RoleBinding in each watched namespace: see {_PAGE}"
        return (
            "if Argo CD or Flux applies the operator, use the base deploy/operator-namespaced or "
            f"the chart's watchNamespaces in Git: see {_PAGE}. Otherwise, in a checkout of this "
            f"release, run {restrict_command(self._watched)}. With Kustomize, also use that base"
        )


def _secret_writes(namespace: str) -> list[Permission]:
    verbs = ("create", "update", "patch", "delete")
    return [Permission(verb, "", "secrets", namespace=namespace) for verb in verbs]


def _watching(namespace: str) -> list[Permission]:
    """Return the permissions that stand for the operator's roles in a watched namespace."""
    return [
        Permission("get", "", "secrets", namespace=namespace),
        Permission("create", "", "secrets", namespace=namespace),
        Permission("patch", GROUP, LLDAP_USER.plural, namespace=namespace),
    ]


def _usernames(binding: Object) -> Iterator[str]:
    for subject in binding.get("subjects") or ():
        if subject["kind"] == "ServiceAccount":
            namespace = subject.get("namespace") or binding["metadata"]["namespace"]
            yield f"system:serviceaccount:{namespace}:{subject['name']}"
        elif subject["kind"] == "User":
            yield subject["name"]
