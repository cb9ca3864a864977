"""Tests the Role and the admission policy of the page "Tenants" on a real API server."""

import os
import subprocess

import pytest

from controller.api import LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER
from tests.support.cluster import new_cluster
from tests.support.docpages import DOCS, blocks
from tests.support.envtest import Key, manifest, wait_until

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

FILES = {block.file: block.text for block in blocks(DOCS / "guides/tenants.md") if block.file}
POLICY = (DOCS / "examples/tenants/name-prefixes.yaml").read_text()
KINDS = pytest.mark.parametrize("kind", [LLDAP_USER, LLDAP_GROUP], ids=lambda kind: kind.kind)
# These objects have no prefix, and are created before the policy.
OLDER = ("older", "deleted")


def declared(kind, namespace, lldap_name, name="new", **metadata):
    spec = {"displayName": lldap_name}
    if kind is LLDAP_USER:
        spec = {"username": lldap_name, "email": "a@example.org", "passwordPolicy": "Ignore"}
    return manifest(kind, Key(namespace, name), spec, **metadata)


def is_admitted(api, kind, namespace, lldap_name):
    answer = api.create(kind, declared(kind, namespace, lldap_name), dryRun="All")
    assert answer.ok or f'must begin with "{namespace}."' in answer.body["message"], answer.body
    return answer.ok


@pytest.fixture(scope="module")
def cluster():
    """Yield a cluster with the page's policy, in which `team-a` has two exceptions."""
    exceptions = "['LldapUser team-a/grafana', 'LldapGroup team-a/admins']"
    assert exceptions in POLICY
    with new_cluster() as cluster, cluster.api() as api:
        cluster.apply("crds")
        cluster.kubectl("wait", "--for=condition=Established", "crds", "--all")
        for namespace in ("team", "team-a", "team-k", "people", "lldap-operator"):
            cluster.make_namespace(namespace)
        for kind in (LLDAP_USER, LLDAP_GROUP):
            for name in OLDER:
                older = declared(kind, "team-a", name, name, finalizers=[kind.finalizer])
                assert api.create(kind, older).ok
        text = POLICY.replace(" []\n", f" {exceptions}\n")
        cluster.kubectl("apply", "--server-side", "-f", "-", text=text)
        wait_until(lambda: not is_admitted(api, LLDAP_USER, "team", "x"), "the policy is in force")
        yield cluster


@pytest.fixture
def api(cluster):
    with cluster.api() as api:
        yield api


@KINDS
@pytest.mark.parametrize(
    ("namespace", "lldap_name", "expected"),
    [
        ("team-a", "team-a.wiki", True),
        ("team-a", "Team-A.Wiki", True),
        ("team-a", "wiki", False),
        ("team-a", "team-a-wiki", False),
        ("team-a", "x.team-a.wiki", False),
        ("team-a", "team.wiki", False),
        ("team", "team.wiki", True),
        ("team", "team-a.wiki", False),
        ("team", "TEAM-A.wiki", False),
        ("team", "team.svc-wiki", True),
        ("people", "dana", True),
        ("lldap-operator", "ada", True),
    ],
)
def test_new_name_needs_the_prefix_of_its_own_namespace(api, kind, namespace, lldap_name, expected):
    assert is_admitted(api, kind, namespace, lldap_name) is expected


def test_letter_that_only_lldap_lowers_to_ascii_is_no_prefix(api):
    assert not is_admitted(api, LLDAP_GROUP, "team-k", "team-\N{KELVIN SIGN}.wiki")


def test_exception_applies_only_to_its_own_kind_and_namespace(api):
    assert is_admitted(api, LLDAP_USER, "team-a", "Grafana")
    assert is_admitted(api, LLDAP_GROUP, "team-a", "admins")
    assert not is_admitted(api, LLDAP_GROUP, "team-a", "grafana")
    assert not is_admitted(api, LLDAP_USER, "team", "grafana")


def test_operator_may_create_built_in_groups_and_memberships_in_any_namespace(api):
    for name in ("lldap_admin", "lldap_password_manager", "lldap_strict_readonly"):
        assert is_admitted(api, LLDAP_GROUP, "team", name)
        assert not is_admitted(api, LLDAP_USER, "team", name)
    spec = {"userName": "older", "groupName": "older"}
    membership = manifest(LLDAP_MEMBERSHIP, Key("team-a", "new"), spec)
    assert api.create(LLDAP_MEMBERSHIP, membership, dryRun="All").ok


def test_group_can_be_renamed_only_to_a_name_with_the_prefix(api):
    older = declared(LLDAP_GROUP, "team-a", "older", "older")
    for name, expected in {"team-a.newer": True, "newer": False, "team.newer": False}.items():
        change = {"spec": {"displayName": name}}
        assert api.patch(LLDAP_GROUP, older, change, dryRun="All").ok is expected, name


def test_username_cannot_be_changed_to_get_around_the_policy(api):
    older = declared(LLDAP_USER, "team-a", "older", "older")
    answer = api.patch(LLDAP_USER, older, {"spec": {"username": "team.x"}}, dryRun="All")
    assert answer.status == 422


@pytest.mark.parametrize(
    ("kind", "spec"),
    [
        (LLDAP_USER, {"disabled": True}),
        (LLDAP_USER, {"expiresAt": "2020-01-01"}),
        (LLDAP_USER, {"groups": []}),
        (LLDAP_GROUP, {"allowedNamespaces": [], "includeGroups": [], "exactMembers": True}),
    ],
)
def test_older_object_without_prefix_can_take_access_away(api, kind, spec):
    older = declared(kind, "team-a", "older", "older")
    assert api.patch(kind, older, {"spec": spec}, dryRun="All").ok
    older["spec"] |= spec
    assert api.apply(kind, older, dryRun="All").ok


@KINDS
def test_older_object_without_prefix_can_be_deleted_and_finalized(api, kind):
    older = declared(kind, "team-a", "deleted", "deleted")
    assert api.patch(kind, older, {"status": {"uuid": "1"}}, subresource="/status").ok
    assert api.delete(kind, "team-a", "deleted").ok
    assert api.patch(kind, older, {"spec": {"deletionPolicy": "Retain"}}).ok
    assert api.patch(kind, older, {"metadata": {"finalizers": None}}).ok
    assert api.get(kind, "team-a", "deleted").status == 404


def test_tenants_role_lets_kubectl_describe_show_a_warning(cluster, api):
    cluster.kubectl("apply", "-f", "-", text=FILES["role.yaml"])
    bind = ("create", "rolebinding", "mia", "--role=people-editor", "--user=mia")
    cluster.kubectl("-n", "team-a", *bind)
    user = api.get(LLDAP_USER, "team-a", "older").body
    regarding = {key: user["metadata"][key] for key in ("name", "namespace", "uid")}
    event = {
        "metadata": {"name": "warning"},
        "involvedObject": regarding | {"kind": user["kind"]},
        "type": "Warning",
        "message": "a warning for the team",
    }
    assert api.call("POST", "/api/v1/namespaces/team-a/events", event).ok
    describe = ("-n", "team-a", "--as=mia", "describe", "lldapuser", "older")
    wait_until(
        lambda: event["message"] in cluster.kubectl(*describe, check=False).stdout, "the Warning"
    )


def run(cluster, commands):
    environment = os.environ | {"KUBECONFIG": str(cluster.write_kubeconfig(cluster.admin))}
    command = ["bash", "-ec", commands]
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=True)


def test_changelog_lists_only_the_holders_of_edit_and_admin(cluster):
    (command,) = (
        e.text for e in blocks(DOCS.parent / "CHANGELOG.md") if "test_tenants" in e.not_run
    )
    bind = ("-n", "team-k", "create", "rolebinding")
    cluster.kubectl(*bind, "a", "--clusterrole=edit", "--group=writers")
    cluster.kubectl(*bind, "b", "--clusterrole=view", "--group=readers")
    cluster.kubectl("create", "clusterrolebinding", "c", "--clusterrole=admin", "--user=boss")
    holders = [line.split()[-1] for line in run(cluster, command).stdout.splitlines()]
    assert holders == ["writers", "boss"]
