"""OPAQUE as opaque-ke 0.7 speaks it, the version of lldap up to 0.6.

The server applies its key to a blinded password: it does not learn the password, and the client
does not learn the key. Stretched, the result is the *randomized password*, from which the client
derives its key pair and the envelope that the server stores.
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
    """Argon2id with lldap's parameters: 50 MiB and about 50 ms of a core each time.

    Any thread. At most `permits` run at a time, which bounds the memory; the others wait. It
    releases the interpreter's lock, so that as many run side by side as there are cores.
    """

    def __init__(self, permits: int) -> None:
        self._permits = threading.BoundedSemaphore(permits)

    def __call__(self, message: bytes) -> bytes:
        """The 128 bytes that `message` is stretched to."""
        # cryptography takes 6 MiB, and many directories have no managed password.
        from cryptography.hazmat.primitives.kdf.argon2 import Argon2id  # noqa: PLC0415

        with self._permits:
            return Argon2id(
                salt=b"lldap_opaque_salt", length=128, iterations=1, lanes=1, memory_cost=51200
            ).derive(message)


class KeptKey:
    """The key that the last stretching gave, for whoever proves the same password again.

    It is found by what was stretched, so a key of another user, password or server is never
    taken. It is thread-safe.
    """

    __slots__ = ("_entry",)

    def __init__(self) -> None:
        self._entry = (b"", b"")

    def get(self, stretched: bytes) -> bytes | None:
        """The key that came of `stretched`, if that was the last."""
        last, key = self._entry
        return key if hmac.compare_digest(last, stretched) else None

    def put(self, stretched: bytes, key: bytes) -> None:
        """Keep `key`, in place of the one before."""
        self._entry = (stretched, key)


class ClientV07:
    """The client's side of version 0.7. It is thread-safe.

    `random` gives that many unpredictable bytes; `stretch` is the key stretching function. A
    password has at most 65,535 bytes. `kept` carries the expensive key from a registration to the
    proof that follows and from one proof to the next.
    """

    version = Version.V0_7

    def __init__(self, *, random: Random, stretch: KeyStretching) -> None:
        self._random = random
        self._stretch = stretch

    def begin_registration(self, password: bytes, kept: KeptKey, /) -> "RegistrationV07":
        """Begin to register `password`."""
        return RegistrationV07(password, kept, self._random, self._stretch)

    def begin_proof(self, password: bytes, kept: KeptKey, /) -> "ProofV07":
        """Begin to prove `password`."""
        return ProofV07(password, kept, self._random, self._stretch)


class _Exchange:
    """One exchange with the server; `request` is the message to it. One thread."""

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
        """From the server's element: one stretching, unless the key is the kept one."""
        unblinded = ristretto255.multiply(ristretto255.invert(self._blind), evaluated)
        output = oprf_output(self._password, unblinded)
        key = self._kept.get(output)
        if key is None:
            key = hkdf_extract(self._stretch(output))
            self._kept.put(output, key)
        return key


class RegistrationV07(_Exchange):
    """One registration of one password."""

    def finish(self, response: bytes) -> bytes:
        """The upload that answers `response`; InvalidMessage if that is none."""
        evaluated, server_public = messages.read_registration_response(response, self.request)
        randomized_password = self._randomized_password(evaluated)
        return seal(randomized_password, self._random(messages.NONCE_BYTES), server_public)


class ProofV07(_Exchange):
    """One proof that a password is the stored one.

    It ends where the envelope opens: the key exchange behind that would log in, so the
    ephemeral secret is not kept.
    """

    def __init__(
        self, password: bytes, kept: KeptKey, random: Random, stretch: KeyStretching
    ) -> None:
        super().__init__(password, kept, random, stretch)
        ephemeral = ristretto255.public_key(ristretto255.random_scalar(random))
        self.request += random(messages.NONCE_BYTES) + ephemeral

    def check(self, response: bytes) -> bool:
        """Whether the password is the stored one; InvalidMessage if `response` is none.

        False for another password, a user without one and no user at all: the server's answers
        do not tell those apart.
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


# The oblivious pseudorandom function

_SUITE = b"\x00\x00\x01"  # base mode, suite 0x0001


def hash_to_group(password: bytes) -> bytes:
    """The element that stands for `password`."""
    wide = _expand_message(password, b"VOPRF06-HashToGroup-" + _SUITE)
    return ristretto255.element_from_uniform(wide)


def oprf_output(password: bytes, evaluated: bytes) -> bytes:
    """The function's output, from key·hash_to_group(password)."""
    parts = (password, evaluated, b"VOPRF06-Finalize-" + _SUITE)
    return sha512(b"".join(map(with_length, parts)))


# The envelope. It holds no ciphertext: the client's key pair follows from randomized password and
# nonce, and the tag shows whoever has the same password that nonce and server key are genuine.


def seal(randomized_password: bytes, nonce: bytes, server_public: bytes) -> bytes:
    """The registration upload."""
    return (
        _client_public(randomized_password, nonce)
        + masking_key(randomized_password)
        + nonce
        + auth_tag(randomized_password, nonce, server_public)
    )


def auth_tag(randomized_password: bytes, nonce: bytes, server_public: bytes) -> bytes:
    """The tag over nonce, server key and both identities, which are the public keys."""
    key = hkdf_expand(randomized_password, nonce + b"AuthKey", messages.MAC_BYTES)
    client = _client_public(randomized_password, nonce)
    identities = with_length(server_public) + with_length(client)
    return hmac_sha512(key, nonce + server_public + identities)


def masking_key(randomized_password: bytes) -> bytes:
    """The key that hides the envelope on its way back."""
    return hkdf_expand(randomized_password, b"MaskingKey", messages.MASKING_KEY_BYTES)


def mask(key: bytes, nonce: bytes, plain: bytes) -> bytes:
    """`plain` (server key and envelope) under the one-time pad of masking key and nonce.

    Masking again gives back what was masked.
    """
    pad = hkdf_expand(key, nonce + b"CredentialResponsePad", messages.MASKED_BYTES)
    return bytes(left ^ right for left, right in zip(pad, plain, strict=True))


def _client_public(randomized_password: bytes, nonce: bytes) -> bytes:
    seed = hkdf_expand(randomized_password, nonce + b"PrivateKey", 32)
    return ristretto255.public_key(hash_to_scalar(seed, b"OPAQUE-HashToScalar"))


# What all of it is built from: SHA-512, HMAC, HKDF, expand_message_xmd (RFC 9380) and I2

DIGEST_BYTES = 64


def with_length(value: bytes) -> bytes:
    """I2: the length as two bytes, then the value (at most 65,535 bytes)."""
    return len(value).to_bytes(2, "big") + value


def sha512(message: bytes) -> bytes:
    """SHA-512."""
    return hashlib.sha512(message).digest()


def hmac_sha512(key: bytes, message: bytes) -> bytes:
    """HMAC over SHA-512."""
    return hmac.digest(key, message, "sha512")


def hkdf_extract(material: bytes) -> bytes:
    """HKDF-Extract without a salt."""
    return hmac_sha512(bytes(DIGEST_BYTES), material)


def hkdf_expand(key: bytes, info: bytes, length: int) -> bytes:
    """HKDF-Expand; `key` is a pseudorandom key of 64 bytes."""
    from cryptography.hazmat.primitives import hashes  # noqa: PLC0415 - see Argon2
    from cryptography.hazmat.primitives.kdf.hkdf import HKDFExpand  # noqa: PLC0415

    return HKDFExpand(hashes.SHA512(), length, info).derive(key)


def hash_to_scalar(message: bytes, tag: bytes) -> bytes:
    """The scalar that `message` hashes to under the domain separation tag."""
    return ristretto255.scalar_from_uniform(_expand_message(message, tag))


def _expand_message(message: bytes, tag: bytes) -> bytes:
    """64 bytes of expand_message_xmd: with SHA-512 that is exactly one block."""
    suffix = tag + bytes([len(tag)])
    length = DIGEST_BYTES.to_bytes(2, "big")
    first = sha512(bytes(128) + message + length + b"\x00" + suffix)
    return sha512(first + b"\x01" + suffix)
