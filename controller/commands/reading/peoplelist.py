"""Reads the list of people that `--from-csv` names, and finds the mistakes of each row."""

import io
import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import islice
from pathlib import Path
from typing import Final, NamedTuple

from controller.api.user import PROFILE_FIELDS
from controller.commands.reading.csvfile import SEPARATORS, Row, decode_csv, rows_of
from controller.commands.reading.dates import expiry_of
from controller.commands.reading.documents import UnreadableError
from controller.commands.reading.files import read_bytes
from controller.commands.terminal.output import complain
from controller.commands.terminal.text import join_names, printable, quoted

MAX_LIST_BYTES: Final = 8 * 2**20
MAX_PEOPLE: Final = 10_000
MAX_COLUMNS: Final = 16_384
"""The width of a sheet in Excel and LibreOffice, which may save all those cells in each row."""

# The header is looked for in this many rows, not counting empty rows.
_FIRST_ROWS: Final = 20
# The titles that each field of an LldapUser may have in the header, reduced by `_field_of`. `id`
# and `department` are missing on purpose. The first is often a staff number, and the second would
# give access that the author of the list may not have meant to give.
_TITLES: Final = {
    "username": "username user userid uid login loginname account accountname samaccountname",
    "email": "email emailaddress mail mailaddress primaryemail workemail",
    "displayName": "displayname fullname name cn",
    "firstName": "firstname givenname forename",
    "lastName": "lastname surname familyname sn",
    "groups": "groups group groupnames groupname teams team",
    "expiresAt": "expiresat expires expireson expiry expirydate expiration expirationdate "
    "validuntil enddate",
}
_FIELDS: Final = {title: name for name, titles in _TITLES.items() for title in titles.split()}
_REQUIRED: Final = {"username": "Username", "email": "Email"}
_WITHOUT_HEADER: Final = Row(0, list(_REQUIRED))
_ADD_HEADER: Final = "Fill it in, or add a header that names the columns Username and Email"


class Person(NamedTuple):
    """One row of the list."""

    line: int
    fields: dict[str, str]
    """The row's values by the name of the spec field, such as `firstName`, without `groups`."""
    groups: list[str]
    """The cells of the columns for groups. Each cell may name several groups."""


@dataclass(slots=True)
class PeopleList:
    """The people of a CSV file, with the notes and mistakes that were found in the file.

    The messages never quote a cell of an ignored column, because that cell may be a password.
    """

    file: str
    people: list[Person] = field(default_factory=list)
    """The rows that have a username and an address, even if they have other mistakes."""
    notes: list[str] = field(default_factory=list)
    mistakes: list[tuple[int, str]] = field(default_factory=list)
    """Pairs of a line and a message. The line is 0 if the mistake concerns the whole file."""

    def at(self, line: int, message: str) -> str:
        """Return the message with the file's name and the line in front of it."""
        return f"{self.file}:{line}: {message}" if line else f"{self.file}: {message}"

    def print_mistakes(self) -> None:
        """Print all mistakes on standard error, in the order of their lines."""
        for line, message in sorted(self.mistakes, key=lambda each: each[0]):
            complain(printable(self.at(line, message)))


def read_people(path: str) -> PeopleList:
    """Read the CSV file, or standard input for `-`. An unreadable file gives one mistake."""
    found = PeopleList("<stdin>" if path == "-" else path)
    stdin = sys.stdin.buffer if sys.stdin else io.BytesIO()
    source = stdin if path == "-" else Path(path)
    try:
        text, is_guessed = decode_csv(read_bytes(source, MAX_LIST_BYTES))
        if is_guessed:
            found.notes.append("the file is not UTF-8, so it was read as Windows-1252")
        _read_rows(text, found)
    except UnreadableError as error:
        return PeopleList(found.file, mistakes=[(error.line, str(error))])
    if not found.people and not found.mistakes:
        advice = "With `exec`, add -i to pass the file on" if path == "-" else "Add their rows"
        found.mistakes.append((0, f"it lists no people. {advice}"))
    return found


def _read_rows(text: str, found: PeopleList) -> None:
    separator, header = _find_header(text)
    columns = _columns_of(header)
    used = {index for indexes in columns.values() for index in indexes}
    ignored: set[int] = set()
    for row in _rows_of_people(text, separator, header, columns["email"][0], found):
        ignored.update(index for index, cell in enumerate(row.cells) if cell and index not in used)
        if not row.cells:
            why = 'a quotation mark is misplaced or never closed. Inside a cell, write it as ""'
            found.mistakes.append((row.line, why))
        elif header.line and any(row.cells[len(header.cells) :]):
            why = f"it has more cells than the header. Quote each cell that has {quoted(separator)}"
            found.mistakes.append((row.line, why))
        else:
            _add_person(row, header, columns, found)
    titles = dict(enumerate(header.cells))
    ignored.update(index for index, title in titles.items() if title and index not in used)
    if ignored:
        names = [quoted(titles[e]) if titles.get(e) else f"column {e + 1}" for e in sorted(ignored)]
        why = "" if header.line else ", because the file has no header"
        found.notes.append(f"these columns are ignored{why}: {join_names(names)}")


def _rows_of_people(
    text: str, separator: str, header: Row, address: int, found: PeopleList
) -> Iterator[Row]:
    """Yield the rows other than the header and the title above it. Raises UnreadableError.

    A row above the header is a person if it has an address in the column `address`. Sorting a sheet
    can move people there.
    """
    count = 0
    for row in rows_of(text, separator):
        if len(row.cells) > MAX_COLUMNS:
            raise UnreadableError(row.line, f"it has more than {MAX_COLUMNS:,} cells. Remove some")
        if row.line < header.line and row.cells and "@" not in _cell(row, address):
            found.notes.append(f"line {row.line} is ignored, because it is above the header")
        elif row.cells != header.cells:
            count += 1
            if count > MAX_PEOPLE:
                raise UnreadableError(0, f"it lists more than {MAX_PEOPLE:,} people: split it")
            yield row


def _find_header(text: str) -> tuple[str, Row]:
    """Return the file's separator and its header, which is _WITHOUT_HEADER if it has none.

    `csv.Sniffer` is not used, because a title or a cell with several groups misleads it.
    """
    starts = {each: list(islice(rows_of(text, each), _FIRST_ROWS)) for each in SEPARATORS}
    candidates = [(each, row) for each, rows in starts.items() for row in rows]
    # A row with an address is a person, even if the username happens to be `user` or `mail`.
    headers = [e for e in candidates if _count_required(e[1]) > ("@" in "".join(e[1].cells))]
    if headers:
        return max(headers, key=lambda each: _count_required(each[1]))
    separator = max(starts, key=lambda each: sum("@" in _cell(row, 1) for row in starts[each]))
    return separator, _WITHOUT_HEADER


def _count_required(row: Row) -> int:
    return len(_REQUIRED.keys() & set(map(_field_of, row.cells[:MAX_COLUMNS])))


def _field_of(title: str) -> str | None:
    """Return the spec field that a title such as `E-Mail`, `Group 2` or `Team(s)` stands for."""
    return _FIELDS.get(re.sub(r"[\W\d_]", "", title.lower()))


def _columns_of(header: Row) -> dict[str, list[int]]:
    """Map each field to the indexes of its columns. Raises UnreadableError for a bad header."""
    columns = defaultdict(list)
    for index, title in enumerate(header.cells[:MAX_COLUMNS]):
        if name := _field_of(title):
            columns[name].append(index)
    for name, title in _REQUIRED.items():
        if name not in columns:
            why = f"the header has no column for spec.{name}. Give that column the title {title}"
            raise UnreadableError(header.line, why)
    for name, indexes in columns.items():
        if name != "groups" and len(indexes) > 1:
            titles = join_names([quoted(header.cells[index]) for index in indexes])
            why = f"several columns give spec.{name}: {titles}. Keep only one of them"
            raise UnreadableError(header.line, why)
    return dict(columns)


def _add_person(row: Row, header: Row, columns: dict[str, list[int]], found: PeopleList) -> None:
    cells = {name: [_cell(row, index) for index in indexes] for name, indexes in columns.items()}
    groups = cells.pop("groups", [])
    fields = {name: cell for name, (cell,) in cells.items() if cell}
    # A line break in a person's name only wraps the text in the sheet, so it becomes a space. A
    # username or an address keeps its line break, and is then refused as invalid.
    for name in fields.keys() & PROFILE_FIELDS:
        fields[name] = " ".join(fields[name].splitlines())
    if expiry := fields.pop("expiresAt", None):
        try:
            fields["expiresAt"] = expiry_of(expiry)
        except ValueError as error:
            found.mistakes.append((row.line, str(error)))
    if "username" in fields and "@" in fields.get("email", ""):
        found.people.append(Person(row.line, fields, groups))
        return
    name = "email" if "username" in fields else "username"
    words = "e-mail address" if name == "email" else name
    advice = "Fill it in, or remove the row" if header.line else _ADD_HEADER
    found.mistakes.append((row.line, f"column {columns[name][0] + 1} has no {words}. {advice}"))


def _cell(row: Row, index: int) -> str:
    return row.cells[index] if index < len(row.cells) else ""
