"""Formats the rows of `access` as a table, as JSON or as CSV. Each yields its text in lines."""

import csv
import datetime
import io
import json
import re
from collections.abc import Iterable, Iterator, Sequence

from controller.commands.access.report import Row, Undeclared
from controller.commands.terminal.text import printable, quoted, table

Fields = dict[str, str | bool | list[str] | None]

MEMBERSHIP_COLUMNS = ("user", "userState", "group", "groupState", "member", "reasons", "until")
UNDECLARED_COLUMNS = ("kind", "name", "state", "privileged", "groups", "members")

_AMBIGUOUS = re.compile(r'^(\s|-?$)|\s$|\s\s|[,"(]')


def membership_fields(row: Row) -> Fields:
    """Return the fields of a membership for JSON and CSV."""
    until = row.until and row.until.astimezone(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    values = (row.user, row.user_state, row.group, row.group_state, row.is_member)
    return dict(zip(MEMBERSHIP_COLUMNS, (*values, list(row.reasons), until or None), strict=True))


def undeclared_fields(entry: Undeclared) -> Fields:
    """Return the fields of an undeclared account or group for JSON and CSV."""
    groups, members = (entry.related, ()) if entry.kind == "user" else ((), entry.related)
    values = (entry.kind, entry.name, entry.state, entry.is_privileged, [*groups], [*members])
    return dict(zip(UNDECLARED_COLUMNS, values, strict=True))


def as_json(records: Iterable[Fields]) -> Iterator[str]:
    """Yield one JSON array, with a record on each line. It is ASCII, so no terminal acts on it."""
    previous = None
    yield "["
    for each in records:
        if previous is not None:
            yield f"  {previous},"
        previous = json.dumps(each).replace("\x7f", "\\u007f")
    if previous is not None:
        yield f"  {previous}"
    yield "]"


def as_csv(columns: Sequence[str], records: Iterable[Fields]) -> Iterator[str]:
    """Yield a header and the records."""
    yield ",".join(columns)
    for record in records:
        line = io.StringIO()
        cells = (_cell(column, record[column]) for column in columns)
        # Every cell is quoted, because some spreadsheets split lines at semicolons too.
        csv.writer(line, quoting=csv.QUOTE_ALL, lineterminator="").writerow(cells)
        yield line.getvalue()


def _cell(column: str, value: str | bool | list[str] | None) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    text = printable("; ".join(value) if isinstance(value, list) else value or "")
    # A spreadsheet would take "=1+1" for a formula, and "007" for a number.
    is_text = column == "until" or not text or text[0].isalpha()
    return text if is_text else f"'{text}"


def membership_table(rows: Iterable[Row], *, users: bool, groups: bool) -> Iterator[str]:
    """Yield a table, with or without the columns for the user and the group."""
    shown = slice(0 if users else 1, None)
    lines = [("USER", "GROUP", "WHY", "UNTIL")]
    for row in rows:
        group = "-" if row.group is None else _marked(row.group, row.group_state)
        why = "in no group" if row.group is None else "; ".join(row.reasons)
        until = f"{row.until.astimezone(datetime.UTC):%Y-%m-%d %H:%M} UTC" if row.until else ""
        lines.append((_marked(row.user, row.user_state), group, why, until))
    return table([line[shown] if groups else (line[0], *line[2:]) for line in lines])


def undeclared_table(entries: Iterable[Undeclared]) -> Iterator[str]:
    """Yield a table of accounts and groups without an object."""
    lines = [("KIND", "NAME", "PRIVILEGED", "GROUPS OR MEMBERS")]
    for each in entries:
        privileged = "yes" if each.is_privileged else "no"
        lines.append(
            (
                each.kind,
                _marked(each.name, each.state),
                privileged,
                ", ".join(map(_name, each.related)),
            )
        )
    return table(lines)


def _marked(name: str, state: str) -> str:
    return f"{_name(name)} ({state})" if state else _name(name)


def _name(name: str) -> str:
    """Quote a name that could pass for another one, for several, or for one with a state."""
    return quoted(name) if _AMBIGUOUS.search(name) else name
