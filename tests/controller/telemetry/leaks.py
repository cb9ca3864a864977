"""Provides the encoded forms of a secret, so that tests can search output for leaks."""

import base64
from urllib.parse import quote

import orjson


def forms_of(secret):
    """Return the secret in plain, escaped, base64, URL-encoded and hexadecimal form."""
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
