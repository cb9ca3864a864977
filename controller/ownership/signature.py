"""Signs what the operator writes into a status.

Whoever may write a status can forge it. So a value that could make the operator do more than the
spec and lldap allow counts only with a valid signature. The status calls a signature `seal`.
"""

import hashlib
import hmac
from collections.abc import Iterable

LONGEST = 0xFFFF  # The most bytes of one value, because its length has two bytes.
_CONTEXT = b"record"  # Stored signatures begin with this, so it must never change.


def length_prefixed(value: bytes) -> bytes:
    """Put the two-byte length before `value`, so that no two lists of values look the same."""
    return len(value).to_bytes(2, "big") + value


class Signer:
    """Makes and verifies signatures with the hash key. It is thread-safe."""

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
        """Tell whether this operator would write that signature now. Any input is allowed."""
        texts = [str(value) for value in values]
        if not isinstance(signature, str) or any(len(text.encode()) > LONGEST for text in texts):
            return False
        expected = self.sign(uid, instance, texts)
        return expected is not None and hmac.compare_digest(expected.encode(), signature.encode())

    def password_hash(self, uid: str, value: bytes) -> str:
        """Return what status.passwordHash holds for a password.

        With a key, the hash is keyed and salted with the uid. Otherwise anybody who can read the
        status could guess a weak password from it.
        """
        if self._key is None:
            return hashlib.sha256(value).hexdigest()
        message = length_prefixed(uid.encode()) + value
        return hmac.new(self._key, message, hashlib.sha256).hexdigest()
