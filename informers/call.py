"""One HTTP call: its deadline, how another thread ends it, and why it failed."""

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

# http.client says this if a proxy refuses CONNECT.
_NO_TUNNEL: Final = "Tunnel connection failed: "
_OUT_OF_DATE: Final = {9, 10}  # X509_V_ERR_CERT_NOT_YET_VALID, X509_V_ERR_CERT_HAS_EXPIRED
_OTHER_NAME: Final = {62, 64}  # X509_V_ERR_HOSTNAME_MISMATCH, X509_V_ERR_IP_ADDRESS_MISMATCH


class Call:
    """Tracks the limits of a call, and how far it got. Only `abort` is thread-safe."""

    def __init__(
        self,
        name: str,
        timeout: float,
        monotonic: Callable[[], float],
        before_send: BeforeSend | None = None,
    ) -> None:
        self.name = name
        self.read_timeout: float | None = None  # replaces the deadline of a watch that stands
        self.sent = False
        self.stopped: Exception | None = None  # what before_send raised; urllib3 would wrap it
        self._monotonic = monotonic
        self._ends = monotonic() + timeout
        self._before_send = before_send
        self._lock = threading.RLock()  # guards the two below; a finalizer may call `end`
        self._aborted = False
        self._sock: socket.socket | None = None

    def left(self) -> float:
        """Return the seconds that the next step may take. Raises OSError if the call is over."""
        self.require_open()
        left = self.read_timeout or self._ends - self._monotonic()
        if left <= 0:
            raise TimeoutError
        return left

    def require_open(self) -> None:
        """Raise OSError after `abort`."""
        if self._aborted:
            raise OSError("the transport is closed")

    def begin(self, sock: socket.socket) -> None:
        """Take the socket, right before the first byte. Raises OSError to send nothing."""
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
        """Give the socket up, before another call can get it."""
        with self._lock:
            self._sock = None

    def abort(self) -> None:
        """End the call, also while another thread waits in it."""
        with self._lock, contextlib.suppress(OSError):  # closed already
            self._aborted = True
            if self._sock:
                # After SSLSocket.shutdown the reader would get undecrypted bytes.
                socket.socket.shutdown(self._sock, socket.SHUT_RDWR)

    def failure(self, error: Exception, address: str = "") -> ApiFailure:
        """Turn one of NETWORK_ERRORS into an ApiFailure that quotes no header."""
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
    """Return the error that urllib3 has wrapped."""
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
