"""The OPAQUE client for opaque-ke 4.0 (RFC 9807), to which lldap plans to move."""

from collections.abc import Callable
from types import ModuleType
from typing import Any

from lldap.opaque import messages
from lldap.opaque.messages import InvalidMessage, Version


def _opaque_ke() -> ModuleType:
    """Import opaque-ke-py on first use, because most lldap servers do not need OPAQUE 4.0."""
    import opaque_ke_py  # noqa: PLC0415 - imported on first use

    return opaque_ke_py


class ClientV40:
    """The client side of OPAQUE 4.0, implemented with opaque-ke-py. It is thread-safe.

    The library generates its own randomness. It runs Argon2 (19 MiB, about 20 ms) while holding the
    GIL, so calls cannot overlap and need no concurrency limit. It hides the result of Argon2,
    so the `KeptKey` argument is ignored.
    """

    version = Version.V4_0

    def begin_registration(self, password: bytes, _kept: object, /) -> "RegistrationV40":
        """Start setting `password`. Send the result's `request` to the server."""
        return RegistrationV40(password, _opaque_ke().client_registration_start)

    def begin_proof(self, password: bytes, _kept: object, /) -> "ProofV40":
        """Start verifying `password`. Send the result's `request` to the server."""
        return ProofV40(password, _opaque_ke().client_login_start)


class _Exchange:
    """The client's state for one OPAQUE exchange. It is not thread-safe.

    `request` is the first message to send to the server.
    """

    def __init__(self, password: bytes, start: Callable[[bytes], Any]) -> None:
        started = start(password)
        self._password = password
        self._state: bytes = started.get_state()
        self.request: bytes = started.get_message()


class RegistrationV40(_Exchange):
    """The client's state while it sets one password with OPAQUE 4.0."""

    def finish(self, response: bytes) -> bytes:
        """Return the final message for the server, given the server's `response` to `request`.

        Raises InvalidMessage if `response` is malformed.
        """
        messages.read_registration_response(response, self.request)
        finish = _opaque_ke().client_registration_finish
        try:
            finished = finish(self._password, self._state, response)
        except ValueError:
            raise InvalidMessage("opaque-ke refuses the registration response") from None
        return bytes(finished.get_message())


class ProofV40(_Exchange):
    """The client's state while it verifies one password with OPAQUE 4.0."""

    def check(self, response: bytes) -> bool:
        """Return whether the server's `response` shows that the password is correct.

        Raises InvalidMessage if `response` is malformed.
        """
        # Validate the response first, because the library raises ValueError both for a malformed
        # message and for a wrong password.
        messages.read_credential_response(response, self.request)
        try:
            _opaque_ke().client_login_finish(self._password, self._state, response)
        except ValueError:
            return False
        return True
