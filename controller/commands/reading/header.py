"""Finds the separator and the header of a list of people, and chooses a column for each field."""

import shlex
from collections import defaultdict
from collections.abc import Iterator
from itertools import islice
from typing import Final

from controller.commands.reading.csvfile import SEPARATORS, Row, rows_of
from controller.commands.reading.renames import Replacements
from controller.commands.reading.titles import match_title
from controller.commands.terminal.text import join_names, quoted

MAX_COLUMNS: Final = 16_384
"""The width of a sheet in Excel and LibreOffice, which may save all those cells in each row."""

ADD_HEADER: Final = (
    "add a header that names the columns Username and Email. If the header has other titles for "
    "them, add --column 'TITLE=Username' and --column 'TITLE=Email'"
)

# The header is looked for in this many rows, not counting empty rows.
_FIRST_ROWS: Final = 20
_REQUIRED: Final = {"username": "Username", "email": "Email"}
_WITHOUT_HEADER: Final = Row(0, list(_REQUIRED))


class Header:
    """The header of a list. A file without one has a header on line 0, with two titles.

    The product reads `titles`, to which `--column` has been applied. Messages name the titles in
    `saved`, because the reader looks for those in the file.
    """

    def __init__(self, saved: Row, renames: Replacements) -> None:
        self.line = saved.line
        self.saved = saved
        self._renames = renames
        cells = saved.cells[:MAX_COLUMNS]
        self.titles = Row(saved.line, [*map(renames.replace, cells)] if saved.line else cells)
        changed = [i for i, title in enumerate(self.titles.cells) if title != saved.cell(i)]
        self.renamed = [index for index in changed if self.titles.cell(index)]
        """The indexes of the columns to which `--column` gives another title."""
        self.ignored = set(changed).difference(self.renamed)
        """The indexes of the columns that `--column` says to ignore."""
        ranked: dict[str, dict[tuple[int, int], list[int]]] = defaultdict(lambda: defaultdict(list))
        for index, title in enumerate(self.titles.cells):
            if title and (match := match_title(title)):
                ranked[match.field][match.rank].append(index)
        self.columns = {name: by_rank[min(by_rank)] for name, by_rank in ranked.items()}
        """The indexes of the columns that have the best title for each field."""

    def describe_mistakes(self) -> Iterator[str]:
        """Yield a message for each column that is missing, and each field that has several."""
        if not self.line and self._renames.find_unused(()):
            yield f"no header was recognised, so --column finds no title. First {ADD_HEADER}"
        for title in self._renames.find_unused(self.saved.cells) if self.line else ():
            yield f"no column has the title {quoted(title)}, which --column names. Correct the flag"
        for name, title in _REQUIRED.items():
            if name not in self.columns:
                yield (
                    f"the header has no column for spec.{name}. If the column has another title, "
                    f"add --column 'TITLE={title}'"
                )
        for name, indexes in self.columns.items():
            if name != "groups" and len(indexes) > 1:
                yield self.describe_rivals(f"spec.{name}", indexes)

    def describe_rivals(self, value: str, indexes: list[int]) -> str:
        """Return the message for several columns that all give the same field or attribute."""
        titles = [self.name(index) for index in indexes]
        advice = f"Ignore all but one of them, as with {self.flag(indexes[-1])}"
        if len(set(map(str.casefold, titles))) < len(titles):
            advice = "Keep only one of them"
        return f"several columns give {value}: {join_names(titles)}. {advice}"

    def name(self, index: int) -> str:
        """Return a column's quoted title for a list of columns, or its number if it has none."""
        return quoted(title) if (title := self.saved.cell(index)) else f"column {index + 1}"

    def label(self, index: int) -> str:
        """Return the words that name a column in a sentence."""
        return f"the column {self.name(index)}" if self.saved.cell(index) else self.name(index)

    def flag(self, index: int, other: str = "") -> str:
        """Return the flag that reads a column under the title `other`, or that ignores it."""
        title = " ".join(self.saved.cell(index).split())
        return f"--column {shlex.quote(f'{title}={other}')}"


def find_header(text: str, renames: Replacements) -> tuple[str, Header]:
    """Return the file's separator and its header. `renames` has the pairs of `--column`.

    `csv.Sniffer` is not used, because a title or a cell with several groups misleads it.
    """
    starts = {each: list(islice(rows_of(text, each), _FIRST_ROWS)) for each in SEPARATORS}
    candidates = [(each, Header(row, renames)) for each, rows in starts.items() for row in rows]
    # A row with an address is a person, even if the username happens to be `user` or `mail`.
    headers = [e for e in candidates if _count_required(e[1]) > ("@" in "".join(e[1].saved.cells))]
    if headers:
        return max(headers, key=lambda each: _count_required(each[1]))
    separator = max(starts, key=lambda each: _count_addresses(starts[each]))
    return separator, Header(_WITHOUT_HEADER, renames)


def _count_addresses(rows: list[Row]) -> tuple[int, int]:
    """Count the rows with an address in column 2, and the rows with one in a later column.

    Only column 2 is read without a header. The second number finds the separator of a list in
    another order, so that the message for that list asks for a header.
    """
    in_second = sum("@" in row.cell(1) for row in rows)
    in_later = sum("@" in "".join(row.cells[2:]) for row in rows)
    return in_second, in_later


def _count_required(header: Header) -> int:
    return len(_REQUIRED.keys() & header.columns.keys())
