"""Tells one private key of lldap from another. A password works only under the key it was set with.

The start of a login applies a key to the value that the client sends. That key is derived from the
server's key and the user name, so a fixed request has the same answer as long as the server's key
stays the same. The request needs no account and no password, and it changes nothing.
"""

import base64
import hashlib

from lldap.errors import LldapError
from lldap.opaque.messages import split
from lldap.passwords import LOGIN_START, OLD_LOGIN_START, AuthEndpoints, decoded_field

PROBE_USER = "lldap-operator-key-check"
"""The name in the request, and so in lldap's log. No such account has to exist."""

# The generator of ristretto255 serves as both group elements of the request.
_ELEMENT = bytes.fromhex("e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76")
_REQUEST = base64.b64encode(_ELEMENT + bytes(len(_ELEMENT)) + _ELEMENT).decode()
_RESPONSE_LENGTHS = (32, 288)  # The evaluated element comes first, and the rest is random.


class ServerKey:
    """Holds the fingerprint of lldap's key. It is thread-safe."""

    def __init__(self, session: AuthEndpoints) -> None:
        self._session = session
        self._former: dict[str | None, str | None] = {}
        self.current: str | None = None
        """The fingerprint that was read last, or None before the first answer."""

    def refresh(self) -> None:
        """Read the fingerprint with one request. Raises what the session raises."""
        self.current = self._read(LOGIN_START)

    def accepts(self, fingerprint: str) -> bool:
        """Return whether lldap accepts passwords that were set under the key of `fingerprint`.

        An lldap that was upgraded to OPAQUE 4.0 has a new key, and keeps the former one for the
        passwords of before. Raises what the session raises.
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
            self._read(LOGIN_START)  # If lldap answers this, it has no former key.
            return None

    def _read(self, path: str) -> str:
        body = {"username": PROBE_USER, "login_start_request": _REQUEST}
        answer = self._session.post(path, body, authenticated=False, write=False)
        response = decoded_field(answer, "credential_response")
        evaluated, _ = split(response, "the credential response", *_RESPONSE_LENGTHS)
        return hashlib.sha256(evaluated).hexdigest()[:16]
