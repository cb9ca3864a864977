"""Converts a date, as a spreadsheet saves it, into a value for spec.expiresAt."""

import datetime
import re
from contextlib import suppress
from typing import Final

from controller.api.shared import parse_expiry
from controller.commands.terminal.text import quoted

# The names are spelt out, because those of the `calendar` module depend on the locale.
_NAMES: Final = (
    "january february march april may june july august september october november december"
)
_MONTHS: Final = {
    spelling: number
    for number, name in enumerate(_NAMES.split(), 1)
    for spelling in (name, name[:3], name[:4], f"{number}", f"{number:02}")
}
_DATE: Final = re.compile(
    r"(\w+)([-./ ]) ?(\w+)[-./, ] ?(\d+)"
    # A spreadsheet adds midnight to a plain date if the column's format has a time.
    r"(?:[ t](?:0?0:00(?::00)?|12:00(?::00)? am))?",
    re.ASCII,
)
_LONGEST: Final = 64


def expiry_of(cell: str) -> str:
    """Return the cell's date as YYYY-MM-DD, or its RFC 3339 time.

    Raises ValueError unless the cell has exactly one meaning. A wrong guess would lock a person
    out too early, or let them keep their access for too long.
    """
    text = cell[:_LONGEST]
    if parse_expiry(time := text.replace(" ", "T", 1)):
        return time
    dates = sorted(map(str, _readings(text)))
    if len(dates) == 1:
        return dates[0]
    if dates:
        raise ValueError(
            f"the expiry {quoted(text)} can mean {' or '.join(dates)}. Give the column the date "
            "format YYYY-MM-DD"
        )
    raise ValueError(
        f"the expiry {quoted(text)} is neither a date with a four-digit year nor a time with its "
        "zone. Give the column the date format YYYY-MM-DD, or write 2040-06-30T17:00:00Z"
    )


def _readings(text: str) -> set[datetime.date]:
    """Return each date that `text` means in some country."""
    if not (found := _DATE.fullmatch(text.lower())):
        return set()
    first, separator, second, third = found.groups()
    orders = [(first, second, third), (third, second, first)]
    # Countries that separate the numbers with dots never put the month first.
    if separator != "." or not first.isdigit():
        orders.append((third, first, second))
    dates = set()
    for year, month, day in orders:
        with suppress(KeyError, ValueError, OverflowError):
            if len(year) == len("YYYY"):
                dates.add(datetime.date(int(year), _MONTHS[month], int(day)))
    return dates
