"""A loopback HTTP server whose raw responses are scripted by the test, and a client for it."""

import contextlib
import datetime
import ipaddress
import socket
import ssl
import time

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID
from kubernetes import client

from informers import ApiClientTransport, ApiFailure
from tests.lldap.loopback import Connection, LoopbackServer

PATIENCE = 10.0
"""Seconds after which a test's server gives up, so that no thread is left behind."""

SHORT = 1.0
"""The timeout, in seconds, for requests that are expected to time out.

The timeout leaves time for a TLS handshake, even on a busy machine.
"""

TOO_LATE = SHORT + 0.5
"""A request with the timeout SHORT must have failed before this many seconds have passed."""

LONG = 5.0

CHUNKED = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"


class Peer(Connection):
    """The server's side of one connection."""

    def receive(self):
        """Return the next request's first line, headers and body, or None if the client left."""
        head, _, body = self.request().partition(b"\r\n\r\n")
        if not head:
            return None
        first, *lines = head.decode("latin-1").split("\r\n")
        headers = {}
        for name, value in (line.split(": ", 1) for line in lines):
            headers[name.lower()] = f"{headers.get(name.lower(), '')} {value}".strip()
        self.requests[-1] = first, headers, body
        return self.requests[-1]

    def send(self, data):
        self.sock.sendall(data)

    def answer(self, body=b"{}", status="200 OK", **headers):
        lines = [f"HTTP/1.1 {status}", f"Content-Length: {len(body)}"]
        lines += [f"{name.replace('_', '-')}: {value}" for name, value in headers.items()]
        self.send("\r\n".join([*lines, "", ""]).encode() + body)

    def chunk(self, data):
        self.send(b"%x\r\n%b\r\n" % (len(data), data))

    def hang(self):
        """Block until the server stops, or for at most PATIENCE seconds."""
        self.stop.wait(PATIENCE)


class RawServer(LoopbackServer):
    """A server that calls `script` in a thread for each connection. Use it in a `with` block."""

    def __init__(self, script, tls=None):
        super().__init__(self._run, tls=tls)
        self._script = script
        self.peers = []

    def __exit__(self, *raised):
        for peer in self.peers:
            with contextlib.suppress(OSError):
                socket.socket.shutdown(peer.sock, socket.SHUT_RDWR)
        super().__exit__(*raised)

    @property
    def requests(self):
        return [request for peer in self.peers for request in peer.requests]

    def _run(self, connection):
        peer = Peer(connection.sock, connection.stop)
        self.peers.append(peer)
        self._script(peer)


def serve(answer):
    """Return a server script that calls `answer` for every request on a connection."""

    def run(peer):
        while peer.receive():
            answer(peer)

    return run


class Certificate:
    """A self-signed certificate for `address` that expires in `days` days.

    Like the certificates of many clusters, it has no key identifier extensions.
    """

    def __init__(self, folder, days=1, address="127.0.0.1"):
        folder.mkdir(exist_ok=True)
        key = ec.generate_private_key(ec.SECP256R1())
        name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, folder.name)])
        now = datetime.datetime.now(datetime.UTC)
        names = x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(address))])
        built = (
            x509.CertificateBuilder()
            .subject_name(name)
            .issuer_name(name)
            .public_key(key.public_key())
            .serial_number(x509.random_serial_number())
            .not_valid_before(now - datetime.timedelta(days=9))
            .not_valid_after(now + datetime.timedelta(days=days))
            .add_extension(names, critical=False)
            .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
            .sign(key, hashes.SHA256())
        )
        self.path = folder / "cert.pem"
        self.path.write_bytes(built.public_bytes(serialization.Encoding.PEM))
        self.key = folder / "key.pem"
        self.key.write_bytes(
            key.private_bytes(
                serialization.Encoding.PEM,
                serialization.PrivateFormat.PKCS8,
                serialization.NoEncryption(),
            )
        )

    def context(self):
        """Return an SSL context for a server that presents this certificate."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.path, self.key)
        return context


@contextlib.contextmanager
def transport_to(url, *, token="", ca=None, proxy="", proxy_headers=None, max_bytes=1 << 20):
    """Yield a transport to `url` that uses a new ApiClient, and close it afterwards."""
    configuration = client.Configuration(host=url, no_proxy="")
    configuration.ssl_ca_cert = str(ca) if ca else None
    configuration.proxy = proxy or None
    configuration.proxy_headers = proxy_headers
    if token:
        configuration.api_key["BearerToken"] = token
    transport = ApiClientTransport(
        client.ApiClient(configuration),
        user_agent="lldap-operator/test",
        pool_size=2,
        max_bytes=max_bytes,
    )
    with contextlib.closing(transport):
        yield transport


class Site:
    """A context manager that starts a scripted server and returns a transport to that server.

    The server uses TLS if a certificate is given.
    """

    def __init__(self, script, certificate=None):
        self.server = RawServer(script, certificate and certificate.context())
        self._ca = certificate and certificate.path

    def __enter__(self):
        self.server.__enter__()
        self._client = transport_to(self.server.url, ca=self._ca)
        return self._client.__enter__()

    def __exit__(self, *raised):
        self._client.__exit__(None, None, None)
        self.server.__exit__(None, None, None)


def failed(call):
    """Return the ApiFailure that `call` raises, and how many seconds the call took."""
    started = time.monotonic()
    with pytest.raises(ApiFailure) as caught:
        call()
    return caught.value, time.monotonic() - started
