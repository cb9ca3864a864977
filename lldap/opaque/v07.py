"""The OPAQUE client for opaque-ke 0.7, which works with lldap 0.6.0 to 0.6.4.

The client sends a blinded password, and the server applies its secret key to it. The server does
not learn the password, and the client does not learn the key. The client unblinds the result and
stretches it with Argon2, which gives the *randomized password*. From that it derives its key pair
and the *envelope*, which the server stores and returns at each login.
"""

import hashlib
import hmac
import threading
from collections.abc import Callable

from lldap.opaque import messages, ristretto255
from lldap.opaque.messages import Version

Random = Callable[[int], bytes]
KeyStretching = Callable[[bytes], bytes]


class Argon2:
    """The Argon2id hash with lldap's parameters. Each call takes 50 MiB and about 50 ms of CPU.

    At most `permits` calls run at once, to limit memory, and further calls wait. The hash releases
    the GIL, so calls from several threads run in parallel.
    """

    def __init__(self, permits: int) -> None:
        self._permits = threading.BoundedSemaphore(permits)

    def __call__(self, message: bytes) -> bytes:
        """Return the 128-byte Argon2id hash of `message`."""
        # Import on first use, because the library takes 6 MiB and many installations manage no
        # passwords.
        from cryptography.hazmat.primitives.kdf.argon2 import Argon2id  # noqa: PLC0415

        with self._permits:
            return Argon2id(
                salt=b"lldap_opaque_salt", length=128, iterations=1, lanes=1, memory_cost=51200
            ).derive(message)


class KeptKey:
    """A cache of one derived key, so that verifying the same password again skips Argon2.

    The cache is keyed by the input to Argon2, which depends on the password, the user and the
    server's key. So it never returns the key of another password, user or server. It is
    thread-safe.
    """

    __slots__ = ("_entry",)

    def __init__(self) -> None:
        self._entry = (b"", b"")

    def get(self, stretched: bytes) -> bytes | None:
        """Return the cached key if it was derived from the Argon2 input `stretched`, or None."""
        last, key = self._entry
        return key if hmac.compare_digest(last, stretched) else None

    def put(self, stretched: bytes, key: bytes) -> None:
        """Cache `key` for the Argon2 input `stretched`, replacing the previous key."""
        self._entry = (stretched, key)


class ClientV07:
    """The client side of OPAQUE 0.7. It is thread-safe.

    `random(n)` must return n cryptographically secure random bytes. `stretch` is the slow password
    hash, normally `Argon2`. A password has at most 65,535 bytes. `kept` caches the key that is
    derived with `stretch`, so that later verifications of the same password are cheap.
    """

    version = Version.V0_7

    def __init__(self, *, random: Random, stretch: KeyStretching) -> None:
        self._random = random
        self._stretch = stretch

    def begin_registration(self, password: bytes, kept: KeptKey, /) -> "RegistrationV07":
        """Start setting `password`. Send the result's `request` to the server."""
        return RegistrationV07(password, kept, self._random, self._stretch)

    def begin_proof(self, password: bytes, kept: KeptKey, /) -> "ProofV07":
        """Start verifying `password`. Send the result's `request` to the server."""
        return ProofV07(password, kept, self._random, self._stretch)


class _Exchange:
    """The client's state for one OPAQUE exchange. It is not thread-safe.

    `request` is the first message to send to the server.
    """

    def __init__(
        self, password: bytes, kept: KeptKey, random: Random, stretch: KeyStretching
    ) -> None:
        self._password = password
        self._kept = kept
        self._random = random
        self._stretch = stretch
        self._blind = ristretto255.random_scalar(random)
        self.request = ristretto255.multiply(self._blind, hash_to_group(password))

    def _randomized_password(self, evaluated: bytes) -> bytes:
        """Derive the key for the envelope from the password and the server's `evaluated` element.

        This runs the slow password hash, unless the key is already cached in `_kept`.
        """
        unblinded = ristretto255.multiply(ristretto255.invert(self._blind), evaluated)
        output = oprf_output(self._password, unblinded)
        key = self._kept.get(output)
        if key is None:
            key = hkdf_extract(self._stretch(output))
            self._kept.put(output, key)
        return key


class RegistrationV07(_Exchange):
    """The client's state while it sets one password with OPAQUE 0.7."""

    def finish(self, response: bytes) -> bytes:
        """Return the final message for the server, given the server's `response` to `request`.

        Raises InvalidMessage if `response` is malformed.
        """
        evaluated, server_public = messages.read_registration_response(response, self.request)
        randomized_password = self._randomized_password(evaluated)
        return seal(randomized_password, self._random(messages.NONCE_BYTES), server_public)


class ProofV07(_Exchange):
    """The client's state while it verifies one password with OPAQUE 0.7.

    The verification stops after checking the envelope in the server's response. The key exchange
    that would complete the login is skipped, so the ephemeral private key is not kept.
    """

    def __init__(
        self, password: bytes, kept: KeptKey, random: Random, stretch: KeyStretching
    ) -> None:
        super().__init__(password, kept, random, stretch)
        ephemeral = ristretto255.public_key(ristretto255.random_scalar(random))
        self.request += random(messages.NONCE_BYTES) + ephemeral

    def check(self, response: bytes) -> bool:
        """Return whether the server's `response` shows that the password is correct.

        The result is False for a wrong password, a user without a password and an unknown user,
        because the response does not distinguish them. Raises InvalidMessage if `response` is
        malformed.
        """
        parts = messages.read_credential_response(response, self.request)
        randomized_password = self._randomized_password(parts.evaluated)
        plain = mask(masking_key(randomized_password), parts.masking_nonce, parts.masked)
        server_public, nonce, tag = messages.split(
            plain,
            "the masked envelope",
            ristretto255.ELEMENT_BYTES,
            messages.NONCE_BYTES,
            messages.MAC_BYTES,
        )
        return hmac.compare_digest(auth_tag(randomized_password, nonce, server_public), tag)


# The following functions implement OPAQUE's oblivious pseudorandom function (OPRF).

# These bytes select the OPRF's base mode (0x00) and its cipher suite 0x0001.
_SUITE = b"\x00\x00\x01"


def hash_to_group(password: bytes) -> bytes:
    """Hash `password` to an element of the ristretto255 group."""
    wide = _expand_message(password, b"VOPRF06-HashToGroup-" + _SUITE)
    return ristretto255.element_from_uniform(wide)


def oprf_output(password: bytes, evaluated: bytes) -> bytes:
    """Return the output of the oblivious pseudorandom function (OPRF) for `password`.

    `evaluated` is the unblinded element, which is the server's key times `hash_to_group(password)`.
    """
    parts = (password, evaluated, b"VOPRF06-Finalize-" + _SUITE)
    return sha512(b"".join(map(with_length, parts)))


# The following functions build the envelope, which the server stores for each password. It holds a
# nonce and an authentication tag, but no ciphertext. The client derives its key pair from the
# randomized password and the nonce. With the right password, the client can recompute the tag,
# which verifies the nonce and the server's public key.


def seal(randomized_password: bytes, nonce: bytes, server_public: bytes) -> bytes:
    """Build the final registration message: the client's public key, masking key and envelope."""
    return (
        _client_public(randomized_password, nonce)
        + masking_key(randomized_password)
        + nonce
        + auth_tag(randomized_password, nonce, server_public)
    )


def auth_tag(randomized_password: bytes, nonce: bytes, server_public: bytes) -> bytes:
    """Return the envelope's HMAC over the nonce, the server's public key and both identities.

    The identities of the server and the client are their public keys.
    """
    key = hkdf_expand(randomized_password, nonce + b"AuthKey", messages.MAC_BYTES)
    client = _client_public(randomized_password, nonce)
    identities = with_length(server_public) + with_length(client)
    return hmac_sha512(key, nonce + server_public + identities)


def masking_key(randomized_password: bytes) -> bytes:
    """Derive the key with which the server masks the envelope in its login response."""
    return hkdf_expand(randomized_password, b"MaskingKey", messages.MASKING_KEY_BYTES)


def mask(key: bytes, nonce: bytes, plain: bytes) -> bytes:
    """XOR `plain` with a pad that is derived from the masking key and the nonce.

    This masks the server's public key and the envelope. Applying it again unmasks them.
    """
    pad = hkdf_expand(key, nonce + b"CredentialResponsePad", messages.MASKED_BYTES)
    return bytes(left ^ right for left, right in zip(pad, plain, strict=True))


def _client_public(randomized_password: bytes, nonce: bytes) -> bytes:
    seed = hkdf_expand(randomized_password, nonce + b"PrivateKey", 32)
    return ristretto255.public_key(hash_to_scalar(seed, b"OPAQUE-HashToScalar"))


# The following functions are the cryptographic primitives: length prefixes, SHA-512, HMAC, HKDF and
# expand_message_xmd (RFC 9380).

DIGEST_BYTES = 64


def with_length(value: bytes) -> bytes:
    """Prefix `value` with its length as two big-endian bytes. The limit is 65,535 bytes."""
    return len(value).to_bytes(2, "big") + value


def sha512(message: bytes) -> bytes:
    """Return the SHA-512 hash of `message`."""
    return hashlib.sha512(message).digest()


def hmac_sha512(key: bytes, message: bytes) -> bytes:
    """Return the HMAC-SHA-512 of `message` under `key`."""
    return hmac.digest(key, message, "sha512")


def hkdf_extract(material: bytes) -> bytes:
    """Run HKDF-Extract with SHA-512 and no salt."""
    return hmac_sha512(bytes(DIGEST_BYTES), material)


def hkdf_expand(key: bytes, info: bytes, length: int) -> bytes:
    """Run HKDF-Expand with SHA-512. `key` is a pseudorandom key of 64 bytes."""
    from cryptography.hazmat.primitives import hashes  # noqa: PLC0415 - saves memory until used
    from cryptography.hazmat.primitives.kdf.hkdf import HKDFExpand  # noqa: PLC0415

    return HKDFExpand(hashes.SHA512(), length, info).derive(key)


def hash_to_scalar(message: bytes, tag: bytes) -> bytes:
    """Hash `message` to a ristretto255 scalar, with `tag` as the domain separation tag."""
    return ristretto255.scalar_from_uniform(_expand_message(message, tag))


def _expand_message(message: bytes, tag: bytes) -> bytes:
    """Return 64 bytes from expand_message_xmd (RFC 9380), which is one SHA-512 output block."""
    suffix = tag + bytes([len(tag)])
    length = DIGEST_BYTES.to_bytes(2, "big")
    first = sha512(bytes(128) + message + length + b"\x00" + suffix)
    return sha512(first + b"\x01" + suffix)
