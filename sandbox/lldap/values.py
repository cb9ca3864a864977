"""Parsing and formatting of attribute values and dates, with the same results as in lldap."""

import base64
import binascii
import re
from collections.abc import Callable, Sequence
from datetime import UTC, datetime, timedelta

_DATE = re.compile(
    r"(?P<year>\d{4})-(?P<month>\d\d)-(?P<day>\d\d)[Tt ]"
    r"(?P<hour>\d\d):(?P<minute>\d\d):(?P<second>\d\d)(?:\.(?P<fraction>\d+))?"
    r"(?:[Zz]|(?P<sign>[-+\N{MINUS SIGN}])(?P<hours>[01]\d|2[0-3]):(?P<minutes>[0-5]\d))",
    re.ASCII,
)
_INTEGER = re.compile(r"([-+]?)0*(\d{1,19})", re.ASCII)
_INTEGER_LIMIT = 1 << 63
_FRAME_MARKERS = frozenset(range(0xC0, 0xD0)) - {0xC4, 0xC8, 0xCC}


def lower_ascii(text: str) -> str:
    """Lower-case the ASCII letters only, as lldap does with user ids and attribute names."""
    return text.encode("utf-8", "surrogatepass").lower().decode("utf-8", "surrogatepass")


def canonical(values: Sequence[str], kind: str, is_list: bool) -> list[str]:
    """Return attribute values in the normalized form in which lldap would return them.

    Different spellings of a value, such as "+01" and "1" for an integer, give the same result.
    Raises ValueError if lldap would reject the values.
    """
    if not is_list and len(values) != 1:
        raise ValueError("one value needed")
    return [_PARSERS[kind](value) for value in values]


def timestamp(nanoseconds: int) -> str:
    """Format nanoseconds since the epoch as an RFC 3339 timestamp in UTC."""
    seconds, fraction = divmod(nanoseconds, 10**9)
    moment = datetime.fromtimestamp(seconds, UTC)
    return f"{moment:%Y-%m-%dT%H:%M:%S}{_fraction(f'{fraction:09}')}+00:00"


def _fraction(digits: str) -> str:
    """Format the fractional part of a second with 0, 3, 6 or 9 digits, dropping trailing zeros."""
    kept = digits.rstrip("0")
    return f".{kept.ljust(-(-len(kept) // 3) * 3, '0')}" if kept else ""


def _date(text: str) -> str:
    found = _DATE.fullmatch(text)
    if not found:
        raise ValueError("not a date")
    part = {name: int(value) for name, value in found.groupdict("0").items() if name != "sign"}
    leap = part["second"] == 60
    # Python's datetime supports only the years 1 to 9999. The calendar repeats every 400 years, so
    # shift the year into 2000-2399 for the calculation, and shift it back afterwards.
    era = part["year"] // 400 * 400 - 2000
    local = datetime(  # noqa: DTZ001 - the UTC offset is applied below
        part["year"] - era, part["month"], part["day"], part["hour"], part["minute"],
        59 if leap else part["second"],
    )  # fmt: skip
    offset = timedelta(hours=part["hours"], minutes=part["minutes"])
    moment = local - offset if found["sign"] == "+" else local + offset
    year = moment.year + era
    second = 60 if leap else moment.second
    return (
        (f"{year:04}" if 0 <= year <= 9999 else f"{year:+05}")
        + f"{moment:-%m-%dT%H:%M:}{second:02}"
        + _fraction((found["fraction"] or "")[:9].ljust(9, "0"))
        + "+00:00"
    )


def _integer(text: str) -> str:
    found = _INTEGER.fullmatch(text)
    if found and -_INTEGER_LIMIT <= (number := int(found[1] + found[2])) < _INTEGER_LIMIT:
        return str(number)
    raise ValueError("not a number of 64 bits")


def _photo(text: str) -> str:
    try:
        photo = base64.b64decode(text, validate=True)
    except (binascii.Error, UnicodeError) as error:
        raise ValueError("not base64") from error
    if base64.b64encode(photo).decode() != text:
        raise ValueError("not canonical base64")
    if photo and not _is_jpeg(photo):
        raise ValueError("not a JPEG")
    return text


def _is_jpeg(data: bytes) -> bool:
    """Return whether `data` has valid JPEG headers. The compressed image data is not decoded."""
    if data[:2] != b"\xff\xd8":
        return False
    seen: set[int] = set()
    position = 2
    while position + 4 <= len(data) and data[position] == 0xFF:
        marker = data[position + 1]
        if marker == 0xFF:
            position += 1
            continue
        end = position + 2 + int.from_bytes(data[position + 2 : position + 4])
        if end > len(data):
            return False
        if marker in _FRAME_MARKERS:
            if not any(data[position + 5 : position + 7]) or not any(
                data[position + 7 : position + 9]
            ):
                return False
            marker = 0xC0
        if marker == 0xDA:
            return seen >= {0xC0, 0xC4, 0xDB}
        seen.add(marker)
        position = end
    return False


_PARSERS: dict[str, Callable[[str], str]] = {
    "STRING": str,
    "INTEGER": _integer,
    "DATE_TIME": _date,
    "JPEG_PHOTO": _photo,
}
