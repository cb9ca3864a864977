"""JSON as people and their programs write it: what can mean one thing only is taken."""

import bisect
import json
import re
from collections.abc import Iterator
from typing import Final

from controller.configuration.values import decoded

_NOT_BLANK: Final = re.compile(r"[^ \t\r\n]")
_STRING: Final = r'"(?:\\[^\n]|[^"\\\n])*"'
_ODD: Final = re.compile(
    rf"{_STRING}|(?P<comment>//[^\n]*|#[^\n]*|/\*.*?\*/)|(?P<fence>```[^\n]*)"
    r"|(?P<blank>[^\S \t\r\n]|[\u200b\u2060\ufeff])|(?P<word>\b(?i:true|false|null|none)\b)",
    re.DOTALL,
)
_LAST_COMMA: Final = re.compile(rf"{_STRING}|(?P<comma>,)(?=\s*[}}\]])")
_ODDITIES: Final = {
    "comment": "a comment",
    "fence": "a Markdown fence",
    "blank": "an invisible character",
    "word": "a capital letter in true, false or null",
    "comma": "a comma after the last entry",
}
_WORDS: Final = {"true": "true", "false": "false", "null": "null", "none": "null"}

# By how the messages of Python's parser begin.
_ADVICE: Final = {
    "Expecting property name": "a name in double quotes must come here",
    "Expecting ':'": "a colon must come here, after the name",
    "Expecting ','": 'a comma or a closing bracket is missing here, or a " in a text: write \\"',
    "Expecting value": (
        "a value must come here: text in double quotes, a number, true, false, null, [ or {"
    ),
    "Unterminated string": 'the text that begins here does not end on its line: write " at its end',
    "Invalid control character": "a text goes on over a line or has a tab: write \\n or \\t for it",
    "Invalid \\": "a backslash in a text must be doubled: write \\\\",
}
# What may be quoted, since it tells nothing of a password.
_SHOWN: Final = frozenset("'`\u00b4\u2018\u2019\u201c\u201d\u201e{}[]():;=,")


class Number(str):
    """A number as it is written: `1.0` stays that, and no digit of a long one is lost."""

    __slots__ = ()


class NotJson(Exception):  # noqa: N818 - it says what the text is
    """The text cannot be read. The message says where and why, and quotes no value."""


def read_json(data: bytes) -> tuple[list[tuple[str, object]], list[str]]:
    """Read values that follow each other, as jq does, or that are in lists. Raises NotJson.

    Each with its place in words. Numbers are `Number`. Then what is to be known of the text.
    """
    try:
        text = decoded(data)
    except UnicodeDecodeError as error:
        line = data.count(b"\n", 0, error.start) + 1
        raise NotJson(f"line {line}: a letter is not UTF-8: save the file as UTF-8") from None
    try:
        return _values(text, [])
    except NotJson:
        return _values(*_mended(text))


def _values(text: str, notes: list[str]) -> tuple[list[tuple[str, object]], list[str]]:
    reader = _Reader(text)
    return list(reader.values()), notes + reader.notes


class _Reader:
    """Reads one text."""

    def __init__(self, text: str) -> None:
        self.notes: list[str] = []
        self._text = text
        self._begin = 0
        self._line_ends = [found.start() for found in re.finditer("\n", text)]
        self._decoder = json.JSONDecoder(
            parse_int=Number,
            parse_float=Number,
            parse_constant=_constant,
            object_pairs_hook=self._object,
        )

    def values(self) -> Iterator[tuple[str, object]]:
        """Find the values and where they begin; brackets and commas of lists do not matter."""
        lists: list[int] = []
        position = 0
        while found := _NOT_BLANK.search(self._text, position):
            position = found.start()
            match found[0]:
                case "[":
                    lists.append(position)
                case "]" if lists:
                    lists.pop()
                case ",":
                    pass
                case _:
                    place = self._place(position)
                    value, position = self._value(position)
                    yield place, value
                    continue
            position += 1
        if lists:
            raise NotJson(f"{self._place(lists[0])}: the list that begins here has no end: write ]")

    def _value(self, begin: int) -> tuple[object, int]:
        self._begin = begin
        try:
            value, end = self._decoder.raw_decode(self._text, begin)
            json.dumps(value, ensure_ascii=False).encode()
        except json.JSONDecodeError as error:
            raise self._problem(error) from None
        except UnicodeEncodeError:
            raise NotJson(f"{self._place(begin)}: half of a surrogate pair is no text") from None
        except RecursionError:
            raise NotJson(f"{self._place(begin)}: it is nested too deeply") from None
        return value, end

    def _problem(self, error: json.JSONDecodeError) -> NotJson:
        advice = next((text for begin, text in _ADVICE.items() if error.msg.startswith(begin)), "")
        position = error.pos
        if error.msg.startswith("Expecting ','"):  # the parser names what comes after the gap
            position = len(self._text[:position].rstrip())
        found = self._text[error.pos : error.pos + 1]
        what = f", not {found}" if found in _SHOWN else ""
        return NotJson(f"{self._place(position)}: {advice or error.msg}{what}")

    def _place(self, position: int) -> str:
        line = bisect.bisect_left(self._line_ends, position)
        column = position - (self._line_ends[line - 1] if line else -1)
        return f"line {line + 1}" if column == 1 else f"line {line + 1}, column {column}"

    def _object(self, pairs: list[tuple[str, object]]) -> dict[str, object]:
        found = dict(pairs)
        if len(found) < len(pairs):
            names = [name for name, _ in pairs]
            twice = sorted({json.dumps(name) for name in names if names.count(name) > 1})
            place = self._place(self._begin)
            self.notes.append(f"{place}: {', '.join(twice)} is there twice, the later counts")
        return found


def _mended(text: str) -> tuple[str, list[str]]:
    """Replace with spaces what is not JSON and has no meaning, and say what and where it was."""
    notes: dict[str, str] = {}

    def replaced(found: re.Match[str]) -> str:
        kind, old = found.lastgroup, found[0]
        if kind is None:  # a text in quotes
            return old
        new = _WORDS[old.lower()] if kind == "word" else re.sub(r"[^\n]", " ", old)
        if new != old and kind not in notes:
            line = found.string.count("\n", 0, found.start()) + 1
            notes[kind] = f"line {line}: read in spite of {_ODDITIES[kind]}"
        return new

    text = _LAST_COMMA.sub(replaced, _ODD.sub(replaced, text))
    return text, list(notes.values())


def _constant(word: str) -> None:
    """Handle NaN, which pandas writes for an empty cell and jq reads as null."""
    if word != "NaN":
        raise NotJson(f"{word} is no number: correct it")
