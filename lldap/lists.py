"""Finds the entries of a list whose attributes lldap may have left out.

lldap reads a list's entries with one query and their stored attributes with a second one, without
a transaction, and pairs them by walking through both results in the order of the ids. If an entry
with an attribute is created between the queries, the walk stops at that entry's values. Every
later entry then comes without stored attributes, and lldap reports no error.

So an entry that has a stored attribute proves that all entries before it are complete.
"""

from collections.abc import Sequence
from itertools import takewhile
from typing import Final

from lldap.models import Group, Schema, Target, User
from lldap.names import BUILT_IN_ATTRIBUTES

_BUILT_IN_BUT_STORED: Final = frozenset({"avatar", "first_name", "last_name"})


class Columns:
    """Knows the attributes that lldap takes from an entry's own row, and so never leaves out."""

    def __init__(self) -> None:
        self._names = {each: BUILT_IN_ATTRIBUTES[each] - _BUILT_IN_BUT_STORED for each in Target}

    def learn(self, schema: Schema) -> None:
        """Add the built-in attributes of `schema`, since a later lldap may have more of them."""
        for target in Target:
            built_in = {name for name, each in schema.of(target).items() if each.is_hardcoded}
            self._names[target] |= built_in - _BUILT_IN_BUT_STORED

    def unproved_users(self, listed: Sequence[User]) -> list[str]:
        """Return the ids of the users in one list, in lldap's order, that may lack attributes."""
        is_bare = self._names[Target.USER].issuperset
        return [each.id for each in takewhile(lambda u: is_bare(u.attributes), reversed(listed))]

    def unproved_groups(self, listed: Sequence[Group]) -> list[Group]:
        """Return the groups that may lack attributes.

        A new group usually has the highest id, but PostgreSQL and MariaDB can commit a lower id
        later. Such a group leaves a gap in the ids of the list.
        """
        is_bare = self._names[Target.GROUP].issuperset
        proved = max((each.id for each in listed if not is_bare(each.attributes)), default=0)
        later = sorted((each for each in listed if each.id > proved), key=lambda each: each.id)
        return [each for gapless, each in enumerate(later, proved + 1) if each.id != gapless]


def confirms(later: Sequence[Group], first: Sequence[Group], unproved: Sequence[Group]) -> bool:
    """Tell whether a later list shows that the `unproved` groups of the first one were complete.

    It does if no group has appeared below them, and none of them has gained an attribute.
    """
    listed = {each.id for each in first}
    names = {each.id: set(each.attributes) for each in unproved}
    highest = max(names)
    if any(each.id < highest and each.id not in listed for each in later):
        return False
    return all(names[each.id].issuperset(each.attributes) for each in later if each.id in names)
