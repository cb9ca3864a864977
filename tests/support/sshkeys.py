"""Made-up SSH keys, and a reader that finds the working keys in an attribute's values."""

import base64
import hashlib

KEYS = "sshpublickey"


def key_data(seed, kind="ssh-ed25519", size=32):
    """Return the base64 data of a public key that belongs to nobody."""
    parts = (kind.encode(), hashlib.shake_256(seed.encode()).digest(size))
    return base64.b64encode(b"".join(len(each).to_bytes(4) + each for each in parts)).decode()


def key(seed, kind="ssh-ed25519", size=32):
    return f"{kind} {key_data(seed, kind, size)} {seed}@laptop"


def working(values):
    """Return the words that a program could read as a key's data, wherever they stand."""
    return [word for value in values for word in value.split() if word.startswith("AAAA")]
