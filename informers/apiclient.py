"""Requests to an API server over HTTP."""

import contextlib
import http
import threading
import time
import urllib.parse
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Final, TypeVar, cast

from httppool import CallFailedError, Pool, Request, Response, TooLargeError, deadline
from informers.connection import Server
from informers.errors import (
    AnswerTooLarge,
    ApiFailure,
    ConnectionFailed,
    DeadlineExceeded,
    StreamClosed,
)
from informers.transport import NO_HEADERS, BeforeSend, Query, RawResponse

if TYPE_CHECKING:
    from kubernetes.client import ApiClient

MAX_BYTES: Final = 512 * 1024 * 1024
"""The largest accepted answer: a list of 100,000 large objects stays below it."""

_T = TypeVar("_T")


class ApiClientTransport:
    """A Transport with the ApiClient's address, certificates, proxy, credentials and headers.

    The token is read for each call. If the server refuses the credentials (401), `renew` loads all
    of them again, and the call is repeated once over a new connection. `close` also ends calls in
    progress. SOCKS proxies are not supported. Thread-safe.
    """

    def __init__(
        self,
        api_client: "ApiClient | Server",
        *,
        user_agent: str,
        pool_size: int = 8,
        max_bytes: int = MAX_BYTES,
        monotonic: Callable[[], float] = time.monotonic,
        renew: "Callable[[], ApiClient | Server] | None" = None,
    ) -> None:
        """`pool_size`: how many connections to keep alive. Raises ValueError for a SOCKS proxy."""
        self._user_agent = user_agent
        self._pool = Pool(pool_size, monotonic)
        self._max_bytes = max_bytes
        self._monotonic = monotonic
        self._renew = renew
        self._loading = threading.Lock()  # held for seconds if a plugin gives the credentials
        self._server = Server.of(api_client)

    @property
    def host(self) -> str:
        """Host and port of the server, as a label for metrics."""
        return self._server.route.host

    def request(
        self,
        method: str,
        path: str,
        *,
        query: Query = (),
        headers: Mapping[str, str] = NO_HEADERS,
        body: bytes | None = None,
        timeout: float,
        before_send: BeforeSend | None = None,
    ) -> RawResponse:
        """See Transport."""
        left = deadline(timeout, self._monotonic)
        request = Request(method, _target(path, query), headers.items(), body, left, before_send)
        with contextlib.closing(self._call(request)) as response:
            try:
                content = response.read_all(self._max_bytes)
            except TooLargeError:
                why = f"{request}: the answer is longer than {self._max_bytes} bytes"
                raise AnswerTooLarge(why) from None
            except CallFailedError as error:
                raise _failure(str(request), error) from None
        return RawResponse(response.status, cast("Mapping[str, str]", response.headers), content)

    def stream(
        self,
        path: str,
        *,
        query: Query = (),
        headers: Mapping[str, str] = NO_HEADERS,
        timeout: float,
        read_timeout: float,
    ) -> "HTTPStream":
        """GET; an answer other than 200 must come whole within `timeout`."""
        left = deadline(timeout, self._monotonic)
        request = Request("GET", _target(path, query), headers.items(), None, left)
        response = self._call(request)
        if response.status == http.HTTPStatus.OK:
            response.set_deadline(lambda: read_timeout)
        return HTTPStream(str(request), response)

    def close(self) -> None:
        """Refuse new calls and end those in progress."""
        self._pool.abort()

    def _call(self, request: Request) -> Response:
        server = self._server
        if server.is_expired():
            server = self._renew_credentials(server)
        response = self._send(server, request)
        if response.status == http.HTTPStatus.UNAUTHORIZED and self._renew is not None:
            response.close()
            response = self._send(self._renew_credentials(server), request)
        return response

    def _send(self, server: Server, request: Request) -> Response:
        """Send a request and read the head of its answer."""
        headers = {"User-Agent": self._user_agent, **dict(request.headers)}
        with self._loading:
            token = (_loaded(server.authorization) or "").strip()  # files end with a newline
        if not (token.isascii() and token.isprintable()):
            raise ConnectionFailed("the token holds characters that no header can", sent=False)
        if token:
            headers["Authorization"] = token
        replaced = {"accept-encoding", *map(str.lower, headers)}
        defaults = [each for each in server.headers if each[0].lower() not in replaced]
        try:
            return self._pool.send(
                server.route, request._replace(headers=[*defaults, *headers.items()])
            )
        except CallFailedError as error:
            what = str(request) if error.sent else f"no connection to {server.route.dialled}"
            failure = _failure(what, error)
        raise failure  # outside of the handler, whose context may quote a header

    def _renew_credentials(self, old: Server) -> Server:
        """Load the credentials again, unless another thread has done so meanwhile."""
        with self._loading:
            if self._server is old and (renew := self._renew):
                self._server = _loaded(lambda: Server.of(renew()))
            return self._server


class HTTPStream:
    """An answer that is read piece by piece. Only `close` is thread-safe."""

    def __init__(self, what: str, response: Response) -> None:
        self.status = response.status
        self.headers = cast("Mapping[str, str]", response.headers)
        self._what = what
        self._response = response

    def read(self) -> bytes:
        """See RawStream."""
        try:
            piece = self._response.read()
        except CallFailedError as error:
            if not self._response.closed:
                raise _failure(self._what, error) from None
        else:
            if not self._response.closed:
                return piece
        raise StreamClosed(self._what)

    def close(self) -> None:
        """See RawStream."""
        self._response.close()


def _target(path: str, query: Query) -> str:
    return f"{path}?{urllib.parse.urlencode(query)}" if query else path


def _failure(what: str, error: CallFailedError) -> ApiFailure:
    if error.timed_out:
        return DeadlineExceeded(f"{what}: no answer in time", sent=error.sent)
    return ConnectionFailed(f"{what}: {error}", sent=error.sent)


def _loaded(load: Callable[[], _T]) -> _T:
    """The result of `load`, which runs code of plugins and reads files."""
    try:
        return load()
    except ApiFailure:
        raise
    except Exception as error:  # noqa: BLE001 - anything can fail there
        failed = type(error).__name__
    # Outside of the handler, without context: a plugin's error may quote a token.
    raise ConnectionFailed(f"the credentials cannot be loaded: {failed}", sent=False)
