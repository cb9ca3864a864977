"""Names and numbers as commands print them."""

import json
import re
import unicodedata
from collections.abc import Iterator, Sequence
from typing import Final

SHOWN: Final = 20  # names in a list

# What YAML takes for a line's end, a byte order mark or no character at all.
_NOT_IN_YAML: Final = re.compile(
    r"[^\x20-\x7e\xa0-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]|[\u2028\u2029\ufeff]"
)


def printable(text: str) -> str:
    """`text` on one line, with nothing in it that could steer a terminal or hide."""
    return text if text.isprintable() else "".join(map(_escaped, text))


def quoted(text: str) -> str:
    """`text` in quotes, as YAML reads it: on one line, without control characters."""
    return _NOT_IN_YAML.sub(lambda found: _escaped(found[0]), json.dumps(text, ensure_ascii=False))


def width(text: str) -> int:
    """The columns that a printable `text` takes on a terminal."""
    if text.isascii():
        return len(text)
    letters = (each for each in text if unicodedata.category(each) not in {"Mn", "Me"})
    return sum(2 if unicodedata.east_asian_width(each) in {"W", "F"} else 1 for each in letters)


def padded(text: str, columns: int) -> str:
    """A printable `text` with the blanks that fill so many columns."""
    return text + " " * (columns - width(text))


def counted(number: int, thing: str) -> str:
    """`3 groups`, `1 group`."""
    return f"{number} {thing}" if number == 1 else f"{number} {thing}s"


def duration(seconds: float) -> str:
    """`5 minutes`, `90 seconds`."""
    minutes, rest = divmod(round(seconds), 60)
    return counted(round(seconds), "second") if rest else counted(minutes, "minute")


def list_names(names: Sequence[str]) -> str:
    """Join the first names with commas, and count the rest."""
    more = f" and {len(names) - SHOWN} more" if len(names) > SHOWN else ""
    return f"{', '.join(names[:SHOWN])}{more}"


def name_or_placeholder(names: Sequence[str]) -> str:
    """Return the only name. Among several, the reader has to choose whom a command is to hit."""
    return "NAME" if names[1:] else names[0]


def _escaped(character: str) -> str:
    if character.isprintable():
        return character
    code = ord(character)
    return f"\\u{code:04x}" if code < 0x10000 else f"\\U{code:08x}"


def table(lines: Sequence[Sequence[str]]) -> Iterator[str]:
    """Yield the lines with their cells in columns."""
    columns = range(len(lines[0]))
    widths = [max(width(printable(line[column])) for line in lines) for column in columns]
    for line in lines:
        cells = (padded(printable(cell), size) for cell, size in zip(line, widths, strict=True))
        yield "  ".join(cells).rstrip()
