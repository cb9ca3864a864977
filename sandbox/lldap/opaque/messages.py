"""The server keys and message formats that OPAQUE 0.7 and 4.0 have in common."""

import hashlib
from typing import NamedTuple

from lldap.opaque import ristretto255
from lldap.opaque.messages import (
    ENVELOPE_BYTES,
    MASKING_KEY_BYTES,
    NONCE_BYTES,
    check_element,
    split,
)
from lldap.opaque.ristretto255 import ELEMENT_BYTES

_OPRF_SEED_BYTES = 64


class ServerSetup(NamedTuple):
    """The long-term secrets of an OPAQUE server: the OPRF seed and two private keys."""

    oprf_seed: bytes
    private_key: bytes
    # This key replaces the client's key in the fake login response for a user without a password.
    fake_private_key: bytes

    @classmethod
    def from_bytes(cls, setup: bytes) -> "ServerSetup":
        """Split a serialized setup into its parts. Raises InvalidMessage for a wrong length."""
        return cls(*split(setup, "the server setup", _OPRF_SEED_BYTES, 32, 32))


def setup_from_seed(seed: bytes) -> bytes:
    """Derive a serialized `ServerSetup` from `seed`. The same seed always gives the same keys."""
    wide = [hashlib.sha512(name + seed).digest() for name in (b"oprf", b"server", b"fake")]
    return wide[0] + b"".join(ristretto255.scalar_from_uniform(each) for each in wide[1:])


class LoginStart(NamedTuple):
    """The server's response to the first message of an OPAQUE login, and its login state.

    A server needs `state` to verify the client's final message. In OPAQUE 0.7, `state` is the
    expected final message itself.
    """

    response: bytes
    state: bytes


class CredentialRequest(NamedTuple):
    """The first message that a client sends in an OPAQUE login."""

    blinded: bytes
    client_nonce: bytes
    client_ephemeral: bytes


class Record(NamedTuple):
    """The data that a client uploads to set a password. The server stores it to verify logins."""

    client_public: bytes
    masking_key: bytes
    envelope: bytes


def check_registration_request(request: bytes) -> None:
    """Raise InvalidMessage unless `request` is a valid ristretto255 group element."""
    check_element(request, "the registration request")


def read_credential_request(request: bytes) -> CredentialRequest:
    """Parse the first message of a login. Raises InvalidMessage if it is malformed."""
    parts = CredentialRequest(
        *split(request, "the credential request", ELEMENT_BYTES, NONCE_BYTES, ELEMENT_BYTES)
    )
    check_element(parts.blinded, "the blinded element")
    check_element(parts.client_ephemeral, "the client's ephemeral key")
    return parts


def read_record(upload: bytes) -> Record:
    """Parse an uploaded OPAQUE password record. Raises InvalidMessage if it is malformed."""
    record = Record(
        *split(upload, "the registration upload", ELEMENT_BYTES, MASKING_KEY_BYTES, ENVELOPE_BYTES)
    )
    check_element(record.client_public, "the client's public key")
    return record


def dummy_record(client_public: bytes, masking_key: bytes) -> bytes:
    """Return a fake OPAQUE record that matches no password, for a user without a password."""
    return client_public + masking_key + bytes(ENVELOPE_BYTES)
