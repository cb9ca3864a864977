"""The interface for setting and verifying passwords that both OPAQUE versions implement."""

from typing import Protocol

from lldap.opaque.messages import Version
from lldap.opaque.v07 import KeptKey


class Registration(Protocol):
    """The client's state while it sets one password. Use it once, and from one thread."""

    @property
    def request(self) -> bytes:
        """The first message to the server."""

    def finish(self, response: bytes) -> bytes:
        """Return the final message for the server, given the server's `response` to `request`.

        Raises InvalidMessage if `response` is malformed.
        """


class Proof(Protocol):
    """The client's state while it verifies one password. Use it once, and from one thread."""

    @property
    def request(self) -> bytes:
        """The message to the server."""

    def check(self, response: bytes) -> bool:
        """Return whether the server's `response` shows that the password is correct.

        The result is False for a wrong password, a user without a password and an unknown user,
        because the response does not distinguish them. Raises InvalidMessage if `response` is
        malformed.
        """


class Client(Protocol):
    """The client side of one OPAQUE version. It is thread-safe.

    A password has at most 65,535 bytes. `kept` caches the key that is derived from the password
    with Argon2, so that later verifications of the same password are cheap. The client for version
    4.0 ignores `kept`.
    """

    @property
    def version(self) -> Version:
        """The version that this client speaks."""

    def begin_registration(self, password: bytes, kept: KeptKey, /) -> Registration:
        """Start setting `password`. Send the result's `request` to the server."""

    def begin_proof(self, password: bytes, kept: KeptKey, /) -> Proof:
        """Start verifying `password`. Send the result's `request` to the server."""
