"""Finds the operator's Deployment, even if it is scaled to 0.

Any user who controls a namespace can create a Deployment that looks like the operator, and a
command would then trust its settings. Unless the user names a namespace, the search therefore
starts from the operator's `-reads` ClusterRoleBinding, such as `lldap-operator-reads`, which only a
cluster administrator can create. That binding names the operator's namespace and service account.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass

from controller.api import DEFAULT_INSTANCE
from controller.commands.cluster.connections import OperatorDeployment
from controller.commands.cluster.installers import find_installer
from controller.commands.plugin.container import Container
from controller.commands.plugin.ownsettings import OwnSettings
from controller.commands.plugin.reader import DiscoveryError, NotAllowedError, Reader
from controller.commands.plugin.rollout import deployment_of
from controller.configuration.values import unwrapped
from informers import Object

_NAME = "lldap-operator"
_NAME_IT = "--operator-namespace"


class NoOperatorError(DiscoveryError):
    """No operator was found, or none that serves the requested instance."""


@dataclass(frozen=True, slots=True)
class Found:
    """An operator found in the cluster. Its settings can be read through `container`."""

    deployment: OperatorDeployment
    instance: str
    container: Container
    manifest: Object
    """The Deployment as the API server returned it."""


def find_operator(reader: Reader, instance: str | None, namespace: str | None) -> Found:
    """Find the operator that serves `instance`, or the only operator if `instance` is None.

    If the user names a `namespace`, its Deployments are matched by label, without checking for a
    ClusterRoleBinding. Raises DiscoveryError if no operator or several operators match.
    """
    operators: list[Found] = []
    unread: dict[str, DiscoveryError] = {}
    for name, accounts in sorted(({namespace: ()} if namespace else _bound(reader)).items()):
        try:
            operators += _operators_in(reader, name, accounts)
        except DiscoveryError as error:
            unread[name] = error
    fitting = [each for each in operators if instance in {None, each.instance}]
    if len(fitting) == 1 and (instance or not unread):
        return fitting[0]
    if not fitting and unread:
        raise next(iter(unread.values()))
    lines = [f"\n  instance {each.instance}: {each.deployment}" for each in fitting or operators]
    listing = "".join([*lines, *(f"\n  namespace {n}: {error}" for n, error in unread.items())])
    if fitting:
        is_distinct = len({each.instance for each in fitting}) == len(fitting)
        option = "--lldap-instance" if is_distinct else _NAME_IT
        raise DiscoveryError(f"there are several operators. Choose one with {option}:{listing}")
    if operators:
        raise NoOperatorError(f"no operator serves the instance {instance}. There are:{listing}")
    if namespace:
        raise NoOperatorError(
            f"no operator was found in namespace {namespace}. Leave the namespace out: it says "
            "where the operator runs, and does not select objects"
        )
    raise NoOperatorError(
        "no operator was found in the cluster. "
        f"Check --context, name the operator's namespace with {_NAME_IT}, or set LLDAP_URL"
    )


def find_own_operator(reader: Reader, namespace: str, pod_name: str) -> Found | None:
    """Find the Deployment of the Pod in which the command runs. Raises DiscoveryError.

    Return None if the Pod belongs to no Deployment of the operator, as in a CI job.
    """
    pods = reader.list("", "pods", namespace)
    own = next((each for each in pods if each["metadata"]["name"] == pod_name), None)
    name = deployment_of(own) if own else None
    obj = reader.get("deployments", name, namespace, group="apps") if name else None
    found = _found(obj, reader) if obj else None
    return found if found and found.container.setting("lldap_url") else None


def _bound(reader: Reader) -> Mapping[str, Collection[str]]:
    """Return the service accounts in the operators' `-reads` ClusterRoleBindings, by namespace."""
    try:
        bindings = reader.list("rbac.authorization.k8s.io", "clusterrolebindings")
    except NotAllowedError as error:
        advice = f", or name the operator's namespace with {_NAME_IT}"
        raise NotAllowedError(*error.permissions, advice=advice) from None
    accounts = defaultdict(set)
    for binding in bindings:
        # Recognise the operator's binding by either the role's name or a label, because Helm's
        # fullnameOverride changes the name, and a Kustomize overlay may change the label.
        role = binding["roleRef"]["name"]
        is_ours = _NAME in role or _labels(binding).get("app.kubernetes.io/part-of") == _NAME
        if is_ours and "-reads" in role:
            for subject in binding.get("subjects", []):
                if subject["kind"] == "ServiceAccount":
                    accounts[subject["namespace"]].add(subject["name"])
    return accounts


def _operators_in(reader: Reader, namespace: str, accounts: Collection[str]) -> Iterator[Found]:
    for obj in reader.list("apps", "deployments", namespace):
        template = obj["spec"]["template"]
        account = template["spec"].get("serviceAccountName", "default")
        has_label = _labels(template).get("app.kubernetes.io/name") == _NAME
        if account in accounts if accounts else has_label:
            yield _found(obj, reader)


def _found(obj: Object, reader: Reader) -> Found:
    pod = obj["spec"]["template"]["spec"]
    container = Container(obj, reader)
    own_settings = OwnSettings(obj["metadata"]["name"], container)
    deployment = OperatorDeployment(
        namespace=obj["metadata"]["namespace"],
        name=obj["metadata"]["name"],
        service_account=pod.get("serviceAccountName", "default"),
        image=container.image,
        replicas=obj["spec"].get("replicas", 1),
        ready_replicas=obj.get("status", {}).get("readyReplicas", 0),
        installer=find_installer(obj),
        own_settings=own_settings.name if own_settings.is_in_use() else "",
        secrets=tuple(
            each["secret"]["secretName"] for each in pod.get("volumes") or () if "secret" in each
        ),
    )
    instance = unwrapped(container.setting("lldap_instance")) or DEFAULT_INSTANCE
    return Found(deployment, instance, container, obj)


def _labels(obj: Object) -> Mapping[str, str]:
    return obj.get("metadata", {}).get("labels") or {}
