"""The server side of OPAQUE, the password protocol that lldap uses, for the simulated lldap.

With OPAQUE, a client sets or verifies a password without sending it. The server stores only a
"record" that the client derives from the password. The versions 0.7 and 4.0 are incompatible
releases of opaque-ke, the Rust crate that lldap uses.

For example, to set a password, the client sends a blinded password to `registration_start`. It
computes the record from the response, and uploads the record to `registration_finish`.

Read `password_server.py` first. The /auth endpoints call its `PasswordServer`, which delegates to
`ServerV07` or `ServerV40`. Given the same keys and random bytes, `ServerV07` returns exactly the
same bytes as the real crate.
"""

from sandbox.lldap.opaque.messages import LoginStart, setup_from_seed
from sandbox.lldap.opaque.password_server import (
    CountedStretching,
    OldRecordError,
    PasswordRecord,
    PasswordServer,
    cheap_stretching,
)
from sandbox.lldap.opaque.server import Server
from sandbox.lldap.opaque.v07 import ServerV07
from sandbox.lldap.opaque.v40 import ServerV40

__all__ = [
    "CountedStretching",
    "LoginStart",
    "OldRecordError",
    "PasswordRecord",
    "PasswordServer",
    "Server",
    "ServerV07",
    "ServerV40",
    "cheap_stretching",
    "setup_from_seed",
]
