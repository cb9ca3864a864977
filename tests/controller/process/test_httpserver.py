"""Tests for the HTTP server of the metrics and health probes, including TLS and token checks."""

import logging
import socket
import ssl
import threading
import time
import urllib.error
import urllib.request
from contextlib import ExitStack, contextmanager, suppress
from http import HTTPStatus
from wsgiref.util import setup_testing_defaults

import orjson
import pytest
from prometheus_client import CollectorRegistry, Gauge, make_wsgi_app

from controller.configuration.values import Address
from controller.process.clock import SystemClock
from controller.process.httpserver import (
    CONNECTION_SECONDS,
    MAX_CONNECTIONS,
    MAX_HEAD_BYTES,
    CertificateFiles,
    HTTPServer,
    TokenGuard,
    probe,
    respond,
)
from controller.process.loop import Loop
from informers import RawResponse, RestClient
from tests.support.certificates import Authority

ANY_PORT = Address("127.0.0.1", 0)
SECONDS = 10.0
TOKEN = "S3cr3t-CANARY"


def hello(_environ, start_response):
    return respond(start_response, HTTPStatus.OK, "hello")


def ask(application, query="", **environ):
    """Call a WSGI application directly, and return the status code and the body."""
    said = []
    environ = {"QUERY_STRING": query, "PATH_INFO": "/metrics", **environ}
    setup_testing_defaults(environ)
    body = b"".join(application(environ, lambda status, _headers: said.append(status)))
    return int(said[0].split()[0]), body.decode()


@contextmanager
def serving(routes, certificate=None, **options):
    server = HTTPServer(ANY_PORT, routes, certificate=certificate, **options)
    loop = Loop("http", server.step, clock=SystemClock())
    loop.start()
    try:
        yield server
    finally:
        loop.stop()
        assert loop.join(SECONDS)
        server.server_close()


def fetch(server, path="/hello", trusted=None):
    context = None
    if trusted is not None:
        context = ssl.create_default_context(cadata=trusted.decode())
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    url = f"{'https' if trusted else 'http'}://127.0.0.1:{server.server_port}{path}"
    try:
        with urllib.request.urlopen(url, timeout=SECONDS, context=context) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode()


# --- probes ------------------------------------------------------------------------------------


def broken():
    raise KeyError("secret text")


def test_probe_lists_failed_checks_by_default_and_all_checks_when_verbose():
    well = probe({"loops": lambda: None, "lease": lambda: None})
    ill = probe({"election": lambda: None, "informers": lambda: "LldapUser is not listed yet"})

    assert ask(well) == (200, "ok\n")
    assert ask(well, "verbose") == (200, "[+] loops\n[+] lease\nok\n")
    missing = "[-] informers: LldapUser is not listed yet\nfailed\n"
    assert ask(ill) == (503, missing)
    assert ask(ill, "a=b&verbose") == (503, f"[+] election\n{missing}")


def test_probe_returns_503_without_exception_text_when_check_raises():
    code, body = ask(probe({"loops": broken}))
    assert code == 503
    assert "KeyError" in body
    assert "secret" not in body


# --- the server --------------------------------------------------------------------------------


def test_server_returns_404_for_unknown_path_and_500_when_handler_raises(caplog):
    def fail(_environ, _start_response):
        raise ValueError("inner")

    with serving({"/hello": hello, "/fail": fail}) as server:
        assert fetch(server) == (200, "hello\n")
        assert fetch(server, "/hello/there")[0] == 404
        assert fetch(server, "/fail") == (500, "Internal Server Error\n")
        assert fetch(server)[0] == 200
    assert "serving /fail failed" in caplog.text


def test_server_returns_500_and_keeps_stderr_empty_when_handler_raises_mid_body(capsys):
    def breaks_off(_environ, start_response):
        start_response("200 OK", [])
        yield b"half"
        raise ValueError("inner")

    with serving({"/half": breaks_off}) as server:
        assert fetch(server, "/half") == (500, "Internal Server Error\n")
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize("ipv6", [True, False])
def test_server_listens_on_all_interfaces_when_host_is_empty(monkeypatch, ipv6):
    create, bound = socket.create_server, []

    def create_server(address, *, family, dualstack_ipv6=False):
        # Simulate a kernel that supports IPv6 in a Pod that has no IPv6 address.
        if family == socket.AF_INET6 and not ipv6:
            raise OSError("no IPv6 here")
        bound.append((address, family, dualstack_ipv6))
        return create(ANY_PORT)

    monkeypatch.setattr(socket, "has_dualstack_ipv6", lambda: True)
    monkeypatch.setattr(socket, "create_server", create_server)
    HTTPServer(Address("", 8080), {}).server_close()
    assert bound == [(("", 8080), socket.AF_INET6 if ipv6 else socket.AF_INET, ipv6)]


def sent(server, request):
    client = socket.create_connection(server.server_address, timeout=SECONDS)
    client.sendall(request)
    return client


def answer_to(server, request):
    with sent(server, request) as client, client.makefile("rb") as stream:
        return stream.read()


@pytest.mark.parametrize("path", ["/metrics", "/healthz"])
def test_head_request_returns_content_length_without_body(path):
    registry = CollectorRegistry()
    Gauge("up", "Whether it is", registry=registry)
    with serving({"/metrics": make_wsgi_app(registry), "/healthz": probe({})}) as server:
        answer = answer_to(server, f"HEAD {path} HTTP/1.1\r\n\r\n".encode()).decode()
        length = len(fetch(server, path)[1])
    assert answer.startswith("HTTP/1.1 200 OK\r\n")
    assert answer.endswith(f"Content-Length: {length}\r\nConnection: close\r\n\r\n")


BEGUN = b"GET /hello HTTP/1.1\r\nx: "


def test_server_returns_431_when_request_headers_exceed_limit():
    with serving({"/hello": hello}) as server:
        for size, status in ((MAX_HEAD_BYTES, b"200"), (MAX_HEAD_BYTES + 1, b"431")):
            assert answer_to(server, BEGUN.ljust(size - 4, b"a") + b"\r\n\r\n").split()[1] == status


@pytest.fixture
def patient(monkeypatch):
    """Disable the socket's idle timeout, to simulate clients that keep sending single bytes."""
    monkeypatch.setattr("controller.process.httpserver._RequestHandler.timeout", None)


def test_server_closes_connection_when_request_is_incomplete_at_deadline(patient):
    now = [0.0]
    with (
        serving({"/hello": hello}, monotonic=lambda: now[0]) as server,
        sent(server, BEGUN) as slow,
    ):
        assert fetch(server)[0] == 200
        now[0] = CONNECTION_SECONDS
        assert slow.recv(1) == b""


def test_server_closes_oldest_connections_when_connection_limit_is_exceeded(patient):
    with serving({"/hello": hello}, monotonic=lambda: 0.0) as server, ExitStack() as stack:
        slow = [stack.enter_context(sent(server, BEGUN)) for _ in range(2 * MAX_CONNECTIONS)]
        assert fetch(server)[0] == 200
        assert {client.recv(1) for client in slow[:MAX_CONNECTIONS]} == {b""}
        slow[-1].sendall(b"\r\n\r\n")
        assert slow[-1].recv(12) == b"HTTP/1.1 200"


# --- TLS ---------------------------------------------------------------------------------------


@pytest.fixture
def authority():
    return Authority("the first")


@pytest.fixture
def pair(tmp_path, authority):
    certificate, key = tmp_path / "tls.crt", tmp_path / "tls.key"
    authority.issue(certificate, key)
    return certificate, key


def test_server_uses_replaced_certificate_for_next_connection(pair, authority):
    second = Authority("the second")
    with serving({"/hello": hello}, CertificateFiles(*pair)) as server:
        assert fetch(server, trusted=authority.pem) == (200, "hello\n")
        second.issue(*pair)
        assert fetch(server, trusted=second.pem) == (200, "hello\n")
        with pytest.raises(urllib.error.URLError, match="CERTIFICATE_VERIFY_FAILED"):
            fetch(server, trusted=authority.pem)


def test_server_keeps_last_valid_certificate_when_key_is_mismatched_or_missing(
    pair, authority, tmp_path, caplog
):
    caplog.set_level(logging.WARNING)
    with serving({"/hello": hello}, CertificateFiles(*pair)) as server:
        authority.issue(pair[0], tmp_path / "other.key")
        for _ in range(2):
            assert fetch(server, trusted=authority.pem)[0] == 200
        assert caplog.text.count("stays in use") == 1
        pair[1].unlink()
        assert fetch(server, trusted=authority.pem)[0] == 200


def test_tls_server_rejects_plain_http_and_is_not_blocked_by_silent_client(pair, authority):
    with serving({"/hello": hello}, CertificateFiles(*pair)) as server:
        silent = socket.create_connection(server.server_address, timeout=SECONDS)
        with socket.create_connection(server.server_address, timeout=SECONDS) as plain_http:
            plain_http.sendall(b"GET /hello HTTP/1.1\r\n\r\n")
            with suppress(ConnectionResetError):
                assert b"hello" not in plain_http.recv(1000)
        started = time.monotonic()
        assert fetch(server, trusted=authority.pem)[0] == 200
        assert time.monotonic() - started < 2.0
        silent.close()


# --- who may read the metrics ------------------------------------------------------------------


class Reviews:
    """A fake API server that records token and access reviews and returns prepared responses."""

    def __init__(self, *answers):
        self._answers = list(answers)
        self._lock = threading.Lock()
        self.asked = []

    def request(self, method, path, *, body=None, **_):
        assert method == "POST"
        with self._lock:
            self.asked.append((path, orjson.loads(body)["spec"]))
            answer = self._answers.pop(0)
        if isinstance(answer, int):
            return RawResponse(answer, {}, b"{}")
        return RawResponse(201, {}, orjson.dumps({"status": answer}))


ALICE = {"username": "alice", "uid": "1", "groups": ["a", "b"], "extra": {"scopes": ["x"]}}
KNOWN = {"authenticated": True, "user": ALICE}


def read(reviews, authorization):
    guard = TokenGuard(RestClient(reviews, call_seconds=1.0), hello)
    return ask(guard, HTTP_AUTHORIZATION=authorization)[0]


def test_token_guard_allows_request_after_token_review_and_access_review_succeed():
    reviews = Reviews(KNOWN, {"allowed": True})

    assert read(reviews, f"Bearer {TOKEN}") == 200
    assert reviews.asked == [
        ("/apis/authentication.k8s.io/v1/tokenreviews", {"token": TOKEN}),
        (
            "/apis/authorization.k8s.io/v1/subjectaccessreviews",
            {
                "user": "alice",
                "uid": "1",
                "groups": ["a", "b"],
                "extra": {"scopes": ["x"]},
                "nonResourceAttributes": {"path": "/metrics", "verb": "get"},
            },
        ),
    ]


@pytest.mark.parametrize("authorization", ["", "Bearer", "Bearer  ", "Basic YTpi", TOKEN])
def test_token_guard_returns_401_without_api_request_when_bearer_token_is_missing(authorization):
    reviews = Reviews()
    assert read(reviews, authorization) == 401
    assert reviews.asked == []


@pytest.mark.parametrize(
    ("answers", "status"),
    [
        ([{"error": "invalid bearer token"}], 401),
        ([{"authenticated": "true", "user": ALICE}], 401),
        ([{"authenticated": True}], 401),
        ([KNOWN, {}], 403),
        ([KNOWN, {"allowed": 1}], 403),
        ([403], 503),
        ([KNOWN, 500], 503),
    ],
)
def test_token_guard_rejects_request_when_token_review_or_access_review_fails(
    answers, status, caplog
):
    assert read(Reviews(*answers), f"bearer {TOKEN}") == status
    assert ("token could not be checked" in caplog.text) == (status == 503)
    assert TOKEN not in caplog.text
