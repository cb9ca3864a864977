"""Tests `HttpTransport` against a loopback server: responses, connections, faults, timeouts."""

import base64
import gzip
import random
import socket
import time
from contextlib import closing, nullcontext

import pytest

from lldap import (
    Answer,
    AnswerTooLarge,
    ConnectionFailed,
    HttpTransport,
    OutcomeUnknown,
    SystemClock,
)
from tests.lldap.crowd import together
from tests.lldap.loopback import BODY, LoopbackServer, answer_all, failure, hang, send
from tests.lldap.session_bed import session_of
from tests.support.clock import FakeClock
from tests.support.system import needs_linux

OK = b"HTTP/1.1 200 OK\r\n"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n"


def raw(*parts):
    """Return a handler that reads one request, sends these bytes and ends the connection."""

    def handler(connection):
        connection.request()
        connection.sock.sendall(b"".join(parts))

    return handler


# Requests and responses


def test_send_makes_one_post_with_expected_path_headers_and_body(connect):
    transport, server = connect(answer_all, path="/a b/")
    assert send(transport) == Answer(200, "", b"{}")
    (request,) = server.requests
    head, _, body = request.partition(b"\r\n\r\n")
    lines = head.decode().split("\r\n")
    assert lines[0] == "POST /a%20b/api/graphql HTTP/1.1"
    assert set(lines[1:]) == {
        f"Host: 127.0.0.1:{server.port}",
        "Content-Type: application/json",
        "Authorization: Bearer S3cr3t-TOKEN",
        "Accept-Encoding: identity",
        "User-Agent: lldap-operator",
        f"Content-Length: {len(BODY)}",
    }
    assert body == BODY


@pytest.mark.parametrize(
    "answer",
    [
        raw(CHUNKED, b"1;x=y\r\n{\r\n1\r\n}\r\n0\r\nX-Trailer: 1\r\n\r\n"),
        raw(b"HTTP/1.0 200 OK\r\n\r\n{}"),
        raw(OK, b"\r\n{}"),
        raw(b"HTTP/1.1 100 Continue\r\n\r\n", OK, b"Content-Length: 2\r\n\r\n{}"),
        raw(OK, b"Content-Encoding: gzip\r\n\r\n", gzip.compress(b"{}")),
    ],
    ids=["chunks", "HTTP/1.0", "until the end", "continue", "gzip"],
)
def test_send_reads_chunked_gzip_unsized_and_100_continue_responses(connect, answer):
    transport, _ = connect(answer)
    assert send(transport) == Answer(200, "", b"{}")


def test_send_accepts_http_1_0_response_without_body(connect):
    transport, _ = connect(raw(b"HTTP/1.0 200 OK\r\n\r\n"))
    assert send(transport) == Answer(200, "", b"")


def test_redirect_is_returned_and_not_followed(connect):
    _, other = connect(answer_all)

    def redirect(connection):
        connection.request()
        connection.answer(b"", "302 Found", f"Location: {other.url}/", "Content-Type: text/html")

    transport, _ = connect(redirect)
    assert send(transport) == Answer(302, "text/html", b"")
    assert other.requests == []


def test_transport_ignores_cookies_proxy_variables_and_netrc(connect, monkeypatch, tmp_path):
    netrc = tmp_path / "netrc"
    netrc.write_text("machine 127.0.0.1 login somebody password else\n")
    monkeypatch.setenv("NETRC", str(netrc))
    _, proxy = connect(answer_all)
    for name in ("http_proxy", "HTTP_PROXY", "ALL_PROXY"):
        monkeypatch.setenv(name, proxy.url)

    def cookies(connection):
        while connection.request():
            connection.answer(b"{}", "200 OK", "Set-Cookie: token=x; Path=/")

    transport, server = connect(cookies)
    send(transport)
    send(transport)
    for request in server.requests:
        assert b"Authorization: Bearer S3cr3t-TOKEN\r\n" in request
        assert b"Cookie" not in request
    assert proxy.requests == []


def test_response_is_rejected_only_when_larger_than_max_bytes(connect):
    def growing(connection):
        for size in (1000, 1001):
            connection.request()
            connection.answer(b"x" * size)

    transport, server = connect(growing, raw(CHUNKED, b"3e9\r\n", b"x" * 1001, b"\r\n"), answer_all)
    assert len(send(transport).body) == 1000
    assert type(failure(transport)) is AnswerTooLarge
    # Wait until the first connection is closed, or the next request might reuse it.
    assert server.connections[0].closed.wait(10)
    assert type(failure(transport)) is AnswerTooLarge
    assert send(transport).status == 200
    assert len(server.connections) == 3


def test_size_limit_applies_to_body_of_redirect(connect):
    head = b"HTTP/1.1 302 Found\r\nLocation: /login\r\nContent-Length: 9999999999\r\n\r\n"
    transport, _ = connect(raw(head, b"x" * 100_000))
    assert type(failure(transport)) is AnswerTooLarge


def test_large_request_body_is_sent_gzip_compressed(connect):
    transport, server = connect(answer_all)
    # Random bytes in base64 compress about as poorly as an uploaded photo.
    body = base64.b64encode(random.Random(1).randbytes(780_000))
    send(transport, body=body)
    head, _, sent = server.requests[0].partition(b"\r\n\r\n")
    assert b"Content-Encoding: gzip" in head
    assert len(sent) < 2**20 * 0.8
    assert gzip.decompress(sent) == body


# Connections


def test_connection_is_reused_until_idle_for_one_second(connect):
    clock = FakeClock()
    transport, server = connect(answer_all, clock=clock)
    for _ in range(3):
        send(transport)
        clock.advance(0.75)
    assert len(server.connections) == 1
    clock.advance(0.25)
    send(transport)
    assert len(server.connections) == 2


def test_connection_closed_by_server_is_not_reused(connect):
    transport, server = connect(raw(OK, b"Content-Length: 2\r\n\r\n{}"))
    for number in range(1, 4):
        send(transport)
        assert len(server.connections) == number
        assert server.connections[-1].closed.wait(10)


def test_connection_is_not_reused_after_401(connect):
    def refuse(connection):
        while connection.request():
            connection.answer(b"", "401 Unauthorized")

    transport, _ = connect(refuse, answer_all)
    assert [send(transport).status for _ in range(2)] == [401, 200]


@pytest.mark.parametrize("write", [False, True])
def test_only_reads_are_retried_when_reused_connection_closes_without_response(connect, write):
    def answer_one(connection):
        connection.request()
        connection.answer()
        connection.request()

    transport, server = connect(answer_one, answer_all, clock=FakeClock())
    send(transport)
    with pytest.raises(OutcomeUnknown) if write else nullcontext():
        assert session_of(transport).post("/x", {}, authenticated=False, write=write) == {}
    assert len(server.requests) == (2 if write else 3)


def test_size_limit_applies_to_decompressed_response(connect):
    transport, _ = connect(raw(OK, b"Content-Encoding: gzip\r\n\r\n", gzip.compress(b"x" * 1001)))
    assert type(failure(transport)) is AnswerTooLarge


def test_concurrent_requests_succeed_with_at_most_one_connection_per_thread(connect):
    transport, server = connect(answer_all)
    results = together(16, lambda: [send(transport).status for _ in range(20)])
    assert results == [[200] * 20] * 16
    assert len(server.connections) <= 16


@pytest.mark.parametrize(
    ("hosts", "timeout"), [(["127.0.0.3", "127.0.0.1"], 5.0), (["127.0.0.3"] * 3, 0.3)]
)
# On Linux, 127.0.0.3 is a loopback address, and a full listen backlog makes a client wait.
@needs_linux
def test_unresponsive_ip_address_leaves_time_to_try_remaining_addresses(
    connect, monkeypatch, hosts, timeout
):
    transport, server = connect(answer_all)

    def addresses(_name, port, **_):
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", (host, port)) for host in hosts]

    dead = ("127.0.0.3", server.port)
    with socket.socket() as listener, socket.socket() as first, socket.socket() as second:
        listener.bind(dead)
        listener.listen(0)
        for fills_the_queue in (first, second):
            fills_the_queue.setblocking(False)
            fills_the_queue.connect_ex(dead)
        monkeypatch.setattr(socket, "getaddrinfo", addresses)
        began = time.monotonic()
        if "127.0.0.1" in hosts:
            assert send(transport, timeout=timeout).status == 200
        else:
            assert type(failure(transport, timeout=timeout)) is ConnectionFailed
        assert time.monotonic() - began < 2.0


# The URL


@pytest.mark.parametrize(
    "url",
    [
        "lldap:17170",
        "ldap://lldap",
        "http://",
        "//lldap",
        "",
        "http://lldap?x=y",
        "http://lldap#x",
        "http://admin:password@lldap",
        "http://lldap:port",
        "http://[::1",
    ],
)
def test_invalid_url_raises_value_error_without_leaking_password(url):
    with pytest.raises(ValueError, match=r".+") as caught:
        HttpTransport(url, clock=SystemClock())
    assert "password" not in str(caught.value)


@pytest.mark.parametrize(
    ("name", "host"),
    [
        ("lldap.\u0440\u0444", "lldap.xn--p1ai"),
        ("\u00df.example", "xn--zca.example"),
        ("[::1]", "[::1]"),
        ("lldap.example.", "lldap.example."),
    ],
)
def test_dns_lookup_and_host_header_use_same_ascii_host_name(connect, monkeypatch, name, host):
    _, server = connect(answer_all)
    asked = []

    def look_up(name, port, **_):
        asked.append(name)
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", ("127.0.0.1", port))]

    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    transport = HttpTransport(f"http://{name}:{server.port}", clock=SystemClock())
    send(transport)
    transport.close()
    assert asked == [host.strip("[]")]
    assert f"\r\nHost: {host.rstrip('.')}:{server.port}\r\n".encode() in server.requests[0]


# Faults


def test_refused_connection_raises_connection_failed_with_address():
    with socket.socket() as nobody_listens:
        nobody_listens.bind(("127.0.0.1", 0))
        port = nobody_listens.getsockname()[1]
        error = failure(HttpTransport(f"http://127.0.0.1:{port}", clock=SystemClock()))
    assert type(error) is ConnectionFailed
    assert str(error) == f"no connection to 127.0.0.1:{port}: Connection refused"


@pytest.mark.parametrize(
    "reason", [socket.gaierror(-2, "Name or service not known"), UnicodeError("label too long")]
)
def test_failed_dns_lookup_raises_connection_failed(monkeypatch, reason):
    def look_up(*_, **__):
        raise reason

    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    assert type(failure(HttpTransport("http://a..b", clock=SystemClock()))) is ConnectionFailed


def reset_after_the_request(connection):
    connection.request()
    connection.reset()


def only_a_hint(connection):
    connection.request()
    connection.sock.sendall(b"HTTP/1.1 103 Early Hints\r\nLink: </x>\r\n\r\n")
    # Keep the connection open until the client closes it or sends another request.
    connection.request()


def reset_in_the_body(connection):
    connection.request()
    connection.sock.sendall(OK + b"Content-Length: 100\r\n\r\n{")
    time.sleep(0.05)
    connection.reset()


@pytest.mark.parametrize(
    "fault",
    [
        reset_after_the_request,
        reset_in_the_body,
        only_a_hint,
        raw(),
        raw(OK),
        raw(OK, b"Content-Le"),
        raw(OK, b"Content-Length: 100\r\n\r\n{"),
        raw(OK, b"Content-Length: 2\r\nContent-Length: 1\r\n\r\n{}"),
        raw(CHUNKED, b"ff\r\n{"),
        raw(CHUNKED, b"2\r\n{}\r\n"),
        raw(CHUNKED, b"zz\r\n{}\r\n"),
        raw(CHUNKED, b"-5\r\n{}\r\n"),
        raw(OK, b"X: ", b"x" * 100_000, b"\r\n\r\n"),
        raw(b"SSH-2.0-OpenSSH_9.9\r\n"),
    ],
)
def test_incomplete_or_malformed_response_raises_outcome_unknown_without_retry(connect, fault):
    transport, server = connect(fault, answer_all)
    assert type(failure(transport)) is OutcomeUnknown
    assert len(server.connections) == 1
    assert send(transport).status == 200
    assert len(server.connections) == 2


def drip(head, rest):
    """Return a handler that sends `head` at once, and then `rest` slowly, byte by byte."""

    def handler(connection):
        connection.request()
        connection.sock.sendall(head)
        connection.drip(rest)

    return handler


@pytest.mark.parametrize(
    "slow",
    [
        hang,
        drip(b"", OK + b"X: y\r\n" * 20),
        drip(OK + b"Content-Length: 100\r\n\r\n", b"x" * 100),
        drip(CHUNKED, b"1\r\nx\r\n" * 50),
    ],
)
def test_timeout_covers_whole_call_when_response_arrives_slowly(connect, slow):
    transport, server = connect(slow, answer_all)
    began = time.monotonic()
    error = failure(transport, timeout=0.4)
    assert 0.35 < time.monotonic() - began < 1.5
    assert type(error) is OutcomeUnknown
    assert str(error) == "lldap timed out: no whole answer within 0.4 s"
    assert error.timed_out
    assert send(transport).status == 200
    assert len(server.connections) == 2


def test_send_times_out_when_server_does_not_read_request(connect, monkeypatch):
    body = b"x" * 50_000_000
    # Compressing would use up the deadline, and leave too little to fill the socket's buffers.
    monkeypatch.setattr("lldap.transport.COMPRESSED_ABOVE", len(body))
    transport, _ = connect(lambda connection: connection.stop.wait(10.0))
    began = time.monotonic()
    with pytest.raises(OutcomeUnknown, match="within"):
        send(transport, timeout=0.4, body=body)
    assert time.monotonic() - began < 2.0


# The before_send hook


def test_before_send_hook_receives_remaining_timeout(connect):
    told = []
    transport, server = connect(answer_all)
    # The second request reuses the open connection, and must call the hook too.
    for _ in range(2):
        send(transport, before_send=told.append)
    assert len(told) == len(server.requests) == 2
    assert all(0 < seconds < 5 for seconds in told)


def test_request_is_not_sent_when_before_send_hook_raises(connect):
    class StoppedError(Exception):
        pass

    def stop(_seconds):
        raise StoppedError

    transport, server = connect(answer_all)
    send(transport, body=b"before")
    with pytest.raises(StoppedError) as caught:
        send(transport, before_send=stop)
    assert caught.value.__context__ is None
    send(transport, body=b"after")
    assert [request.rpartition(b"\r\n")[2] for request in server.requests] == [b"before", b"after"]


@pytest.mark.parametrize(("port", "is_ldap_port"), [(3890, True), (17170, False)])
def test_connection_that_ends_without_response_is_blamed_on_port_for_ldap(port, is_ldap_port):
    with LoopbackServer(raw()) as server:
        transport = HttpTransport(
            f"http://lldap:{port}", clock=SystemClock(), reach=lambda *_: ("127.0.0.1", server.port)
        )
        with closing(transport), pytest.raises(OutcomeUnknown) as caught:
            send(transport)
    assert caught.value.is_ldap_port is is_ldap_port
    assert ("lldap:3890, which is a port for LDAP" in str(caught.value)) is is_ldap_port
