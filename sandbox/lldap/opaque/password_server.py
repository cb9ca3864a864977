"""Password handling of the simulated lldap, including the upgrade from OPAQUE 0.7 to 4.0."""

import hashlib
import threading
from collections.abc import Callable
from dataclasses import dataclass, field

from lldap.opaque import KeyStretching, Version
from sandbox.lldap.opaque.messages import LoginStart, setup_from_seed
from sandbox.lldap.opaque.server import Server
from sandbox.lldap.opaque.v07 import ServerV07
from sandbox.lldap.opaque.v40 import ServerV40


class OldRecordError(Exception):
    """The server uses OPAQUE 4.0, but the user's password is still stored with OPAQUE 0.7.

    lldap reports this with status 409 and the body `{"error_code": "opaque_v07_version"}`.
    """


@dataclass(frozen=True, slots=True)
class PasswordRecord:
    """A user's stored OPAQUE password data, and the OPAQUE version of the server that stored it."""

    version: Version
    upload: bytes = field(repr=False)


class PasswordServer:
    """The thread-safe password logic behind /auth/opaque/* and /auth/simple/login.

    This class stores no password records. The caller passes in the user's record, or None if the
    user has no password. User IDs must be in lower case, as lldap stores them.

    While `speaks` is OPAQUE 0.7, the server treats every record as a 0.7 record, like an lldap
    release that predates 4.0.
    """

    def __init__(
        self,
        speaks: Version,
        *,
        seed: bytes,
        random: Callable[[int], bytes],
        stretch: KeyStretching,
    ) -> None:
        self._random = random
        self._stretch = stretch
        self.speaks = speaks
        self.use_seed(seed)

    def use_seed(self, seed: bytes) -> None:
        """Derive the server's keys from `seed`. Passwords set under another seed stop working."""
        setup = setup_from_seed(seed)
        self.seed = seed
        self._v07 = ServerV07(setup, random=self._random, stretch=self._stretch)
        self._v40 = ServerV40(setup, random=self._random)

    def upgrade(self) -> None:
        """Switch to OPAQUE 4.0. A stored password keeps the 0.7 format until its user logs in."""
        self.speaks = Version.V4_0

    @property
    def _server(self) -> Server:
        return self._v07 if self.speaks is Version.V0_7 else self._v40

    def registration_start(self, user_id: str, request: bytes) -> bytes:
        """Return the OPAQUE response for POST /auth/opaque/register/start."""
        return self._server.registration_start(user_id, request)

    def registration_finish(self, upload: bytes) -> PasswordRecord:
        """Return the password record to store for POST /auth/opaque/register/finish.

        An upload from a client that uses the other OPAQUE version is accepted without an error.
        """
        return PasswordRecord(self.speaks, self._server.registration_finish(upload))

    def login_start(
        self, user_id: str, request: bytes, record: PasswordRecord | None
    ) -> LoginStart:
        """Return the OPAQUE response for POST /auth/opaque/login/start.

        Raises OldRecordError if the server uses OPAQUE 4.0 and `record` was stored with 0.7.
        """
        if record is not None and self._is_old(record):
            raise OldRecordError
        upload = None if record is None else record.upload
        return self._server.login_start(user_id, request, upload)

    def v07_login_start(
        self, user_id: str, request: bytes, record: PasswordRecord | None
    ) -> LoginStart:
        """Return the OPAQUE 0.7 response for POST /auth/opaque/v07/login/start.

        Only a server that was upgraded to 4.0 has this endpoint. A record that was not stored with
        0.7 is treated as if the user had no password.
        """
        if record is not None and record.version is Version.V0_7:
            return self._v07.login_start(user_id, request, record.upload)
        return self._v07.login_start(user_id, request, None)

    def simple_login(
        self, user_id: str, password: bytes, record: PasswordRecord | None
    ) -> PasswordRecord | None:
        """Verify a password for POST /auth/simple/login, and return the record to keep.

        Returns None if the password is wrong or the user has none. If the server uses OPAQUE 4.0
        and `record` was stored with 0.7, the result is a new 4.0 record. Otherwise the result is
        `record` itself.
        """
        if record is None:
            return None
        old = self._is_old(record)
        server = self._v07 if old else self._server
        if not server.verify(user_id, password, record.upload):
            return None
        if not old:
            return record
        return self.register(user_id, password)

    def register(self, user_id: str, password: bytes) -> PasswordRecord:
        """Return the record to store for `password`, acting as both OPAQUE client and server.

        This costs one Argon2 run. lldap does the same to set the initial admin password, and to
        convert a 0.7 record to 4.0.
        """
        return PasswordRecord(self.speaks, self._server.register(user_id, password))

    def _is_old(self, record: PasswordRecord) -> bool:
        return self.speaks is Version.V4_0 and record.version is Version.V0_7


class CountedStretching:
    """A thread-safe wrapper that counts the calls to a key stretching function, such as Argon2."""

    def __init__(self, stretch: KeyStretching) -> None:
        self._stretch = stretch
        # This lock guards the `runs` counter.
        self._lock = threading.Lock()
        self.runs = 0

    def __call__(self, message: bytes) -> bytes:
        """Count the call, and return the result of the wrapped key stretching function."""
        with self._lock:
            self.runs += 1
        return self._stretch(message)


def cheap_stretching(message: bytes) -> bytes:
    """Hash `message` once with SHA-512, as a fast and insecure replacement for Argon2 in tests.

    The client and the server must both use this function.
    """
    return hashlib.sha512(message).digest() * 2
