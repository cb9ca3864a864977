"""Reads the cluster and lldap, where reachable, so that `create` can detect names in use."""

from dataclasses import dataclass, field
from typing import Self

from controller.access.grants import parse_record, stored_values
from controller.access.specs import group_name_of, is_blank
from controller.api import LLDAP_GROUP
from controller.api.reasons import Reason
from controller.commands.cluster.connections import listed, whole_directory
from controller.commands.plugin.reader import NotAllowedError
from controller.commands.servers import Servers
from controller.commands.writing.report import Report
from controller.configuration.config import Config, ConfigError, CredentialsError
from controller.configuration.settings import Settings
from controller.harness import Resource, ready_of
from controller.kubernetes.client import Kube, is_forbidden
from controller.kubernetes.resource import instance_of
from controller.ownership.entries import Entry, lldap_name_of, name_of
from controller.ownership.status import OwnershipStatus
from informers import ApiFailure, StatusError, StatusKind
from lldap import LldapError, User
from lldap.names import group_key

_WITHOUT_GROUP = {Reason.CONFLICT, Reason.BUILT_IN_CONFLICT, Reason.NOT_ADOPTED}


@dataclass(slots=True)
class ClusterState:
    """The operator's objects in the cluster, and the accounts and groups in lldap.

    A list is empty or incomplete if its server could not be read. Both lists are empty with
    `--dry-run=client`.
    """

    instance: str
    objects: list[Resource] = field(default_factory=list)
    entries: list[Entry] = field(default_factory=list)
    settings: Settings | None = None
    kube: Kube | None = None
    config: Config | None = None
    """The operator's configuration, which is known even if lldap cannot be reached."""
    is_tenant: bool = False
    """Whether the user lacks the permissions to read the operator's settings."""
    may_list_all: bool = True
    """Whether the user may list the objects of all watched namespaces."""
    has_read_namespace: bool = False
    """Whether `read_namespace` has read the only namespace that the user may list."""

    @classmethod
    def read(cls, servers: Servers, report: Report) -> Self:
        """Read lldap and the cluster. If either is unreadable, print a note and continue."""
        live = cls(servers.setting("lldap_instance"))
        try:
            servers.use_operator()
            live.instance = servers.setting("lldap_instance")
            live.config = servers.config
            found = whole_directory(servers.client, servers.config.lldap_admin_username)
            live.entries = [*found.users, *found.groups]
            live.settings = servers.settings
        except (ConfigError, CredentialsError, ApiFailure, LldapError) as error:
            live.is_tenant = isinstance(error, NotAllowedError)
            if not live.entries:
                report.note(
                    f"could not check whether lldap has this name ({_why(error)}). If it has, "
                    "the object adopts that account or group only if LLDAP_ADOPTION allows it"
                )
        try:
            for scope in (live.settings and live.settings.namespaces) or [None]:
                live.objects += (each for _, each in listed(servers.rest, scope))
            live.kube = Kube(servers.rest)
        except (ConfigError, ApiFailure) as error:
            live.may_list_all = not is_forbidden(error)
            where = "the cluster" if live.may_list_all else "another namespace"
            report.note(f"could not check whether {where} has this name ({_why(error)})")
        return live

    def read_namespace(self, servers: Servers, namespace: str, report: Report) -> None:
        """Read the objects of one namespace, if the user may not list those of all namespaces."""
        if self.may_list_all:
            return
        try:
            self.objects += (each for _, each in listed(servers.rest, namespace))
            self.has_read_namespace = True
        except ApiFailure as error:
            report.note(f"could not check whether {namespace} has this name ({_why(error)})")

    def groups(self) -> dict[str, Resource]:
        """Return the LldapGroups of this instance by the normalized names that they declare."""
        groups = (each for each in reversed(self.objects) if each.kind == LLDAP_GROUP.kind)
        ours = (each for each in groups if instance_of(each.raw) == self.instance)
        served = (e for e in ours if ready_of(e.recorded).get("reason") not in _WITHOUT_GROUP)
        return {lldap_name_of(each): each for each in served}

    def lacks_namespace(self, name: str) -> bool:
        """Return whether the API server confirms that the namespace does not exist.

        Other errors return False, because the caller may lack the permission to get namespaces.
        """
        try:
            return self.kube is not None and not self.kube.namespace(name)
        except ApiFailure as error:
            return isinstance(error, StatusError) and error.kind is StatusKind.NOT_FOUND

    def group_names(self) -> set[str]:
        """Return the normalized names of all groups that lldap has or an LldapGroup declares."""
        declared = {lldap_name_of(each) for each in self.objects if each.kind == LLDAP_GROUP.kind}
        return declared | {name_of(each) for each in self.entries if not isinstance(each, User)}

    def built_in(self, name: str) -> Resource | None:
        """Return the LldapGroup of a built-in group, given its metadata.name, or None.

        The object is found only if its Ready condition has the reason BuiltIn.
        """
        served = (e for e in self.objects if ready_of(e.recorded).get("reason") == Reason.BUILT_IN)
        return next((each for each in served if each.name == name), None)

    def guarded_namespaces(self, group: Resource) -> set[str] | None:
        """Return the namespaces that a built-in group's first spec.allowedNamespaces must include.

        If the hold is on, existing members from other namespaces stay in the group until the
        LldapGroup that the operator created is first edited. A list that omitted their namespaces
        would remove those members. Return None if there may be such members but their records of
        grants cannot be read from lldap.
        """
        if not is_blank(group):
            return set()
        if self.settings is None:
            asking = (
                e for e in self.objects if group_key(group_name_of(e)) == lldap_name_of(group)
            )
            return None if any(each.namespace != group.namespace for each in asking) else set()
        return {
            reason.namespace
            for user in self.entries
            if isinstance(user, User)
            for reason in parse_record(stored_values(user)).all_grants()
            if reason.shared
            and reason.group_uuid == OwnershipStatus(group.recorded).uuid
            and (reason.author is None or self.settings.is_responsible_for(*reason.author))
        }


def _why(error: Exception) -> str:
    if isinstance(error, NotAllowedError):
        return error.refusal
    cause = error.mistakes[0] if isinstance(error, ConfigError) else error
    return str(cause).partition("\n")[0]
