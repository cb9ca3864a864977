"""Compares the user's own ConfigMap, `lldap-operator-settings`, with the operator's Deployment.

The shipped Deployment reads two ConfigMaps. `lldap-operator-config` comes with the manifests, and
every upgrade replaces it. `lldap-operator-settings` is created by the user, and its values win.
It is optional, because an edited manifest or an overlay has its settings in the first ConfigMap.
Kubernetes therefore reports nothing if the user forgets or deletes it, or replaces the Deployment
with one that does not read it, such as that of the Helm chart.
"""

from collections.abc import Mapping
from typing import Final

from controller.commands.plugin.container import Container
from controller.commands.plugin.reader import NotAllowedError
from controller.commands.plugin.variablenames import SETTINGS, is_known
from controller.configuration.config import VARIABLES

_OPERATOR: Final = "lldap-operator"
SHIPPED: Final = {
    "LLDAP_URL": "http://lldap.lldap.svc:17170",
    "LLDAP_ADMIN_USERNAME": "admin",
    "LLDAP_INSTANCE": "default",
    "LOG_LEVEL": "info",
}
"""The data of `lldap-operator-config` in an unedited deploy/install.yaml."""
PLACEHOLDERS: Final = {
    "LLDAP_CLUSTER_ID": "home",
    "LLDAP_ADMIN_USERNAME": "kubernetes",
    "LLDAP_LDAP_URL": "ldap://lldap.lldap.svc:3890",
    "LLDAP_BASE_DN": "dc=example,dc=org",
}
"""The further values in deploy/install-one-admin.yaml that its user is told to replace."""


class OwnSettings:
    """The user's own ConfigMap for one Deployment. Methods raise DiscoveryError."""

    def __init__(self, deployment_name: str, container: Container) -> None:
        # Kustomize gives the ConfigMap the same prefix and suffix as the Deployment.
        self.name = deployment_name.replace(_OPERATOR, f"{_OPERATOR}-settings", 1)
        self._has_name = _OPERATOR in deployment_name
        self._container = container

    @property
    def is_read(self) -> bool:
        """Whether the Deployment takes variables from this ConfigMap."""
        return self._has_name and self.name in self._container.config_maps()

    def is_in_use(self) -> bool:
        """Return whether a change of a setting belongs in this ConfigMap."""
        return self.is_read and (self._read() is not None or self.is_missing())

    def is_missing(self) -> bool:
        """Return whether the ConfigMap does not exist, although no other place has settings."""
        if not self.is_read or self._read() is not None:
            return False
        # Kustomize keeps the settings in its own ConfigMap, whose name ends in a hash.
        if f"{_OPERATOR}-config" not in self._container.config_maps():
            return False
        # The shipped Deployment itself sets the Pod's name and namespace, and the paths of files.
        names = (e for e in VARIABLES if not e.startswith("pod_") and not e.endswith("_file"))
        return all(self._has_value(each, SHIPPED.get(each.upper(), "")) for each in names)

    def names(self) -> set[str]:
        """Return the keys of this ConfigMap, which are none if it does not exist."""
        return set(self._read() or ())

    def without_effect(self) -> list[str]:
        """Return the settings in this ConfigMap for which the operator gets another value."""
        return sorted(
            name
            for name, value in (self._read() or {}).items()
            if name in SETTINGS and not self._has_value(name.lower(), value)
        )

    def overridden(self) -> dict[str, list[str]]:
        """Return the user's settings that this ConfigMap overrides, by the ConfigMap that has them.

        A placeholder or a value of install.yaml is left out, because the user has not chosen it.
        """
        if not self.is_read:
            return {}
        own = {name: value for name, value in (self._read() or {}).items() if is_known(name)}
        sources = self._container.config_maps()
        found = {
            source: sorted(
                name
                for name, value in (self._container.read_config_map(source) or {}).items()
                if name in own
                and value not in {own[name], SHIPPED.get(name), PLACEHOLDERS.get(name)}
            )
            for source in sources[: sources.index(self.name)]
        }
        return {source: names for source, names in found.items() if names}

    def _has_value(self, field: str, value: str) -> bool:
        container = self._container
        return not container.is_set_by_pod(field) and container.setting(field) == value

    def _read(self) -> Mapping[str, str] | None:
        """Return the ConfigMap's data, or None if the ConfigMap does not exist."""
        try:
            return self._container.read_config_map(self.name) if self._has_name else None
        except NotAllowedError:
            if self.is_read:
                raise
            # Roles from before 0.10.0, and those of further Helm releases, do not allow the read.
            return None
