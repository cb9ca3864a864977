"""Signs and verifies values that the operator stores in an object's status.

Anyone with permission to update a status can forge it. So the operator signs values that could give
an object control or access, such as the uuid of the account that an LldapUser owns. The signatures
are stored in the status fields `seal`, `grantsSeal` and `disabledBySeal`.
"""

import hashlib
import hmac
from collections.abc import Iterable

# The maximum size of a signed value in bytes, because its length is encoded in two bytes.
LONGEST = 0xFFFF
# Every signed message begins with this prefix. Changing it would invalidate all stored signatures.
_CONTEXT = b"record"


def length_prefixed(value: bytes) -> bytes:
    """Prefix `value` with its length in two bytes.

    Without the lengths, ["ab", "c"] and ["a", "bc"] would be joined into the same signed message.
    """
    return len(value).to_bytes(2, "big") + value


class Signer:
    """Computes and verifies HMAC signatures. It is thread-safe.

    The key comes from LLDAP_PASSWORD_HASH_KEY_FILE, and is None if no key is configured.
    """

    def __init__(self, key: bytes | None) -> None:
        self._key = key

    def __repr__(self) -> str:
        return f"Signer(key={'set' if self._key else 'none'})"

    def sign(self, uid: str, instance: str, values: Iterable[object]) -> str | None:
        """Return the signature of `values` for the object `uid`, or None without a key."""
        if self._key is None:
            return None
        parts = [uid, instance, *(str(value) for value in values)]
        message = _CONTEXT + b"".join([length_prefixed(part.encode()) for part in parts])
        return hmac.digest(self._key, message, "sha256").hex()

    def verify(self, signature: object, uid: str, instance: str, values: Iterable[object]) -> bool:
        """Return whether `signature` is valid for these values. Without a key, no signature is.

        The signature and the values come from a status, so they may have any type or length.
        """
        texts = [str(value) for value in values]
        if not isinstance(signature, str) or any(len(text.encode()) > LONGEST for text in texts):
            return False
        expected = self.sign(uid, instance, texts)
        return expected is not None and hmac.compare_digest(expected.encode(), signature.encode())

    def password_hash(self, uid: str, value: bytes) -> str:
        """Return the value of status.passwordHash for the password `value`.

        With a key, the hash is an HMAC that is salted with the object's uid. Without a key it is a
        plain SHA-256, from which a reader of the status could guess a weak password.
        """
        if self._key is None:
            return hashlib.sha256(value).hexdigest()
        message = length_prefixed(uid.encode()) + value
        return hmac.new(self._key, message, hashlib.sha256).hexdigest()
