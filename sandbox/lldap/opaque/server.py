"""The interface that the servers for OPAQUE 0.7 and OPAQUE 4.0 both implement."""

from typing import Protocol

from sandbox.lldap.opaque.messages import LoginStart


class Server(Protocol):
    """The thread-safe server side of one version of the OPAQUE password protocol.

    `username` is the user ID in lower case, as lldap stores it. `record` is the stored result of
    `registration_finish`. A malformed message raises InvalidMessage, which lldap reports with
    status 400.
    """

    def registration_start(self, username: str, request: bytes) -> bytes:
        """Return the response to the client's first message when it sets a password."""

    def registration_finish(self, upload: bytes) -> bytes:
        """Validate the client's upload, and return it as the password record to store."""

    def login_start(self, username: str, request: bytes, record: bytes | None) -> LoginStart:
        """Return the response to the client's first login message.

        If `record` is None, the response is well-formed but matches no password.
        """

    def verify(self, username: str, password: bytes, record: bytes) -> bool:
        """Return whether `password` matches the stored `record`. This costs one Argon2 run."""

    def register(self, username: str, password: bytes) -> bytes:
        """Return the record to store for `password`, acting as both OPAQUE client and server."""
