"""Tests the sample manifests for Kyverno and External Secrets on a real API server."""

from dataclasses import dataclass, field
from typing import Any

import pytest
import yaml

from controller.api import KINDS, LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER, Kind
from tests.docs.applications import manifests_of_authelia
from tests.docs.kyverno import FOLDER, PATTERNS, policy
from tests.support.docpages import DOCS, ROOT, blocks
from tests.support.envtest import (
    JSON_PATCH,
    Api,
    Key,
    admin_of,
    manifest,
    real_plane_of_its_own,
    wait_until,
)
from tests.support.fastyaml import parse_manifests
from tests.support.policies import grant

pytestmark = [pytest.mark.envtest, pytest.mark.slow]

APP = "app.kubernetes.io/name"
OTHERS = [ROOT / "tests" / "data" / name for name in ("kyverno", "external-secrets")]
MANIFESTS = [*sorted(FOLDER.glob("*.yaml")), DOCS / "examples/rotation/rotation.yaml"]
PLACES = {
    "ValidatingPolicy": "validatingpolicies",
    "GeneratingPolicy": "generatingpolicies",
    "ClusterRole": "clusterroles",
    "Password": "namespaces/default/passwords",
    "ExternalSecret": "namespaces/default/externalsecrets",
    "LldapUser": "namespaces/default/lldapusers",
}


@pytest.fixture(scope="module")
def server():
    """Start an API server with the CRDs of this project, Kyverno and External Secrets."""
    with real_plane_of_its_own() as plane:
        for folder in (ROOT / "deploy" / "crds", *OTHERS):
            plane.install(folder)
        yield plane


@pytest.fixture
def admin(server):
    with admin_of(server) as admin:
        yield admin


@pytest.mark.parametrize("path", MANIFESTS, ids=lambda path: path.stem)
def test_kyverno_and_external_secrets_examples_pass_strict_schema_validation(path, admin):
    for document in parse_manifests(path.read_text()):
        at = f"/apis/{document['apiVersion']}/{PLACES[document['kind']]}"
        answer = admin.call("POST", at, document, dryRun="All", fieldValidation="Strict")
        assert answer.status == 201, answer.body
        assert not answer.warning
        document.setdefault("spec", {})["nonsense"] = 1
        refused = admin.call("POST", at, document, dryRun="All", fieldValidation="Strict")
        assert refused.status == 400
        assert "unknown field" in refused.body["message"]


# --- the validating patterns as Kubernetes' own policies ------------------------------------------


def as_admission_policy(found):
    """Convert a Kyverno ValidatingPolicy to a ValidatingAdmissionPolicy and its binding."""
    spec = dict(found["spec"])
    actions = spec.pop("validationActions")
    # Only Kyverno knows the field `evaluation`.
    spec.pop("evaluation", None)
    name = found["metadata"]["name"]
    version = "admissionregistration.k8s.io/v1"
    return [
        {
            "apiVersion": version,
            "kind": "ValidatingAdmissionPolicy",
            "metadata": {"name": name},
            "spec": spec,
        },
        {
            "apiVersion": version,
            "kind": "ValidatingAdmissionPolicyBinding",
            "metadata": {"name": name},
            "spec": {"policyName": name, "validationActions": actions},
        },
    ]


@dataclass(frozen=True)
class Case:
    """An object that a user in the Kubernetes groups `groups` writes.

    `says` is a part of the policy's denial message, or empty if the policy admits the object.
    """

    policy: str
    kind: Kind
    namespace: str
    spec: dict[str, Any]
    says: str = ""
    groups: tuple[str, ...] = ()
    labels: dict[str, str] = field(default_factory=dict)

    def new(self, name):
        return manifest(self.kind, Key(self.namespace, name), self.spec, labels=self.labels)

    def __str__(self):
        words = [self.policy, "+".join(self.groups), self.namespace, *map(str, self.spec.values())]
        return " ".join([*words, *self.labels.values()])


def _group(namespace, name, says="", *groups):
    return Case("group-names", LLDAP_GROUP, namespace, {"displayName": name}, says, groups)


def _member(namespace, name, says="", *groups):
    spec = {"userName": "alice", "groupName": name}
    return Case("group-names", LLDAP_MEMBERSHIP, namespace, spec, says, groups)


def _user(app, secret, says="", namespace="team-x"):
    spec = {"username": "grafana", "email": "grafana@example.org"}
    if secret is None:
        spec["passwordPolicy"] = "Ignore"
    else:
        spec["passwordSecretRef"] = {"name": secret, "key": "password"}
    labels = {} if app is None else {APP: app}
    return Case("own-secrets", LLDAP_USER, namespace, spec, says, labels=labels)


ASCII = "may have only letters, digits and signs of ASCII"
CASES = [
    _group("team-x", "team-x.devs"),
    _group("team-x", "Team-X.Devs"),
    _group("team-x", "devs", "must begin with team-x."),
    _group("team", "team-x.devs", "must begin with team."),
    _group("people", "anything"),
    _group("people", "payroll", "may be named only by: hr-admins"),
    _group("people", "PayRoll", "may be named only by: hr-admins"),
    _group("people", "payroll", "", "hr-admins"),
    _group("people", "team-\u212a", ASCII),
    _group("people", "Größe", ASCII),
    _group("lldap-operator", "anything"),
    _member("team-x", "TEAM-X.devs"),
    _member("team-x", "devs", "must begin with team-x."),
    _member("team-x", "vpn", "may be named only by: hr-admins, network-team"),
    _member("team-x", "VPN", "", "network-team"),
    _member("team-x", "vpn", "may be named only by: hr-admins, network-team", "others"),
    _member("lldap-operator", "lldap_admin"),
    _member("team-x", "lldap_strict_readonly"),
    _member("team-x", "LLDAP_Password_Manager"),
    _member("team-x", "lldap_mine", "must begin with team-x."),
    _group("team-x", "lldap_admin", "must begin with team-x."),
    _user(None, "alice-password", namespace="people"),
    _user("grafana", "grafana-lldap-login"),
    _user("grafana", None),
    _user(None, None),
    _user(None, "grafana-lldap-login", "needs the label app.kubernetes.io/name"),
    _user("grafana", "payroll-lldap-login", "must begin with grafana-lldap-"),
    _user("grafana", "grafana", "must begin with grafana-lldap-"),
    _user("graf", "grafana-lldap-login", "must begin with graf-lldap-"),
    _user("a-lldap", "a-lldap-lldap-x", 'must not have "-lldap" in it'),
]

DENIED = [case for case in CASES if case.says]

# The objects in OLD are created before the policies, which would not let the tenant create them.
UNTIL = {"userName": "alice", "groupName": "vpn", "expiresAt": "2040-06-30"}
OLD = {
    "group": _group("team-x", "devs", "must begin with team-x."),
    "kept-group": _group("team-x", "VPN", "the group vpn may be renamed only by: hr-admins"),
    "member": _member("team-x", "vpn", "may be named only by"),
    "guest": Case("group-names", LLDAP_MEMBERSHIP, "team-x", UNTIL, "may be named only by"),
    "user": _user(None, "olga-password", "needs the label"),
}
LOCK_OUTS = [
    ("user", {"disabled": True}),
    ("user", {"expiresAt": "2020-01-01"}),
    ("user", {"groups": []}),
    ("member", {"expiresAt": "2020-01-01"}),
    ("member", {"deletionPolicy": "Delete"}),
    ("guest", {"expiresAt": "2020-01-01 12:00:00z"}),
    ("guest", {"expiresAt": "2040-06-30T01:00:00+02:00"}),
]
DENIED_UPDATES = [
    ("user", {"passwordSecretRef": {"name": "another"}}),
    ("group", {"deletionPolicy": "Retain"}),
    ("kept-group", {"displayName": "team-x.mine"}),
    ("member", {"deletionPolicy": "Retain"}),
    ("guest", {"expiresAt": None}),
    ("guest", {"expiresAt": "2040-06-29T23:00:00-02:00"}),
]


@pytest.fixture(scope="module")
def guarded(server):
    """Create the namespaces and the objects in OLD, and then install the validating policies."""
    with admin_of(server) as admin, server.session(server.admin) as session:
        for name in {case.namespace for case in CASES}:
            answer = admin.call("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
            assert answer.status == 201, answer.body
            grant(admin, name, server)
        for name, case in OLD.items():
            for obj in (case.new(name), case.new(f"{name}-to-delete")):
                obj["metadata"]["finalizers"] = [case.kind.finalizer]
                assert admin.create(case.kind, obj).status == 201
        for name in PATTERNS[1:]:
            for document in as_admission_policy(policy(name)):
                server._apply(session, document)
        new = [(case.kind, case.new("x")) for case in DENIED]
        wait_until(
            lambda: not any(admin.create(*each, dryRun="All").ok for each in new), "policies"
        )
    return server


@pytest.fixture
def session(guarded):
    with guarded.session(guarded.admin) as session:
        yield session


def as_tenant(plane, session, case):
    """Return an API client that impersonates the tenant, in the case's Kubernetes group if any."""
    session.headers["Impersonate-User"] = plane.tenant.name
    for group in case.groups:
        session.headers["Impersonate-Group"] = group
    return Api(plane.url, session)


def assert_denied(answer, case):
    assert answer.status == 422
    assert f"ValidatingAdmissionPolicy 'lldap-{case.policy}'" in answer.body["message"]
    assert case.says in answer.body["message"]


@pytest.mark.parametrize("case", CASES, ids=str)
def test_sample_policies_allow_or_deny_creation_by_group_name_and_secret_name(
    case, guarded, session
):
    answer = as_tenant(guarded, session, case).create(case.kind, case.new("new"), dryRun="All")
    if case.says:
        assert_denied(answer, case)
    else:
        assert answer.status == 201, answer.body


def test_sample_policies_admit_manifests_from_the_guides(guarded, session, admin):
    admin.call("POST", "/api/v1/namespaces", {"metadata": {"name": "auth"}})
    kinds = {kind.kind: kind for kind in KINDS}
    texts = [block.text for block in blocks(DOCS / "start.md") if "username: bob" in block.text]
    texts.append(manifests_of_authelia())
    documents = [each for text in texts for each in yaml.safe_load_all(text)]
    assert "auth" in {each["metadata"]["namespace"] for each in documents}
    for document in documents:
        answer = Api(guarded.url, session).create(kinds[document["kind"]], document, dryRun="All")
        assert answer.status == 201, answer.body


def update(api, name, change):
    case = OLD[name]
    return api.patch(case.kind, case.new(name), {"spec": change}, dryRun="All")


@pytest.mark.parametrize(("name", "change"), DENIED_UPDATES, ids=str)
def test_sample_policies_deny_updates_that_would_bypass_their_rules(name, change, guarded, session):
    assert_denied(update(as_tenant(guarded, session, OLD[name]), name, change), OLD[name])


def test_reserved_group_may_be_renamed_by_its_authorized_kubernetes_group(guarded, session):
    keeper = as_tenant(guarded, session, _group("team-x", "vpn", "", "hr-admins"))
    assert update(keeper, "kept-group", {"displayName": "team-x.vpn"}).ok


def test_sample_policies_allow_revoking_access_even_while_kyverno_is_down(guarded, session, admin):
    """To simulate the outage, register each policy as a webhook whose Service does not exist."""
    path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
    webhooks = [
        {
            "name": f"{name}.example.org",
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
            "clientConfig": {"service": {"namespace": "default", "name": "missing"}},
            "failurePolicy": spec["failurePolicy"],
            "rules": spec["matchConstraints"]["resourceRules"],
            "matchConditions": spec["matchConditions"],
        }
        for name in PATTERNS[1:]
        for spec in [policy(name)["spec"]]
    ]
    made = admin.call("POST", path, {"metadata": {"name": "down"}, "webhooks": webhooks})
    assert made.ok, made.body
    allowed = _user("grafana", "grafana-lldap-login")
    tenant = as_tenant(guarded, session, allowed)

    def creation_passes():
        return tenant.create(allowed.kind, allowed.new("new"), dryRun="All").ok

    try:
        wait_until(lambda: not creation_passes(), "the webhook is in force")
        for name, change in LOCK_OUTS:
            answer = update(tenant, name, change)
            assert answer.ok, (name, change, answer.body)
    finally:
        admin.call("DELETE", f"{path}/down")
        wait_until(creation_passes, "the webhook is gone")


@pytest.mark.parametrize("name", OLD)
def test_noncompliant_object_created_before_the_policy_can_be_deleted(name, guarded, session):
    case = OLD[name]
    api, obj = as_tenant(guarded, session, case), case.new(f"{name}-to-delete")
    finalizers = {"metadata": {"finalizers": [case.kind.finalizer, "example.org/another"]}}
    assert api.patch(case.kind, obj, finalizers).status == 200
    metadata = obj["metadata"]
    assert api.delete(case.kind, metadata["namespace"], metadata["name"]).status == 200
    off = [{"op": "remove", "path": "/metadata/finalizers"}]
    assert api.patch(case.kind, obj, off, content_type=JSON_PATCH).status == 200
    assert api.get(case.kind, metadata["namespace"], metadata["name"]).status == 404


def test_default_group_expression_compiles_as_kubernetes_cel(admin):
    """The API server compiles the expression when it admits a ValidatingAdmissionPolicy.

    The call of `generator` is left out, because only Kyverno provides that variable.
    """
    pattern = policy("default-group")["spec"]
    checked = {
        "metadata": {"name": "default-group"},
        "spec": {
            "failurePolicy": "Fail",
            "matchConstraints": pattern["matchConstraints"],
            "matchConditions": pattern["matchConditions"],
            "variables": pattern["variables"],
            "validations": [{"expression": "variables.memberships.size() == 1"}],
        },
    }
    path = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies"
    answer = admin.call("POST", path, checked, dryRun="All", fieldValidation="Strict")
    assert answer.status == 201, answer.body
    pattern["variables"][0]["expression"] += " + 1"
    assert admin.call("POST", path, checked, dryRun="All").status == 422
