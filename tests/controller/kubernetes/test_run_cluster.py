"""Tests for looking up the cluster id and for connecting to the API server."""

import base64
import datetime
import ssl
import sys
from contextlib import closing
from unittest.mock import Mock

import pytest
from kubernetes.config import incluster_config

from controller.configuration.config import ConfigError
from controller.kubernetes.cluster import ClusterId, connect
from controller.process.loop import FOREVER
from informers import ConnectionFailed, StatusError
from tests.controller.kubernetes.kubeconfigs import TRUSTED, host_of, kubeconfig, only, statuses
from tests.informers.rawserver import Certificate, Peer, RawServer, serve


def cluster_id(*answers):
    """Return a ClusterId whose mocked API server gives these responses in order."""
    return ClusterId(None, Mock(get=Mock(side_effect=answers)))


NAMESPACE = {"metadata": {"uid": "1234"}}
DOWN = ConnectionFailed("nobody listens", sent=False)


def test_cluster_id_defaults_to_uid_of_kube_system_namespace():
    cluster = cluster_id(NAMESPACE)
    assert cluster.check() == "not asked yet"
    assert cluster.step() == FOREVER
    assert cluster.value == "1234"
    cluster._rest.get.assert_called_once_with("/api/v1/namespaces/kube-system")


def test_cluster_id_lookup_retries_with_throttled_warnings_while_api_server_is_down(caplog):
    cluster = cluster_id(*[DOWN] * 16, StatusError(500, "", "it fails"), NAMESPACE)
    assert [cluster.step() for _ in range(17)] == [2.0] * 17
    assert not cluster.decided
    assert "it fails" in cluster.check()
    assert cluster.step() == FOREVER
    assert cluster.value == "1234"
    assert [record.levelname for record in caplog.records] == ["WARNING"] * 3


@pytest.mark.parametrize("namespace", [{"metadata": {"uid": 7}}, {"metadata": None}, {}])
def test_cluster_id_lookup_retries_when_namespace_has_no_valid_uid(namespace):
    cluster = cluster_id(namespace)
    assert cluster.step() == 2.0
    assert not cluster.decided


@pytest.mark.parametrize(("code", "reason"), [(403, "Forbidden"), (404, "NotFound")])
def test_cluster_id_lookup_fails_with_advice_when_kube_system_is_forbidden_or_missing(code, reason):
    cluster = cluster_id(StatusError(code, reason, body_is_status=True))
    assert cluster.step() == FOREVER
    assert cluster.value is None
    assert "LLDAP_CLUSTER_ID: is not set" in str(cluster.mistake)
    assert "give the operator permission to get that namespace" in str(cluster.mistake)


def test_configured_cluster_id_waits_for_the_default_id():
    cluster = ClusterId("home", Mock(get=Mock(side_effect=[DOWN, NAMESPACE])))
    cluster.step()
    assert not cluster.decided
    cluster.step()
    assert (cluster.value, cluster.default, cluster.check()) == ("home", "1234", None)


def test_configured_cluster_id_needs_no_permission_to_read_kube_system(caplog):
    caplog.set_level("INFO", "controller.cluster")
    forbidden = StatusError(403, "Forbidden", body_is_status=True)
    cluster = ClusterId("home", Mock(get=Mock(side_effect=[forbidden])))
    assert cluster.step() == FOREVER
    assert (cluster.value, cluster.default, cluster.mistake) == ("home", None, None)
    assert "list that uid in LLDAP_DEAD_CLUSTERS" in caplog.text
    assert cluster.check() is None


# --- Choosing between a kubeconfig and the service account ---------------------------------


@pytest.fixture
def service_account(tmp_path, monkeypatch):
    """Simulate running in a Pod, with a service account token and a CA certificate."""
    (tmp_path / "token").write_text("a-token")
    certificate = Certificate(tmp_path)
    (tmp_path / "ca.crt").write_bytes(certificate.path.read_bytes())
    monkeypatch.setattr(incluster_config, "SERVICE_TOKEN_FILENAME", str(tmp_path / "token"))
    monkeypatch.setattr(incluster_config, "SERVICE_CERT_FILENAME", str(tmp_path / "ca.crt"))
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", "443")
    return certificate


@pytest.fixture
def home(tmp_path, monkeypatch):
    file = tmp_path / ".kube" / "config"
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("KUBECONFIG", raising=False)
    monkeypatch.delenv("KUBERNETES_SERVICE_HOST", raising=False)
    return file


def test_explicit_kubeconfig_takes_precedence_over_service_account(tmp_path, service_account):
    file = kubeconfig(tmp_path / "named", "http://127.0.0.1:1")
    assert host_of(file) == "127.0.0.1:1"


def test_service_account_takes_precedence_over_home_kubeconfig(home, service_account):
    kubeconfig(home, "http://127.0.0.1:2")
    assert host_of(None) == "127.0.0.1:443"


def test_home_kubeconfig_is_used_in_pod_without_service_account_token(
    home, service_account, tmp_path
):
    (tmp_path / "token").unlink()
    kubeconfig(home, "http://127.0.0.1:2")
    assert host_of(None) == "127.0.0.1:2"


def test_empty_service_account_token_raises_error_naming_service_account(
    home, service_account, tmp_path
):
    (tmp_path / "token").write_text("")
    with pytest.raises(ConfigError, match=r"service account cannot be used: Token file .* empty"):
        host_of(None)


def test_home_kubeconfig_is_used_outside_cluster(home):
    kubeconfig(home, "http://127.0.0.1:2")
    assert host_of(None) == "127.0.0.1:2"


SECRET = base64.b64encode(b"a-token-in-a-file").decode()


@pytest.mark.parametrize(
    "content",
    [
        None,
        "",
        "just words",
        f"users: [{{token: {SECRET}}}",
        f"apiVersion: v1\nusers: {SECRET}\nclusters: 7\ncontexts: []\ncurrent-context: x\n",
        "\x00\xff",
    ],
)
def test_missing_or_invalid_kubeconfig_raises_config_error_without_quoting_content(
    tmp_path, content
):
    file = tmp_path / "kubeconfig"
    if content is not None:
        file.write_text(content)
    with pytest.raises(ConfigError) as caught:
        host_of(file)
    said = "leads to no API server" if content is not None else f"names {file}, where no file is"
    assert str(caught.value).startswith(f"The configuration has mistakes:\n  KUBECONFIG: {said}")
    assert SECRET not in str(caught.value)
    assert caught.value.__cause__ is None


# --- Reloading credentials, and other kubeconfig options -----------------------------------


PLUGIN = """
import json, pathlib
status = {"token": pathlib.Path(__file__).with_name("token").read_text()}
kind = {"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential"}
print(json.dumps({**kind, "status": status}))
"""


@pytest.mark.parametrize("kind", ["tokenFile", "exec"])
def test_token_is_reloaded_from_file_or_exec_plugin_after_401(tmp_path, kind):
    (tmp_path / "plugin.py").write_text(PLUGIN)
    plugin = {
        "apiVersion": "client.authentication.k8s.io/v1",
        "command": sys.executable,
        "args": [str(tmp_path / "plugin.py")],
        "interactiveMode": "Never",
    }
    user = {"tokenFile": "token"} if kind == "tokenFile" else {"exec": plugin}
    token = tmp_path / "token"
    token.write_text("first")
    with only(tmp_path, token.read_text) as server:
        file = kubeconfig(tmp_path / "config", server.url, user, **TRUSTED)
        with closing(connect(str(file), user_agent="x")) as transport:
            assert statuses(transport) == [200, 200]
            token.write_text("second")
            assert statuses(transport) == [200, 200]
            # Four requests succeeded, and one with the old token got a 401 and was retried.
            assert len(server.requests) == 5


def test_service_account_token_is_reread_after_a_minute(
    home, service_account, tmp_path, monkeypatch
):
    clock = Mock(timedelta=datetime.timedelta)
    clock.datetime.now.return_value = start = datetime.datetime.now(datetime.UTC)
    monkeypatch.setattr(incluster_config, "datetime", clock)
    (tmp_path / "token").write_text("a\n")
    with RawServer(serve(Peer.answer), service_account.context()) as server:
        monkeypatch.setenv("KUBERNETES_SERVICE_PORT", str(server.port))
        with closing(connect(None, user_agent="x")) as transport:
            for seconds, token in [(0, "a\n"), (59, "b"), (60, "c"), (120, "")]:
                clock.datetime.now.return_value = start + datetime.timedelta(seconds=seconds)
                (tmp_path / "token").write_text(token)
                statuses(transport, 1)
    sent = [headers["authorization"] for _, headers, _ in server.requests]
    assert sent == ["bearer a", "bearer a", "bearer c", "bearer c"]


def test_renewed_client_certificate_is_loaded_after_401(tmp_path):
    """The server rejects the old certificate with a 401 on a connection that is already open."""
    own = Certificate(tmp_path / "server")
    first, second = Certificate(tmp_path / "client"), Certificate(tmp_path / "renewed")
    context = own.context()
    context.verify_mode = ssl.CERT_REQUIRED
    for certificate in (first, second):
        context.load_verify_locations(certificate.path)
    valid = [ssl.PEM_cert_to_DER_cert(first.path.read_text())]

    def answer(peer):
        good = peer.sock.getpeercert(binary_form=True) == valid[0]
        peer.answer(status="200 OK" if good else "401 Unauthorized")

    with RawServer(serve(answer), context) as server:
        user = {"client-certificate": str(first.path), "client-key": str(first.key)}
        authority = {"certificate-authority": str(own.path)}
        file = kubeconfig(tmp_path / "config", server.url, user, **authority)
        with closing(connect(str(file), user_agent="x")) as transport:
            other = transport.stream("/", timeout=5.0, read_timeout=5.0)
            assert statuses(transport) == [200, 200]
            while other.read():
                pass
            # After this close, the pool holds two idle connections with the old certificate.
            other.close()
            valid[0] = ssl.PEM_cert_to_DER_cert(second.path.read_text())
            second.path.replace(first.path)
            second.key.replace(first.key)
            assert statuses(transport) == [200, 200]
            assert len(server.peers) == 3


def test_kubeconfig_impersonation_fields_are_sent_as_headers(tmp_path):
    user = {
        "token": "mine",
        "as": "ann",
        "as-uid": "7",
        "as-groups": ["one", "two"],
        "as-user-extra": {"Team/x": ["a"]},
    }
    with only(tmp_path, lambda: "mine") as server:
        file = kubeconfig(tmp_path / "config", server.url, user, **TRUSTED)
        with closing(connect(str(file), user_agent="x")) as transport:
            statuses(transport, 1)
        (_, headers, _) = server.requests[0]
        assert headers["impersonate-user"] == "ann"
        assert headers["impersonate-uid"] == "7"
        # The client sends a header for each group, and the test server joins the values.
        assert headers["impersonate-group"] == "one two"
        assert headers["impersonate-extra-team%2fx"] == "a"


def test_failing_exec_plugin_raises_config_error_without_quoting_its_stderr(tmp_path, caplog):
    plugin = {"apiVersion": "client.authentication.k8s.io/v1", "command": "sh"}
    plugin["args"] = ["-c", f"echo {SECRET} >&2; false"]
    file = kubeconfig(tmp_path / "config", "https://127.0.0.1:1", {"exec": plugin})
    with pytest.raises(ConfigError, match=r"a plugin \(exec\) that gave no credentials") as caught:
        connect(str(file), user_agent="x")
    assert SECRET not in f"{caught.value} {caplog.text}"


def test_socks_proxy_url_in_kubeconfig_raises_config_error(tmp_path):
    proxy = {"proxy-url": "socks5://127.0.0.1:1"}
    file = kubeconfig(tmp_path / "config", "http://127.0.0.1:1", **proxy)
    with pytest.raises(ConfigError, match=r"KUBECONFIG: .* a SOCKS proxy is not supported"):
        connect(str(file), user_agent="x")


def test_insecure_skip_tls_verify_logs_single_warning(tmp_path, caplog):
    insecure = {"insecure-skip-tls-verify": True}
    file = kubeconfig(tmp_path / "config", "https://127.0.0.1:1", **insecure)
    connect(str(file), user_agent="x").close()
    (line,) = caplog.messages
    assert line.startswith("the kubeconfig says insecure-skip-tls-verify")
