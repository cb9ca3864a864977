"""Tests for loading kubeconfigs, including exec plugins, certificates and proxies."""

import base64
import json
import ssl
from contextlib import closing
from unittest.mock import Mock

import pytest
import yaml

from controller.configuration.config import ConfigError
from controller.configuration.values import MAX_FILE_BYTES
from controller.kubernetes.cluster import connect
from controller.kubernetes.proxy import proxy_variable
from informers import ConnectionFailed
from tests.controller.kubernetes.kubeconfigs import TRUSTED, host_of, kubeconfig, only, statuses
from tests.informers.rawserver import Certificate, Peer, RawServer, serve
from tests.support.certificates import Authority

GOOD = """\
clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"}}]
contexts: [{name: c, context: {cluster: c, user: u}}]
users:
- name: u
  user:
    token: S3cr3t
current-context: c
"""
V1 = "client.authentication.k8s.io/v1"


@pytest.fixture
def file(tmp_path):
    return tmp_path / "config"


def connected(file, **options):
    return closing(connect(str(file), user_agent="x", **options))


@pytest.mark.parametrize(
    "content",
    [
        GOOD.replace("\n", "\r\n").encode(),
        f"---\n{GOOD}".encode("utf-8-sig"),
        json.dumps(yaml.safe_load(GOOD), indent=2).encode(),
        f"{GOOD}---\n".encode(),
    ],
    ids=["CRLF", "byte order mark", "JSON", "--- at the end"],
)
def test_kubeconfig_loads_with_crlf_bom_json_or_trailing_separator(file, content):
    file.write_bytes(content)
    assert host_of(file) == "127.0.0.1:1"


@pytest.mark.parametrize(
    ("right", "wrong", "said"),
    [
        ("current-context: c", "", "has no current context"),
        ("current-context: c", "current-context: d", "has no context 'd'"),
        ("cluster: c,", "cluster: d,", "context 'c' .* names no cluster"),
        ("    token", "\ttoken", "config:6 has a tab"),
        ("S3cr3t", "*S3cr3t", "config:6 is not valid YAML"),
        ("S3cr3t", "S3cr3t \xe9", "Save it as UTF-8"),
        ("token", "as-groups", "must be lists"),
        ("token", "tokenFile", "credential .* No such file"),
        ("token", "client-key-data", "malformed"),
        ("token: ", "client-certificate-data: AA", "malformed"),
        ("{server", "{certificate-authority-data: ////, server", "malformed"),
        (":1", ":S3cr3t", "valid port"),
        ("{server", "{insecure-skip-tls-verify: 'false', server", "must be true or false"),
        ("token: S3cr3t", "exec: {apiVersion: v, command: ./none}", "none' was not found"),
        pytest.param("S3cr3t", "x" * MAX_FILE_BYTES, "larger than 8 MiB", id="large"),
        pytest.param("S3cr3t", "\n      " + "- " * 2000, "cannot be read", id="deep"),
    ],
)
def test_kubeconfig_error_describes_problem_without_quoting_credentials(file, right, wrong, said):
    file.write_text(GOOD.replace(right, wrong), encoding="latin-1")
    with pytest.raises(ConfigError, match=said) as caught:
        host_of(file)
    assert "S3cr3t" not in str(caught.value).replace(str(file), "")


def test_first_file_with_current_context_wins_in_kubeconfig_list(file, tmp_path):
    file.write_text(GOOD)
    (tmp_path / "empty").touch()
    other = kubeconfig(tmp_path / "other", "http://127.0.0.1:2")
    assert host_of(f"{tmp_path}/none:{tmp_path}/empty::{file}:{other}") == "127.0.0.1:1"


def test_credential_reload_fails_when_original_context_is_gone(file, tmp_path):
    with only(tmp_path, lambda: "new") as server:
        with connected(kubeconfig(file, server.url, {"token": "old"}, **TRUSTED)) as transport:
            file.write_text(GOOD)
            with pytest.raises(ConnectionFailed, match="has no context 'here'"):
                statuses(transport)
        assert len(server.requests) == 1


def plugin(folder, **status):
    """Return a kubeconfig user whose exec plugin prints an ExecCredential with `status`.

    Each run of the plugin appends its working directory to the file `runs` in `folder`.
    """
    answer = {"apiVersion": V1, "kind": "ExecCredential", "status": status}
    (folder / "answer").write_text(json.dumps(answer))
    script = f"pwd >>{folder}/runs; cat {folder}/answer"
    return {"exec": {"apiVersion": V1, "command": "sh", "args": ["-c", script]}}


def test_exec_plugin_runs_again_only_after_token_expires(file, tmp_path):
    user = plugin(tmp_path, token="first", expirationTimestamp="1970-01-01T00:01:00Z")
    now = Mock(return_value=59.0)
    with (
        only(tmp_path, lambda: "first" if now() < 60 else "second") as server,
        connected(kubeconfig(file, server.url, user, **TRUSTED), now=now) as transport,
    ):
        assert statuses(transport, 10) == [200] * 10
        plugin(tmp_path, token="second")
        now.return_value = 60.0
        assert statuses(transport, 10) == [200] * 10
    assert ((tmp_path / "runs").read_text().count("\n"), len(server.requests)) == (2, 20)


@pytest.mark.parametrize(
    ("user", "header"),
    [
        ({"username": "me", "password": "p@ss"}, "Basic bWU6cEBzcw=="),
        ({"auth-provider": {"name": "oidc", "config": {"id-token": "a.e30.c"}}}, "Bearer a.e30.c"),
        ({"token": "inline", "tokenFile": "token"}, "Bearer from-file"),
        ({"token": "", "tokenFile": "token"}, "Bearer from-file"),
        ({"token": "inline", "tokenFile": "missing"}, "Bearer inline"),
    ],
)
def test_authorization_header_follows_kubectl_credential_precedence(file, tmp_path, user, header):
    (tmp_path / "token").write_text("from-file\n")
    assert authorization(file, user) == header


def authorization(file, user, **cluster):
    with (
        RawServer(serve(Peer.answer), Certificate(file.parent).context()) as server,
        connected(kubeconfig(file, server.url, user, **TRUSTED, **cluster)) as transport,
    ):
        statuses(transport, 1)
    return server.requests[0][1].get("authorization")


def test_ca_file_is_used_when_inline_certificate_data_is_empty(file):
    empty = {"certificate-authority-data": ""}
    assert authorization(file, {"token": "t", "client-key-data": ""}, **empty) == "Bearer t"


@pytest.mark.parametrize(
    "user",
    [
        {"token": "S3cr3t"},
        {"tokenFile": "config"},
        {"username": "me", "password": "S3cr3t"},
        {"auth-provider": {"name": "oidc", "config": {"id-token": "a.e30.c"}}},
        {"exec": {"apiVersion": V1, "command": "false"}},
    ],
    ids=lambda user: next(iter(user)),
)
@pytest.mark.parametrize("scheme", ["http", "HTTP"])
def test_credentials_are_not_sent_to_server_without_tls(file, caplog, user, scheme):
    with RawServer(serve(Peer.answer)) as server:
        kubeconfig(file, server.url.replace("http", scheme), {**user, "as": "ann"})
        before = file.read_bytes()
        with connected(file) as transport:
            statuses(transport, 1)
    (_, headers, _), (warning,) = server.requests[0], caplog.messages
    assert ("authorization" in headers, headers["impersonate-user"]) == (False, "ann")
    assert "names an http:// server, so its credentials are not sent" in warning
    assert file.read_bytes() == before


def test_exec_plugin_resolves_relative_to_kubeconfig_and_runs_in_current_directory(
    file, tmp_path, monkeypatch
):
    user = plugin(tmp_path, token="t")
    (tmp_path / "login").symlink_to("/bin/sh")
    user["exec"]["command"] = "./login"
    (tmp_path / "elsewhere").mkdir()
    monkeypatch.chdir(tmp_path / "elsewhere")
    assert authorization(file, user) == "Bearer t"
    assert (tmp_path / "runs").read_text() == f"{tmp_path}/elsewhere\n"


@pytest.mark.parametrize("names_a_ca", [False, True])
def test_certificates_are_loaded_once_and_again_when_their_file_changes(
    file, tmp_path, monkeypatch, names_a_ca
):
    def refuse(peer):
        peer.answer(status="401 Unauthorized")

    own, build = Certificate(tmp_path), Mock(wraps=ssl.create_default_context)
    monkeypatch.setenv("SSL_CERT_FILE", str(own.path))
    monkeypatch.setattr("ssl.create_default_context", build)
    with (
        RawServer(serve(refuse), own.context()) as server,
        connected(kubeconfig(file, server.url, **TRUSTED if names_a_ca else {})) as transport,
    ):
        statuses(transport, 3)
        assert (len(server.peers) > 3, build.call_count) == (True, 1)
        own.path.write_text(own.path.read_text() * 2)
        statuses(transport, 3)
        assert build.call_count == 2


@pytest.mark.parametrize("by_plugin", [None, {}, {"token": ""}, {"token": "t"}], ids=str)
def test_inline_certificates_leave_no_temporary_files_after_connect(
    file, tmp_path, monkeypatch, by_plugin
):
    own, temporary = Certificate(tmp_path), tmp_path / "tmp"
    temporary.mkdir()
    monkeypatch.setattr("tempfile.tempdir", str(temporary))
    context = own.context()
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(own.path)
    pem, key = (base64.b64encode(each.read_bytes()).decode() for each in (own.path, own.key))
    user = {"client-certificate-data": pem, "client-key-data": key}
    if by_plugin is not None:
        pair = {"clientCertificateData": own.path.read_text(), "clientKeyData": own.key.read_text()}
        user = plugin(tmp_path, **pair, **by_plugin)
    with RawServer(serve(Peer.answer), context) as server:
        kubeconfig(file, server.url, user, **{"certificate-authority-data": pem})
        with connected(file) as transport:
            temporary.rmdir()
            assert statuses(transport) == [200, 200]
    assert ("authorization" in server.requests[0][1]) == (by_plugin == {"token": "t"})


@pytest.mark.parametrize(
    ("cluster", "trusted"),
    [
        ({}, False),
        ({"certificate-authority": "cert.pem"}, True),
        ({"certificate-authority": "cert.pem", "tls-server-name": "other.test"}, False),
        ({"insecure-skip-tls-verify": True}, True),
    ],
)
def test_server_certificate_is_verified_according_to_kubeconfig_tls_fields(
    file, tmp_path, cluster, trusted
):
    with (
        RawServer(serve(Peer.answer), Certificate(tmp_path).context()) as server,
        connected(kubeconfig(file, server.url, **cluster)) as transport,
    ):
        if trusted:
            assert statuses(transport) == [200, 200]
        else:
            with pytest.raises(ConnectionFailed, match="its certificate is"):
                statuses(transport)


PROXY_CASES = [
    ("api.corp.test", "", True),
    ("localhost", "", False),
    ("127.0.0.2:6443", "", False),
    ("[::1]:6443", "", False),
    ("api.corp.test", "a,*", False),
    ("api.corp.test", "*.corp.test", False),
    ("API.corp.test", "a, Corp.test", False),
    ("corp.test", ".corp.test", True),
    ("mycorp.test", "corp.test", True),
    ("corp.test", "corp.test:443", False),
    ("corp.test:6443", "corp.test:443", True),
    ("192.0.2.1", "192.0.2.9/24", False),
    ("192.0.2.1", "2.1,2001:db8::/32", True),
    ("[2001:db8::1]:6443", "[2001:db8::1]:6443", False),
]


@pytest.mark.parametrize(("host", "no_proxy", "is_proxied"), PROXY_CASES)
def test_no_proxy_variable_matches_hosts_like_kubectl(host, no_proxy, is_proxied):
    environ = {"https_proxy": "p", "HTTPS_PROXY": "q", "no_proxy": no_proxy, "ALL_PROXY": "r"}
    assert proxy_variable(f"https://{host}", environ) == ("HTTPS_PROXY" if is_proxied else None)
    assert proxy_variable(f"http://{host}", environ) is None


def test_http_proxy_works_without_scheme_and_proxy_url_overrides_no_proxy(file, monkeypatch):
    with RawServer(serve(Peer.answer)) as proxy:
        monkeypatch.setenv("HTTP_PROXY", f"127.0.0.1:{proxy.port}")
        for no_proxy, cluster in [("", {}), ("*", {"proxy-url": proxy.url})]:
            monkeypatch.setenv("NO_PROXY", no_proxy)
            with connected(kubeconfig(file, "http://api.test", **cluster)) as transport:
                statuses(transport, 1)
    assert [each[0] for each in proxy.requests] == ["GET http://api.test/ HTTP/1.1"] * 2


def test_socks_proxy_error_names_environment_variable(file, monkeypatch):
    monkeypatch.setenv("http_proxy", "socks5://127.0.0.1:1")
    with pytest.raises(ConfigError, match="http_proxy: a SOCKS proxy is not supported"):
        host_of(kubeconfig(file, "http://api.test"))


def test_exec_plugin_inherits_stderr_but_not_piped_stdin(file, tmp_path, capfd):
    user = plugin(tmp_path, token="t")
    asks = 'echo "code 1234, $KUBERNETES_EXEC_INFO" >&2; [ /dev/stdin -ef /dev/null ] || exit 1; '
    user["exec"]["args"][1] = asks + user["exec"]["args"][1]
    assert authorization(file, user) == "Bearer t"
    prompt, _, info = capfd.readouterr().err.partition(", ")
    assert (prompt, json.loads(info)["spec"]) == ("code 1234", {"interactive": False})


@pytest.mark.parametrize("entry", [{}, {"value": None}, {"value": ""}])
def test_exec_plugin_gets_empty_variable_for_env_entry_without_value(
    file, tmp_path, monkeypatch, entry
):
    monkeypatch.setenv("PROFILE", "inherited")
    user = plugin(tmp_path, token="t")
    user["exec"]["env"] = [{"name": "PROFILE", **entry}, {"name": "REGION", "value": "north"}]
    check = '[ "${PROFILE-unset},$REGION" = ,north ] || exit 1; '
    user["exec"]["args"][1] = check + user["exec"]["args"][1]
    assert authorization(file, user) == "Bearer t"


def test_exec_plugin_gets_contents_of_ca_file_and_only_its_own_extension(file, tmp_path, capfd):
    user = plugin(tmp_path, token="t")
    user["exec"]["provideClusterInfo"] = True
    user["exec"]["args"][1] = 'echo "$KUBERNETES_EXEC_INFO" >&2; ' + user["exec"]["args"][1]
    extensions = [
        {"name": "client.authentication.k8s.io/exec", "extension": {"audience": "a"}},
        {"name": "another-tool", "extension": {"key": "value"}},
    ]
    assert authorization(file, user, extensions=extensions) == "Bearer t"
    cluster = json.loads(capfd.readouterr().err)["spec"]["cluster"]
    pem = base64.b64decode(cluster.pop("certificate-authority-data"))
    assert pem == (tmp_path / "cert.pem").read_bytes()
    assert cluster == {"server": cluster["server"], "config": {"audience": "a"}}


def test_missing_ca_file_is_not_blamed_on_exec_plugin(file, tmp_path):
    user = plugin(tmp_path, token="t")
    user["exec"]["provideClusterInfo"] = True
    with pytest.raises(ConfigError, match=r"certificate of .* is missing"):
        host_of(kubeconfig(file, "https://127.0.0.1:1", user, **TRUSTED))


def test_hanging_exec_plugin_times_out_with_config_error(file, monkeypatch):
    monkeypatch.setattr("controller.kubernetes.execplugin.PLUGIN_SECONDS", 0.05)
    with pytest.raises(ConfigError, match="gave no credentials"):
        authorization(file, {"exec": {"apiVersion": V1, "command": "sleep", "args": ["100"]}})


def test_exec_plugin_does_not_run_when_client_certificate_is_set(file, tmp_path):
    (tmp_path / "client").mkdir()
    own = Certificate(tmp_path / "client")
    user = {"client-certificate": str(own.path), "client-key": str(own.key)}
    assert authorization(file, user | plugin(tmp_path, token="t")) is None
    assert not (tmp_path / "runs").exists()


def test_kubeconfig_list_resolves_certificate_paths_against_file_that_defines_user(file, tmp_path):
    own, client = Certificate(tmp_path), Certificate(tmp_path / "user")
    context = own.context()
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(client.path)
    user = {"client-certificate": client.path.name, "client-key": client.key.name}
    with RawServer(serve(Peer.answer), context) as server:
        config = yaml.safe_load(kubeconfig(file, server.url, user, **TRUSTED).read_text())
        texts = {"a": "\n", "b": "# later\n", "user/c": json.dumps({"users": config["users"]})}
        for name, text in texts.items():
            (tmp_path / name).write_text(text)
        with connected(":".join(str(tmp_path / name) for name in (*texts, file))) as transport:
            assert statuses(transport, 1) == [200]


def test_certificate_authority_may_be_non_root_certificate(file, tmp_path):
    own = Certificate(tmp_path)
    Authority("root").issue(own.path, own.key)
    with (
        RawServer(serve(Peer.answer), own.context()) as server,
        connected(kubeconfig(file, server.url, **TRUSTED)) as transport,
    ):
        assert statuses(transport, 1) == [200]


def test_missing_exec_plugin_error_includes_command_and_install_hint(file):
    missing = {"apiVersion": V1, "command": "sign-in-tool", "installHint": "Ask\nthe admin"}
    kubeconfig(file, "https://127.0.0.1:1", {"exec": missing})
    with pytest.raises(ConfigError, match=r"'sign-in-tool' was not found\. Ask the admin"):
        connected(file)
