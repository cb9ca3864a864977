"""Tests which TLS certificates `HttpTransport` trusts, and when it reloads the CA file."""

import ssl
import time
from contextlib import closing, contextmanager

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from lldap import ConnectionFailed, HttpTransport, OutcomeUnknown, SystemClock
from tests.lldap.loopback import LoopbackServer, answer_all, failure, send
from tests.support.certificates import Authority


@pytest.fixture
def trusted(tmp_path):
    """Return the path of a CA file that holds the issuer of the test server's certificate."""
    file = tmp_path / "ca.pem"
    file.write_bytes(AUTHORITY.pem)
    return file


AUTHORITY, OTHER = Authority("ours"), Authority("other")


@contextmanager
def connected(ca_file, handler=answer_all, **certificate):
    files = ca_file.with_name("server.pem"), ca_file.with_name("server.key")
    AUTHORITY.issue(*files, **certificate)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*files)
    with LoopbackServer(handler, tls=context) as server:
        transport = HttpTransport(server.url, clock=SystemClock(), ca_file=ca_file)
        try:
            yield transport, server
        finally:
            transport.close()


def test_self_made_ca_is_trusted_when_python_defaults_to_strict_x509_checks(trusted, monkeypatch):
    made_here = ssl.create_default_context

    def strict(**options):
        context = made_here(**options)
        # Python 3.13 and later set this flag by default.
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        return context

    monkeypatch.setattr(ssl, "create_default_context", strict)
    with connected(trusted) as (transport, _):
        assert send(transport).status == 200


@pytest.mark.parametrize(
    ("authority", "options", "reason"),
    [
        (OTHER, {}, "unable to get local issuer certificate"),
        (AUTHORITY, {"host": "127.0.0.2"}, "not valid for '127.0.0.1'"),
        (AUTHORITY, {"days": -1}, "certificate has expired"),
    ],
)
def test_no_request_is_sent_when_server_certificate_fails_verification(
    trusted, authority, options, reason
):
    trusted.write_bytes(authority.pem)
    with connected(trusted, **options) as (transport, server):
        error = failure(transport)
        assert type(error) is ConnectionFailed
        assert "its certificate is " in str(error)
        assert reason in str(error)
        assert server.requests == []


def test_timeout_applies_to_slow_response_over_tls(trusted):
    def drip(connection):
        connection.request()
        connection.drip(b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n")

    with connected(trusted, drip) as (transport, _):
        began = time.monotonic()
        assert type(failure(transport, timeout=0.4)) is OutcomeUnknown
        assert time.monotonic() - began < 2.0


def test_extra_bytes_after_response_are_not_read_as_next_response(trusted):
    # The body fills the client's read buffer exactly, so the extra bytes stay in the TLS layer.
    more = b"x" * 8192

    def too_much(connection):
        while connection.request():
            connection.sock.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 8192\r\n\r\n")
            connection.sock.sendall(more + b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")

    with connected(trusted, too_much) as (transport, _):
        assert [send(transport, max_bytes=8192).body for _ in range(2)] == [more] * 2


def test_ca_file_is_reloaded_after_change(trusted):
    trusted.write_bytes(OTHER.pem)
    with connected(trusted) as (transport, _):
        assert type(failure(transport)) is ConnectionFailed
        trusted.write_bytes(AUTHORITY.pem + b"\n")
        assert send(transport).status == 200


@pytest.mark.parametrize("content", [b"no certificate", b"", None])
def test_last_valid_ca_is_kept_when_ca_file_is_deleted_or_corrupted(trusted, content):
    with connected(trusted) as (transport, server):
        assert send(transport).status == 200
        trusted.unlink() if content is None else trusted.write_bytes(content)
        assert [send(transport).status for _ in range(2)] == [200, 200]
        assert len(server.connections) == 1


@pytest.mark.parametrize("content", [b"no certificate", None])
def test_transport_constructor_raises_when_ca_file_is_missing_or_invalid(trusted, content):
    trusted.unlink() if content is None else trusted.write_bytes(content)
    with pytest.raises(OSError, match=r".+"):
        HttpTransport("https://lldap", clock=SystemClock(), ca_file=trusted)


@pytest.mark.parametrize("host", ["127.0.0.2", "127.0.0.3"])
def test_certificate_must_match_url_host_when_connecting_through_tunnel(trusted, host):
    with connected(trusted, host="127.0.0.2") as (_, server):
        tunnel = {(host, 443): ("127.0.0.1", int(server.url.rpartition(":")[2]))}
        transport = HttpTransport(
            f"https://{host}", clock=SystemClock(), ca_file=trusted, reach=lambda *to: tunnel[to]
        )
        with closing(transport):
            if host == "127.0.0.2":
                assert send(transport).status == 200
            else:
                with pytest.raises(ConnectionFailed, match="is for another name"):
                    send(transport)


def test_intermediate_ca_in_ca_file_is_trusted_without_root(trusted):
    is_ca = x509.BasicConstraints(ca=True, path_length=None)
    intermediate = OTHER._signed(AUTHORITY._name, AUTHORITY._key.public_key(), [is_ca])
    trusted.write_bytes(intermediate.public_bytes(Encoding.PEM))
    with connected(trusted) as (transport, _):
        assert send(transport).status == 200
