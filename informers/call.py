"""The state of one HTTP request: its deadline, its cancellation, and the reason for a failure."""

import contextlib
import socket
import ssl
import threading
from collections.abc import Callable
from typing import Final

from urllib3.exceptions import HTTPError

from informers.errors import ApiFailure, ConnectionFailed, DeadlineExceeded, describe_interception
from informers.transport import BeforeSend

NETWORK_ERRORS: Final = (HTTPError, OSError, ValueError)

# The error message of http.client starts with this text when a proxy refuses a CONNECT request.
_NO_TUNNEL: Final = "Tunnel connection failed: "
# These are OpenSSL's codes X509_V_ERR_CERT_NOT_YET_VALID and X509_V_ERR_CERT_HAS_EXPIRED.
_OUT_OF_DATE: Final = {9, 10}
# These are OpenSSL's codes X509_V_ERR_HOSTNAME_MISMATCH and X509_V_ERR_IP_ADDRESS_MISMATCH.
_OTHER_NAME: Final = {62, 64}


class Call:
    """The deadline and socket of one HTTP request, and whether sending it has begun.

    Only `abort` and `end` are thread-safe.
    """

    def __init__(
        self,
        name: str,
        timeout: float,
        monotonic: Callable[[], float],
        before_send: BeforeSend | None = None,
    ) -> None:
        self.name = name
        # Once a watch is established, this timeout for each read replaces the overall deadline.
        self.read_timeout: float | None = None
        self.sent = False
        # This is the exception that `before_send` raised, if any. It is kept here so that the
        # caller can re-raise it unchanged, because urllib3 would wrap it in another exception.
        self.stopped: Exception | None = None
        self._monotonic = monotonic
        self._ends = monotonic() + timeout
        self._before_send = before_send
        # This lock guards `_aborted` and `_sock`. It is reentrant because garbage collection of a
        # response can call `end` in a thread that already holds the lock.
        self._lock = threading.RLock()
        self._aborted = False
        self._sock: socket.socket | None = None

    def left(self) -> float:
        """Return the timeout in seconds for the next socket operation.

        Raises OSError if the request was aborted, and TimeoutError if its deadline has passed.
        """
        self.require_open()
        left = self.read_timeout or self._ends - self._monotonic()
        if left <= 0:
            raise TimeoutError
        return left

    def require_open(self) -> None:
        """Raise OSError if the request was aborted."""
        if self._aborted:
            raise OSError("the transport is closed")

    def begin(self, sock: socket.socket) -> None:
        """Remember the socket and run `before_send`, just before the first byte is sent.

        Raises OSError, which stops the request from being sent, if the request was aborted, its
        deadline has passed, or `before_send` raises.
        """
        with self._lock:
            self._sock = sock
        seconds = self.left()
        try:
            if self._before_send:
                self._before_send(seconds)
        except Exception as error:
            self.stopped = error
            raise OSError from error
        self.sent = True

    def end(self) -> None:
        """Forget the socket, so that a late `abort` cannot break another request that reuses it."""
        with self._lock:
            self._sock = None

    def abort(self) -> None:
        """Cancel the request, and interrupt a thread that is sending it or reading its response.

        A thread that is still opening the connection is not interrupted.
        """
        # `shutdown` raises OSError if the socket is already closed, which is harmless.
        with self._lock, contextlib.suppress(OSError):
            self._aborted = True
            if self._sock:
                # Call the method of the plain socket class. SSLSocket.shutdown would also drop the
                # TLS layer, and the reading thread could then receive encrypted bytes.
                socket.socket.shutdown(self._sock, socket.SHUT_RDWR)

    def failure(self, error: Exception, address: str = "") -> ApiFailure:
        """Convert a network error into an ApiFailure whose message quotes no request header."""
        what = self.name if self.sent else f"no connection to {address}"
        cause = _cause(error)
        if isinstance(cause, TimeoutError):
            return DeadlineExceeded(f"{what}: no answer in time", sent=self.sent)
        described = _describe(cause)
        if described.startswith(_NO_TUNNEL):
            refusal = describe_interception(f"HTTP {described.removeprefix(_NO_TUNNEL)}")
            failure = ConnectionFailed(f"no tunnel through {address}: {refusal}", sent=self.sent)
            failure.intercepted = True
            return failure
        return ConnectionFailed(f"{what}: {described}", sent=self.sent)


def _cause(error: BaseException) -> BaseException:
    """Return the innermost exception that urllib3 has wrapped, or `error` if there is none."""
    for inner in (error.__cause__, *error.args):
        if isinstance(inner, BaseException):
            return _cause(inner)
    return error


def _describe(error: BaseException) -> str:
    if isinstance(error, ssl.SSLCertVerificationError):
        wrong = "is not signed by the CA that is trusted here"
        if error.verify_code in _OUT_OF_DATE:
            wrong = "is out of date"
        elif error.verify_code in _OTHER_NAME:
            wrong = "is for another name"
        return f"its certificate {wrong} ({error.verify_message})"
    if isinstance(error, ssl.SSLError):
        return f"TLS failed: {error.reason or error.strerror}"
    if isinstance(error, OSError):
        return error.strerror or str(error)[:200]
    return "a header is malformed" if type(error) is ValueError else type(error).__name__
