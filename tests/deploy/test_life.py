"""Tests one operator run in which objects of all four kinds are created, changed and deleted.

The operator uses the service account, the Roles and the admission policies of install.yaml.
"""

import re
from dataclasses import astuple, dataclass

import pytest

from controller.api import GROUP, KINDS, OPERATE_VERB
from controller.api.names import OWNER_ATTRIBUTE
from controller.commands.cluster.permissions import needed
from controller.configuration.config import load
from lldap.names import BUILT_IN_GROUPS
from tests.deploy.operators import groups_of
from tests.support.cluster import new_cluster
from tests.support.commandline import run_cli
from tests.support.envtest import wait_until
from tests.support.kustomize import DEPLOY
from tests.support.live import ADMIN_PASSWORD, CANARY, Replica, new_lldap, running
from tests.support.people import People, people
from tests.support.promql import alerts, panels, uses
from tests.support.system import needs_linux

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

HOME = "lldap-operator"
FIRST, SECOND = f"{CANARY}-first", f"{CANARY}-second"


@pytest.fixture(scope="module")
def cluster():
    """Start a separate API server, so that other modules add no objects or audit log entries."""
    with new_cluster() as plane:
        yield plane


@pytest.fixture(scope="module")
def account(cluster):
    """Apply install.yaml to the empty cluster, and return the operator's service account."""
    assert not cluster.kubectl("apply", "-f", str(DEPLOY / "install.yaml")).stderr
    return cluster.account(HOME, "lldap-operator")


@pytest.fixture(scope="module")
def lldap():
    return new_lldap()


@dataclass(frozen=True)
class Life:
    """The log, the last metrics scrape and the exit code of the finished operator run."""

    log: str
    scrape: str
    exit_code: int


@pytest.fixture(scope="module")
def life(cluster, account, lldap, tmp_path_factory):
    """Run the operator while objects of each kind are created, changed and deleted.

    The cluster has no Lease and no events yet, so the operator has to create them.
    """
    with lldap.door() as url:
        environ = {"KUBECONFIG": str(cluster.write_kubeconfig(account)), "LLDAP_URL": url}
        # The run deletes all its objects within a minute, which would be a mass deletion.
        environ["LLDAP_RECYCLE_BIN_SECONDS"] = "0"
        replica = Replica("life", tmp_path_factory.mktemp("life"), environ)
        with running(replica), people(cluster, "team-a") as team:
            replica.wait_ready()
            replica.wait_working()
            _begin(team)
            _go_on(team, lldap)
            _end(team)
            scrape = replica.scrape()
            return Life(replica.text(), scrape, replica.stop())


def _begin(team):
    for name in BUILT_IN_GROUPS:
        virtual = People(team.api, HOME)
        virtual.wait("LldapGroup", f"default--{name.replace('_', '-')}", "BuiltIn")
    team.secret("alice", FIRST)
    team.membership("alice", "staff")
    team.wait("LldapMembership", "alice-staff", "DependencyNotReady")
    team.attribute("badge", deletionPolicy="Delete")
    team.user(
        "alice",
        passwordPolicy="Manage",
        passwordSecretRef={"name": "alice", "key": "password"},
        attributes=[{"name": "badge", "value": ["7"]}],
    )
    team.group("staff")
    for kind, name in ALL:
        team.wait(kind, name)


ALL = [
    ("LldapAttributeSchema", "badge"),
    ("LldapUser", "alice"),
    ("LldapGroup", "staff"),
    ("LldapMembership", "alice-staff"),
]


def _go_on(team, lldap):
    assert lldap.login("alice", FIRST) == 200
    team.secret("alice", SECOND)
    wait_until(lambda: lldap.login("alice", SECOND) == 200, "the new password")
    team.apply("LldapGroup", "staff", {"displayName": "everybody"})
    team.wait("LldapGroup", "staff")
    team.user("rival", username="alice", email="rival@example.org")
    team.wait("LldapUser", "rival", "Conflict")
    team.delete("LldapUser", "rival")
    team.wait_gone("LldapUser", "rival")
    # The operator first generates an LldapMembership for spec.groups, and then deletes it.
    for groups in (["everybody"], []):
        team.user("bob", groups=groups)
        wait_until(lambda wanted=groups: groups_of("bob", lldap) == wanted, f"bob in {groups}")
    team.delete("LldapUser", "bob")
    team.wait_gone("LldapUser", "bob")


def _end(team):
    for kind, name in reversed(ALL):
        team.delete(kind, name)
    for each in KINDS:
        team.wait_empty(each.kind)


def test_lldap_keeps_only_built_ins_and_owner_attribute_after_deleting_all_objects(life, lldap):
    directory = lldap.directory()
    assert set(directory["users"]) == {"admin"}
    names = {group["display_name"] for group in directory["groups"].values()}
    assert names == set(BUILT_IN_GROUPS)
    attributes = lldap.lldap.snapshot().users.stored
    assert OWNER_ATTRIBUTE in attributes
    assert "badge" not in attributes


def test_api_server_denies_no_request_of_the_operator(life, cluster, account):
    entries = cluster.audited(account.name)
    assert len(entries) > 50
    refused = [entry for entry in entries if entry["responseStatus"]["code"] in {401, 403}]
    assert refused == []


def test_operator_uses_every_required_permission_except_get_and_operate(life, cluster, account):
    used = set()
    for entry in cluster.audited(account.name):
        at, verb = entry["objectRef"], entry["verb"]
        # A server-side apply that creates an object needs both `patch` and `create`.
        verbs = {verb, "create"} if entry["responseStatus"]["code"] == 201 else {verb}
        what = (at.get("apiGroup", ""), at["resource"], at.get("subresource", ""))
        used |= {(verb, *what) for verb in verbs}
    enough = {"LLDAP_URL": "http://l", "LLDAP_ADMIN_PASSWORD": "x", "POD_NAMESPACE": HOME}
    detected = {"leader_elect": "true", "log_format": "json", "pod_name": "p"}
    needs = needed(load(enough, {}, detected))
    idle = [right for right in needs if astuple(right)[:4] not in used]
    # Two verbs may be missing from the audit log. Only admission policies check `operate`, and the
    # operator uses `get` only when an object changes faster than the informer cache follows.
    assert {(right.group, right.verb) for right in idle} <= {(GROUP, OPERATE_VERB), (GROUP, "get")}


# The process metrics, such as process_resident_memory_bytes, exist only on Linux.
@needs_linux
def test_operator_exports_every_metric_used_by_alerts_and_dashboard(life):
    scraped = set(re.findall(r"^([a-z_]+)[{ ]", life.scrape, re.MULTILINE))
    expressions = [rule["expr"] for rule in alerts()] + [expr for _, expr in panels()]
    wanted = set().union(*(uses(expression).series for expression in expressions))
    assert wanted <= scraped


def test_passwords_do_not_appear_in_log_metrics_events_or_objects(life, cluster):
    shown = [
        life.log,
        life.scrape,
        cluster.kubectl("get", "events", "-A", "-o", "yaml").stdout,
        cluster.kubectl("get", ",".join(kind.plural for kind in KINDS), "-A", "-o", "yaml").stdout,
    ]
    assert all(len(text) > 100 for text in shown)
    assert not [text for text in shown if CANARY in text]


def test_doctor_reports_no_problem_when_run_as_operator_service_account(
    life, cluster, account, lldap, tmp_path
):
    (tmp_path / "password").write_text(ADMIN_PASSWORD)
    with lldap.door("doctor") as url:
        environ = {
            "KUBECONFIG": str(cluster.write_kubeconfig(account)),
            "LLDAP_URL": url,
            "LLDAP_ADMIN_PASSWORD_FILE": str(tmp_path / "password"),
            "POD_NAMESPACE": HOME,
        }
        flags = ("--leader-elect=true", "--verbose", "--timeout=0.01")
        code, found, _ = run_cli("doctor", *flags, environ=environ)
    assert (code, found.splitlines()[-1]) == (0, "nothing is wrong"), found
    assert "rights in Kubernetes: all " in found
    assert "ok      lldap-operator-status" in found


def test_operator_exits_with_zero_and_releases_lease_when_stopped(life, cluster):
    assert life.exit_code == 0
    with cluster.api() as api:
        path = "/apis/coordination.k8s.io/v1/namespaces/lldap-operator/leases"
        lease = api.call("GET", f"{path}/lldap-operator-default").body
    assert lease["spec"].get("holderIdentity", "") == ""
