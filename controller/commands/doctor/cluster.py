"""The checks of the Kubernetes cluster."""

from collections.abc import Callable, Iterator
from functools import partial

from controller.access.privileges import gives_rights
from controller.api import KINDS, MARK_ATTRIBUTE, Kind
from controller.api.schema import custom_resource_definition
from controller.commands.connections import (
    listed,
)
from controller.commands.doctor.findings import Findings
from controller.commands.doctor.serverkey import check_server_key
from controller.commands.release import marked, words_of
from controller.commands.rights import is_allowed, needed, needed_for_generated_secrets
from controller.commands.words import list_names
from controller.configuration.config import Config
from controller.configuration.rules import Rules
from controller.harness import Resource, Service
from controller.kubernetes.cluster import ClusterId
from controller.kubernetes.resource import instance_of, service
from controller.ownership.binned import binned, binned_entries, describe_binned, format_time
from controller.ownership.mark import Mark, mark_of
from informers import ApiFailure, Object, RestClient, StatusError, StatusKind
from lldap import (
    Directory,
    User,
)
from lldap.serverkey import ServerKey

POLICIES = (
    "lldap-operator-built-in",
    "lldap-operator-group-members",
    "lldap-operator-instance-label",
    "lldap-operator-status",
    "lldap-operator-user-groups",
)
_ADMISSION = "/apis/admissionregistration.k8s.io/v1"
_DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


class ClusterChecks:
    """Checks the CRDs, policies and permissions, and compares the objects with lldap.

    `directory` is what lldap holds, or None if that could not be read.
    """

    def __init__(
        self,
        config: Config,
        rest: RestClient,
        directory: Directory | None,
        findings: Findings,
        key: ServerKey,
    ) -> None:
        self._config = config
        self._rest = rest
        self._directory = directory
        self._findings = findings
        self._key = key

    def run(self) -> None:
        """Run all checks. A check that cannot be made does not stop the others."""
        review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
        try:
            version = self._rest.get("/version").get("gitVersion", "")
            asked = self._rest.post("/apis/authentication.k8s.io/v1/selfsubjectreviews", review)
        except ApiFailure as error:
            fix = "check KUBECONFIG, the token of the service account and network policies"
            self._findings.wrong("API server", str(error), fix)
            return
        name = asked.get("status", {}).get("userInfo", {}).get("username", "")
        self._findings.ok("API server", f"{version}, asked as {name}")  # whose rights are checked
        checks: dict[str, Callable[[str], None]] = {
            **{kind.crd_name: partial(self._definition, kind) for kind in KINDS},
            **dict.fromkeys(POLICIES, self._policy),
            "rights in Kubernetes": self._rights,
            "objects": self._objects,
        }
        for subject, check in checks.items():
            try:
                check(subject)
            except ApiFailure as error:
                found = "this account may not read that" if _is_forbidden(error) else str(error)
                self._findings.unknown(subject, found)

    def _get(self, path: str) -> Object | None:
        """Read an object, or return None if it does not exist."""
        try:
            return self._rest.get(path)
        except StatusError as error:
            if error.kind is StatusKind.NOT_FOUND:
                return None
            raise

    def _definition(self, kind: Kind, subject: str) -> None:
        live = self._get(f"{_DEFINITIONS}/{kind.crd_name}")
        fix = "kubectl apply --server-side -k deploy/crds, of this release; or helm upgrade"
        if live is None:
            self._findings.wrong(subject, "the CRD is not installed", fix)
        elif "deletionTimestamp" in live["metadata"]:
            fix = "lldap-operator release --all, and install it again"
            self._findings.wrong(subject, "the CRD is being deleted", fix)
        elif difference := next(
            differences(custom_resource_definition(kind)["spec"], live.get("spec")), None
        ):
            found = f"the CRD differs from that of this release ({difference})"
            self._findings.wrong(subject, found, fix)
        else:
            self._findings.ok(subject, "installed, and matches this release")

    def _policy(self, subject: str) -> None:
        policy = self._get(f"{_ADMISSION}/validatingadmissionpolicies/{subject}")
        binding = self._get(f"{_ADMISSION}/validatingadmissionpolicybindings/{subject}")
        fix = "kubectl apply -k deploy/policies, or set policies.enabled in Helm"
        if policy is None or binding is None:
            self._findings.wrong(subject, "the policy, or its binding, is not installed", fix)
        elif "Deny" not in (binding["spec"].get("validationActions") or ()):
            self._findings.wrong(subject, "the policy's binding does not deny", fix)
        else:
            self._findings.ok(subject, "the policy is installed, and it denies")

    def _rights(self, subject: str) -> None:
        rights = [*needed(self._config), *needed_for_generated_secrets(self._config, self._rest)]
        missing = [right for right in rights if not is_allowed(self._rest, right)]
        for right in missing:
            purpose = ", which deletions need" if right.for_deletions else ""
            self._findings.wrong(subject, f"may not {right}{purpose}", right.remedy)
        if not missing:
            self._findings.ok(subject, f"all {len(rights)} that are needed")

    # --- objects -----------------------------------------------------------------------------

    def _objects(self, subject: str) -> None:
        cluster = ClusterId(self._config.lldap_cluster_id, self._rest)
        cluster.step()  # if it cannot be read, that is a missing right, and no mark counts
        rules = Rules.of(self._config, cluster.value or "")
        try:
            objects = list(listed(self._rest, None))
        except ApiFailure as error:
            if rules.namespaces is None or not _is_forbidden(error):
                raise
            self._unwatched_owners(rules)
            objects = [each for name in rules.namespaces for each in listed(self._rest, name)]
        else:
            self._finalizers(objects, rules)
        self._unserved(subject, objects)
        uids = {resource.uid for _, resource in objects}
        self._marks(uids, rules)
        self._recycle_bin(rules)
        self._privileged_accounts(uids, rules)
        if self._directory is not None:
            ours = (each for _, each in objects if instance_of(each.raw) == rules.instance)
            check_server_key(self._key, ours, self._findings)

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
            fix = f"lldap-operator release --namespace {namespace}, or watch it"
            self._findings.wrong(f"namespace {namespace}", found, fix)

    def _unwatched_owners(self, rules: Rules) -> None:
        """Name the namespaces that are not watched but still own something in lldap."""
        found = marked(self._directory, rules.instance, {rules.cluster}) if self._directory else ()
        for namespace in sorted({mark.namespace for each, mark in found if not binned(each)}):
            if not rules.watches(namespace):
                self._findings.unknown(
                    f"namespace {namespace}",
                    "it is not watched, and still owns accounts or groups in lldap; if it has "
                    f"objects, they need lldap-operator release --namespace {namespace}",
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

    def _recycle_bin(self, rules: Rules) -> None:
        """Name each entry in the recycle bin, with its times."""
        if self._directory is None:
            return
        found = binned_entries([*self._directory.users, *self._directory.groups], rules)
        for entry, state in sorted(found, key=lambda each: each[1].delete_at):
            locked = "disabled" if isinstance(entry, User) else "renamed"
            when = (
                "" if state.is_locked_out else f"to be {locked} at {format_time(state.lock_out_at)}"
            )
            words = f"{when or locked}, to be deleted at {format_time(state.delete_at)}"
            self._findings.note(
                "recycle bin", f"{describe_binned(entry, state)} of {state.mark.key}: {words}"
            )
        if found:
            fix = "apply an entry's object to restore it; lldap-operator purge deletes it at once"
            self._findings.note("recycle bin", f"entries: {len(found)}", fix)
        elif rules.recycle_bin_seconds:
            self._findings.ok("recycle bin", "it is empty")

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
            fix = "declare each one as an LldapUser, or take it out of those groups in lldap"
            self._findings.note("privileged accounts", f"no object for {list_names(found)}", fix)
        else:
            self._findings.ok(
                "privileged accounts", "each has an object, except the operator's own"
            )


def _has_object(user: User, uids: set[str], rules: Rules) -> bool:
    """Tell whether an object owns the account. An owner that cannot be looked up counts."""
    mark = mark_of(user.attributes)
    if not isinstance(mark, Mark):
        return False
    is_here = mark.cluster in {rules.cluster, *rules.dead_clusters}
    is_listed = is_here and mark.instance == rules.instance and rules.watches(mark.namespace)
    return mark.uid in uids or not is_listed


def _is_forbidden(error: ApiFailure) -> bool:
    return isinstance(error, StatusError) and error.kind is StatusKind.FORBIDDEN


def differences(shipped: object, live: object, at: str = "") -> Iterator[str]:
    """Yield the paths at which `live` differs from `shipped`, ignoring added fields."""
    if isinstance(shipped, dict) and isinstance(live, dict):
        for name, value in shipped.items():
            if name == "selectableFields" and name not in live:
                continue  # Kubernetes 1.30 drops it.
            yield from differences(value, live.get(name), f"{at}.{name}" if at else name)
    elif isinstance(shipped, list) and isinstance(live, list) and len(shipped) == len(live):
        for number, (ours, theirs) in enumerate(zip(shipped, live, strict=True)):
            yield from differences(ours, theirs, f"{at}[{number}]")
    elif shipped != live:
        yield at
