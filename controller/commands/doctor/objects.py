"""Lists the objects, checks that the operator can serve them, and compares them with lldap."""

from collections import defaultdict
from dataclasses import replace
from http import HTTPStatus

from controller.access.formergroups import is_former_object
from controller.api import LLDAP_USER, Kind
from controller.api.address import describe_undeliverable
from controller.api.commands import command_line
from controller.api.passwordsecret import SECRET_REFUSED
from controller.api.reasons import Reason
from controller.commands.checks.owners import owned_entries
from controller.commands.checks.secrets import OWN_SECRET, find_shared_passwords
from controller.commands.checks.unixids import ADVICE, describe_shared_ids
from controller.commands.checks.views import ViewBuilder
from controller.commands.cluster.connections import listed
from controller.commands.cluster.installers import how_to_allow_secrets
from controller.commands.cluster.permissions import may_create_secrets
from controller.commands.doctor import (
    adoption,
    attributes,
    clusterid,
    conditions,
    inclusions,
    lists,
    lockouts,
    logins,
    owners,
    recyclebin,
    undone,
)
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.doctor.inventory import Inventory
from controller.commands.doctor.namespaces import with_temporary_binding
from controller.commands.doctor.podadvice import for_pod
from controller.commands.doctor.serverkey import check_server_key
from controller.commands.servers import Servers
from controller.commands.terminal.text import join_names
from controller.configuration.settings import Settings
from controller.harness import Resource, Service, ready_of
from controller.kubernetes.resource import instance_of, service
from controller.login.record import GENERATING, policy_of
from controller.ownership.recyclestate import recycle_state
from informers import ApiFailure, StatusError
from lldap import Directory
from lldap.serverkey import ServerKey


class ObjectChecks:
    """Reads the conditions of the objects, and compares the objects with lldap.

    `directory` is a snapshot of lldap's accounts and groups, or None if lldap could not be read.
    `unlisted` are the watched namespaces that the operator may not list. They are checked as if
    they were not watched, so that their accounts and groups do not seem to have lost their objects.
    """

    def __init__(
        self,
        servers: Servers,
        directory: Directory | None,
        findings: DoctorFindings,
        unlisted: frozenset[str] = frozenset(),
    ) -> None:
        self._unlisted = unlisted
        self._servers = servers
        self._rest = servers.rest
        self._directory = directory
        self._findings = findings

    def run(self, subject: str) -> None:
        """List the objects and run all checks on them. Raises ApiFailure if listing fails."""
        configured = self._servers.settings
        watched = configured.namespaces
        settings = replace(configured, namespaces=watched and watched - self._unlisted)
        try:
            objects = list(listed(self._rest, None))
        except StatusError as error:
            if settings.namespaces is None or error.code != HTTPStatus.FORBIDDEN:
                raise
            self._unwatched_owners(configured)
            objects = [each for name in settings.namespaces for each in listed(self._rest, name)]
        else:
            self._finalizers(objects, configured)
        self._unserved(subject, objects)
        served = [
            each
            for _, each in objects
            if instance_of(each.raw) == settings.instance and settings.watches(each.namespace)
        ]
        users = [each for each in served if each.kind == LLDAP_USER.kind]
        self._former_namespace(served, settings)
        self._secrets(users)
        for _, shared in find_shared_passwords(users):
            self._findings.note("shared passwords", shared, OWN_SECRET)
        now = self._servers.clock.now()
        if self._directory is None:
            lockouts.check_waiting_lock_outs(users, now, self._findings)
        else:
            operator = self._servers.installed_operator
            self._compare(Inventory(self._directory, served, settings, operator, now))
        for each in users:
            if not each.spec.get("disabled") and (found := describe_undeliverable(each.spec)):
                self._findings.attention(f"{each.kind} {each.key}", found)
        lockouts.check_unserved_lock_outs(
            [each for _, each in objects], configured, now, self._findings
        )
        lists.check_unapplied_entries(served, self._findings)
        lockouts.note_expiries(served, now, self._findings)
        conditions.check_conditions(served, settings, self._findings)
        self._deletions_waiting_for_lldap(served, settings)

    def _deletions_waiting_for_lldap(self, objects: list[Resource], settings: Settings) -> None:
        """Report the objects whose deletion is blocked because lldap is unavailable.

        If lldap itself ran in a namespace that is being deleted, lldap will not come back. The
        finding therefore suggests the `release` command, which removes the objects' finalizers.
        """
        waiting = defaultdict(list)
        for each in objects:
            if each.deleting and ready_of(each.recorded).get("reason") == Reason.LLDAP_UNAVAILABLE:
                waiting[each.namespace].append(f"{each.kind} {each.name}")
        for namespace, names in sorted(waiting.items()):
            self._findings.attention(
                f"namespace {namespace}",
                f"the deletion of these objects waits for lldap: {join_names(names)}",
                "if this namespace is Terminating and lldap ran in it, run "
                + _release_command(namespace, settings),
            )

    def _compare(self, site: Inventory) -> None:
        findings = self._findings
        is_pinned = bool(self._servers.config.lldap_cluster_id)
        is_rebuilt = clusterid.check_cluster_id(site, findings, is_pinned=is_pinned)
        recyclebin.check_recycle_bin(site, findings)
        recyclebin.check_deletion_policies(site, findings)
        lockouts.check_lock_outs(site, findings)
        logins.check_logins(site, findings)
        inclusions.check_retained_inclusions(site, findings)
        attributes.check_deleted_attributes(self._rest, site, findings)
        returned = undone.check_undone_changes(site, findings)
        if not is_rebuilt:
            owners.check_owners(site, findings, reported=returned)
        builder = ViewBuilder(site.settings, self._rest, self._servers.hash_key, site.now)
        builder.add(site.objects)
        builder.view.mirror.fill(site.directory)
        owners.check_undeclared_privileges(builder.view, findings)
        owners.check_invitations(site, findings)
        adoption.check_adoptable_accounts(site, findings)
        for shared in describe_shared_ids(site.entries):
            findings.attention("Unix ids", shared, ADVICE)
        check_server_key(ServerKey(self._servers.session), site.users, findings)

    def _secrets(self, users: list[Resource]) -> None:
        operator = self._servers.operator
        generating = [each for each in users if policy_of(each) in GENERATING]
        namespaces = sorted({each.namespace for each in generating})
        try:
            refused = [n for n in namespaces if not may_create_secrets(self._rest, n, operator)]
        except ApiFailure:
            # `ClusterChecks` makes the same kind of access review, and reports when that fails.
            return
        if refused:
            reasons = {conditions.trouble_of(each).get("reason") for each in generating}
            (self._findings.wrong if Reason.FORBIDDEN in reasons else self._findings.attention)(
                "generated passwords",
                f"the operator may not write Secrets in {join_names(refused)}, so it can neither "
                "generate nor reset a password",
                how_to_allow_secrets(operator),
                explains=f"Forbidden: .*{SECRET_REFUSED}",
            )

    def _finalizers(self, objects: list[tuple[Kind, Resource]], settings: Settings) -> None:
        forgotten = {
            resource.namespace
            for kind, resource in objects
            if kind.finalizer in resource.finalizers
            and service(resource, settings.instance) is not Service.FOREIGN
            and not settings.watches(resource.namespace)
        }
        for namespace in sorted(forgotten):
            found = "objects have our finalizer, but the operator does not watch the namespace"
            fix = f"watch it, or run {_release_command(namespace, settings)}"
            self._findings.wrong(f"namespace {namespace}", found, fix)

    def _unwatched_owners(self, settings: Settings) -> None:
        """Report the unwatched namespaces whose objects still own accounts or groups in lldap.

        This check reads the owner attributes in lldap. It is the fallback for a caller who may not
        list objects in all namespaces, and so cannot look for leftover finalizers.
        """
        found = owned_entries(self._directory, settings) if self._directory else ()
        for namespace in sorted(
            {owner_attr.namespace for each, owner_attr in found if not recycle_state(each)}
        ):
            if settings.watches(namespace):
                continue
            subject = f"namespace {namespace}"
            problem = "it is not watched, and still owns accounts or groups in lldap"
            release = _release_command(namespace, settings)
            if pod := self._findings.pod:
                # The operator's service account may not list the objects of that namespace.
                in_pod = for_pod(release, pod).strip("`")
                purpose = f"releases-{namespace}"
                binding = with_temporary_binding(in_pod, purpose, pod, edits_secrets=True)
                self._findings.unknown(subject, problem, f"let the operator release it, {binding}")
            else:
                problem += f"; if it has objects, they need {release}"
                self._findings.unknown(subject, problem)

    def _unserved(self, subject: str, objects: list[tuple[Kind, Resource]]) -> None:
        waiting = [
            f"{kind.kind} {resource.key} (instance {instance_of(resource.raw)})"
            for kind, resource in objects
            if not resource.recorded
        ]
        if waiting:
            fix = "unless they are new, run an operator for their instance and namespace"
            self._findings.note(subject, f"no operator serves {join_names(waiting)}", fix)
        else:
            self._findings.ok(subject, "an operator serves each of them")

    def _former_namespace(self, objects: list[Resource], settings: Settings) -> None:
        former = [each for each in objects if is_former_object(settings, each)]
        for namespace in sorted({each.namespace for each in former}):
            names = " ".join(each.name for each in former if each.namespace == namespace)
            self._findings.attention(
                "LLDAP_VIRTUAL_GROUP_NAMESPACE",
                f"it is {settings.virtual_group_namespace}, but it was {namespace} before",
                "if an upgrade has dropped this setting or the setup for one admin, give it "
                "again. If the present value is right, copy any allowedNamespaces to the objects "
                f"there, and run `kubectl -n {namespace} delete lldapgroup {names}`",
            )


def _release_command(namespace: str, settings: Settings) -> str:
    return command_line("release", "--namespace", namespace, instance=settings.instance)
