"""Finds the Unix ids that are shared, and each `uidnumber` that is too low for a person.

lldap allows two accounts with one `uidnumber`, and two groups with one `gidnumber`. Linux then
gives them the same access to files. For the same reason, an account must not have the number of a
system account. An empty formula in a spreadsheet gives 0, which is the number of root.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, TypeVar

from controller.access.specs import has_disabled_address
from controller.api import LLDAP_GROUP, LLDAP_USER
from controller.commands.terminal.text import join_names
from controller.ownership.entries import Entry, kind_of, name_of
from controller.ownership.recyclestate import recycle_state
from lldap import User

UID: Final = "uidnumber"
# The attribute that must be unique for each kind. A user's gidnumber is not checked, because it
# names the user's primary group, which several users may share.
ID_ATTRIBUTES: Final = {LLDAP_USER.kind: UID, LLDAP_GROUP.kind: "gidnumber"}
ADVICE: Final = "give each its own number, or Linux gives them the same access to files"
FIRST_UID: Final = 1000
TOO_LOW: Final = (
    f"a {UID} below {FIRST_UID} can be that of a system account, and 0 is root's. Choose a higher "
    "number"
)

_NUMBER: Final = re.compile(r"\s*[+-]?[0-9]{1,20}\s*")
_T = TypeVar("_T")


def find_shared_ids(holders: Iterable[tuple[_T, Sequence[object]]]) -> dict[int, list[_T]]:
    """Map each Unix id that is used more than once to the accounts or groups that use it.

    `holders` pairs each account or group with the values of its id attribute. Values that are not
    numbers, such as Flux variables, are skipped.
    """
    found: dict[int, list[_T]] = defaultdict(list)
    for holder, values in holders:
        for number in numbers_in(values):
            found[number].append(holder)
    return {number: found[number] for number in sorted(found) if len(found[number]) > 1}


def describe_shared_ids(entries: Sequence[Entry]) -> Iterator[str]:
    """Yield one message for each Unix id that several accounts or several groups share.

    Disabled accounts and entries in the recycle bin count too, because files on Linux hosts may
    still belong to their ids.
    """
    for kind, name in ID_ATTRIBUTES.items():
        holders = ((e, e.attributes.get(name, ())) for e in entries if kind_of(e).kind == kind)
        for sharing in find_shared_ids(holders).values():
            yield f"{join_names(sorted(map(_describe, sharing)))} have the same {name}"


def is_low_uid(values: Sequence[object]) -> bool:
    """Return whether the values of a `uidnumber` have a number in the range of system accounts."""
    return any(number < FIRST_UID for number in numbers_in(values))


def describe_low_uids(entries: Sequence[Entry]) -> Iterator[str]:
    """Yield one warning that names the accounts whose `uidnumber` is too low, if there are any."""
    users = (each for each in entries if isinstance(each, User))
    yield from _describe_low([_describe(e) for e in users if is_low_uid(e.attributes.get(UID, ()))])


def describe_uids(uids: Mapping[str, Sequence[object]], changed: set[str]) -> Iterator[str]:
    """Yield the warnings about the numbers of the people in `changed`.

    `uids` maps the username of every account to the values of its `uidnumber`.
    """
    yield from _describe_low([name for name in changed if is_low_uid(uids[name])])
    for sharing in find_shared_ids(uids.items()).values():
        if not changed.isdisjoint(sharing):
            yield f"{join_names(sorted(sharing))} have the same {UID}: {ADVICE}"


def _describe_low(names: list[str]) -> Iterator[str]:
    if names:
        yield f"{join_names(sorted(names))}: {TOO_LOW}"


def numbers_in(values: Sequence[object]) -> set[int]:
    """Return those of an attribute's values that are numbers."""
    return {int(text) for text in map(str, values) if _NUMBER.fullmatch(text)}


def _describe(entry: Entry) -> str:
    if state := recycle_state(entry):
        return f"{state.name} (in the recycle bin)"
    is_disabled = isinstance(entry, User) and has_disabled_address(entry)
    return f"{name_of(entry)} (disabled)" if is_disabled else name_of(entry)
