"""Reads the dates of a list of people, as a spreadsheet saves them."""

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
_TIME: Final = re.compile(r"[ t]\d\d?:\d\d.*", re.IGNORECASE)
_LONGEST: Final = 64
_WRITE_ISO: Final = "Give the column the date format YYYY-MM-DD"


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
        raise ValueError(f"the expiry {quoted(text)} can mean {' or '.join(dates)}. {_WRITE_ISO}")
    raise ValueError(
        f"the expiry {quoted(text)} is neither a date with a four-digit year nor a time with its "
        f"zone, such as 2040-06-30T17:00:00Z. {_WRITE_ISO}"
    )


def start_of(cell: str, today: str) -> str:
    """Return the day on which a row starts, as YYYY-MM-DD. A time of day is ignored.

    Raises ValueError if the cell is no date. It may have two meanings if both days have come.
    """
    dates = sorted(map(str, _readings(_TIME.sub("", cell[:_LONGEST]))))
    if not dates:
        raise ValueError(f"the start is not a date with a four-digit year. {_WRITE_ISO}")
    if dates[1:] and dates[-1] > today:
        raise ValueError(f"the start can mean {' or '.join(dates)}. {_WRITE_ISO}")
    return dates[0]


def day_after(expiry: str) -> str:
    """Return the expiry that includes this date. A time stays, and so does 9999-12-31."""
    with suppress(ValueError, OverflowError):
        return str(datetime.date.fromisoformat(expiry) + datetime.timedelta(days=1))
    return expiry


def describe_last_day(expiry: str) -> str:
    """Return the words that name the last day with access, or "" unless `expiry` is a date."""
    if day_after(expiry) == expiry:
        return ""
    return f" (last day {datetime.date.fromisoformat(expiry) - datetime.timedelta(days=1)})"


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
