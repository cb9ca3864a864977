"""From the text of one variable to its value. Each parser raises ValueError for a mistake.

Its message says what is wrong and what to write, without the name of the variable, which the
caller knows. It quotes the text only where that cannot hold a secret: a path may be a password
that somebody put into the wrong variable, a URL may hold one.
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
_UNITS: Final = {"ms": 0.001, "sec": 1, "s": 1, "min": 60, "m": 60, "h": 3600, "d": 86_400}
_TIME_PART: Final = rf"({_NUMBER}) ?({'|'.join(_UNITS)}) ?"
_BOOLEANS: Final = {
    **dict.fromkeys(("true", "t", "yes", "y", "on", "1"), True),
    **dict.fromkeys(("false", "f", "no", "n", "off", "0"), False),
}
_WHOLE: Final = re.compile(r"[0-9]{1,9}")
_ADDRESS: Final = re.compile(
    r"(\[(?P<ip6>[0-9A-Fa-f:.]+)\]|(?P<host>[^\s:/\[\]]*)):(?P<port>[0-9]{1,5})"
)

MAX_CLUSTER: Final = 46  # what the mark's 450 characters leave when all its other parts are longest
MIN_HASH_KEY: Final = 32  # bytes: as many as the SHA-256 that is keyed with it
MAX_FILE_BYTES: Final = 8 * 2**20  # a Secret holds 1 MiB, a system's CA bundle less
MAX_SECONDS: Final = 10**9
MAX_LEASE_SECONDS: Final = 86_400
MAX_WORKERS: Final = 1000
MAX_DELETIONS: Final = 1_000_000
MAX_LDAP_NAME: Final = 255

E = TypeVar("E", bound=StrEnum)


class Adoption(StrEnum):
    """What becomes of an account of lldap that nobody's object holds when an object names it."""

    ALWAYS = "Always"
    IF_UNPRIVILEGED = "IfUnprivileged"
    NEVER = "Never"


class LogLevel(StrEnum):
    """From which level on the operator's own records are written."""

    DEBUG = "debug"
    INFO = "info"
    WARNING = "warning"
    ERROR = "error"


class LogFormat(StrEnum):
    """Lines for people, or one JSON object a line for machines."""

    TEXT = "text"
    JSON = "json"


class Address(NamedTuple):
    """Where a server listens; an empty host is every interface, port 0 any free port."""

    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def unwrapped(text: str) -> str:
    """Without the blanks and quotes that env files and `echo` leave around a value."""
    bare = text.strip()
    if len(bare) > 1 and bare[0] == bare[-1] and bare[0] in "\"'":
        bare = bare[1:-1].strip()
    return bare or text  # blanks alone must not come to mean the default


def url(text: str) -> str:
    """An http or https base URL without a slash at its end."""
    _check_url(text, ("http", "https"), "http://lldap.lldap.svc:17170")
    return text.rstrip("/")


def ldap_url(text: str) -> str:
    """Where lldap speaks LDAP: scheme, host and port."""
    _check_url(text, ("ldap", "ldaps"), "ldap://lldap.lldap.svc:3890")
    if urlsplit(text).path.strip("/"):
        raise ValueError("has more than scheme, host and port. Write only these.")
    return text.rstrip("/")


def _check_url(text: str, schemes: tuple[str, str], example: str) -> None:
    # urlsplit drops tabs and line breaks without a word.
    if any(c.isspace() or not c.isprintable() for c in text):
        raise ValueError("has spaces or control characters. Write it without them.")
    try:
        parts = urlsplit(text)
        usable = parts.scheme in schemes and parts.hostname and parts.port != 0
    except ValueError:  # its host or port cannot be read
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
    """A password as it is given."""
    try:
        text.encode()
    except UnicodeEncodeError:
        raise ValueError("is not UTF-8. Write it in UTF-8.") from None
    return text


def password_readings(text: str) -> tuple[str, ...]:
    """The passwords that a text may mean, the likelier first.

    `echo` and Windows add line ends and a byte order mark, and lldap drops the line ends of its
    own setting. But an account whose password was set from the same bytes has them. Blanks
    around a password count, unless lldap refuses them.
    """
    bare = text.removeprefix("\ufeff").rstrip("\r\n")
    other = text if text != bare else text.strip() or text
    return tuple(dict.fromkeys((bare, other)))


# --- files --------------------------------------------------------------------------------------


def file_with(read: Callable[[Path], object]) -> Callable[[str], Path]:
    """A parser for the path of a file that `read` can read now."""

    def parse(text: str) -> Path:
        path = Path(text if os.path.lexists(text) else unwrapped(text))
        read(path)
        return path

    return parse


def read_file(path: Path) -> bytes:
    """All that is in a file."""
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
    """The password in a file, without one line end at its end."""
    return password_in(read_file(path))


def password_in(content: bytes) -> str:
    """The password in the content of a file."""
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
    """Like `Path.exists`, but raise OSError for a path without access, also on Python 3.14."""
    try:
        path.stat()
    except ValueError:  # No file has a NUL in its name.
        return False
    except OSError as error:
        if error.errno in {errno.ENOENT, errno.ENOTDIR, errno.ELOOP}:
            return False
        raise
    return True


def decoded(content: bytes) -> str:
    """Text in UTF-8, or in UTF-16 with its byte order mark, which Windows writes.

    Raises UnicodeDecodeError.
    """
    is_wide = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return content.decode("utf-16" if is_wide else "utf-8-sig")


def read_hash_key(path: Path) -> bytes:
    """The key in a file: every byte of it."""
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
    """TLS 1.2 or newer for a server with that certificate.

    Raises OSError (of which ssl.SSLError is one) if the two cannot be read or do not belong
    together; a key that needs a password counts as one that cannot be read.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key, password="")  # else OpenSSL asks on the terminal
    return context


# --- names --------------------------------------------------------------------------------------


def text_value(text: str) -> str:
    """Any text on one line."""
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
    """A parser for names with commas between them: each once, in their order."""

    def parse(text: str) -> tuple[str, ...]:
        names = [part.strip() for part in text.split(",")]
        found = tuple(dict.fromkeys(one(name) for name in names if name))
        if text and not found:  # "," must not come to mean all of them
            raise ValueError(
                f"{text!r} names none. Write names with commas between them, or leave it out."
            )
        return found

    return parse


def namespaces(text: str) -> tuple[str, ...]:
    """Names with commas or blanks between them; none for `all` or `*`."""
    if text.lower() in {"all", "*"}:
        return ()
    return several(namespace)(re.sub(r"\s", ",", text))


def base_dn(text: str) -> str:
    """The name above all entries of lldap."""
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
    """The words true and false, and those that Go and YAML have for them."""
    if text.lower() not in _BOOLEANS:
        raise ValueError(f"{text!r} is neither true nor false. Write one of the two.")
    return _BOOLEANS[text.lower()]


def choice(kind: type[E], **synonyms: E) -> Callable[[str], E]:
    """A parser for the words of `kind`; letter case, dashes and underscores do not count."""
    choices = {word.lower(): word for word in kind} | synonyms

    def parse(text: str) -> E:
        found = choices.get(re.sub("[-_ ]", "", text).lower())
        if found is None:
            raise ValueError(f"{text!r} is not one of {', '.join(kind)}. Write one of these.")
        return found

    return parse


def seconds(text: str) -> float:
    """A number of seconds, or a time with units such as `1h30m`."""
    if re.fullmatch(_NUMBER, text):
        return float(text)
    if not re.fullmatch(f"({_TIME_PART})+", text):
        raise ValueError(f"{text!r} is not a time. Write seconds such as 2.5, or 90s, 10m, 1h30m.")
    value = sum(float(number) * _UNITS[unit] for number, unit in re.findall(_TIME_PART, text))
    if value > MAX_SECONDS:
        raise ValueError(f"{text!r} is more than {MAX_SECONDS:,} seconds. Write less.")
    return value


def positive_seconds(text: str) -> float:
    """Seconds, more than 0."""
    value = seconds(text)
    if value <= 0:
        raise ValueError(f"{text!r} is not more than 0 seconds. Write a positive number.")
    return value


def lease_seconds(text: str) -> int:
    """Whole seconds, as a Lease has them, up to a day."""
    value = seconds(text)
    if not value.is_integer() or not 1 <= value <= MAX_LEASE_SECONDS:
        raise ValueError(
            f"{text!r} is not 1 to {MAX_LEASE_SECONDS} whole seconds. Write such a time."
        )
    return int(value)


def whole(smallest: int, largest: int) -> Callable[[str], int]:
    """A parser for whole numbers between two bounds, these included."""

    def parse(text: str) -> int:
        if not _WHOLE.fullmatch(text) or not smallest <= int(text) <= largest:
            raise ValueError(
                f"{text!r} is not a whole number from {smallest} to {largest}. Write one."
            )
        return int(text)

    return parse


def address(text: str) -> Address | None:
    """`host:port`; `:port` or `port` for every interface; `0` is None: do not listen."""
    if _BOOLEANS.get(text.lower()) is False:
        return None
    match = _ADDRESS.fullmatch(f":{text}" if text.isdecimal() else text)
    if match is None or int(match["port"]) > 65_535:
        raise ValueError(
            f"{text!r} is not an address to listen on. Write :8080, 127.0.0.1:8080 or [::1]:8080, "
            "or 0 for none."
        )
    return Address(match["ip6"] or match["host"] or "", int(match["port"]))
