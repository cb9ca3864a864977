"""Finds the rows of a list of people that stand for a person, and refuses the malformed ones."""

import re
from collections.abc import Iterator
from typing import Final

from controller.commands.reading.csvfile import SEPARATORS, Row, rows_of
from controller.commands.reading.documents import UnreadableError
from controller.commands.reading.header import ADD_HEADER, MAX_COLUMNS, Header
from controller.commands.terminal.text import join_names, quoted

MAX_PEOPLE: Final = 10_000

# A spreadsheet saves such an error in place of a value, for example `#N/A` after a failed look-up.
# The words depend on the spreadsheet's language, as in `#NV` and `#WERT!`.
FORMULA_ERROR: Final = re.compile(r"#(?:N/[ABD]|NV\b|[A-Z/0]{3,9}[!?])")
_COMMENT: Final = re.compile(f"(?!{FORMULA_ERROR.pattern})#")
_ONE_CELL: Final = (
    "the whole row is in one cell, as a spreadsheet saves it if it has opened the file with "
    "another separator. Split each such row into columns"
)


class SheetRows:
    """The rows of a file whose cells fit its header, with notes and mistakes about the others."""

    def __init__(self, text: str, separator: str, header: Header) -> None:
        """Raise UnreadableError if the whole file cannot be used."""
        self._text = text
        self._separator = separator
        self._header = header
        self.notes: list[str] = []
        self.mistakes: list[tuple[int, str]] = []
        self.rows = self._well_formed(list(self._rows_of_people()))

    def _rows_of_people(self) -> Iterator[Row]:
        """Yield the rows other than the header, the title above it and the comments."""
        header = self._header
        address = header.columns["email"][0]
        comments = []
        count = 0
        for row in rows_of(self._text, self._separator):
            if len(row.cells) > MAX_COLUMNS:
                why = f"it has more than {MAX_COLUMNS:,} cells. Remove some"
                raise UnreadableError(row.line, why)
            if row.cells == header.saved.cells:
                continue
            if _COMMENT.match("".join(row.cells)):
                comments.append(str(row.line))
            elif row.line < header.line and row.cells and "@" not in row.cell(address):
                note = f"line {row.line} is ignored, because it is above the header"
                self.notes.append(note)
            elif (count := count + 1) > MAX_PEOPLE:
                raise UnreadableError(0, f"it lists more than {MAX_PEOPLE:,} people: split it")
            else:
                yield row
        if comments:
            note = f"these lines are ignored, because they begin with #: {join_names(comments)}"
            self.notes.append(note)

    def _well_formed(self, rows: list[Row]) -> list[Row]:
        """Return the rows whose cells fit the header, and record a mistake for each other row."""
        has_header = bool(self._header.line)
        if len(rows) > 1 and not (has_header or any("@" in row.cell(1) for row in rows)):
            if joined := next(filter(_is_one_cell, rows), None):
                raise UnreadableError(joined.line, _ONE_CELL)
            why = "no row has an e-mail address in column 2. Separate the cells with commas"
            raise UnreadableError(0, f"{why} or semicolons, and {ADD_HEADER}")
        # Some programs write a separator after the last cell of every row, but not of the header.
        shortest = min((len(row.cells) for row in rows if row.cells), default=0)
        reasons = [self._describe_malformed(row, shortest) for row in rows]
        pairs = list(zip(rows, reasons, strict=True))
        self.mistakes += [(row.line, why) for row, why in pairs if why]
        return [row for row, why in pairs if not why]

    def _describe_malformed(self, row: Row, shortest: int) -> str | None:
        header = self._header
        width = len(header.saved.cells)
        if not row.cells:
            return 'a quotation mark is misplaced or never closed. Inside a cell, write it as ""'
        if _is_one_cell(row):
            return _ONE_CELL
        if header.line and (any(row.cells[width:]) or len(row.cells) > max(width, shortest)):
            separator = quoted(self._separator)
            return f"it has more cells than the header. Quote each cell that has {separator}"
        username = row.cell(header.columns["username"][0])
        if username.startswith("#"):
            return "the username begins with #. Correct it"
        mailbox = row.cell(header.columns["email"][0]).partition("@")[0]
        # Sorting a sheet can move people above the header, but a title can have an address too.
        # Such a row counts as a person only if the address begins with the username.
        if username.endswith(":") or (row.line < header.line and username != mailbox):
            return (
                "the row may be a title or a person. Remove it if it is a title. A person belongs "
                "below the header, with a username that does not end in a colon"
            )
        return None


def _is_one_cell(row: Row) -> bool:
    """Return whether the row has only its first cell, with an address and a separator in it."""
    first = row.cell(0)
    return not any(row.cells[1:]) and "@" in first and any(each in first for each in SEPARATORS)
