"""The full life of the four kinds, under the shipped Roles and policies, as the shipped account."""

import re
from dataclasses import astuple, dataclass

import pytest

from controller.api import GROUP, KINDS, MARK_ATTRIBUTE, OPERATE_VERB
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
    """Not the folder's: here every object, right and request is one of this life."""
    with new_cluster() as plane:
        yield plane


@pytest.fixture(scope="module")
def account(cluster):
    """The operator's own account, after one `kubectl apply -f` on an empty cluster."""
    assert not cluster.kubectl("apply", "-f", str(DEPLOY / "install.yaml")).stderr
    return cluster.account(HOME, "lldap-operator")


@pytest.fixture(scope="module")
def lldap():
    return new_lldap()


@dataclass(frozen=True)
class Life:
    """What is left when all is done and the operator has ended."""

    log: str
    scrape: str
    exit_code: int


@pytest.fixture(scope="module")
def life(cluster, account, lldap, tmp_path_factory):
    """All that objects go through, with an operator whose Lease and events begin from nothing."""
    with lldap.door() as url:
        environ = {"KUBECONFIG": str(cluster.write_kubeconfig(account)), "LLDAP_URL": url}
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
    for groups in (["everybody"], []):  # makes a membership, and deletes it
        team.user("bob", groups=groups)
        wait_until(lambda wanted=groups: groups_of("bob", lldap) == wanted, f"bob in {groups}")
    team.delete("LldapUser", "bob")
    team.wait_gone("LldapUser", "bob")


def _end(team):
    for kind, name in reversed(ALL):
        team.delete(kind, name)
    for each in KINDS:
        team.wait_empty(each.kind)


def test_nothing_is_left_in_lldap_but_what_it_brings_and_the_mark(life, lldap):
    directory = lldap.directory()
    assert set(directory["users"]) == {"admin"}
    names = {group["display_name"] for group in directory["groups"].values()}
    assert names == set(BUILT_IN_GROUPS)
    attributes = lldap.lldap.snapshot().users.stored
    assert MARK_ATTRIBUTE in attributes
    assert "badge" not in attributes


def test_no_request_was_refused(life, cluster, account):
    entries = cluster.audited(account.name)
    assert len(entries) > 50
    refused = [entry for entry in entries if entry["responseStatus"]["code"] in {401, 403}]
    assert refused == []


def test_no_right_is_granted_in_vain(life, cluster, account):
    used = set()
    for entry in cluster.audited(account.name):
        at, verb = entry["objectRef"], entry["verb"]
        # An apply that makes an object needs two rights.
        verbs = {verb, "create"} if entry["responseStatus"]["code"] == 201 else {verb}
        what = (at.get("apiGroup", ""), at["resource"], at.get("subresource", ""))
        used |= {(verb, *what) for verb in verbs}
    enough = {"LLDAP_URL": "http://l", "LLDAP_ADMIN_PASSWORD": "x", "POD_NAMESPACE": HOME}
    detected = {"leader_elect": "true", "log_format": "json", "pod_name": "p"}
    needs = needed(load(enough, {}, detected))
    idle = [right for right in needs if astuple(right)[:4] not in used]
    # The policies look for the one when they see who writes. An object is read by the other when it
    # changes faster than it can be followed.
    assert {(right.group, right.verb) for right in idle} <= {(GROUP, OPERATE_VERB), (GROUP, "get")}


@needs_linux  # for the process's metrics
def test_every_series_of_alerts_and_dashboard_is_in_a_scrape(life):
    scraped = set(re.findall(r"^([a-z_]+)[{ ]", life.scrape, re.MULTILINE))
    expressions = [rule["expr"] for rule in alerts()] + [expr for _, expr in panels()]
    wanted = set().union(*(uses(expression).series for expression in expressions))
    assert wanted <= scraped


def test_no_password_is_in_what_people_can_read(life, cluster):
    shown = [
        life.log,
        life.scrape,
        cluster.kubectl("get", "events", "-A", "-o", "yaml").stdout,
        cluster.kubectl("get", ",".join(kind.plural for kind in KINDS), "-A", "-o", "yaml").stdout,
    ]
    assert all(len(text) > 100 for text in shown)
    assert not [text for text in shown if CANARY in text]


def test_the_doctor_finds_nothing_wrong_with_the_operators_own_account(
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


def test_it_ends_within_its_grace_and_gives_the_lease_back(life, cluster):
    assert life.exit_code == 0
    with cluster.api() as api:
        path = "/apis/coordination.k8s.io/v1/namespaces/lldap-operator/leases"
        lease = api.call("GET", f"{path}/lldap-operator-default").body
    assert lease["spec"].get("holderIdentity", "") == ""
