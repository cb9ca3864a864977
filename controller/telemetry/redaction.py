"""Keeps passwords out of the log, in case a message or a traceback quotes a password."""

import base64
import json
import re
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final
from urllib.parse import quote, quote_plus

from lldap.opaque import KeptKey, Version
from lldap.passwords import Passwords

REDACTED: Final = "[redacted]"
SHORTEST: Final = 4
"""The minimum length, in characters, of a secret that is redacted.

A shorter secret would also match inside ordinary words, and the gaps would reveal it.
"""

KEPT: Final = 3
"""How many successive values of one secret are redacted.

After a secret is rotated, a response that is still in flight may contain the previous value.
"""


class Redactor:
    """Replaces registered secrets in a text with "[redacted]". It is thread-safe.

    It finds a secret as plain text, quoted by Python or JSON, URL-encoded, and in base64, even
    inside a longer base64 string such as a Basic authentication header.

    It cannot find an unregistered secret or a part of a secret. It is therefore only a safety net,
    and code must still keep secrets out of its messages.
    """

    def __init__(self) -> None:
        # The lock guards `_values` and writes to `_pattern`. Reading `_pattern` needs no lock,
        # because it is replaced in a single assignment.
        self._lock = threading.Lock()
        self._values: dict[str, list[str]] = {}
        self._pattern: re.Pattern[str] | None = None

    def __repr__(self) -> str:
        return f"<Redactor of {len(self._values)} secrets>"

    def register(self, name: str, value: str) -> None:
        """Redact `value` from now on, unless it is shorter than `SHORTEST`.

        The two previous values that were registered under `name` stay redacted too.
        """
        with self._lock:
            values = self._values.setdefault(name, [])
            if len(value) < SHORTEST:
                return
            if value in values:
                # A secret that was rolled back is the newest one again.
                values.append(values.pop(values.index(value)))
                return
            values.append(value)
            del values[:-KEPT]
            known = [value for values in self._values.values() for value in values]
            self._pattern = _pattern_of(known)

    def redact(self, text: str) -> str:
        """Return `text` with each registered secret replaced by "[redacted]"."""
        pattern = self._pattern
        return text if pattern is None else pattern.sub(REDACTED, text)


REDACTOR: Final = Redactor()
"""The process-wide redactor for the operator's own secrets, such as its lldap password."""

_PASSWORDS: ContextVar[list[bytes]] = ContextVar("passwords")


@contextmanager
def password_scope() -> Iterator[None]:
    """Remember the passwords that this thread passes to `register_password` until the block ends.

    Each reconcile runs in such a block, so this module forgets users' passwords after the
    reconcile.
    """
    token = _PASSWORDS.set([])
    try:
        yield
    finally:
        _PASSWORDS.reset(token)


def register_password(password: bytes) -> None:
    """Register a user's password for redaction until the current `password_scope` block ends.

    Outside such a block, the call has no effect.
    """
    _PASSWORDS.get([]).append(password)


def redact_with_passwords(text: str) -> str:
    """Redact the operator's secrets, and the users' passwords of the current reconcile, in `text`.

    Use this for tracebacks and for the log messages of third-party libraries. Do not use it for the
    operator's own messages. A user could otherwise hide the name of an account or group from the
    log by choosing that name as a password.
    """
    text = REDACTOR.redact(text)
    values = [each.decode(errors="surrogateescape") for each in _PASSWORDS.get([])]
    forms = {form for value in values if len(value) >= SHORTEST for form in _forms(value)}
    # Do not use a regular expression, because the cache of `re` would keep the passwords in memory.
    for form in sorted(forms, key=len, reverse=True):
        text = text.replace(form, REDACTED)
    return text


class RedactedPasswords(Passwords):
    """A client for lldap's password operations that registers each password for log redaction."""

    def set_password(
        self,
        username: str,
        password: bytes,
        *,
        registered: Callable[[], None] = lambda: None,
        kept: KeptKey | None = None,
    ) -> Version:
        """Set the password in lldap, and keep it out of the logs."""
        register_password(password)
        return super().set_password(username, password, registered=registered, kept=kept)

    def has_password(self, username: str, password: bytes) -> bool:
        """Return whether the user can log in with the password, and keep it out of the logs."""
        register_password(password)
        return super().has_password(username, password)

    def end_sessions(self, user_id: str, password: bytes) -> bool:
        """End the account's sessions, and keep the password out of the logs."""
        register_password(password)
        return super().end_sessions(user_id, password)

    def is_misregistered(self, username: str, password: bytes) -> bool:
        """Return whether the password was set with an OPAQUE version that lldap does not speak.

        The password is registered for redaction first, to keep it out of the logs.
        """
        register_password(password)
        return super().is_misregistered(username, password)


def _pattern_of(values: list[str]) -> re.Pattern[str]:
    forms = {form for value in values for form in _forms(value) if len(form) >= SHORTEST}
    # Try longer strings first. If one secret is a prefix of another, matching the shorter one would
    # leave the rest of the longer one in the log.
    longest_first = sorted(forms, key=len, reverse=True)
    return re.compile("|".join(re.escape(form) for form in longest_first))


def _forms(value: str) -> Iterator[str]:
    raw = value.encode("utf-8", "surrogateescape")
    yield value
    yield repr(value)[1:-1]
    yield repr(raw)[2:-1]
    yield json.dumps(value)[1:-1]
    yield json.dumps(value, ensure_ascii=False)[1:-1]
    for safe in ("", "/", "/:@!$&'()*+,;=~"):
        yield quote(raw, safe=safe)
        yield quote(raw, safe=safe).lower()
    yield quote_plus(raw)
    yield from _base64_forms(raw)


def _base64_forms(raw: bytes) -> Iterator[str]:
    """Yield the substrings by which `raw` can be recognised inside a longer base64 string.

    Base64 encodes groups of three bytes, so `raw` has three encodings, depending on its offset. The
    characters at either end that also depend on neighbouring bytes are cut off. Each substring is
    yielded in the standard alphabet and in the URL-safe alphabet.
    """
    for shift in range(3):
        encoded = base64.b64encode(bytes(shift) + raw).decode().rstrip("=")
        begin = (0, 2, 3)[shift]
        end = len(encoded) if (shift + len(raw)) % 3 == 0 else len(encoded) - 1
        yield encoded[begin:end]
        yield encoded[begin:end].replace("+", "-").replace("/", "_")
