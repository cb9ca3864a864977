"""Why a call failed. No message quotes a header or a body."""

import http.client
import ssl
from typing import Final

NETWORK_ERRORS: Final = (http.client.HTTPException, OSError, ValueError)
"""The errors of http.client, ssl and socket."""

_OUT_OF_DATE: Final = {9, 10}  # X509_V_ERR_CERT_NOT_YET_VALID, X509_V_ERR_CERT_HAS_EXPIRED
_OTHER_NAME: Final = {62, 64}  # X509_V_ERR_HOSTNAME_MISMATCH, X509_V_ERR_IP_ADDRESS_MISMATCH


class CallFailedError(Exception):
    """No whole answer came. Its context may quote a header: do not pass it on.

    `sent`: the server may have got the request. `stale`: a kept-alive connection ended before the
    head of the answer.
    """

    def __init__(self, error: Exception, *, sent: bool, reused: bool = False) -> None:
        super().__init__(_describe(error))
        self.sent = sent
        self.timed_out = isinstance(error, TimeoutError)
        self.stale = reused and isinstance(error, ConnectionError | ssl.SSLEOFError)


class TooLargeError(Exception):
    """The answer is longer than the caller allows."""


def _describe(error: Exception) -> str:
    if isinstance(error, ssl.SSLCertVerificationError):
        wrong = "is not signed by the CA that is trusted here"
        if error.verify_code in _OUT_OF_DATE:
            wrong = "is out of date"
        elif error.verify_code in _OTHER_NAME:
            wrong = "is for another name"
        return f"its certificate {wrong} ({error.verify_message})"
    if isinstance(error, ssl.SSLError):
        return f"TLS failed: {error.reason or error.strerror}"
    if isinstance(error, TimeoutError):
        return "it took too long"
    if isinstance(error, OSError):
        return error.strerror or str(error)
    return "a header is malformed" if type(error) is ValueError else type(error).__name__
