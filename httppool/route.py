"""The way to a server: directly or through a proxy, with or without TLS."""

import contextlib
import http.client
import socket
import ssl
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from urllib.parse import unquote

from urllib3.util import Url, make_headers, parse_url, wait_for_read
from urllib3.util.ssltransport import SSLTransport

from httppool.sockets import TimedSocket, TimeLeft, dial, start_tls, tls_context

Headers = Iterable[tuple[str, str]]


class Connection:
    """An open connection. HTTP is spoken on `stream`: `sock`, or TLS inside of a proxy's TLS."""

    def __init__(self, sock: TimedSocket, stream: SSLTransport | None = None) -> None:
        self.sock = sock
        self.stream = stream or sock

    def is_reusable(self) -> bool:
        """Whether it stands, and nothing came after the end of its last answer."""
        stray = isinstance(self.sock, ssl.SSLSocket) and self.sock.pending()
        return not stray and not wait_for_read(self.sock, timeout=0.0)

    def abort(self) -> None:
        """Let nothing more be read, and end a read of another thread."""
        with contextlib.suppress(OSError):  # the server has closed it already
            # After SSLSocket.shutdown the reader would get undecrypted bytes.
            socket.socket.shutdown(self.sock, socket.SHUT_RDWR)


class Exchange(http.client.HTTPConnection):
    """One request, held back until `perform` sends it in one piece."""

    def __init__(self, method: str, target: str, headers: Headers, body: bytes | None) -> None:
        super().__init__("", 0)
        self._pieces: list[bytes] = []
        self.putrequest(method, target, skip_host=True)
        for name, value in headers:
            self.putheader(name, value)
        if body is not None or method in {"POST", "PUT", "PATCH"}:
            self.putheader("Content-Length", str(len(body or b"")))
        self.endheaders(body)

    def send(self, data: bytes) -> None:  # type: ignore[override]  # bodies are bytes here
        """Keep what http.client has written."""
        self._pieces.append(data)

    def close(self) -> None:
        """Do nothing: the connection is the caller's."""

    def perform(self, connection: Connection) -> http.client.HTTPResponse:
        """Send the request and read the head of its answer."""
        self.sock = connection.stream
        # A proxy may refuse a long body and hang up: its answer says why.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            connection.stream.sendall(b"".join(self._pieces))
        response = self.getresponse()
        # http.client takes a hint, such as 103, for the answer, and the first of two lengths.
        if response.status < 200 or len(set(response.headers.get_all("Content-Length", ()))) > 1:
            response.close()
            raise OSError(f"an answer {response.status} whose end cannot be told")
        return response


@dataclass(frozen=True, slots=True)
class Proxy:
    """An HTTP proxy. Its URL may have a user and a password."""

    url: str = field(repr=False)
    headers: Mapping[str, str] = field(default_factory=dict, repr=False)
    tls: ssl.SSLContext | None = None


class Route:
    """How to reach the server at `url`, which may have a path. Immutable.

    `tls` is asked for each connection. Raises ValueError, which quotes no URL.
    """

    def __init__(
        self,
        url: str,
        *,
        tls: Callable[[], ssl.SSLContext] = tls_context,
        server_name: str | None = None,
        proxy: Proxy | None = None,
    ) -> None:
        self._url = _parse(url, "server")
        self._tls = tls
        self._server_name = server_name or _host(self._url).rstrip(".")
        self._proxy = proxy
        self._first_hop = _parse(proxy.url, "proxy") if proxy else self._url
        self._proxy_headers = dict(proxy.headers) if proxy else {}
        if proxy and self._first_hop.auth:
            self._proxy_headers |= make_headers(proxy_basic_auth=unquote(self._first_hop.auth))
        self.host = self._url.netloc or ""
        self.dialled = _authority(self._first_hop)
        self._prefix = (self._url.path or "").rstrip("/")
        # A last dot is for the resolver: virtual hosts and certificates are named without it.
        self._headers = [("Host", self.host.replace(".:", ":").rstrip("."))]
        if proxy and self._url.scheme == "http":  # no tunnel
            self._prefix = f"http://{self.host}{self._prefix}"
            self._headers += self._proxy_headers.items()

    def exchange(self, method: str, target: str, headers: Headers, body: bytes | None) -> Exchange:
        """A request as it is sent this way."""
        return Exchange(method, self._prefix + target, [*self._headers, *headers], body)

    def connect(self, left: TimeLeft) -> Connection:
        """Open a connection. Raises NETWORK_ERRORS."""
        hop = self._first_hop
        sock = dial(_host(hop), _port(hop), left)
        try:
            if self._proxy and hop.scheme == "https":
                sock = start_tls(sock, self._proxy.tls or tls_context(), _host(hop).rstrip("."))
            if self._url.scheme == "http":
                return Connection(sock)
            if self._proxy:
                self._open_tunnel(Connection(sock))
            if isinstance(sock, ssl.SSLSocket):
                return Connection(sock, SSLTransport(sock, self._tls(), self._server_name))
            return Connection(start_tls(sock, self._tls(), self._server_name))
        except BaseException:
            sock.close()
            raise

    def _open_tunnel(self, to_proxy: Connection) -> None:
        server = _authority(self._url)
        headers = [("Host", server), *self._proxy_headers.items()]
        with Exchange("CONNECT", server, headers, None).perform(to_proxy) as response:
            if response.status != http.HTTPStatus.OK:
                raise OSError(f"the proxy answers {response.status} {response.reason[:80]}")


def _parse(url: str, whose: str) -> Url:
    with contextlib.suppress(ValueError):  # it would quote a password
        parsed = parse_url(url)
        if parsed.scheme in {"http", "https"} and parsed.host:
            return parsed
    if url.lower().startswith("socks"):
        raise ValueError("a SOCKS proxy is not supported; name an HTTP proxy")
    raise ValueError(f"the {whose}'s URL must be http:// or https:// with a host and a valid port")


def _host(url: Url) -> str:
    return (url.host or "").strip("[]")


def _port(url: Url) -> int:
    return url.port or (443 if url.scheme == "https" else 80)


def _authority(url: Url) -> str:
    return f"{url.host}:{_port(url)}"
