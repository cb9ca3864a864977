"""Builds advice on changing the operator's settings with Helm, Kustomize or a raw manifest."""

import re
from typing import Final

from controller.api.passwordsecret import APPLY_SECRETS_PERMISSION
from controller.commands.cluster.connections import Installer, OperatorDeployment
from controller.configuration.config import VARIABLES
from informers import Object

_PAGE: Final = "docs/run/settings.md"
_RAW_SETUP: Final = "deploy/install-one-admin.yaml"
_GENERATED_NAME: Final = re.compile(r"-config(-.+)?-[a-z0-9]{10}$")
CHART_VALUES: Final = {
    "LLDAP_URL": "lldap.url",
    "LLDAP_ADMIN_USERNAME": "lldap.username",
    "LLDAP_CA_FILE": "lldap.ca",
    "LLDAP_INSTANCE": "instance",
    "LLDAP_CLUSTER_ID": "clusterId",
    "WATCH_NAMESPACES": "watchNamespaces",
    "LLDAP_VIRTUAL_GROUP_NAMESPACE": "virtualGroupNamespace",
    "LLDAP_LDAP_URL": "generatedPasswords.ldapUrl",
    "LLDAP_BASE_DN": "generatedPasswords.baseDn",
}


def find_installer(deployment: Object) -> Installer:
    """Detect whether Helm, Kustomize or a raw manifest installed the Deployment.

    Helm sets the managed-by label. Kustomize appends a hash to the name of the ConfigMap.
    """
    labels = deployment["metadata"].get("labels") or {}
    if labels.get("app.kubernetes.io/managed-by") == "Helm":
        return Installer.HELM
    containers = deployment["spec"]["template"]["spec"]["containers"]
    sources = (each.get("configMapRef", {}) for c in containers for each in c.get("envFrom", ()))
    is_generated = any(is_generated_name(each.get("name", "")) for each in sources)
    return Installer.KUSTOMIZE if is_generated else Installer.MANIFEST


def is_generated_name(name: str) -> bool:
    """Return whether `name` is that of the operator's ConfigMap with a hash from Kustomize."""
    return bool(_GENERATED_NAME.search(name))


def how_to_set(operator: OperatorDeployment | None, **settings: str) -> str:
    """Return advice on changing `settings`: the lines to write, the file, and how to apply it.

    If no operator was found, the advice names only the values and a page of the manual.
    """
    pairs = settings.items()
    if operator is None:
        return f"set {' and '.join(map('='.join, pairs))} ({_PAGE} says where)"
    if operator.settings_installer is Installer.HELM:
        paths = ((*_chart_value(name).rpartition(".")[::2], value) for name, value in pairs)
        lines = [f'`{k}: "{v}"`' + (above and f" under `{above}`") for above, k, v in paths]
        return f"in values.yaml, write {', and '.join(lines)}. Then upgrade the Helm release"
    form = "`- {}={}`" if operator.settings_installer is Installer.KUSTOMIZE else '`{}: "{}"`'
    return f"write {' and '.join(form.format(*each) for each in pairs)} {_place(operator)}"


def how_to_replace(operator: OperatorDeployment | None, cluster: str) -> str:
    """Return advice on how a rebuilt cluster takes over the lldap entries owned by `cluster`."""
    return f"If this cluster replaces that one, {how_to_set(operator, LLDAP_CLUSTER_ID=cluster)}"


def locate_settings(operator: OperatorDeployment | None, message: str) -> str:
    """Return advice on where to change the settings that `message` mentions, such as LLDAP_URL.

    Return "" if no operator was found, if the message already names the file, or if it names no
    setting other than those that are skipped below.
    """
    # Skip the settings for passwords and the hash key, because they come from mounted Secrets. The
    # pattern also skips KUBECONFIG, which is the user's setting and not the operator's.
    words = dict.fromkeys(re.findall(r"\b[A-Z]+_[A-Z_]+\b", message))
    names = [each for each in words if each.lower() in VARIABLES and "PASSWORD" not in each]
    if not names or operator is None or operator.settings_file in message:
        return ""
    if operator.settings_installer is Installer.HELM:
        return "in values.yaml, " + ", ".join(f"{n} is `{_chart_value(n)}`" for n in names)
    return f"to change {' or '.join(names)}, write it {_place(operator)}"


def how_to_allow_secrets(operator: OperatorDeployment | None) -> str:
    """Return advice on giving the operator the optional permission to write Secrets."""
    return _choose(
        operator,
        helm="set `generatedPasswords.enabled` to true in values.yaml",
        kustomize="use the component deploy/components/generated-passwords in kustomization.yaml",
        manifest=APPLY_SECRETS_PERMISSION,
    )


def how_to_get_guards(operator: OperatorDeployment | None) -> str:
    """Return advice on switching the installation to the `one-admin` setup."""
    return _choose(
        operator,
        helm="set `setup: one-admin` in values.yaml",
        kustomize="use the base deploy/setups/one-admin in kustomization.yaml",
        manifest=f"use {_RAW_SETUP} as the operator's manifest, with your cluster id",
    )


def _choose(
    operator: OperatorDeployment | None, *, helm: str, kustomize: str, manifest: str
) -> str:
    """Return the advice for the operator's installer, or all three if no operator was found."""
    ways = {Installer.HELM: helm, Installer.KUSTOMIZE: kustomize, Installer.MANIFEST: manifest}
    return f"{ways[operator.installer] if operator else ', or '.join(ways.values())}: see {_PAGE}"


def _chart_value(name: str) -> str:
    return CHART_VALUES.get(name, f"settings.{name}")


def _place(operator: OperatorDeployment) -> str:
    if operator.settings_installer is Installer.KUSTOMIZE:
        return "under `literals` in kustomization.yaml, and apply that"
    restart = f"kubectl -n {operator.namespace} rollout restart deployment/{operator.name}"
    return f"into the ConfigMap of {operator.settings_file}, apply that, and run `{restart}`"
