"""Fixtures to test the shipped admission policies as a tenant, a user editor or the operator."""

from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

import pytest

from controller.api import BUILT_IN_ANNOTATION, INSTANCE_LABEL, LLDAP_USER
from sandbox.controlplane import INSTALLABLE, ControlPlane
from tests.support.envtest import ROOT, Api, Key, admin_of, manifest, new_namespace, wait_until
from tests.support.fastyaml import parse_manifests
from tests.support.sandboxplane import ROLES, SandboxPlane

FOLDER = ROOT / "deploy" / "policies"
ADMISSION = "/apis/admissionregistration.k8s.io/v1"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
MARKED = {BUILT_IN_ANNOTATION: "true"}
MISLABELLED = {INSTANCE_LABEL: "No_instance"}
SPEC = {"username": "alice", "email": "alice@example.org", "passwordPolicy": "Ignore"}


def documents():
    return [d for file in sorted(FOLDER.glob("*.yaml")) for d in parse_manifests(file.read_text())]


@dataclass(frozen=True)
class PolicyNamespace:
    """A test namespace on an API server that enforces the admission policies.

    `older` is an LldapUser with an invalid instance label, created before the policies were
    installed.
    """

    plane: ControlPlane
    namespace: str
    older: dict[str, Any]


@pytest.fixture(scope="module")
def policy_namespace(crds):
    with new_namespace(crds) as namespace:
        with admin_of(crds) as admin:
            grant(admin, namespace, crds)
            older = manifest(
                LLDAP_USER,
                Key(namespace, "older"),
                SPEC,
                labels=MISLABELLED,
                finalizers=[LLDAP_USER.finalizer],
            )
            assert admin.create(LLDAP_USER, older).status == 201
        with policies_on(crds, namespace):
            yield PolicyNamespace(crds, namespace, older)


def grant(admin, namespace, plane):
    if isinstance(plane, SandboxPlane):
        # A SandboxPlane gets its users' permissions at startup, not from RBAC objects.
        return
    for who, rules in ROLES.items():
        user = getattr(plane, who)
        name = who.replace("_", "-")
        metadata = {"name": name}
        ref = {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": name}
        subject = {"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user.name}
        for resource, body in (
            ("roles", {"metadata": metadata, "rules": rules}),
            ("rolebindings", {"metadata": metadata, "roleRef": ref, "subjects": [subject]}),
        ):
            answer = admin.call("POST", f"{RBAC}/namespaces/{namespace}/{resource}", body)
            assert answer.status == 201, answer.body


@contextmanager
def policies_on(plane, namespace):
    """Enforce the admission policies during the block, and wait for their removal afterwards.

    The policies are cluster-wide, so they would otherwise affect the tests of other modules.
    """
    plane.install(FOLDER)
    with admin_of(plane) as admin:
        wait_until(lambda: all(denials(plane, admin, namespace)), "the policies are on")
        try:
            yield
        finally:
            for document in documents():
                resource, name = INSTALLABLE[document["kind"]], document["metadata"]["name"]
                assert admin.call("DELETE", f"{ADMISSION}/{resource}/{name}").ok
            wait_until(lambda: not any(denials(plane, admin, namespace)), "they are off")


def denials(plane, admin, namespace):
    """Send four dry-run requests that violate the policies, and return whether each was denied."""
    key = Key(namespace, "older")
    mislabelled = manifest(LLDAP_USER, key.also("x"), SPEC, labels=MISLABELLED)
    marked = manifest(LLDAP_USER, key.also("x"), SPEC, annotations=MARKED)
    in_groups = manifest(LLDAP_USER, key.also("x"), {**SPEC, "groups": ["family"]})
    with plane.session(plane.tenant) as session, plane.session(plane.user_editor) as other:
        tenant, user_editor = Api(plane.url, session), Api(plane.url, other)
        return [
            not admin.create(LLDAP_USER, mislabelled, dryRun="All").ok,
            not tenant.create(LLDAP_USER, marked, dryRun="All").ok,
            not tenant.patch(
                LLDAP_USER,
                manifest(LLDAP_USER, key, SPEC),
                {"status": {"instance": "x"}},
                subresource="/status",
                dryRun="All",
            ).ok,
            not user_editor.create(LLDAP_USER, in_groups, dryRun="All").ok,
        ]


@pytest.fixture
def tenant(policy_namespace, api_of):
    return api_of(policy_namespace.plane.tenant)


@pytest.fixture
def user_editor(policy_namespace, api_of):
    """Return a client that may create and patch LldapUsers, but no other kind."""
    return api_of(policy_namespace.plane.user_editor)


@pytest.fixture
def operator(policy_namespace, api_of):
    return api_of(policy_namespace.plane.operator)


def assert_denied(answer, policy, *says):
    assert answer.status in {403, 422}, answer.body
    message = answer.body["message"]
    assert f"ValidatingAdmissionPolicy 'lldap-operator-{policy}'" in message
    for part in says:
        assert part in message
