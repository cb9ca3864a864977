"""Finds the separator and the header of a list of people, and chooses a column for each field."""

from collections import defaultdict
from collections.abc import Iterator
from itertools import islice
from typing import Final

from controller.commands.reading.csvfile import SEPARATORS, Row, rows_of
from controller.commands.reading.titles import match_title
from controller.commands.terminal.text import join_names, quoted

MAX_COLUMNS: Final = 16_384
"""The width of a sheet in Excel and LibreOffice, which may save all those cells in each row."""

# The header is looked for in this many rows, not counting empty rows.
_FIRST_ROWS: Final = 20
_REQUIRED: Final = {"username": "Username", "email": "Email"}
_WITHOUT_HEADER: Final = Row(0, list(_REQUIRED))


def find_header(text: str) -> tuple[str, Row]:
    """Return the file's separator and its header.

    A file without a header gets one on line 0 that names the username and the address.
    `csv.Sniffer` is not used, because a title or a cell with several groups misleads it.
    """
    starts = {each: list(islice(rows_of(text, each), _FIRST_ROWS)) for each in SEPARATORS}
    candidates = [(each, row) for each, rows in starts.items() for row in rows]
    # A row with an address is a person, even if the username happens to be `user` or `mail`.
    headers = [e for e in candidates if _count_required(e[1]) > ("@" in "".join(e[1].cells))]
    if headers:
        return max(headers, key=lambda each: _count_required(each[1]))
    return max(starts, key=lambda each: _count_addresses(starts[each])), _WITHOUT_HEADER


def _count_addresses(rows: list[Row]) -> tuple[int, int]:
    """Count the rows with an address in column 2, and the rows with one in a later column.

    Only column 2 is read without a header. The second number finds the separator of a list in
    another order, so that the message for that list asks for a header.
    """
    in_second = sum("@" in row.cell(1) for row in rows)
    in_later = sum("@" in "".join(row.cells[2:]) for row in rows)
    return in_second, in_later


def _count_required(row: Row) -> int:
    matches = filter(None, map(match_title, filter(None, row.cells[:MAX_COLUMNS])))
    return len(_REQUIRED.keys() & {each.field for each in matches})


def columns_of(header: Row) -> dict[str, list[int]]:
    """Map each field to the indexes of the columns that have the best title for it."""
    ranked: dict[str, dict[tuple[int, int], list[int]]] = defaultdict(lambda: defaultdict(list))
    for index, title in enumerate(header.cells[:MAX_COLUMNS]):
        if match := match_title(title):
            ranked[match.field][match.rank].append(index)
    return {name: by_rank[min(by_rank)] for name, by_rank in ranked.items()}


def describe_bad_header(header: Row, columns: dict[str, list[int]]) -> Iterator[str]:
    """Yield a message for each field that lacks its column, or has several equally good ones."""
    for name, title in _REQUIRED.items():
        if name not in columns:
            yield (
                f"the header has no column for spec.{name}. Give a column the title {title}, or "
                "add such a column"
            )
    for name, indexes in columns.items():
        if name != "groups" and len(indexes) > 1:
            titles = join_names([quoted(header.cells[index]) for index in indexes])
            yield f"several columns give spec.{name}: {titles}. Keep only one of them"


def column_label(header: Row, index: int) -> str:
    """Return a column's quoted title for a message, or its number if it has no title."""
    return quoted(title) if (title := header.cell(index)) else f"column {index + 1}"
