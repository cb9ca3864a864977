"""OPAQUE test vectors recorded from the Rust crate opaque-ke 0.7.0, with their random bytes."""

import json
from pathlib import Path
from typing import NamedTuple

PATH = Path(__file__).parent.parent / "data" / "opaque-0.7.json"


class Vector(NamedTuple):
    """The recorded registration of one password, and one login with that password."""

    username: str
    password: bytes
    server_setup: bytes
    registration: dict[str, bytes]
    login: dict[str, bytes]


def load_vectors():
    """Return all test vectors. Their keys are the JSON file's keys without the `_hex` suffix."""
    return [
        Vector(
            case["username"],
            bytes.fromhex(case["password_hex"]),
            bytes.fromhex(case["server_setup_hex"]),
            _parts(case["registration"]),
            _parts(case["login"]),
        )
        for case in json.loads(PATH.read_text())["cases"]
    ]


def _parts(recorded):
    return {name.removesuffix("_hex"): bytes.fromhex(value) for name, value in recorded.items()}


class RecordedRandomness:
    """A random source that replays recorded bytes. `left` holds the bytes not yet consumed."""

    def __init__(self, *parts):
        self.left = b"".join(parts)

    def __call__(self, count):
        assert len(self.left) >= count, "more randomness was drawn than the real crate draws"
        drawn, self.left = self.left[:count], self.left[count:]
        return drawn
