"""An `lldap.transport.Transport` that delivers requests to the simulated lldap in memory."""

from collections.abc import Mapping

from lldap.errors import AnswerTooLarge, ConnectionFailed, OutcomeUnknown, time_out
from lldap.transport import Answer, BeforeSend, parse_retry_after
from sandbox.lldap.exchange import Call
from sandbox.lldap.faults import ConnectionLostError
from sandbox.lldap.server import Lldap


class InProcessTransport:
    """A transport that calls the simulated lldap directly in the current thread, with no socket.

    `caller` identifies this client in the server's request log. The transport is thread-safe.
    """

    def __init__(self, lldap: Lldap, *, caller: str = "operator") -> None:
        self._lldap = lldap
        self._caller = caller

    def send(
        self,
        method: str,
        path: str,
        *,
        headers: Mapping[str, str],
        body: bytes | None,
        timeout: float,
        max_bytes: int,
        before_send: BeforeSend | None = None,
    ) -> Answer:
        """Send one request, without retries, and return the response.

        Raises OutcomeUnknown if the server's clock advances by more than `timeout` seconds during
        the request, for example because of a `faults.delay` hook.
        """
        if before_send is not None:
            before_send(timeout)
        monotonic = self._lldap.clock.monotonic
        begun = monotonic()
        lowered = {name.lower(): value for name, value in headers.items()}
        try:
            response = self._lldap.send(Call(self._caller, method, path, lowered, body or b""))
        except ConnectionLostError as lost:
            failure = OutcomeUnknown if lost.sent else ConnectionFailed
            raise failure(f"{method} {path}: the connection was lost") from lost
        if monotonic() - begun > timeout:
            raise time_out(timeout)
        if len(response.body) > max_bytes:
            raise AnswerTooLarge(f"{method} {path}: more than {max_bytes} bytes")
        received = dict(response.headers)
        retry_after = parse_retry_after(received.get("retry-after"))
        return Answer(response.status, received.get("content-type", ""), response.body, retry_after)
