"""The server side of the OPAQUE password protocol in version 4.0, built on opaque-ke-py."""

from collections.abc import Callable

import opaque_ke_py

from lldap.opaque import ristretto255
from lldap.opaque.messages import MASKING_KEY_BYTES
from sandbox.lldap.opaque import messages
from sandbox.lldap.opaque.messages import LoginStart, ServerSetup


class ServerV40:
    """A thread-safe OPAQUE 4.0 server that implements the `Server` protocol.

    opaque-ke-py uses its own source of randomness, so login responses differ from run to run. Its
    Argon2 cannot be replaced, so `verify` is slow even in tests. `random` is used only to build the
    fake record for a user without a password.
    """

    def __init__(self, setup: bytes, *, random: Callable[[int], bytes]) -> None:
        parts = ServerSetup.from_bytes(setup)
        self._fake_public_key = ristretto255.public_key(parts.fake_private_key)
        # A serialized setup of opaque-ke 4.0 ends with the fake public key, whereas a setup of 0.7
        # ends with the fake private key.
        own_setup = parts.oprf_seed + parts.private_key + self._fake_public_key
        self._setup = opaque_ke_py.ServerSetupData.from_bytes(own_setup)
        self._random = random

    def registration_start(self, username: str, request: bytes) -> bytes:
        """Return the response to the client's first message when it sets a password."""
        # Validate the message first, because opaque-ke-py would accept extra bytes at its end.
        # `registration_finish` and `login_start` validate their messages for the same reason.
        messages.check_registration_request(request)
        start = opaque_ke_py.server_registration_start
        return bytes(start(self._setup, request, username.encode()).get_message())

    def registration_finish(self, upload: bytes) -> bytes:
        """Validate the client's upload, and return the password record to store."""
        messages.read_record(upload)
        return bytes(opaque_ke_py.server_registration_finish(upload).get_password_file())

    def login_start(self, username: str, request: bytes, record: bytes | None) -> LoginStart:
        """Return the response to the client's first login message.

        If `record` is None, the response is well-formed but matches no password.
        """
        messages.read_credential_request(request)
        start = opaque_ke_py.server_login_start
        started = start(self._setup, record or self._dummy_record(), request, username.encode())
        return LoginStart(started.get_message(), started.get_state())

    def verify(self, username: str, password: bytes, record: bytes) -> bool:
        """Return whether `password` matches the stored `record`."""
        client = opaque_ke_py.client_login_start(password)
        response = self.login_start(username, client.get_message(), record).response
        try:
            opaque_ke_py.client_login_finish(password, client.get_state(), response)
        except ValueError:
            return False
        return True

    def register(self, username: str, password: bytes) -> bytes:
        """Return the record to store for `password`, acting as both OPAQUE client and server."""
        client = opaque_ke_py.client_registration_start(password)
        response = self.registration_start(username, client.get_message())
        finish = opaque_ke_py.client_registration_finish
        return bytes(finish(password, client.get_state(), response).get_message())

    def _dummy_record(self) -> bytes:
        return messages.dummy_record(self._fake_public_key, self._random(MASKING_KEY_BYTES))
