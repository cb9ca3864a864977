"""Computes a fingerprint of lldap's private key, so that a change of the key can be detected.

A stored password works only with the server key under which it was set.

In the first step of an OPAQUE login, lldap applies a key to a value that the client sends. That key
is derived from the server key and the username. So a fixed request gives the same result for as
long as the server key stays the same. The request needs no account and no password, and changes
nothing in lldap.
"""

import base64
import hashlib

from lldap.errors import LldapError
from lldap.opaque.messages import split
from lldap.passwords import LOGIN_START, OLD_LOGIN_START, AuthEndpoints, decoded_field

PROBE_USER = "lldap-operator-key-check"
"""The username in the fingerprint request. It appears in lldap's log, and need not exist."""

# A login request needs two valid ristretto255 elements. The group's generator is used for both.
_ELEMENT = bytes.fromhex("e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76")
_REQUEST = base64.b64encode(_ELEMENT + bytes(len(_ELEMENT)) + _ELEMENT).decode()
# The first 32 bytes of the response depend on the server key. The other 288 are random.
_RESPONSE_LENGTHS = (32, 288)


class ServerKey:
    """Reads and remembers the fingerprint of lldap's private key. It is thread-safe."""

    def __init__(self, session: AuthEndpoints) -> None:
        self._session = session
        self._former: dict[str | None, str | None] = {}
        self.current: str | None = None
        """The most recently read fingerprint, or None until `refresh` has succeeded."""

    def refresh(self) -> None:
        """Read the fingerprint from lldap with one request. Errors of the session propagate."""
        self.current = self._read(LOGIN_START)

    def accepts(self, fingerprint: str) -> bool:
        """Return whether lldap accepts passwords that were set under the key with this fingerprint.

        Call `refresh` first, because this method does not update `current`.

        After an upgrade to OPAQUE 4.0, lldap has a new key and keeps the former key for older
        passwords. Reading the former key's fingerprint may take a request, whose errors propagate.
        """
        current = self.current
        if fingerprint == current:
            return True
        if current not in self._former:
            self._former[current] = self._read_former()
        return fingerprint == self._former[current]

    def _read_former(self) -> str | None:
        try:
            return self._read(OLD_LOGIN_START)
        except LldapError:
            # Rule out an outage. If the normal login endpoint works, assume that lldap has no
            # former key.
            self._read(LOGIN_START)
            return None

    def _read(self, path: str) -> str:
        body = {"username": PROBE_USER, "login_start_request": _REQUEST}
        answer = self._session.post(path, body, authenticated=False, write=False)
        response = decoded_field(answer, "credential_response")
        evaluated, _ = split(response, "the credential response", *_RESPONSE_LENGTHS)
        return hashlib.sha256(evaluated).hexdigest()[:16]
