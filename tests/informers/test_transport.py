"""Tests of ApiClientTransport on real sockets: requests, TLS, proxies, timeouts and streams."""

import itertools
import socket
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from kubernetes import client

from informers import (
    AnswerTooLarge,
    ApiClientTransport,
    ConnectionFailed,
    DeadlineExceeded,
    StreamClosed,
)
from informers.server import Server, http_url
from tests.informers.rawserver import (
    CHUNKED,
    LONG,
    SHORT,
    TOO_LATE,
    Certificate,
    Peer,
    RawServer,
    Site,
    failed,
    serve,
    transport_to,
)

# --- requests --------------------------------------------------------------------------------


def test_request_sends_query_headers_and_body_and_returns_the_response(site):
    place = site(serve(lambda peer: peer.answer(b'{"a": 1}', "201 Created", X_Note="n")))
    with place as transport:
        answer = transport.request(
            "POST",
            "/apis/x",
            query=[("labelSelector", "a=b,c in (d e)"), ("limit", "1")],
            headers={"Accept": "application/json", "Content-Type": "application/json"},
            body=b"{}",
            timeout=LONG,
        )
        assert (answer.status, answer.body) == (201, b'{"a": 1}')
        assert answer.headers.get("x-NOTE") == "n"
        line, headers, body = place.server.requests[0]
    assert line == "POST /apis/x?labelSelector=a%3Db%2Cc+in+%28d+e%29&limit=1 HTTP/1.1"
    assert headers["user-agent"] == "lldap-operator/test"
    assert headers["content-type"] == "application/json"
    assert headers["accept-encoding"] == "identity"
    assert headers["host"] == f"127.0.0.1:{place.server.port}"
    assert "authorization" not in headers
    assert body == b"{}"


def chunks(peer):
    peer.send(CHUNKED)
    for _ in range(100):
        peer.chunk(b"x" * 1000)
    peer.chunk(b"")


@pytest.mark.parametrize("answer", [lambda peer: peer.answer(b"x" * 100_000), chunks])
def test_requests_and_streams_reuse_a_keep_alive_connection(site, answer):
    place = site(serve(answer))
    with place as transport:
        for _ in range(3):
            assert len(transport.request("GET", "/", timeout=LONG).body) == 100_000
            stream = transport.stream("/", timeout=LONG, read_timeout=LONG)
            assert sum(map(len, iter(stream.read, b""))) == 100_000
            stream.close()
        assert len(place.server.peers) == 1


@pytest.mark.parametrize(
    "answer",
    [
        b"HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\n{}",
        b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{}",
        b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}",
    ],
)
def test_connection_is_not_reused_after_server_closes_it(answer):
    def once(peer):
        peer.receive()
        peer.send(answer)

    site = Site(once)
    with site as transport:
        for _ in range(3):
            assert transport.request("GET", "/", timeout=LONG).body == b"{}"
            assert site.server.connections[-1].closed.wait(LONG)


def test_extra_bytes_after_a_response_are_not_read_as_the_next_response(site):
    def too_much(peer):
        while peer.receive():
            peer.send(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n")
            peer.send(b"{}HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nstray")

    with site(too_much) as transport:
        assert [transport.request("GET", "/", timeout=LONG).body for _ in range(3)] == [b"{}"] * 3


def test_late_bytes_of_timed_out_response_do_not_corrupt_the_next_response(site):
    def late(peer):
        while peer.receive():
            peer.send(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n{}")
            peer.stop.wait(2 * SHORT)
            peer.send(b"!!")

    with site(late) as transport:
        error, _ = failed(lambda: transport.request("GET", "/", timeout=SHORT))
        assert isinstance(error, DeadlineExceeded)
        assert transport.request("GET", "/", timeout=LONG).body == b"{}!!"


@pytest.mark.parametrize("status", ["302 Found", "404 Not Found", "429 Too Many", "500 Oops"])
def test_redirect_and_error_responses_are_returned_without_following_or_retrying(status):
    place = Site(serve(lambda p: p.answer(b"no", status, Location="/y", Retry_After="1")))
    with place as transport:
        answer = transport.request("GET", "/x", timeout=LONG)
        assert (answer.status, answer.body) == (int(status[:3]), b"no")
        assert answer.headers["retry-after"] == "1"
        assert len(place.server.requests) == 1


@pytest.mark.parametrize(
    "sent",
    [
        b"",
        b"garbage\r\n\r\n",
        b"HTTP/1.1 103 Early Hints\r\n\r\n",
        b"HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nabc",
        CHUNKED + b"5\r\nabc",
        CHUNKED + b"nonsense\r\nabc",
        CHUNKED + b"5\r\nabcde\r\n",
    ],
)
@pytest.mark.parametrize("end", [lambda peer: None, Peer.reset], ids=["closed", "reset"])
def test_truncated_or_malformed_response_raises_connection_failed(sent, end):
    def broken(peer):
        peer.receive()
        peer.send(sent)
        end(peer)

    with Site(broken) as transport:
        error, _ = failed(lambda: transport.request("POST", "/x", timeout=LONG))
        assert isinstance(error, ConnectionFailed)
        assert error.sent
        assert str(error).startswith("POST /x: ")


@pytest.mark.parametrize("chunked", [False, True])
def test_response_is_rejected_only_when_longer_than_max_bytes(chunked):
    def answer(peer):
        body = b"x" * int(peer.requests[-1][0].split()[1][1:])
        if chunked:
            peer.send(CHUNKED)
            peer.chunk(body)
            peer.chunk(b"")
        else:
            peer.answer(body)

    with RawServer(serve(answer)) as server, transport_to(server.url, max_bytes=10) as transport:
        assert len(transport.request("GET", "/10", timeout=LONG).body) == 10
        error, _ = failed(lambda: transport.request("GET", "/11", timeout=LONG))
        assert isinstance(error, AnswerTooLarge)
        assert str(error) == "GET /11: the response is longer than 10 bytes"
        assert len(transport.request("GET", "/10", timeout=LONG).body) == 10


def test_threads_sharing_a_transport_each_receive_their_own_response(site):
    def call(number):
        body = str(number).encode()
        return transport.request("POST", "/x", body=body, timeout=LONG).body == body

    with (
        site(serve(lambda peer: peer.answer(peer.requests[-1][2]))) as transport,
        ThreadPoolExecutor(8) as threads,
    ):
        assert all(threads.map(call, range(160)))


@pytest.mark.parametrize("head", [b"", CHUNKED])
def test_closing_the_transport_ends_calls_in_progress_and_refuses_new_ones(site, head):
    received = threading.Event()

    def hang(peer):
        peer.receive()
        peer.send(head)
        received.set()
        peer.hang()

    with site(hang) as transport, ThreadPoolExecutor() as threads:
        call = threads.submit(failed, lambda: transport.request("GET", "/x", timeout=60.0))
        assert received.wait(LONG)
        transport.close()
        error, _ = call.result(LONG)
        assert isinstance(error, ConnectionFailed)
        assert error.sent
        error, _ = failed(lambda: transport.request("GET", "/x", timeout=LONG))
        assert isinstance(error, ConnectionFailed)
        assert not error.sent
        assert "closed" in str(error)


# --- the before_send callback ----------------------------------------------------------------


def test_request_is_not_sent_when_before_send_callback_raises(site):
    told = []

    def stop(seconds):
        told.append(seconds)
        raise KeyError("the lease is lost")

    place = site(serve(Peer.answer))
    with place as transport:
        # The second iteration reuses the connection that the first one left open.
        for path in ("/before", "/after"):
            with pytest.raises(KeyError, match="lease"):
                transport.request("PATCH", "/", body=b"{}", timeout=LONG, before_send=stop)
            transport.request("GET", path, timeout=LONG)
    assert [request[0].split()[1] for request in place.server.requests] == ["/before", "/after"]
    assert all(0 < seconds < LONG for seconds in told)


# --- the connection --------------------------------------------------------------------------


def python_3_13(*args, **kwargs):
    """Return a default SSL context with the strict verification that Python 3.13 enables."""
    context = REAL_CONTEXT(*args, **kwargs)
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    return context


REAL_CONTEXT = ssl.create_default_context


def test_server_certificate_without_key_identifier_is_accepted(certificate, monkeypatch):
    monkeypatch.setattr(ssl, "create_default_context", python_3_13)
    with Site(serve(Peer.answer), certificate) as transport:
        assert transport.request("GET", "/", timeout=LONG).status == 200


@pytest.mark.parametrize(
    ("made", "said"),
    [
        ({}, "is not signed by the CA that is trusted here"),
        ({"days": -1}, "is out of date"),
        ({"address": "127.0.0.2"}, "is for another name"),
    ],
)
def test_error_explains_why_server_certificate_was_rejected(certificate, tmp_path, made, said):
    served = Certificate(tmp_path, **made)
    with (
        RawServer(serve(Peer.answer), served.context()) as server,
        transport_to(server.url, ca=served.path if made else certificate.path) as transport,
    ):
        error, _ = failed(lambda: transport.request("POST", "/x", timeout=LONG))
        assert isinstance(error, ConnectionFailed)
        assert not error.sent
        assert f"its certificate {said} (" in str(error)
        assert server.requests == []


# --- proxies ---------------------------------------------------------------------------------


def test_http_proxy_receives_absolute_url_and_proxy_credentials():
    with RawServer(serve(lambda peer: peer.answer(b"proxied"))) as proxy:
        account = proxy.url.replace("//", "//me:p%40ss@")
        with transport_to("http://API.example:8080/base", proxy=account) as transport:
            assert transport.host == "api.example:8080"
            assert transport.request("GET", "/api", timeout=LONG).body == b"proxied"
        line, headers, _ = proxy.requests[0]
        assert line == "GET http://api.example:8080/base/api HTTP/1.1"
        assert headers["host"] == "api.example:8080"
        assert headers["proxy-authorization"] == "Basic bWU6cEBzcw=="


@pytest.mark.parametrize("tls", [False, True])
def test_https_request_is_tunnelled_through_proxy_with_connect(certificate, monkeypatch, tls):
    def answer(peer):
        if peer.requests[-1][0].startswith("GET /slow"):
            peer.drip(b"HTTP/1.1 200 OK\r\nX-Padding: " + b"x" * 100)
        else:
            peer.answer(b"tunnelled")

    place = RawServer(serve(answer), certificate.context())

    def tunnel(peer):
        peer.receive()
        peer.send(b"HTTP/1.1 200 Connection established\r\n\r\n")
        with socket.create_connection(("127.0.0.1", place.port)) as other:
            back = threading.Thread(target=pump, args=(other, peer.sock))
            back.start()
            pump(peer.sock, other)
            back.join(LONG)

    # Make the client trust the proxy's certificate in the case where the proxy uses TLS.
    monkeypatch.setenv("SSL_CERT_FILE", str(certificate.path))
    with place, RawServer(tunnel, certificate.context() if tls else None) as proxy:
        headers = {"Proxy-Authorization": "Basic cHJveHk="}
        with transport_to(
            place.url, ca=certificate.path, proxy=proxy.url, proxy_headers=headers
        ) as transport:
            assert transport.request("GET", "/api", timeout=LONG).body == b"tunnelled"
            stream = transport.stream("/api", timeout=LONG, read_timeout=LONG)
            assert stream.read() == b"tunnelled"
            stream.close()
            error, seconds = failed(lambda: transport.request("GET", "/slow", timeout=SHORT))
            assert isinstance(error, DeadlineExceeded)
            assert seconds < TOO_LATE
        line, headers, _ = proxy.requests[0]
        assert line.startswith(f"CONNECT 127.0.0.1:{place.port} HTTP/1.")
        assert headers["proxy-authorization"] == "Basic cHJveHk="
    assert "proxy-authorization" not in place.requests[0][1]


def pump(source, target):
    try:
        while data := source.recv(65536):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        return


def test_error_includes_proxy_status_when_proxy_refuses_the_tunnel():
    def refuse(peer):
        peer.receive()
        peer.send(b"HTTP/1.1 407 Who are you\r\nContent-Length: 0\r\n\r\n")

    with (
        RawServer(refuse) as proxy,
        transport_to("https://api.example.org", proxy=proxy.url) as transport,
    ):
        error, _ = failed(lambda: transport.request("GET", "/", timeout=LONG))
        assert "407 Who are you" in str(error)
        assert "something in front of the API server" in str(error)
        assert not error.sent


# --- credentials -----------------------------------------------------------------------------


def test_bearer_token_is_refreshed_for_each_request_and_sent_without_newline():
    with RawServer(serve(Peer.answer)) as server:
        configuration = client.Configuration(host=server.url)
        tokens = iter(["bearer one\n", "bearer two\n"])

        def refresh(target):
            target.api_key["BearerToken"] = next(tokens)
            target.host = server.url

        configuration.refresh_api_key_hook = refresh
        transport = ApiClientTransport(client.ApiClient(configuration), user_agent="x")
        transport.request("GET", "/", timeout=LONG)
        transport.request("GET", "/", timeout=LONG)
        sent = [headers["authorization"] for _, headers, _ in server.requests]
        assert sent == ["bearer one", "bearer two"]
        error, _ = failed(lambda: transport.request("GET", "/", timeout=LONG))
        assert isinstance(error, ConnectionFailed)
        assert not error.sent
        assert "StopIteration" in str(error)
        # The hook's exception must not be chained, because a credential plugin's output may
        # contain a token.
        assert error.__context__ is None
        transport.close()


def test_error_does_not_quote_credential_that_is_invalid_as_header_value():
    with RawServer(serve(Peer.answer)) as server:
        for token in (
            "bearer secret\nX: y",
            "bearer secrét",
            "bearer \x00secret",
            "secret" * 2**18,
        ):
            with transport_to(server.url, token=token) as transport:
                error, _ = failed(lambda t=transport: t.request("GET", "/", timeout=LONG))
                assert "secr" not in f"{error!r} {error.__context__!r} {error.__cause__!r}"
        assert server.requests == []
        headers = {"Proxy-Authorization": "Basic secret\r\nX: y"}
        with transport_to("https://x", proxy=server.url, proxy_headers=headers) as transport:
            error, _ = failed(lambda: transport.request("GET", "/", timeout=SHORT))
            assert "secr" not in f"{error!r} {error.__context__!r} {error.__cause__!r}"


# --- deadlines -------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "dripped",
    [
        b"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\n" + b"x" * 900,
        b"HTTP/1.1 200 OK\r\n\r\n" + b"x" * 900,
        CHUNKED + b"1\r\nx\r\n" * 200,
        CHUNKED + b"0" * 900,
        b"HTTP/1.1 200 OK\r\nX-Padding: " + b"x" * 900,
    ],
    ids=["with a length", "without a length", "in chunks", "the size of a chunk", "the head"],
)
def test_request_times_out_when_server_sends_response_slowly(site, dripped):
    def drip(peer):
        peer.receive()
        peer.send(dripped[:50])
        peer.drip(dripped[50:], 0.02)

    with site(drip) as transport:
        error, seconds = failed(lambda: transport.request("GET", "/x", timeout=SHORT))
        assert isinstance(error, DeadlineExceeded)
        assert error.sent
        assert SHORT <= seconds < TOO_LATE


def test_request_times_out_even_when_server_sends_data_continuously():
    """The fake clock advances a second on each call, and the large response needs many reads."""
    ticks = map(float, itertools.count()).__next__
    padding = {f"X_{number}": "x" * 10_000 for number in range(90)}
    with RawServer(serve(lambda peer: peer.answer(**padding))) as server:
        transport = ApiClientTransport(
            Server(http_url(server.url, "http")), user_agent="x", monotonic=ticks
        )
        error, _ = failed(lambda: transport.request("GET", "/x", timeout=12.0))
        assert error.sent
        assert isinstance(error, DeadlineExceeded)


def test_request_times_out_unsent_when_proxy_responds_slowly_to_connect():
    def drip(peer):
        peer.receive()
        peer.drip(b"HTTP/1.1 200 OK\r\nX-Padding: " + b"x" * 100)

    with (
        RawServer(drip) as proxy,
        transport_to("https://api.example", proxy=proxy.url) as transport,
    ):
        error, seconds = failed(lambda: transport.request("POST", "/", body=b"", timeout=SHORT))
    assert isinstance(error, DeadlineExceeded)
    assert not error.sent
    assert seconds < TOO_LATE


@pytest.mark.parametrize("size", [0, 64 << 20], ids=["no answer", "the request is not taken"])
def test_request_times_out_when_server_neither_reads_nor_responds(site, size):
    with site(Peer.hang) as transport:
        body = b"x" * size
        error, seconds = failed(lambda: transport.request("POST", "/x", body=body, timeout=SHORT))
        assert isinstance(error, DeadlineExceeded)
        assert error.sent
        assert SHORT <= seconds < TOO_LATE


@pytest.fixture
def black_hole():
    """Yield a loopback port on which connecting hangs, because its listen backlog is full."""
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        listener.listen(0)
        waiting = [socket.socket() for _ in range(3)]
        for waiter in waiting:
            waiter.setblocking(False)
            waiter.connect_ex(listener.getsockname())
        yield listener.getsockname()[1]
        for waiter in waiting:
            waiter.close()


def test_transport_connects_to_second_address_when_first_address_hangs(black_hole, monkeypatch):
    with RawServer(serve(lambda peer: peer.answer(b"here"))) as server:
        both = [
            (socket.AF_INET, socket.SOCK_STREAM, 6, "", ("127.0.0.1", port))
            for port in (black_hole, server.port)
        ]
        monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: both)
        with transport_to("http://api.example") as transport:
            assert transport.request("GET", "/x", timeout=2 * SHORT).body == b"here"


def test_unresolvable_host_name_raises_connection_failed(monkeypatch):
    def unknown(*_, **__):
        raise socket.gaierror(-2, "Name or service not known")

    monkeypatch.setattr(socket, "getaddrinfo", unknown)
    with transport_to("http://api.example") as transport:
        error, _ = failed(lambda: transport.request("GET", "/x", timeout=LONG))
    assert isinstance(error, ConnectionFailed)
    assert not error.sent


def test_request_times_out_when_tls_handshake_stalls(certificate):
    with RawServer(Peer.hang) as server:
        url = server.url.replace("http:", "https:")
        with transport_to(url, ca=certificate.path) as transport:
            error, seconds = failed(lambda: transport.request("POST", "/x", timeout=SHORT))
            assert isinstance(error, DeadlineExceeded)
            assert not error.sent
            assert SHORT <= seconds < TOO_LATE, "it has all of the time, and no more"


# --- streamed responses ----------------------------------------------------------------------


def streaming(*pieces, then=Peer.hang):
    def run(peer):
        peer.receive()
        peer.send(CHUNKED)
        for piece in pieces:
            peer.chunk(piece)
        then(peer)

    return run


def watch(transport, read_timeout=LONG):
    return transport.stream("/watch", timeout=LONG, read_timeout=read_timeout)


def read_for(stream, size):
    data = b""
    while len(data) < size:
        data += stream.read()
    return data


def test_stream_read_returns_chunks_as_they_arrive_and_empty_bytes_at_the_end(site):
    more = threading.Event()

    def late(peer):
        more.wait(LONG)
        peer.chunk(b"three\n")
        peer.chunk(b"")

    with site(streaming(b"one\n", b"two\n", then=late)) as transport:
        stream = watch(transport)
        assert stream.status == 200
        assert read_for(stream, 8) == b"one\ntwo\n"
        more.set()
        assert read_for(stream, 6) == b"three\n"
        assert stream.read() == b""
        assert stream.read() == b""
        stream.close()
        stream.close()
        with pytest.raises(StreamClosed):
            stream.read()


def test_stream_read_times_out_when_server_goes_silent(site):
    def drip(peer):
        for _ in range(6):
            time.sleep(SHORT / 3)
            peer.chunk(b"x")
        peer.hang()

    with site(streaming(then=drip)) as transport:
        stream = watch(transport, read_timeout=SHORT)
        # The six bytes take longer than the read timeout, but each byte restarts the timeout.
        assert read_for(stream, 6) == b"x" * 6
        error, seconds = failed(stream.read)
        assert isinstance(error, DeadlineExceeded)
        assert SHORT <= seconds < TOO_LATE
        stream.close()


def test_request_timeout_also_limits_reading_the_body_of_a_rejected_stream():
    def refuse(peer):
        peer.receive()
        peer.send(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 1000\r\n\r\n")
        peer.drip(b"x" * 1000)

    with Site(refuse) as transport:
        stream = transport.stream("/w", timeout=SHORT, read_timeout=LONG)
        assert stream.status == 403
        error, seconds = failed(lambda: read_for(stream, 1000))
        assert isinstance(error, DeadlineExceeded)
        assert seconds < TOO_LATE
        stream.close()


@pytest.mark.parametrize("head", [CHUNKED, b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"])
def test_closing_stream_interrupts_read_blocked_in_another_thread(site, head):
    def silent(peer):
        peer.receive()
        peer.send(head)
        peer.hang()

    with site(silent) as transport, ThreadPoolExecutor() as threads:
        stream = watch(transport, read_timeout=60.0)
        reading = threads.submit(failed, stream.read)
        time.sleep(0.1)
        started = time.monotonic()
        stream.close()
        assert isinstance(reading.result(LONG)[0], StreamClosed)
        assert time.monotonic() - started < 0.5


def test_closing_busy_stream_at_any_moment_raises_stream_closed_in_reader():
    def busy(peer):
        peer.receive()
        peer.send(CHUNKED)
        while not peer.stop.is_set():
            peer.chunk(b"x" * 100)

    def read(stream):
        while True:
            stream.read()

    with Site(busy) as transport, ThreadPoolExecutor(1) as threads:
        for n in range(50):
            stream = watch(transport)
            reading = threads.submit(failed, lambda s=stream: read(s))
            time.sleep(0.0001 * (n % 7))
            stream.close()
            assert isinstance(reading.result(LONG)[0], StreamClosed)
