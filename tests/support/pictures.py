"""Builds JPEG images of a chosen size, for tests of avatars and photo attributes."""

import base64

# A JPEG of a grey square, split after its start marker. Every lldap release accepts this image.
_SOI = "ffd8"
_REST = (
    "ffe000104a46494600010100000100010000ffdb004300080606070605080707070909080a0c140d0c0b0b0c1912"
    "130f141d1a1f1e1d1a1c1c20242e2720222c231c1c2837292c30313434341f27393d38323c2e333432ffc0000b08"
    "0008000801011100ffc40014000100000000000000000000000000000000ffc40014100100000000000000000000"
    "000000000000ffda0008010100003f003fffd9"
)


def jpeg(size=2000):
    """Return a grey square as a JPEG, padded with comment segments to about `size` bytes."""
    comments = b""
    while size - len(comments) > 400:
        length = min(size - len(comments), 60_000)
        comments += b"\xff\xfe" + length.to_bytes(2) + b"-" * (length - 2)
    return bytes.fromhex(_SOI) + comments + bytes.fromhex(_REST)


def picture(size=2000):
    """Return a JPEG of about `size` bytes in base64, the encoding that lldap's API uses."""
    return base64.b64encode(jpeg(size)).decode()
