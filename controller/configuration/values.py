"""Parses the text of configuration variables. Each parser raises ValueError for invalid text.

The error message says what is wrong and what to write. The caller adds the name of the variable.
Messages do not quote paths or URLs, because a URL may contain a password, and a "path" may be a
password that was put into the wrong variable.
"""

import codecs
import errno
import os
import re
import ssl
from collections.abc import Callable
from enum import StrEnum
from pathlib import Path
from typing import Final, NamedTuple, TypeVar
from urllib.parse import urlsplit

from controller.api import INSTANCE_MAX_LENGTH

_LABEL: Final = r"[a-z0-9]([-a-z0-9]*[a-z0-9])?"
_NAME_PART: Final = re.compile(r"[A-Za-z][-A-Za-z0-9]*=[^,=]+")
_NUMBER: Final = r"[0-9]{1,9}(?:\.[0-9]{1,9})?"
# A capital M is no unit, because it can mean months as well as minutes.
_UNITS: Final = {
    "ms|(?i:milliseconds?)": 0.001,
    "(?i:s|secs?|seconds?)": 1,
    "m|(?i:mins?|minutes?)": 60,
    "(?i:h|hrs?|hours?)": 3600,
    "(?i:d|days?)": 86_400,
    "(?i:w|weeks?)": 604_800,
}
_TIME_PART: Final = rf"({_NUMBER}) *({'|'.join(_UNITS)})(?![A-Za-z]) *"
_BOOLEANS: Final = {
    **dict.fromkeys(("true", "t", "yes", "y", "on", "1"), True),
    **dict.fromkeys(("false", "f", "no", "n", "off", "0"), False),
}
_WHOLE: Final = re.compile(r"[0-9]{1,9}")
_ADDRESS: Final = re.compile(
    r"(\[(?P<ip6>[0-9A-Fa-f:.]+)\]|(?P<host>[^\s:/\[\]]*)):(?P<port>[0-9]{1,5})"
)

MAX_CLUSTER: Final = 46
"""The maximum length of a cluster id.

The id is part of the owner attribute in lldap, which must fit into 450 characters even if the
instance, namespace and object name have their maximum lengths.
"""
MIN_HASH_KEY: Final = 32
"""The minimum size in bytes of the key for hashes and signatures. It equals a SHA-256 digest."""
MAX_FILE_BYTES: Final = 8 * 2**20
"""The size limit for a file that a variable names. It is ample for a Secret or a CA bundle."""
MAX_SECONDS: Final = 10**9
MAX_LEASE_SECONDS: Final = 86_400
MAX_WORKERS: Final = 1000
MAX_DELETIONS: Final = 1_000_000
MAX_LDAP_NAME: Final = 255

E = TypeVar("E", bound=StrEnum)


class Adoption(StrEnum):
    """Whether an object may adopt an existing lldap account or group that has no owner."""

    ALWAYS = "Always"
    IF_UNPRIVILEGED = "IfUnprivileged"
    NEVER = "Never"


class MassDeletionScope(StrEnum):
    """Which deletions the hold counts together."""

    CLUSTER = "Cluster"
    NAMESPACE = "Namespace"


class LogLevel(StrEnum):
    """The lowest level at which the operator's own log records are written."""

    DEBUG = "debug"
    INFO = "info"
    WARNING = "warning"
    ERROR = "error"


class LogFormat(StrEnum):
    """The format of the log: plain text for people, or one JSON object per line."""

    TEXT = "text"
    JSON = "json"


class Address(NamedTuple):
    """A server's listen address. An empty host means all interfaces, and port 0 any free port."""

    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def unwrapped(text: str) -> str:
    """Strip the whitespace and quotes that env files and `echo` leave around a value."""
    bare = text.strip()
    if len(bare) > 1 and bare[0] == bare[-1] and bare[0] in "\"'":
        bare = bare[1:-1].strip()
    # If nothing is left, keep the original text. An empty result would silently select the default.
    return bare or text


def url(text: str) -> str:
    """Validate an http or https base URL, and return it without a trailing slash."""
    _check_url(text, ("http", "https"), "http://lldap.lldap.svc:17170")
    return text.rstrip("/")


def ldap_url(text: str) -> str:
    """Validate an ldap or ldaps URL, which may have only a scheme, a host and a port."""
    _check_url(text, ("ldap", "ldaps"), "ldap://lldap.lldap.svc:3890")
    if urlsplit(text).path.strip("/"):
        raise ValueError("has more than scheme, host and port. Write only these.")
    return text.rstrip("/")


def _check_url(text: str, schemes: tuple[str, str], example: str) -> None:
    # Check for whitespace first, because urlsplit silently drops tabs and line breaks.
    if any(c.isspace() or not c.isprintable() for c in text):
        raise ValueError("has spaces or control characters. Write it without them.")
    try:
        parts = urlsplit(text)
        usable = parts.scheme in schemes and parts.hostname and parts.port != 0
    except ValueError:  # The URL's host or port is malformed.
        usable = False
    if not usable:
        raise ValueError(
            f"is not an {' or '.join(schemes)} URL, or its host or port cannot be read. Write for "
            f"example {example}."
        )
    if parts.username is not None:
        raise ValueError(
            "holds a user name or password. Write the URL alone, and the account in "
            "LLDAP_ADMIN_USERNAME and LLDAP_ADMIN_PASSWORD_FILE."
        )
    if "?" in text or "#" in text:
        raise ValueError("has a query or a fragment. Write it without them.")


def password(text: str) -> str:
    """Return the password unchanged. Raises ValueError if it is not valid UTF-8."""
    try:
        text.encode()
    except UnicodeEncodeError:
        raise ValueError("is not UTF-8. Write it in UTF-8.") from None
    return text


def password_readings(text: str) -> tuple[str, ...]:
    """Return the one or two passwords that `text` may stand for, the likelier first.

    The first candidate is the text without trailing newlines and without a byte order mark, which
    `echo` and Windows tools add. lldap usually drops trailing newlines from its own password
    setting too.

    The second candidate is the unchanged text, because the account's password may have been set
    from exactly these bytes. If the text has neither a trailing newline nor a byte order mark, the
    second candidate is the text without surrounding whitespace.
    """
    bare = text.removeprefix("\ufeff").rstrip("\r\n")
    other = text if text != bare else text.strip() or text
    return tuple(dict.fromkeys((bare, other)))


# --- files --------------------------------------------------------------------------------------


def file_with(read: Callable[[Path], object]) -> Callable[[str], Path]:
    """Return a parser for a file path, which calls `read` to check that the file is usable."""

    def parse(text: str) -> Path:
        path = Path(text if os.path.lexists(text) else unwrapped(text))
        read(path)
        return path

    return parse


def read_file(path: Path) -> bytes:
    """Return the content of a file. Raises ValueError if it is unreadable or too large."""
    try:
        with path.open("rb") as file:
            content = file.read(MAX_FILE_BYTES + 1)
    except (OSError, ValueError) as error:
        why = getattr(error, "strerror", None) or "not a path"
        raise ValueError(
            f"the file that it names cannot be read ({why}). Write the path of a readable file."
        ) from None
    if len(content) > MAX_FILE_BYTES:
        raise ValueError(
            f"the file that it names has more than {MAX_FILE_BYTES >> 20} MiB. Write the path of "
            "the right file."
        )
    return content


def read_password(path: Path) -> str:
    """Return the password in a file, with one trailing newline removed."""
    return password_in(read_file(path))


def password_in(content: bytes) -> str:
    """Decode the content of a password file, and remove one trailing newline.

    Raises ValueError if the content cannot be decoded or the password is empty.
    """
    try:
        text = content.decode() if content.startswith(codecs.BOM_UTF8) else decoded(content)
    except UnicodeDecodeError:
        raise ValueError(
            "the file that it names is not UTF-8. Write the password in UTF-8."
        ) from None
    if not all(password_readings(text)):
        raise ValueError("the file that it names is empty. Write the password into it.")
    return text.removesuffix("\n").removesuffix("\r")


def exists(path: Path) -> bool:
    """Return whether `path` exists. Raises OSError if access to the path is denied.

    `Path.exists` is not used, because it returns False in that case from Python 3.14 on.
    """
    try:
        path.stat()
    except ValueError:  # The path contains a NUL character, so no such file can exist.
        return False
    except OSError as error:
        if error.errno in {errno.ENOENT, errno.ENOTDIR, errno.ELOOP}:
            return False
        raise
    return True


def decoded(content: bytes) -> str:
    """Decode a file's content as UTF-8, or as UTF-16 if it begins with that byte order mark.

    Some Windows tools write UTF-16. Raises UnicodeDecodeError if the content is invalid.
    """
    is_wide = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return content.decode("utf-16" if is_wide else "utf-8-sig")


def read_hash_key(path: Path) -> bytes:
    """Return the key for password hashes and signatures from a file.

    Every byte counts, including a trailing newline. Raises ValueError if the key is too short.
    """
    key = read_file(path)
    if len(key) < MIN_HASH_KEY:
        raise ValueError(
            f"the file that it names holds {len(key)} bytes. Write at least {MIN_HASH_KEY} random "
            "ones into it."
        )
    return key


def read_certificates(path: Path) -> None:
    """Check that a file holds certificates in PEM."""
    read_file(path)
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cafile=path)
    except OSError:
        raise ValueError(
            "the file that it names holds no certificate. Write a bundle of certificates in PEM."
        ) from None


def server_context(certificate: Path, key: Path) -> ssl.SSLContext:
    """Create the TLS context (TLS 1.2 or newer) for a server with this certificate and key.

    Raises OSError, or its subclass ssl.SSLError, if a file cannot be read, if the key does not
    match the certificate, or if the key needs a password.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    # Pass an empty password, or OpenSSL would prompt on the terminal for an encrypted key.
    context.load_cert_chain(certificate, key, password="")
    return context


# --- names --------------------------------------------------------------------------------------


def text_value(text: str) -> str:
    """Return the text unchanged. Raises ValueError if it has a newline or unprintable character."""
    if not text.isprintable():
        raise ValueError("has control characters. Write it without them.")
    return text


def _name_of(what: str, pattern: str, longest: int, characters: str) -> Callable[[str], str]:
    def parse(text: str) -> str:
        if len(text) > longest or not re.fullmatch(pattern, text):
            raise ValueError(
                f"{text!r} is not the name of {what}. Write at most {longest} of {characters}."
            )
        return text

    return parse


_OF_LABELS: Final = "a-z, 0-9 and -, with a letter or digit at both ends"

instance: Final = _name_of("an instance", _LABEL, INSTANCE_MAX_LENGTH, _OF_LABELS)
namespace: Final = _name_of("a namespace", _LABEL, 63, _OF_LABELS)
object_name: Final = _name_of("an object", rf"{_LABEL}(\.{_LABEL})*", 253, "a-z, 0-9, . and -")
cluster: Final = _name_of(
    "a cluster",
    r"[A-Za-z0-9]([-A-Za-z0-9._]*[A-Za-z0-9])?",
    MAX_CLUSTER,
    "A-Z, a-z, 0-9, -, _ and ., with a letter or digit at both ends; the uid of a namespace is one",
)
object_class: Final = _name_of(
    "an LDAP object class",
    r"[A-Za-z][-A-Za-z0-9]*",
    MAX_LDAP_NAME,
    "A-Z, a-z, 0-9 and -, beginning with a letter: posixGroup",
)


def several(one: Callable[[str], str]) -> Callable[[str], tuple[str, ...]]:
    """Return a parser for a comma-separated list of names, each of which is parsed by `one`.

    The parser drops duplicates and keeps the order.
    """

    def parse(text: str) -> tuple[str, ...]:
        names = [part.strip() for part in text.split(",")]
        found = tuple(dict.fromkeys(one(name) for name in names if name))
        # Refuse a text such as ",", because an empty list of namespaces would mean all namespaces.
        if text and not found:
            raise ValueError(
                f"{text!r} names none. Write names with commas between them, or leave it out."
            )
        return found

    return parse


def namespaces(text: str) -> tuple[str, ...]:
    """Parse a list of namespaces that are separated by commas or whitespace.

    Return an empty tuple, which means all namespaces, for `all`, `*` and an empty text.
    """
    if text.lower() in {"all", "*"}:
        return ()
    return several(namespace)(re.sub(r"\s", ",", text))


def base_dn(text: str) -> str:
    """Validate an LDAP base DN such as `dc=example,dc=com`, and drop the spaces around commas."""
    parts = [part.strip() for part in text.split(",")]
    if len(text) > MAX_LDAP_NAME or not all(
        p.isprintable() and _NAME_PART.fullmatch(p) for p in parts
    ):
        raise ValueError(
            f"{text!r} is not a base DN. Write what lldap has, for example dc=example,dc=com."
        )
    return ",".join(parts)


# --- words and numbers --------------------------------------------------------------------------


def boolean(text: str) -> bool:
    """Parse `true` or `false`, or a synonym such as `yes`, `off` or `1`, in any letter case."""
    if text.lower() not in _BOOLEANS:
        raise ValueError(f"{text!r} is neither true nor false. Write one of the two.")
    return _BOOLEANS[text.lower()]


def choice(kind: type[E], **synonyms: E) -> Callable[[str], E]:
    """Return a parser for the values of the enum `kind`, and for their `synonyms`.

    The parser ignores letter case, dashes, underscores and spaces.
    """
    choices = {word.lower(): word for word in kind} | synonyms

    def parse(text: str) -> E:
        found = choices.get(re.sub("[-_ ]", "", text).lower())
        if found is None:
            raise ValueError(f"{text!r} is not one of {', '.join(kind)}. Write one of these.")
        return found

    return parse


def seconds(text: str) -> float:
    """Parse a number of seconds, or a duration such as `1h30m` or `7 days`, into seconds."""
    if re.fullmatch(_NUMBER, text):
        return float(text)
    if not re.fullmatch(f"({_TIME_PART})+", text):
        raise ValueError(
            f"{text!r} is not a time. Write seconds such as 2.5, or 90s, 10m, 1h30m, 7d, 2 weeks."
        )
    value = sum(
        float(number) * length
        for number, unit in re.findall(_TIME_PART, text)
        for spellings, length in _UNITS.items()
        if re.fullmatch(spellings, unit)
    )
    if value > MAX_SECONDS:
        raise ValueError(f"{text!r} is more than {MAX_SECONDS:,} seconds. Write less.")
    return value


def positive_seconds(text: str) -> float:
    """Parse a duration into seconds, and refuse 0."""
    value = seconds(text)
    if value <= 0:
        raise ValueError(f"{text!r} is not more than 0 seconds. Write a positive number.")
    return value


def lease_seconds(text: str) -> int:
    """Parse the duration of a Lease, which must be whole seconds from one second to one day."""
    value = seconds(text)
    if not value.is_integer() or not 1 <= value <= MAX_LEASE_SECONDS:
        raise ValueError(
            f"{text!r} is not 1 to {MAX_LEASE_SECONDS} whole seconds. Write such a time."
        )
    return int(value)


def whole(smallest: int, largest: int) -> Callable[[str], int]:
    """Return a parser for integers from `smallest` to `largest`, inclusive."""

    def parse(text: str) -> int:
        if not _WHOLE.fullmatch(text) or not smallest <= int(text) <= largest:
            raise ValueError(
                f"{text!r} is not a whole number from {smallest} to {largest}. Write one."
            )
        return int(text)

    return parse


def address(text: str) -> Address | None:
    """Parse a listen address: `host:port`, or `:port` or `port` for all interfaces.

    Return None for `0`, `off` and other words for false, which switch the server off.
    """
    if _BOOLEANS.get(text.lower()) is False:
        return None
    match = _ADDRESS.fullmatch(f":{text}" if text.isdecimal() else text)
    if match is None or int(match["port"]) > 65_535:
        raise ValueError(
            f"{text!r} is not an address to listen on. Write :8080, 127.0.0.1:8080 or [::1]:8080, "
            "or 0 for none."
        )
    return Address(match["ip6"] or match["host"] or "", int(match["port"]))
