"""The part of the configuration by which the reconcilers decide."""

from dataclasses import dataclass
from typing import Self

from controller.configuration.config import Config, ConfigError
from controller.configuration.contradictions import contradictions
from controller.configuration.values import Adoption
from lldap.names import user_key


@dataclass(frozen=True, slots=True, kw_only=True)
class Settings:
    """One instance's rules. `namespaces` is None when all are watched."""

    instance: str
    cluster: str
    own_user: str
    virtual_group_namespace: str
    dead_clusters: frozenset[str] = frozenset()
    adoption: Adoption = Adoption.IF_UNPRIVILEGED
    allow_unmanaged_references: bool = False
    require_attribute_schema: bool = True
    namespaces: frozenset[str] | None = None
    user_object_classes: tuple[str, ...] = ()
    group_object_classes: tuple[str, ...] = ()
    ldap_url: str | None = None
    base_dn: str | None = None
    deletion_delay_seconds: float = 0.0
    recycle_bin_seconds: float = 0.0
    mass_deletion_threshold: int = 0
    mass_deletion_seconds: float | None = None
    """Within so long deletions count together. None is the deletion delay."""
    recreate_deleted_accounts: bool = True

    @classmethod
    def of(cls, config: Config, cluster: str) -> Self:
        """Return the rules of a configuration. The built-in groups' namespace is always watched.

        Raises ConfigError if the cluster, whose id is known by now, is among the dead ones.
        """
        found = {"lldap_cluster_id": cluster, "lldap_dead_clusters": config.lldap_dead_clusters}
        mistakes = tuple(contradictions(found))
        if mistakes:
            raise ConfigError(mistakes)
        virtual = config.lldap_virtual_group_namespace
        watched = frozenset({*config.watch_namespaces, virtual})
        return cls(
            instance=config.lldap_instance,
            cluster=cluster,
            own_user=user_key(config.lldap_admin_username),
            virtual_group_namespace=virtual,
            dead_clusters=frozenset(config.lldap_dead_clusters),
            adoption=config.lldap_adoption,
            allow_unmanaged_references=config.lldap_allow_unmanaged_references,
            require_attribute_schema=config.lldap_require_attribute_schema,
            namespaces=watched if config.watch_namespaces else None,
            user_object_classes=config.lldap_user_object_classes,
            group_object_classes=config.lldap_group_object_classes,
            ldap_url=config.lldap_ldap_url,
            base_dn=config.lldap_base_dn,
            deletion_delay_seconds=config.lldap_deletion_delay_seconds,
            recycle_bin_seconds=config.lldap_recycle_bin_seconds,
            mass_deletion_threshold=config.lldap_mass_deletion_threshold,
            recreate_deleted_accounts=config.lldap_recreate_deleted_accounts,
        )

    def watches(self, namespace: str) -> bool:
        """Tell whether the operator sees the objects of the namespace."""
        return self.namespaces is None or namespace in self.namespaces

    def is_responsible_for(self, cluster: str, instance: str) -> bool:
        """Tell whether that is this operator, or its predecessor in a cluster that is gone."""
        is_here = cluster == self.cluster or cluster in self.dead_clusters
        return is_here and instance == self.instance

    def grants_privileges(self, namespace: str) -> bool:
        """Tell whether an LldapMembership in the namespace can make somebody an admin."""
        return namespace == self.virtual_group_namespace

    def may_write_privileged(self, namespace: str) -> bool:
        """Tell whether an object in the namespace may change a privileged account."""
        return self.adoption is Adoption.ALWAYS or self.grants_privileges(namespace)

    def may_adopt(self, namespace: str, *, privileged: bool) -> bool:
        """Tell whether an object in the namespace may adopt an entry without an invitation."""
        if self.adoption is Adoption.IF_UNPRIVILEGED:
            return not privileged or self.grants_privileges(namespace)
        return self.adoption is Adoption.ALWAYS
