"""The client side of OPAQUE, the protocol with which lldap sets and verifies passwords.

With OPAQUE, the password itself is never sent to the server. A *registration* sets a password. A
*proof* is the first step of a login. It shows whether a password is correct, but creates no session
and no token. For example, `Client.begin_proof(password, kept)` returns a `Proof`. The caller sends
its `request` to lldap, and passes the response to `Proof.check`. Start with `client.py`.

There are clients for versions 0.7 and 4.0 of opaque-ke, the Rust library that lldap uses. Their
messages have the same lengths, and lldap accepts a registration in the wrong version without an
error. `lldap.passwords` therefore detects the server's version first.

A malformed message from the server raises `InvalidMessage`. Secrets are compared in constant time,
and never appear in a repr or an exception. The package sends no requests and starts no threads.
"""

from lldap.opaque.client import Client, Proof, Registration
from lldap.opaque.messages import InvalidMessage, Version
from lldap.opaque.v07 import Argon2, ClientV07, KeptKey, KeyStretching
from lldap.opaque.v40 import ClientV40

__all__ = [
    "Argon2",
    "Client",
    "ClientV07",
    "ClientV40",
    "InvalidMessage",
    "KeptKey",
    "KeyStretching",
    "Proof",
    "Registration",
    "Version",
]
