"""Finds a secret in a text, however it is encoded."""

import base64
from urllib.parse import quote

import orjson


def forms_of(secret):
    """The shapes in which a secret could turn up in a text."""
    raw = secret.encode()
    return {
        secret,
        repr(secret)[1:-1],
        repr(raw)[2:-1],
        base64.b64encode(raw).decode().rstrip("="),
        base64.b64encode(b"admin:" + raw).decode().rstrip("="),
        quote(secret),
        quote(secret, safe=""),
        orjson.dumps(secret).decode()[1:-1],
        secret.encode("unicode_escape").decode(),
        raw.hex(),
    }
