"""Tests that run the operator as a process, over TLS, against servers that are down or hang."""

import signal
import ssl
import threading
import time
from contextlib import ExitStack

import pytest
import yaml

from sandbox.lldap.faults import on
from tests.controller.telemetry.leaks import forms_of
from tests.support.certificates import Authority
from tests.support.envtest import wait_until
from tests.support.live import ADMIN_PASSWORD, Replica, new_lldap
from tests.support.proxy import Proxy, Way
from tests.support.sandboxed import Sandbox

pytestmark = pytest.mark.slow

PASSWORD = "S3cr3t-CANARY-é"
LEASE = "/apis/coordination.k8s.io/v1/namespaces/lldap-operator/leases/lldap-operator-default"
MANAGED = {
    "passwordPolicy": "Manage",
    "passwordSecretRef": {"name": "pw", "key": "password"},
}


class Servers:
    """A simulated API server and lldap behind TLS proxies, and an operator not yet started."""

    def __init__(self, stack, folder):
        # This CA certificate has neither a key identifier nor a keyUsage extension.
        authority = Authority("ours")
        (folder / "ca.crt").write_bytes(authority.pem)
        authority.issue(folder / "tls.crt", folder / "tls.key")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(folder / "tls.crt", folder / "tls.key")
        self.sandbox, self.lldap = Sandbox(), new_lldap()
        self.sandbox.let_in("a-token", "operator")
        server = stack.enter_context(self.sandbox.served())
        self.api_way = stack.enter_context(Proxy(server.url, tls=tls))
        self.lldap_way = stack.enter_context(Proxy(stack.enter_context(self.lldap.door()), tls=tls))
        server.kubeconfig(folder / "kubeconfig", token="a-token")
        config = yaml.safe_load((folder / "kubeconfig").read_text())
        cluster = {"server": self.api_way.url, "certificate-authority": str(folder / "ca.crt")}
        config["clusters"][0]["cluster"] = cluster
        (folder / "kubeconfig").write_text(yaml.safe_dump(config))
        environ = {
            "KUBECONFIG": str(folder / "kubeconfig"),
            "LLDAP_URL": self.lldap_way.url,
            "LLDAP_CA_FILE": str(folder / "ca.crt"),
        }
        self.operator = Replica("operator", folder, environ)
        stack.callback(self.operator.kill)

    def start(self, until=" working"):
        self.operator.start()
        self.wait_log(until)

    def wait_log(self, text):
        wait_until(lambda: text in self.operator.text(), f"the log says {text}")

    def ends(self, number=signal.SIGTERM):
        """Send a signal, assert exit code 0 within 5 seconds, and return the Lease's holder."""
        began = time.monotonic()
        self.operator.send_signal(number)
        assert self.operator.wait() == 0, self.operator.text()[-3000:]
        assert time.monotonic() - began < 5.0
        return self.sandbox.admin.get(LEASE)["spec"].get("holderIdentity", "")


@pytest.fixture
def servers(tmp_path):
    with ExitStack() as stack:
        yield Servers(stack, tmp_path)


def test_operator_recovers_from_outages_without_restarting_or_leaking_passwords(servers):
    sandbox, operator = servers.sandbox, servers.operator
    servers.api_way.turn(Way.CUT)
    servers.lldap_way.turn(Way.CUT)
    operator.password_file.write_text("something else")
    sandbox.secret("pw", PASSWORD)
    sandbox.user("alice", **MANAGED)
    servers.start("the API server does not say which cluster this is")
    servers.api_way.turn(Way.OPEN)
    sandbox.wait("alice", "LldapUnavailable")
    servers.lldap_way.turn(Way.OPEN)
    servers.wait_log("lldap refuses the operator's login")
    sandbox.user("bob")
    sandbox.wait("bob", "Forbidden")
    operator.password_file.write_text(ADMIN_PASSWORD)
    sandbox.wait("alice")
    assert servers.lldap.login("alice", PASSWORD) == 200
    servers.api_way.turn(Way.CUT)
    sandbox.user("carol")
    servers.api_way.turn(Way.OPEN)
    sandbox.wait("carol")
    texts = [operator.text(), operator.scrape(), " ".join(operator.process.args)]
    assert servers.ends() == ""
    leaked = [
        form for form in forms_of(PASSWORD) | forms_of(ADMIN_PASSWORD) if form in "".join(texts)
    ]
    assert leaked == []


@pytest.mark.short
def test_shutdown_finishes_running_reconcile_and_releases_lease(servers):
    reached = threading.Event()

    def slow(call, forward):
        reached.set()
        time.sleep(1.5)
        return forward(call)

    servers.lldap.lldap.hooks.append(on("/auth/opaque/register/finish", slow))
    servers.start()
    servers.sandbox.secret("pw", PASSWORD)
    servers.sandbox.user("alice", **MANAGED)
    assert reached.wait(20.0)
    assert servers.ends(signal.SIGINT) == ""
    assert servers.lldap.login("alice", PASSWORD) == 200
    assert servers.sandbox.reason("LldapUser", "alice") == "Verified"


@pytest.mark.parametrize("what", ["createUser", "/auth/simple/login", "PATCH", "start"])
def test_operator_exits_within_five_seconds_of_sigterm_when_request_hangs(servers, what):
    """If a write hangs, the server may still perform it, so the Lease is not released."""
    reached, over = threading.Event(), threading.Event()

    def hangs(call, forward):
        reached.set()
        over.wait(60.0)
        return forward(call)

    if what == "start":
        servers.api_way.turn(Way.HANGS)
        servers.operator.start()
        assert servers.api_way.holds.wait(30.0)
        servers.operator.send_signal(signal.SIGTERM)
        assert servers.operator.wait(5.0) == 0
        return
    if what == "PATCH":
        servers.start()
        servers.api_way.turn(Way.HANGS, only=b"PATCH /apis/lldap")
        servers.sandbox.user("alice")
        assert servers.api_way.holds.wait(30.0)
    else:
        servers.lldap.lldap.hooks.append(on(what, hangs))
        servers.sandbox.user("alice")
        servers.operator.start()
        assert reached.wait(30.0)
    holder = servers.ends()
    over.set()
    assert bool(holder) is (what != "/auth/simple/login")
    assert ("are cut off" in servers.operator.text()) is bool(holder)
