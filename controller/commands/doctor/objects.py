"""The checks of the objects, and of what lldap says about its entries' owners."""

from collections import defaultdict

from controller.access.formergroups import is_former_object
from controller.access.generated import is_generated
from controller.access.lockout import seems_locked_out
from controller.access.privileges import gives_rights
from controller.api import LLDAP_MEMBERSHIP, MARK_ATTRIBUTE, READY, Kind
from controller.api.commands import command_line
from controller.api.names import FORMER_OWNER_ATTRIBUTE, GROUPS_READY
from controller.commands.connections import (
    listed,
)
from controller.commands.doctor import logins, recyclebin, undone
from controller.commands.doctor.findings import Findings
from controller.commands.doctor.serverkey import check_server_key
from controller.commands.marks import invited, marked, words_of
from controller.commands.servers import Servers
from controller.commands.unixids import ADVICE, describe_shared_ids
from controller.commands.words import SHOWN, list_names
from controller.configuration.rules import Rules
from controller.harness import Resource, Service
from controller.harness.conditions import find
from controller.kubernetes.resource import instance_of, service
from controller.ownership.adoption import last_owner
from controller.ownership.binned import (
    binned,
)
from controller.ownership.mark import Mark, mark_of
from informers import ApiFailure, StatusError, StatusKind
from lldap import (
    Directory,
    User,
)
from lldap.serverkey import ServerKey


class ObjectChecks:
    """Reads the conditions of the objects, and compares the objects with lldap.

    `directory` is what lldap holds, or None if that could not be read.
    """

    def __init__(self, servers: Servers, directory: Directory | None, findings: Findings) -> None:
        self._servers = servers
        self._rest = servers.rest
        self._directory = directory
        self._findings = findings

    def run(self, subject: str) -> None:
        """Run all checks. Raises what the REST client raises."""
        rules = self._servers.rules
        try:
            objects = list(listed(self._rest, None))
        except ApiFailure as error:
            if rules.namespaces is None or not is_forbidden(error):
                raise
            self._unwatched_owners(rules)
            objects = [each for name in rules.namespaces for each in listed(self._rest, name)]
        else:
            self._finalizers(objects, rules)
        self._unserved(subject, objects)
        served = [
            each
            for _, each in objects
            if instance_of(each.raw) == rules.instance and rules.watches(each.namespace)
        ]
        if self._directory is not None:
            recyclebin.check_recycle_bin(self._directory, rules, self._findings)
            logins.check_logins(
                self._directory, served, rules, self._servers.clock.now(), self._findings
            )
        self._former_namespace(served, rules)
        self._conditions(objects, rules)
        undone.check_undone_changes(
            served, self._directory, self._servers.clock.now(), self._findings
        )
        uids = {resource.uid for _, resource in objects}
        self._marks(uids, rules)
        self._invitations(rules)
        self._left_behind(uids, rules)
        self._privileged_accounts(uids, rules)
        if self._directory is not None:
            for shared in describe_shared_ids([*self._directory.users, *self._directory.groups]):
                self._findings.attention("Unix ids", shared, ADVICE)
            ours = (each for _, each in objects if instance_of(each.raw) == rules.instance)
            check_server_key(ServerKey(self._servers.session), ours, self._findings)

    def _finalizers(self, objects: list[tuple[Kind, Resource]], rules: Rules) -> None:
        forgotten = {
            resource.namespace
            for kind, resource in objects
            if kind.finalizer in resource.finalizers
            and service(resource, rules.instance) is not Service.FOREIGN
            and not rules.watches(resource.namespace)
        }
        for namespace in sorted(forgotten):
            found = "objects have our finalizer, but the operator does not watch the namespace"
            fix = f"watch it, or run {_release_command(namespace, rules)}"
            self._findings.wrong(f"namespace {namespace}", found, fix)

    def _unwatched_owners(self, rules: Rules) -> None:
        """Name the namespaces that are not watched but still own something in lldap."""
        found = marked(self._directory, rules.instance, {rules.cluster}) if self._directory else ()
        for namespace in sorted({mark.namespace for each, mark in found if not binned(each)}):
            if not rules.watches(namespace):
                self._findings.unknown(
                    f"namespace {namespace}",
                    "it is not watched, and still owns accounts or groups in lldap; if it has "
                    f"objects, they need {_release_command(namespace, rules)}",
                )

    def _unserved(self, subject: str, objects: list[tuple[Kind, Resource]]) -> None:
        waiting = [
            f"{kind.kind} {resource.key} (instance {instance_of(resource.raw)})"
            for kind, resource in objects
            if not resource.recorded
        ]
        if waiting:
            fix = "unless they are new, run an operator for their instance and namespace"
            self._findings.note(subject, f"no operator serves {list_names(waiting)}", fix)
        else:
            self._findings.ok(subject, "an operator serves each of them")

    def _former_namespace(self, objects: list[Resource], rules: Rules) -> None:
        former = [each for each in objects if is_former_object(rules, each)]
        for namespace in sorted({each.namespace for each in former}):
            names = " ".join(each.name for each in former if each.namespace == namespace)
            self._findings.attention(
                "LLDAP_VIRTUAL_GROUP_NAMESPACE",
                f"it is {rules.virtual_group_namespace}, but it was {namespace} before",
                "if an upgrade has dropped the Helm value setup or virtualGroupNamespace, give it "
                "again. If the present value is right, copy any allowedNamespaces to the objects "
                f"there, and run `kubectl -n {namespace} delete lldapgroup {names}`",
            )

    def _conditions(self, objects: list[tuple[Kind, Resource]], rules: Rules) -> None:
        """List this operator's objects that are not Ready or lack a group."""
        found = [
            (f"{kind.kind} {resource.key}", trouble)
            for kind, resource in objects
            if instance_of(resource.raw) == rules.instance and rules.watches(resource.namespace)
            # The LldapUser speaks for the memberships of its spec.groups.
            if not (kind is LLDAP_MEMBERSHIP and is_generated(resource))
            if not is_former_object(rules, resource)
            if (trouble := _trouble_of(resource))
        ]
        for subject, trouble in found[:SHOWN]:
            self._findings.attention(subject, trouble, objects=1)
        if len(found) > SHOWN:
            self._findings.attention(
                "objects",
                f"{len(found) - SHOWN} more are not Ready or lack a group",
                "`kubectl get lldap --all-namespaces` lists all objects",
                objects=len(found) - SHOWN,
            )
        elif not found:
            self._findings.ok("objects", "each is Ready, and no user lacks a group")

    def _invitations(self, rules: Rules) -> None:
        by_namespace = defaultdict(list)
        for entry, invitation in (
            invited(self._directory, rules.instance) if self._directory else ()
        ):
            by_namespace[invitation.namespace].append(f"{words_of(entry)} ({invitation.key})")
        for namespace, names in sorted(by_namespace.items()):
            self._findings.note(
                "unused invitations",
                f"no other object can adopt {list_names(names)}",
                "apply the invited objects, or withdraw the invitations with "
                + _release_command(namespace, rules, "--invitations"),
            )

    def _left_behind(self, uids: set[str], rules: Rules) -> None:
        """Name the accounts whose object was deleted, and that are not locked out."""
        found = []
        for user in self._directory.users if self._directory else ():
            former = last_owner(user)
            is_dealt_with = binned(user) or seems_locked_out(user)
            if former and not is_dealt_with and not _has_object(user, uids, rules):
                found.append(f"{user.id} ({former.key})")
        if found:
            self._findings.attention(
                "accounts whose object was deleted",
                f"they can still log in: {list_names(sorted(found))}",
                "to lock one out, apply its LldapUser again with disabled: true. To keep it "
                f"without an object, remove its attribute {FORMER_OWNER_ATTRIBUTE} in lldap",
            )

    def _marks(self, uids: set[str], rules: Rules) -> None:
        clusters = {rules.cluster, *rules.dead_clusters}
        found = marked(self._directory, rules.instance, clusters) if self._directory else ()
        dead = [
            f"{words_of(target)} ({mark.key})"
            for target, mark in found
            if rules.watches(mark.namespace) and mark.uid not in uids and not binned(target)
        ]
        if dead:
            fix = (
                "create the object again under that name, or remove the attribute "
                f"{MARK_ATTRIBUTE} in lldap, or delete the account there"
            )
            self._findings.note(
                "marks", f"owned by objects that no longer exist: {list_names(dead)}", fix
            )

    def _privileged_accounts(self, uids: set[str], rules: Rules) -> None:
        """Name the members of built-in groups that no LldapUser manages."""
        if self._directory is None:
            return
        groups = [each for each in self._directory.groups if gives_rights(each)]
        found = []
        for user in sorted(self._directory.users, key=lambda each: each.id):
            names = sorted(group.display_name for group in groups if user.id in group.members)
            if names and user.id != rules.own_user and not _has_object(user, uids, rules):
                found.append(f"{user.id} ({', '.join(names)})")
        if found:
            fix = "declare each one as an LldapUser, or remove in lldap a right that it should lack"
            self._findings.note("privileged accounts", f"no object for {list_names(found)}", fix)
        else:
            self._findings.ok(
                "privileged accounts", "each has an object, except the operator's own"
            )


def _release_command(namespace: str, rules: Rules, *words: str) -> str:
    return command_line("release", "--namespace", namespace, *words, instance=rules.instance)


def _trouble_of(resource: Resource) -> str:
    """Describe the first of Ready and GroupsReady that is not True, if there is one."""
    if find(resource.recorded, READY) is None:
        return "the operator has not looked at it yet"
    for about in (READY, GROUPS_READY):
        condition = find(resource.recorded, about)
        if condition is not None and condition.get("status") != "True":
            said = f"({condition.get('reason')}): {condition.get('message')}"
            return f"{about} is {condition.get('status')} {said}"
    return ""


def _has_object(user: User, uids: set[str], rules: Rules) -> bool:
    """Tell whether an object owns the account. An owner that cannot be looked up counts."""
    mark = mark_of(user.attributes)
    if not isinstance(mark, Mark):
        return False
    is_here = mark.cluster in {rules.cluster, *rules.dead_clusters}
    is_listed = is_here and mark.instance == rules.instance and rules.watches(mark.namespace)
    return mark.uid in uids or not is_listed


def is_forbidden(error: ApiFailure) -> bool:
    """Tell whether the caller lacks the permission."""
    return isinstance(error, StatusError) and error.kind is StatusKind.FORBIDDEN
