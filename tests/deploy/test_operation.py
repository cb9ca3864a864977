"""Tests a running operator with the shipped Roles on a real API server.

The tests cover watched namespaces, a second instance, a restart of the API server, protected
metrics and generated passwords.
"""

import base64
import ssl
from contextlib import ExitStack

import pytest
import urllib3
import yaml

from tests.deploy.manifests import SECURE
from tests.deploy.operators import HOME, SECOND, serve
from tests.support.certificates import Authority
from tests.support.cluster import namespace_controller
from tests.support.envtest import START_SECONDS, wait_until
from tests.support.kustomize import DEPLOY, overlay
from tests.support.people import People, people

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

SECRETS = "/api/v1/namespaces/team-a/secrets"


@pytest.fixture(scope="module")
def installed(cluster):
    cluster.apply("crds")
    cluster.apply("policies", "operator-namespaced", "second-instance")
    return cluster


@pytest.fixture
def stack():
    with ExitStack() as stack:
        yield stack


def end_namespace(cluster, team):
    """Delete a namespace and wait until it is gone."""
    cluster.kubectl("delete", "namespace", team.namespace, "--wait=false")
    path = f"/api/v1/namespaces/{team.namespace}"
    wait_until(lambda: not team.api.call("GET", path).ok, f"an end of {team.namespace}", 30.0)


def test_operator_reconciles_watched_namespace_that_is_created_late_or_recreated(
    installed, stack, tmp_path
):
    account = installed.account(HOME, "lldap-operator")
    watched = {"WATCH_NAMESPACES": f"{HOME},team-late"}
    replica, lldap = serve(stack, installed, account, tmp_path, **watched)
    stack.enter_context(namespace_controller(installed))
    home = stack.enter_context(people(installed, HOME))
    home.user("carol", deletionPolicy="Delete")
    home.wait("LldapUser", "carol")
    # team-late does not exist yet, so the operator has no RoleBinding there and gets 403. The
    # operator is ready all the same, and reconciles the other namespace.
    assert replica.probe("/readyz") == 200

    for _ in range(2):
        team = stack.enter_context(people(installed, "team-late"))
        installed.kubectl("apply", "-n", "team-late", "-k", "deploy/watched-namespace")
        team.user("alice", deletionPolicy="Delete")
        team.wait("LldapUser", "alice")
        assert "alice" in lldap.directory()["users"]

        # Delete the LldapUser first. Deleting the namespace may remove the operator's RoleBinding
        # before the operator has removed its finalizer.
        team.delete("LldapUser", "alice")
        team.wait_gone("LldapUser", "alice")
        assert "alice" not in lldap.directory()["users"]
        end_namespace(installed, team)
    home.delete("LldapUser", "carol")
    home.wait_gone("LldapUser", "carol")
    assert replica.stop() == 0


def test_second_instance_reconciles_only_its_own_users_with_its_shipped_roles(
    installed, stack, tmp_path
):
    account = installed.account(SECOND, "lldap-operator-team")
    instance = {"POD_NAMESPACE": SECOND, "LLDAP_INSTANCE": "team"}
    _, lldap = serve(stack, installed, account, tmp_path, **instance)
    team = stack.enter_context(people(installed, "team-a", instance="team"))
    People(team.api, "team-a").user("alice")
    team.user("bob")
    team.wait("LldapUser", "bob")
    People(team.api, SECOND).wait("LldapGroup", "team--lldap-admin", "BuiltIn")
    assert lldap.directory()["users"].keys() == {"admin", "bob"}
    asked = installed.audited(account.name)
    assert not [entry for entry in asked if entry["responseStatus"]["code"] in {401, 403}]
    team.delete("LldapUser", "alice")
    team.delete("LldapUser", "bob")
    team.wait_empty("LldapUser")


def test_operator_creates_each_user_once_despite_api_server_restart(installed, stack, tmp_path):
    installed.kubectl("apply", "--server-side", "--force-conflicts", "-k", "deploy/operator")
    account = installed.account(HOME, "lldap-operator")
    replica, lldap = serve(stack, installed, account, tmp_path)
    team = stack.enter_context(people(installed, "team-a"))
    team.user("alice")
    team.wait("LldapUser", "alice")
    names = [f"person-{number}" for number in range(10)]
    for name in names:
        team.user(name)
    installed.kill_apiserver()
    installed.start_apiserver()
    for name in (*names, "late"):
        team.user(name, lastName="L")
    for name in ("alice", *names, "late"):
        team.wait("LldapUser", name)
    assert [seen.operation for seen in lldap.seen].count("createUser") == len(names) + 2
    for name in ("alice", *names, "late"):
        team.delete("LldapUser", name)
    team.wait_empty("LldapUser")
    assert replica.stop() == 0


# --- metrics -----------------------------------------------------------------------------------


def test_secure_metrics_endpoint_requires_token_with_metrics_reader_role(
    installed, stack, tmp_path
):
    manifests = overlay(tmp_path, SECURE)
    rights = [each for each in manifests if "metrics" in each["metadata"]["name"]]
    installed.kubectl("apply", "-f", "-", text=yaml.safe_dump_all(rights))
    account = installed.account(HOME, "lldap-operator")
    authority = Authority("metrics")
    certificate, key = tmp_path / "tls.crt", tmp_path / "tls.key"
    authority.issue(certificate, key)
    replica, _ = serve(
        stack,
        installed,
        account,
        tmp_path / "operator",
        METRICS_AUTH="true",
        METRICS_TLS_CERT_FILE=str(certificate),
        METRICS_TLS_KEY_FILE=str(key),
    )
    wait_until(lambda: replica.probe("/healthz") == 200, "life", START_SECONDS)
    installed.make_namespace("monitoring")
    for name in ("prometheus", "stranger"):
        installed.kubectl("create", "serviceaccount", name, "-n", "monitoring")
    installed.kubectl(
        *("create", "clusterrolebinding", "prometheus-reads-metrics"),
        *("--clusterrole=lldap-operator-metrics-reader", "--serviceaccount=monitoring:prometheus"),
    )

    # Avoid the default SSL context, which checks CA certificates more strictly in Python 3.13.
    trust = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    trust.load_verify_locations(cadata=authority.pem.decode())
    pool = stack.enter_context(urllib3.PoolManager(ssl_context=trust, timeout=10, retries=False))

    def scrape(token):
        headers = {} if token is None else {"Authorization": f"Bearer {token}"}
        url = f"https://127.0.0.1:{replica.metrics_port}/metrics"
        return pool.request("GET", url, headers=headers)

    assert scrape(None).status == 401
    assert scrape("not-a-token").status == 401
    assert scrape(installed.token("monitoring", "stranger")).status == 403
    prometheus = installed.token("monitoring", "prometheus")
    wait_until(lambda: scrape(prometheus).status == 200, "the right to read")
    assert "lldap_operator_build_info" in scrape(prometheus).data.decode()
    assert prometheus not in replica.text()


# --- generated passwords -----------------------------------------------------------------------


def component(cluster, folder):
    """Apply deploy/operator with the generated-passwords component, as the guide describes."""
    (folder / "deploy").symlink_to(DEPLOY)
    text = "resources: [deploy/operator]\ncomponents: [deploy/components/generated-passwords]\n"
    (folder / "kustomization.yaml").write_text(text)
    cluster.kubectl("apply", "--server-side", "-k", str(folder))


def test_password_generation_is_forbidden_until_its_component_is_applied(
    installed, stack, tmp_path
):
    installed.kubectl("apply", "--server-side", "--force-conflicts", "-k", "deploy/operator")
    account = installed.account(HOME, "lldap-operator")
    environ = {"LLDAP_LDAP_URL": "ldap://lldap:3890", "LLDAP_BASE_DN": "dc=example,dc=com"}
    _, lldap = serve(stack, installed, account, tmp_path / "operator", **environ)
    team = stack.enter_context(people(installed, "team-a"))
    spec = {"passwordPolicy": "Generate", "passwordSecretRef": {"name": "login"}}
    team.user("grafana", **spec)
    team.wait("LldapUser", "grafana", "Forbidden")
    conditions = team.get("LldapUser", "grafana")["status"]["conditions"]
    assert "generated-passwords" in str(conditions)

    component(installed, tmp_path)
    team.user("grafana", displayName="Grafana", **spec)
    team.wait("LldapUser", "grafana")
    found = team.api.call("GET", f"{SECRETS}/login").body
    password = base64.b64decode(found["data"]["password"]).decode()
    assert lldap.login("grafana", password) == 200

    team.delete("LldapUser", "grafana")
    team.wait_empty("LldapUser")
