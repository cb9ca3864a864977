"""Keeps passwords out of the log, should a message or a traceback ever quote one."""

import base64
import json
import re
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final
from urllib.parse import quote, quote_plus

from lldap.opaque import Version
from lldap.passwords import Passwords

REDACTED: Final = "[redacted]"
SHORTEST: Final = 4
"""Characters. A shorter value would be cut out of half of all words, and so be given away."""

KEPT: Final = 3
"""Values kept under one name: an answer on its way may still hold the one before a rotation."""


class Redactor:
    """Replaces registered secret values in text, in the forms in which they turn up in messages.

    As they are, as Python and JSON quote them, URL-encoded, in base64 (also in the middle of
    something longer, as in a Basic header). It cannot see values that it was not told, nor a part
    of one: messages must be made without secrets; this is for the one that was not. It is
    thread-safe.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()  # guards _values; _pattern is replaced as a whole under it
        self._values: dict[str, list[str]] = {}
        self._pattern: re.Pattern[str] | None = None

    def __repr__(self) -> str:
        return f"<Redactor of {len(self._values)} secrets>"

    def register(self, name: str, value: str) -> None:
        """From now on, keep `value` out, and the two that had this `name` before it."""
        with self._lock:
            values = self._values.setdefault(name, [])
            if value in values or len(value) < SHORTEST:
                return
            values.append(value)
            del values[:-KEPT]
            known = [value for values in self._values.values() for value in values]
            self._pattern = _pattern_of(known)

    def redact(self, text: str) -> str:
        """`text` without any registered value."""
        pattern = self._pattern
        return text if pattern is None else pattern.sub(REDACTED, text)


REDACTOR: Final = Redactor()
"""The operator's own secrets. One for the process, as the log is."""

_PASSWORDS: ContextVar[list[bytes]] = ContextVar("passwords")


@contextmanager
def password_scope() -> Iterator[None]:
    """One reconcile. Users' passwords are registered for this thread until it ends."""
    token = _PASSWORDS.set([])
    try:
        yield
    finally:
        _PASSWORDS.reset(token)


def register_password(password: bytes) -> None:
    """Have a user's password redacted for the rest of the `password_scope`."""
    _PASSWORDS.get([]).append(password)


def redact_with_passwords(text: str) -> str:
    """For tracebacks and the lines of libraries: `text` without users' passwords too.

    Not for the operator's own sentences: by choosing a password, a tenant could erase from them
    the name of an account or group.
    """
    text = REDACTOR.redact(text)
    values = [each.decode(errors="surrogateescape") for each in _PASSWORDS.get([])]
    forms = {form for value in values if len(value) >= SHORTEST for form in _forms(value)}
    for form in sorted(forms, key=len, reverse=True):  # no pattern: `re` would cache it
        text = text.replace(form, REDACTED)
    return text


class RedactedPasswords(Passwords):
    """Registers every password that is set or proved."""

    def set_password(
        self, username: str, password: bytes, *, registered: Callable[[], None] = lambda: None
    ) -> Version:
        """Set the password in lldap, and keep it out of the logs."""
        register_password(password)
        return super().set_password(username, password, registered=registered)

    def has_password(self, username: str, password: bytes) -> bool:
        """Tell whether the password logs in, and keep it out of the logs."""
        register_password(password)
        return super().has_password(username, password)

    def end_sessions(self, user_id: str, password: bytes) -> bool:
        """End the account's sessions, and keep the password out of the logs."""
        register_password(password)
        return super().end_sessions(user_id, password)

    def is_misregistered(self, username: str, password: bytes) -> bool:
        """Tell whether lldap stored the password wrongly, and keep it out of the logs."""
        register_password(password)
        return super().is_misregistered(username, password)


def _pattern_of(values: list[str]) -> re.Pattern[str]:
    forms = {form for value in values for form in _forms(value) if len(form) >= SHORTEST}
    longest_first = sorted(forms, key=len, reverse=True)  # "a%40b" before the "a" in it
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
    """The characters of base64 that `raw` alone decides, for each of the places it can begin at."""
    for shift in range(3):
        encoded = base64.b64encode(bytes(shift) + raw).decode().rstrip("=")
        begin = (0, 2, 3)[shift]
        end = len(encoded) if (shift + len(raw)) % 3 == 0 else len(encoded) - 1
        yield encoded[begin:end]
        yield encoded[begin:end].replace("+", "-").replace("/", "_")
