"""The server of metrics and probes: the standard library's, with a thread for each request."""

import contextlib
import io
import logging
import socket
import ssl
import sys
import threading
import time
from collections.abc import Callable, Iterable, Mapping
from http import HTTPStatus
from pathlib import Path
from socketserver import ThreadingMixIn
from typing import Any, Final
from urllib.parse import parse_qs
from wsgiref.simple_server import WSGIRequestHandler, WSGIServer
from wsgiref.types import StartResponse, WSGIApplication, WSGIEnvironment

from controller.configuration.values import Address, server_context
from informers import ApiFailure, Object, RestClient

_logger = logging.getLogger(__name__)

SILENCE_SECONDS: Final = 5.0
"""A client that sends or takes nothing for so long is cut off. It never holds up another one."""

CONNECTION_SECONDS: Final = 10.0
"""From accept to the last byte; as long as Prometheus waits by default."""

MAX_CONNECTIONS: Final = 32
"""Of one port. The oldest makes room for the next, so slow clients do not keep a probe out."""

MAX_HEAD_BYTES: Final = 64 * 2**10

POLL_SECONDS: Final = 0.2
"""How long a step waits for a connection: a server that is to stop notices that in between."""

REVIEW_SECONDS: Final = 3.0


Check = Callable[[], str | None]
"""None if all is well, else what is missing, in a few words without secrets. Any thread; quick."""


def respond(
    start_response: StartResponse, status: HTTPStatus, text: str = "", *headers: tuple[str, str]
) -> Iterable[bytes]:
    """Answer a request in plain text, by default with the words of the status."""
    content_type = ("Content-Type", "text/plain; charset=utf-8")
    start_response(f"{status.value} {status.phrase}", [content_type, *headers])
    return [f"{text or status.phrase}\n".encode()]


def probe(checks: Mapping[str, Check]) -> WSGIApplication:
    """Answers 200 if every check holds, else 503 with what is missing; `?verbose` names all."""

    def answer(environ: WSGIEnvironment, start_response: StartResponse) -> Iterable[bytes]:
        verbose = "verbose" in parse_qs(environ["QUERY_STRING"], keep_blank_values=True)
        found = {name: _run(name, check) for name, check in checks.items()}
        failed = any(found.values())
        lines = [
            f"[-] {name}: {missing}" if missing else f"[+] {name}"
            for name, missing in found.items()
            if missing or verbose
        ]
        status = HTTPStatus.SERVICE_UNAVAILABLE if failed else HTTPStatus.OK
        return respond(start_response, status, "\n".join([*lines, "failed" if failed else "ok"]))

    return answer


def _run(name: str, check: Check) -> str | None:
    try:
        return check()
    except Exception as error:  # a check that is broken holds nothing
        _logger.exception("the check %s failed", name)
        return f"the check itself failed ({type(error).__name__})"


class TokenGuard:
    """Stands in front of an application. It is thread-safe.

    TokenReview, then SubjectAccessReview, for each request: a revoked right counts at once.
    Without an answer of the API server nothing passes (503). The token is neither kept nor logged.
    """

    def __init__(self, rest: RestClient, application: WSGIApplication) -> None:
        self._rest = rest
        self._application = application

    def __call__(self, environ: WSGIEnvironment, start_response: StartResponse) -> Iterable[bytes]:
        """Answer the request, or refuse it."""
        refused = self._refused(environ)
        if refused is None:
            return self._application(environ, start_response)
        challenge = [("WWW-Authenticate", "Bearer")] if refused is HTTPStatus.UNAUTHORIZED else []
        return respond(start_response, refused, "", *challenge)

    def _refused(self, environ: WSGIEnvironment) -> HTTPStatus | None:
        scheme, _, token = environ.get("HTTP_AUTHORIZATION", "").partition(" ")
        if scheme.lower() != "bearer" or not token.strip():
            return HTTPStatus.UNAUTHORIZED
        path, verb = environ["PATH_INFO"], environ["REQUEST_METHOD"].lower()
        try:
            user = self._authenticate(token.strip())
            if user is None:
                return HTTPStatus.UNAUTHORIZED
            return None if self._may(user, path, verb) else HTTPStatus.FORBIDDEN
        except ApiFailure as error:
            _logger.warning("nobody may read %s, a review failed: %s", path, error)
            return HTTPStatus.SERVICE_UNAVAILABLE

    def _authenticate(self, token: str) -> Object | None:
        status = self._review("authentication.k8s.io", "TokenReview", {"token": token})
        user = status.get("user")
        return user if status.get("authenticated") is True and isinstance(user, dict) else None

    def _may(self, user: Object, path: str, verb: str) -> bool:
        spec: Object = {
            "user": user.get("username", ""),
            "nonResourceAttributes": {"path": path, "verb": verb},
            **{key: user[key] for key in ("uid", "groups", "extra") if key in user},
        }
        status = self._review("authorization.k8s.io", "SubjectAccessReview", spec)
        return status.get("allowed") is True

    def _review(self, group: str, kind: str, spec: Object) -> Object:
        path = f"/apis/{group}/v1/{kind.lower()}s"
        body = {"apiVersion": f"{group}/v1", "kind": kind, "spec": spec}
        status = self._rest.post(path, body, timeout=REVIEW_SECONDS).get("status")
        return status if isinstance(status, dict) else {}


class CertificateFiles:
    """A certificate and its key, read again for each connection. It is thread-safe.

    The kubelet replaces the files of a mounted Secret one after the other: while the two do not
    fit, or one is missing, the last good pair stays in use.
    """

    def __init__(self, certificate: Path, key: Path) -> None:
        """Raises OSError if the two cannot be used."""
        self._files = (certificate, key)
        self._context = server_context(certificate, key)
        self._reported = ""  # why they cannot be used, as it was logged: scrapers come for ever

    def context(self) -> ssl.SSLContext:
        """For the next connection."""
        try:
            self._context = server_context(*self._files)
            self._reported = ""
        except OSError as error:
            why = error.strerror or type(error).__name__
            if why != self._reported:
                self._reported = why
                _logger.warning(
                    "METRICS_TLS_CERT_FILE and METRICS_TLS_KEY_FILE cannot be used any more (%s): "
                    "the certificate before stays in use",
                    why,
                )
        return self._context


class _Response:
    """All that an application answers."""

    def __init__(self, application: WSGIApplication, environ: WSGIEnvironment) -> None:
        self.body = bytearray()
        self.body.extend(b"".join(application(environ, self._start)))

    def _start(
        self, status: str, headers: list[tuple[str, str]], _exc_info: object = None, /
    ) -> Callable[[bytes], None]:
        self.status, self.headers = int(status[:3]), headers
        return self.body.extend


def _only(status: HTTPStatus) -> WSGIApplication:
    return lambda _environ, start_response: respond(start_response, status)


class _RequestHandler(WSGIRequestHandler):
    """One request a connection. wsgiref's own way of answering knows neither HEAD nor HTTP/1.1."""

    server: "HTTPServer"
    timeout = SILENCE_SECONDS
    protocol_version = "HTTP/1.1"

    def handle(self) -> None:
        with self.rfile:
            head = self._read_head()
        self.rfile = io.BytesIO(head)
        self.raw_requestline = self.rfile.readline()
        if not self.parse_request():
            return
        if len(head) > MAX_HEAD_BYTES:
            self.send_error(HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE)
            return
        method = "GET" if self.command == "HEAD" else self.command
        response = self.server.answer({**self.get_environ(), "REQUEST_METHOD": method})
        self.send_response(response.status)
        length = ("Content-Length", str(len(response.body)))
        for name, value in (*response.headers, length, ("Connection", "close")):
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(response.body)

    def _read_head(self) -> bytes:
        """Up to the empty line, or one byte beyond the limit."""
        head = bytearray()
        while len(head) <= MAX_HEAD_BYTES and not head.endswith((b"\n\r\n", b"\n\n")):
            line = self.rfile.readline(MAX_HEAD_BYTES + 1 - len(head))
            if not line:
                raise ConnectionAbortedError("the request has no end")
            head += line
        return bytes(head)

    def log_message(self, *_args: object) -> None:
        """Nothing: probes come every few seconds."""


class HTTPServer(ThreadingMixIn, WSGIServer):
    """Serves WSGI applications by their path. Listens from the moment it is made."""

    daemon_threads = True
    timeout = POLL_SECONDS

    def __init__(
        self,
        address: Address,
        routes: Mapping[str, WSGIApplication],
        *,
        certificate: CertificateFiles | None = None,
        monotonic: Callable[[], float] = time.monotonic,
    ) -> None:
        """Raises OSError if nothing can listen on `address`. Plain HTTP without `certificate`."""
        super().__init__(address, _RequestHandler, bind_and_activate=False)
        self.socket.close()
        self.socket = _listen(address)
        self.server_address = self.socket.getsockname()
        self.server_name, self.server_port = address.host, self.socket.getsockname()[1]
        self.setup_environ()
        self._routes = routes
        self._certificate = certificate
        self._monotonic = monotonic
        self._closed_one = threading.Condition()  # guards _deadlines
        self._deadlines: dict[socket.socket, float] = {}  # the oldest first

    def step(self) -> float:
        """Take the next connection, if one comes soon, and hand it to a thread of its own."""
        with self._closed_one:
            self._cut_off_slow_clients()
            has_room = self._closed_one.wait_for(self._has_room, POLL_SECONDS)
        if has_room:
            self.handle_request()
        return 0.0

    def _has_room(self) -> bool:
        return len(self._deadlines) < MAX_CONNECTIONS

    def _cut_off_slow_clients(self) -> None:
        for index, (connection, deadline) in enumerate(self._deadlines.items()):
            if deadline <= self._monotonic() or (index == 0 and not self._has_room()):
                with contextlib.suppress(OSError):
                    # Not SSLSocket's, after which the connection's thread could write plain text.
                    socket.socket.shutdown(connection, socket.SHUT_RDWR)

    def get_request(self) -> tuple[socket.socket, Any]:
        """Accept a connection. The first read of its own thread does the handshake."""
        connection, client = super().get_request()
        if self._certificate is not None:
            connection = self._certificate.context().wrap_socket(
                connection, server_side=True, do_handshake_on_connect=False
            )
        with self._closed_one:
            self._deadlines[connection] = self._monotonic() + CONNECTION_SECONDS
        return connection, client

    def close_request(self, request: Any) -> None:  # noqa: ANN401 - a socket, as get_request gave it
        """Close a connection, which makes room for the next."""
        with self._closed_one:
            self._deadlines.pop(request, None)
            self._closed_one.notify()
        super().close_request(request)

    def handle_error(self, _request: object, _client_address: object) -> None:
        """Usually the client went away, or speaks no TLS."""
        _logger.debug("a request was not answered: %s", sys.exception())

    def answer(self, environ: WSGIEnvironment) -> _Response:
        """What the application of the request's path answers."""
        application = self._routes.get(environ["PATH_INFO"], _only(HTTPStatus.NOT_FOUND))
        try:
            return _Response(application, environ)
        except Exception:
            _logger.exception("serving %s failed", environ["PATH_INFO"])
            return _Response(_only(HTTPStatus.INTERNAL_SERVER_ERROR), environ)


def _listen(address: Address) -> socket.socket:
    """An empty host is every interface: by IPv6 too, unless the machine has none."""
    if not address.host and socket.has_dualstack_ipv6():
        with contextlib.suppress(OSError):
            return socket.create_server(address, family=socket.AF_INET6, dualstack_ipv6=True)
    family = socket.AF_INET6 if ":" in address.host else socket.AF_INET
    return socket.create_server(address, family=family)
