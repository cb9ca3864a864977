"""Lists the RBAC permissions that the operator needs, and checks them with access reviews."""

import logging
from collections.abc import Iterator
from dataclasses import asdict, dataclass

from controller.api import GROUP, KINDS, LLDAP_GROUP, LLDAP_MEMBERSHIP, OPERATE_VERB
from controller.commands.cluster.connections import OperatorDeployment
from controller.commands.cluster.installers import how_to_allow_secrets
from controller.configuration.config import Config
from controller.configuration.settings import Settings
from controller.process.loop import FOREVER
from informers import ApiFailure, Object, RestClient

RECHECK_SECONDS = 60.0
HOW_TO_GRANT = (
    "bind the Roles of this release to the operator's service account, in its own namespace and "
    "in each that it watches"
)
_AUTHORIZATION = "authorization.k8s.io/v1"
_LOG = logging.getLogger("controller.commands.rights")


@dataclass(frozen=True, slots=True)
class Permission:
    """An RBAC permission for one verb on one resource.

    An empty `namespace` means the whole cluster, and an empty `name` means any object.
    """

    verb: str
    group: str
    resource: str
    subresource: str = ""
    namespace: str = ""
    name: str = ""

    def __str__(self) -> str:
        resource = f"{self.resource}/{self.subresource}" if self.subresource else self.resource
        what = f"{resource}.{self.group}" if self.group else resource
        name = f" {self.name}" if self.name else ""
        where = f" in namespace {self.namespace}" if self.namespace else ""
        return f"{self.verb} {what}{name}{where}"

    @property
    def for_deletions(self) -> bool:
        """Whether this is a permission to delete objects, or to read namespaces or CRDs.

        Deletions need those reads, because the operator uses them to detect an uninstall.
        """
        return self.verb == "delete" or self.resource in {"namespaces", "customresourcedefinitions"}

    def remedy(self, operator: OperatorDeployment | None = None) -> str:
        """Return advice on how to grant this permission to the operator."""
        writes = self.resource == "secrets" and self.verb in {"patch", "delete"}
        return how_to_allow_secrets(operator) if writes else HOW_TO_GRANT


def needed(config: Config) -> Iterator[Permission]:
    """Yield the RBAC permissions that an operator with this configuration needs.

    The optional permissions to write Secrets are left out. See `needed_for_generated_secrets`.
    """
    for namespace in watched_namespaces(config):
        yield from _watching(namespace)
    virtual = config.lldap_virtual_group_namespace
    yield Permission("create", GROUP, LLDAP_GROUP.plural, namespace=virtual)
    # The operator reads its CRDs to distinguish an uninstall from the deletion of single objects.
    for kind in KINDS:
        crds = "customresourcedefinitions"
        yield Permission("get", "apiextensions.k8s.io", crds, name=kind.crd_name)
    unnamed = {"kube-system"} if config.lldap_cluster_id is None else set()
    for name in sorted({config.pod_namespace} | unnamed):
        # The API server authorizes a GET of a Namespace as a request within that same namespace.
        yield Permission("get", "", "namespaces", namespace=name, name=name)
    if config.leader_elect:
        leases = ("coordination.k8s.io", "leases", "", config.lease_namespace)
        name = config.lease_name
        yield Permission("create", *leases)
        yield Permission("get", *leases, name)
        yield Permission("update", *leases, name)
    if config.metrics_auth:
        yield Permission("create", "authentication.k8s.io", "tokenreviews")
        yield Permission("create", "authorization.k8s.io", "subjectaccessreviews")


def watched_namespaces(config: Config) -> list[str]:
    """Return the namespaces that the operator watches. The name "" stands for all namespaces."""
    return sorted(Settings.of(config, "").namespaces or {""})


def _watching(namespace: str) -> Iterator[Permission]:
    for kind in KINDS:
        for verb in ("get", "list", "watch", "patch", OPERATE_VERB):
            yield Permission(verb, GROUP, kind.plural, namespace=namespace)
        yield Permission("patch", GROUP, kind.plural, "status", namespace)
    # The operator creates and deletes LldapMemberships for the names in an LldapUser's spec.groups.
    for verb in ("create", "delete"):
        yield Permission(verb, GROUP, LLDAP_MEMBERSHIP.plural, namespace=namespace)
    for verb in ("get", "list", "watch"):
        yield Permission(verb, "", "secrets", namespace=namespace)
    for verb in ("create", "patch"):
        yield Permission(verb, "events.k8s.io", "events", namespace=namespace)


def needed_for_generated_secrets(
    config: Config, rest: RestClient, operator: OperatorDeployment | None = None
) -> Iterator[Permission]:
    """Yield the permissions to patch and delete Secrets, if the operator may create Secrets.

    Creating Secrets for generated passwords is optional, but an operator that creates them must
    also maintain them. Each watched namespace is checked on its own. If the operator watches all
    namespaces, only the cluster-wide permission is checked. Raises ApiFailure.
    """
    for namespace in watched_namespaces(config):
        if may_create_secrets(rest, namespace, operator):
            for verb in ("patch", "delete"):
                yield Permission(verb, "", "secrets", namespace=namespace)


def may_create_secrets(
    rest: RestClient, namespace: str, operator: OperatorDeployment | None
) -> bool:
    """Return whether the operator may create Secrets in `namespace`. Raises ApiFailure.

    If `operator` is None, check the identity that `rest` authenticates as instead.
    """
    return is_allowed(rest, Permission("create", "", "secrets", namespace=namespace), operator)


def is_allowed(
    rest: RestClient, permission: Permission, operator: OperatorDeployment | None = None
) -> bool:
    """Return whether the operator's service account has the permission. Raises ApiFailure.

    If `operator` is None, check the identity that `rest` authenticates as instead.
    """
    return review_access(rest, permission, operator).get("allowed") is True


def is_caller_allowed(rest: RestClient, permission: Permission) -> bool:
    """Return whether the caller's own Kubernetes user has the permission. Raises ApiFailure."""
    return is_allowed(rest, permission)


def review_access(
    rest: RestClient, permission: Permission, operator: OperatorDeployment | None
) -> Object:
    """Send the access review for `is_allowed`, and return its status. Raises ApiFailure."""
    kind = "SelfSubjectAccessReview"
    spec: Object = {"resourceAttributes": {k: v for k, v in asdict(permission).items() if v}}
    if operator is not None:
        kind = "SubjectAccessReview"
        accounts = "system:serviceaccounts"
        spec["user"] = service_account_name(operator)
        spec["groups"] = [accounts, f"{accounts}:{operator.namespace}", "system:authenticated"]
    body = {"apiVersion": _AUTHORIZATION, "kind": kind, "spec": spec}
    status: Object = rest.post(f"/apis/{_AUTHORIZATION}/{kind.lower()}s", body).get("status", {})
    return status


def service_account_name(operator: OperatorDeployment) -> str:
    """Return the Kubernetes username of the operator's service account."""
    return f"system:serviceaccount:{operator.namespace}:{operator.service_account}"


class DeletionPermissionsCheck:
    """Logs at startup which of the RBAC permissions for deletions the operator lacks.

    Without this check, the lack would go unnoticed until the first deletion. The check repeats
    until all these permissions are granted. It is not thread-safe.
    """

    def __init__(self, config: Config, rest: RestClient) -> None:
        self._config = config
        self._rest = rest
        self._missing: set[Permission] = set()

    def step(self) -> float:
        """Check the permissions, log changes, and return the seconds until the next check."""
        config = self._config
        rest = self._rest
        try:
            permissions = [*needed(config), *needed_for_generated_secrets(config, rest)]
            missing = {r for r in permissions if r.for_deletions and not is_allowed(rest, r)}
        except ApiFailure as error:
            _LOG.debug("the permissions for deletions cannot be checked now: %s", error)
            return RECHECK_SECONDS
        for permission in sorted(missing - self._missing, key=str):
            _LOG.error(
                "the operator may not %s, which deletions need: %s", permission, permission.remedy()
            )
        if self._missing and not missing:
            _LOG.info("the operator has all permissions for deletions now")
        self._missing = missing
        return RECHECK_SECONDS if missing else FOREVER
