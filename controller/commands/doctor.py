"""`lldap-operator doctor`: looks at everything that the operator needs, and changes nothing."""

import argparse
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial

from controller.access.grants import GRANTS_SHAPE
from controller.api import KINDS, MARK_ATTRIBUTE, Kind
from controller.api.names import GRANTS_ATTRIBUTE
from controller.api.schema import custom_resource_definition
from controller.commands.connections import (
    api_server,
    listed,
    lldap_server,
    opaque_clients,
    whole_directory,
)
from controller.commands.release import marked, words_of
from controller.commands.rights import is_allowed, needed, needed_for_generated_secrets
from controller.configuration.config import Config, CredentialsError, load
from controller.configuration.rules import Rules
from controller.kubernetes.cluster import ClusterId
from controller.kubernetes.resource import Resource, Service, instance_of, service
from controller.lifecycle.errors import explain_probe
from controller.ownership.mark import SHAPE
from controller.process.clock import SystemClock
from informers import ApiFailure, Object, RestClient, StatusError, StatusKind
from lldap import (
    AnswerTooLarge,
    BadAnswer,
    Client,
    Directory,
    Forbidden,
    LldapError,
    LoginRefused,
    OutcomeUnknown,
    Session,
    Target,
    Unavailable,
)
from lldap.names import BUILT_IN_GROUPS, LLDAP_ADMIN
from lldap.opaque import InvalidMessage
from lldap.passwords import OwnCredentials, PasswordExchange, ServerVersion

POLICIES = (
    "lldap-operator-built-in",
    "lldap-operator-group-members",
    "lldap-operator-instance-label",
    "lldap-operator-status",
    "lldap-operator-user-groups",
)
_ADMISSION = "/apis/admissionregistration.k8s.io/v1"
_DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
SHOWN = 20

# What is wrong when lldap cannot be read, and what to do; the first that fits.
_AGREE = "make the Secret and lldap agree; no restart is needed"
_MISTAKES: Mapping[type[Exception], tuple[str, str]] = {
    CredentialsError: ("login", _AGREE),
    LoginRefused: ("login", _AGREE),
    Forbidden: ("rights", f"put the account into {LLDAP_ADMIN}"),
    AnswerTooLarge: ("lldap", "remove large values, such as pictures, from accounts in lldap"),
    BadAnswer: (
        "LLDAP_URL",
        (
            "an HTTP server answers, but not as lldap does: check the path, which is usually "
            "empty and has no /login or /api/graphql, the port, and that lldap runs behind it"
        ),
    ),
    OutcomeUnknown: (
        "LLDAP_URL",
        (
            "the port is open, but gives no HTTP answer: check http or https, and the port, which "
            "is that of lldap's web page (17170), not that of LDAP (3890, 6360)"
        ),
    ),
    LldapError: (
        "LLDAP_URL",
        (
            "check the name, which in a cluster is SERVICE.NAMESPACE.svc, http or https, the port, "
            "LLDAP_CA_FILE, that lldap 0.6 runs there, and network policies"
        ),
    ),
}


class Findings:
    """Says what was found, one line each, and what to do about it; counts what is wrong."""

    def __init__(self, say: Callable[[str], None]) -> None:
        self.wrongs = self.unknowns = 0
        self._say = say

    def ok(self, subject: str, found: str) -> None:
        """All is well."""
        self._tell("ok", subject, found)

    def note(self, subject: str, found: str, fix: str = "") -> None:
        """It works, and somebody should know."""
        self._tell("note", subject, found, fix)

    def wrong(self, subject: str, found: str, fix: str) -> None:
        """It does not work as it should."""
        self.wrongs += 1
        self._tell("WRONG", subject, found, fix)

    def unknown(self, subject: str, found: str) -> None:
        """It could not be looked at; that alone is no fault."""
        self.unknowns += 1
        fix = "run doctor as an administrator of the cluster to have this checked"
        self._tell("unknown", subject, found, fix)

    @property
    def summary(self) -> str:
        """The last line."""
        if self.unknowns:
            return f"{self.wrongs} wrong, {self.unknowns} not checked"
        return f"{self.wrongs} wrong" if self.wrongs else "nothing is wrong"

    def _tell(self, verdict: str, subject: str, found: str, fix: str = "") -> None:
        self._say(f"{verdict:8}{subject}: {found}")
        if fix:
            self._say(f"{'':8}-> {fix}")


def run_doctor(
    arguments: argparse.Namespace,
    environ: Mapping[str, str],
    detected: Mapping[str, str],
    say: Callable[[str], None],
) -> int:
    """Run the command; the exit code: 1 if something is wrong. Raises ConfigError."""
    config, findings = load(environ, vars(arguments), detected), Findings(say)
    if config.lldap_password_hash_key_file is None:
        found = "without it a password's plain hash stands in the status of its object"
        fix = "write 32 random bytes into a file and its path into this variable"
        findings.note("LLDAP_PASSWORD_HASH_KEY_FILE", found, fix)
    clock = SystemClock()
    with (
        lldap_server(config, clock) as (session, own),
        api_server(config.kubeconfig, config.call_seconds, clock) as rest,
    ):
        directory = _check_lldap(config, session, findings)
        if directory is not None:
            _check_passwords(session, own, findings)
        ClusterChecks(config, rest, directory, findings).run()
    say(findings.summary)
    return 1 if findings.wrongs else 0


# --- lldap --------------------------------------------------------------------------------------


def _check_lldap(config: Config, session: Session, findings: Findings) -> Directory | None:
    """What lldap holds, if that can be read."""
    name = config.lldap_admin_username
    try:
        directory = whole_directory(Client(session, ids_first=True), name)
    except (LldapError, CredentialsError) as error:
        subject, fix = next(row for kind, row in _MISTAKES.items() if isinstance(error, kind))
        findings.wrong(subject, _describe(error), fix)
        return None
    found = f"{len(directory.users)} users and {len(directory.groups)} groups"
    findings.ok("lldap", f"{name} can log in at {config.lldap_url}, and reads {found}")
    _check_contents(directory, findings)
    return directory


def _describe(error: Exception) -> str:
    """What was met. The message for objects would send the reader to this command."""
    return str(error) if isinstance(error, Unavailable) else explain_probe(error).message


def _check_passwords(session: Session, own: OwnCredentials, findings: Findings) -> None:
    exchange = PasswordExchange(session, opaque_clients())
    try:
        version = ServerVersion(session, own, exchange).current()
    except (LldapError, InvalidMessage) as error:
        fix = "use releases of lldap and of the operator that know each other"
        findings.wrong("passwords", _describe(error), fix)
    else:
        findings.ok("passwords", f"lldap speaks OPAQUE {version.value}")


def _check_contents(directory: Directory, findings: Findings) -> None:
    """What the operator needs in lldap itself."""
    for target in Target:
        if directory.schema.of(target).get(MARK_ATTRIBUTE, SHAPE) != SHAPE:
            found = f"{MARK_ATTRIBUTE} of {target.name.lower()}s is not what the operator makes"
            findings.wrong("mark", found, "delete that attribute in lldap; it is made anew")
    if directory.schema.of(Target.USER).get(GRANTS_ATTRIBUTE, GRANTS_SHAPE) != GRANTS_SHAPE:
        found = f"{GRANTS_ATTRIBUTE} of users must be a list of String, not visible or editable"
        findings.wrong("grants", found, "delete that attribute in lldap; it is made anew")
    missing = BUILT_IN_GROUPS - {group.display_name for group in directory.groups}
    if missing:
        found = f"lldap has no group {', '.join(sorted(missing))}"
        fix = "restart lldap, which makes it; a renamed one gets its name back by hand"
        findings.wrong("built-in groups", found, fix)


# --- the cluster --------------------------------------------------------------------------------


class ClusterChecks:
    """What the operator needs of the API server, and what objects and lldap say of each other.

    `directory` is what lldap holds, if that could be read. One thread.
    """

    def __init__(
        self, config: Config, rest: RestClient, directory: Directory | None, findings: Findings
    ) -> None:
        self._config = config
        self._rest = rest
        self._directory = directory
        self._findings = findings

    def run(self) -> None:
        """All of them; one that cannot be made leaves out only itself."""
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
        """None if it is not there."""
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
            found = f"the CRD is another than this release brings ({difference})"
            self._findings.wrong(subject, found, fix)
        else:
            self._findings.ok(subject, "installed, and as this release brings it")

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
        self._marks({resource.uid for _, resource in objects}, rules)

    def _finalizers(self, objects: list[tuple[Kind, Resource]], rules: Rules) -> None:
        forgotten = {
            resource.namespace
            for kind, resource in objects
            if kind.finalizer in resource.finalizers
            and service(resource, rules.instance) is not Service.FOREIGN
            and not rules.watches(resource.namespace)
        }
        for namespace in sorted(forgotten):
            found = "objects have our finalizer and no operator looks at them"
            fix = f"lldap-operator release --namespace {namespace}, or watch it"
            self._findings.wrong(f"namespace {namespace}", found, fix)

    def _unwatched_owners(self, rules: Rules) -> None:
        """Where objects cannot be listed, lldap shows which were not released, or are gone."""
        found = marked(self._directory, rules.instance, {rules.cluster}) if self._directory else ()
        for namespace in sorted({mark.namespace for _, mark in found}):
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
            self._findings.note(subject, f"no operator serves {_first(waiting)}", fix)
        else:
            self._findings.ok(subject, "an operator serves each of them")

    def _marks(self, uids: set[str], rules: Rules) -> None:
        clusters = {rules.cluster, *rules.dead_clusters}
        found = marked(self._directory, rules.instance, clusters) if self._directory else ()
        dead = [
            f"{words_of(target)} ({mark.key})"
            for target, mark in found
            if rules.watches(mark.namespace) and mark.uid not in uids
        ]
        if dead:
            fix = (
                "create the object again under that name, or remove the attribute "
                f"{MARK_ATTRIBUTE} in lldap, or delete the account there"
            )
            self._findings.note("marks", f"marked for objects that are gone: {_first(dead)}", fix)


def _is_forbidden(error: ApiFailure) -> bool:
    return isinstance(error, StatusError) and error.kind is StatusKind.FORBIDDEN


def differences(shipped: object, live: object, at: str = "") -> Iterator[str]:
    """Where `live` lacks something of `shipped`; what the server adds is no difference."""
    if isinstance(shipped, dict) and isinstance(live, dict):
        for name, value in shipped.items():
            yield from differences(value, live.get(name), f"{at}.{name}" if at else name)
    elif isinstance(shipped, list) and isinstance(live, list) and len(shipped) == len(live):
        for number, (ours, theirs) in enumerate(zip(shipped, live, strict=True)):
            yield from differences(ours, theirs, f"{at}[{number}]")
    elif shipped != live:
        yield at


def _first(names: Sequence[str]) -> str:
    more = f" and {len(names) - SHOWN} more" if len(names) > SHOWN else ""
    return f"{', '.join(names[:SHOWN])}{more}"
