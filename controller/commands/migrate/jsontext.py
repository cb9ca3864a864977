"""Parses a file with one or more JSON values, such as the files of lldap's bootstrap script.

A syntax error is reported with its position, and with advice on how to fix it.
"""

import bisect
import itertools
import json
import re
from collections.abc import Iterator
from typing import Final

from controller.configuration.values import decoded

_NOT_BLANK: Final = re.compile(r"[^ \t\r\n]")

# This maps the beginning of an error message of Python's JSON parser to advice for the user.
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
# Python's parser reports these mistakes only as an unexpected character. Each pattern is matched
# against the text at the position of the error.
_CAUSES: Final = {
    r"//|/\*|#\s": "JSON has no comments: remove this one",
    r"```": "a Markdown fence is no JSON: remove this line",
    r"[^\S \t\r\n]|[\u200b\u2060\ufeff]": "an invisible character is here: remove it",
    r",\s*[}\]]": "a comma follows the last entry: remove it",
}
# An error message may quote an unexpected character only if it is one of these punctuation marks.
# Any other character could reveal part of a password.
_SHOWN: Final = frozenset("'`\u00b4\u2018\u2019\u201c\u201d\u201e{}[]():;=,")


class Number(str):
    """A JSON number kept as its source text, so that `1.0` and long numbers stay unchanged."""

    __slots__ = ()


class NotJson(Exception):  # noqa: N818 - the name reads well without an Error suffix
    """The text cannot be parsed as JSON.

    The message describes the problem without quoting a value, because a value may be a password.
    """


def read_json(data: bytes) -> tuple[list[tuple[str, object]], list[str]]:
    """Parse a sequence of JSON values, as jq does, and flatten any top-level arrays.

    Return two lists. The first has a (position, value) pair for each value, with a position such as
    "line 3". The second has notes about duplicate keys. Numbers are returned as
    `Number` strings. Raises NotJson if the data cannot be parsed.
    """
    try:
        text = decoded(data)
    except UnicodeDecodeError as error:
        line = data.count(b"\n", 0, error.start) + 1
        raise NotJson(f"line {line}: a letter is not UTF-8: save the file as UTF-8") from None
    reader = _Reader(text)
    return list(reader.values()), reader.notes


class _Reader:
    """Parses the JSON values in one text, and collects notes about duplicate keys."""

    def __init__(self, text: str) -> None:
        self.notes: list[str] = []
        self._text = text
        self._begin = 0
        self._line_ends = [found.start() for found in re.finditer("\n", text)]
        self._decoder = json.JSONDecoder(
            parse_int=Number,
            parse_float=Number,
            parse_constant=self._constant,
            object_pairs_hook=self._object,
        )

    def values(self) -> Iterator[tuple[str, object]]:
        """Yield the position and the value of each top-level JSON value, flattening arrays.

        Commas between these values are optional.
        """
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
        # Before Python 3.13, the parser points behind a trailing comma instead of to it.
        before = self._text[: error.pos].rstrip()
        starts = [error.pos, len(before) - 1] if before.endswith(",") else [error.pos]
        for start, (pattern, cause) in itertools.product(starts, _CAUSES.items()):
            if re.match(pattern, self._text[start:]):
                return NotJson(f"{self._place(start)}: {cause}")
        advice = next((text for begin, text in _ADVICE.items() if error.msg.startswith(begin)), "")
        position = error.pos
        if error.msg.startswith("Expecting ','"):
            # The parser points to the token after the missing comma, which may be on a later
            # line. Point to the end of the previous token instead.
            position = len(before)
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

    def _constant(self, word: str) -> None:
        """Convert `NaN` to None, and raise NotJson for `Infinity` and `-Infinity`.

        pandas writes `NaN` for an empty cell, and jq reads it as null.
        """
        if word != "NaN":
            place = self._place(self._begin)
            raise NotJson(f"{place}: {word} in the value that begins here is no number: correct it")
