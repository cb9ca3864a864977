"""Arithmetic in ristretto255, the elliptic-curve group that OPAQUE uses, through libsodium.

Elements and scalars are passed as their 32-byte encodings. The functions are thread-safe, because
libsodium keeps no state for them and its Python binding, rbcl, uses a new buffer for each call.
"""

import contextlib
import functools
import importlib
import sys
from collections.abc import Callable
from pathlib import Path
from types import ModuleType

ELEMENT_BYTES = 32
_IDENTITY = bytes(ELEMENT_BYTES)
_ZERO = bytes(32)
# Reducing this many random bytes modulo the group's order gives a uniformly distributed scalar.
_WIDE_BYTES = 64


@functools.cache
def load() -> ModuleType:
    """Import and return rbcl, the Python binding of libsodium.

    On import, rbcl unpacks libsodium into the temporary directory, and raises OSError if there is
    none. The import is delayed so that commands such as `--version` work without that directory.

    rbcl never removes the unpacked file of 3 MB, so it is deleted here. The loaded library keeps
    working without it.
    """
    rbcl: ModuleType = importlib.import_module("rbcl")

    copy = getattr(sys.modules.get("rbcl._sodium"), "lib_path", None)
    if copy is not None:
        # Leave the file in place on systems that cannot delete a loaded library.
        with contextlib.suppress(OSError):
            Path(copy).unlink(missing_ok=True)
    return rbcl


def is_element(encoded: bytes) -> bool:
    """Return whether `encoded` is the canonical encoding of an element other than the identity."""
    # libsodium omits two checks. It accepts the identity, with which a server could force a known
    # result. It also ignores the highest bit, which a canonical encoding never sets.
    if len(encoded) != ELEMENT_BYTES or encoded == _IDENTITY or encoded[-1] & 0x80:
        return False
    return bool(load().crypto_core_ristretto255_is_valid_point(encoded))


def element_from_uniform(wide: bytes) -> bytes:
    """Map 64 uniformly distributed bytes, such as a hash, to a group element."""
    return bytes(load().crypto_core_ristretto255_from_hash(wide))


def scalar_from_uniform(wide: bytes) -> bytes:
    """Reduce 64 bytes, read as a little-endian integer, modulo the order of the group."""
    return bytes(load().crypto_core_ristretto255_scalar_reduce(wide))


def random_scalar(random: Callable[[int], bytes]) -> bytes:
    """Return a uniformly random, non-zero scalar."""
    scalar = _ZERO
    while scalar == _ZERO:
        scalar = scalar_from_uniform(random(_WIDE_BYTES))
    return scalar


def invert(scalar: bytes) -> bytes:
    """Return the multiplicative inverse of a non-zero scalar."""
    return bytes(load().crypto_core_ristretto255_scalar_invert(scalar))


def multiply(scalar: bytes, element: bytes) -> bytes:
    """Multiply `element` by a non-zero `scalar`. The element must satisfy `is_element`."""
    return bytes(load().crypto_scalarmult_ristretto255(scalar, element))


def public_key(secret: bytes) -> bytes:
    """Return the public key for a non-zero `secret`, which is `secret` times the base point."""
    return bytes(load().crypto_scalarmult_ristretto255_base(secret))
