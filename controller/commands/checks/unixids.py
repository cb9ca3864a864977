"""Finds accounts with one `uidnumber` and groups with one `gidnumber`, which lldap allows."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, TypeVar

from controller.access.specs import has_disabled_address
from controller.api import LLDAP_GROUP, LLDAP_USER
from controller.commands.terminal.text import list_names
from controller.ownership.entries import Entry, kind_of, name_of
from controller.ownership.recyclestate import recycle_state
from lldap import User

# A user's gidnumber names the primary group, which people share.
ID_ATTRIBUTES: Final = {LLDAP_USER.kind: "uidnumber", LLDAP_GROUP.kind: "gidnumber"}
ADVICE: Final = "give each its own number, or Linux gives them the same access to files"

_NUMBER: Final = re.compile(r"\s*[+-]?[0-9]{1,20}\s*")
_T = TypeVar("_T")


def find_shared_ids(holders: Iterable[tuple[_T, Sequence[object]]]) -> dict[int, list[_T]]:
    """Return each number that several holders have. Other texts, such as variables, are skipped."""
    found: dict[int, list[_T]] = defaultdict(list)
    for holder, values in holders:
        for number in {int(text) for text in map(str, values) if _NUMBER.fullmatch(text)}:
            found[number].append(holder)
    return {number: found[number] for number in sorted(found) if len(found[number]) > 1}


def describe_shared_ids(entries: Sequence[Entry]) -> Iterator[str]:
    """Name those who share a number. Disabled and deleted ones count, since their files stay."""
    for kind, name in ID_ATTRIBUTES.items():
        holders = ((e, e.attributes.get(name, ())) for e in entries if kind_of(e).kind == kind)
        for sharing in find_shared_ids(holders).values():
            yield f"{list_names(sorted(map(_describe, sharing)))} have the same {name}"


def _describe(entry: Entry) -> str:
    if state := recycle_state(entry):
        return f"{state.name} (in the recycle bin)"
    is_disabled = isinstance(entry, User) and has_disabled_address(entry)
    return f"{name_of(entry)} (disabled)" if is_disabled else name_of(entry)
