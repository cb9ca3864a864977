"""Defines one row of a list of people, and compares the person in it with another one."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from controller.commands.reading.unicodeforms import mended
from controller.commands.reading.variables import variables_in


class Person(NamedTuple):
    """One row of the list."""

    line: int
    fields: dict[str, str]
    """The row's values by the name of the spec field, such as `firstName`, without `groups`."""
    groups: list[str]
    """The cells of the columns for groups. Each cell may name several groups."""
    attributes: dict[str, list[str]]
    """The values of the custom attributes whose cells are not empty, by the attribute's name."""
    ending_column: str = ""
    """The label of the column that ends the person's access, or empty if no column does."""
    is_marked_inactive: bool = False
    """Whether a cell says that the person is not active, other than by a date."""
    start: str = ""
    """The day on which the row starts, as YYYY-MM-DD, or empty if the row names none."""
    is_suspended: bool = False
    """Whether a column such as `Suspended` has a date, which no other contract can move."""

    @property
    def username(self) -> str:
        """The username, which only a row that gives no access today may leave empty."""
        return self.fields.get("username", "")

    @property
    def label(self) -> str:
        """The username, or else the row's line with the person's name, for a message."""
        name = display_name_of(self.fields)
        return self.username or f"{name} in line {self.line}".removeprefix(" in ")


def display_name_of(fields: Mapping[str, str]) -> str:
    """Return the display name, or else the first and the last name if there are both, or ""."""
    names = [fields.get(each) or "" for each in ("firstName", "lastName")]
    return fields.get("displayName") or (" ".join(names) if all(names) else "")


def differ_in_first_name(one: Mapping[str, Any], other: Mapping[str, Any], username: str) -> bool:
    """Return whether two specs both give a first name, and the two names differ.

    If either spec has only a display name, the first words are compared.
    """
    names = [first_name_of(each, username) for each in (one, other)]
    if not (one.get("firstName") and other.get("firstName")):
        names = [each[:1] for each in names]
    return all(names) and names[0] != names[1]


def first_name_of(fields: Mapping[str, Any], username: str) -> list[str]:
    """Return the lower-case words of the first name, or words that begin with it, or none."""
    name = mended(str(fields.get("firstName") or ""))
    if not name:
        # A display name can have the form `Lee, Ann`. By default, it is only the username.
        display_name = mended(str(fields.get("displayName") or ""))
        name = "" if display_name.lower() == username else display_name.rpartition(",")[2]
    return [] if variables_in(name) else name.casefold().split()
