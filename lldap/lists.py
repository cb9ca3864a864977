"""Finds the users or groups in a list whose attributes lldap may have dropped in a race.

lldap reads a list's entries with one SQL query and their stored attributes with a second one,
without a transaction. It pairs them by walking through both results in the order of the ids. If an
entry with an attribute is created between the queries, the walk gets stuck at that entry's values.
Every later entry is then returned without stored attributes, and lldap reports no error.

So if an entry has a stored attribute, all entries before it are complete. The entries after the
last such entry are called unproved here, and may have to be read again.
"""

from collections.abc import Sequence
from itertools import takewhile
from typing import Final

from lldap.models import Group, Schema, Target, User
from lldap.names import BUILT_IN_ATTRIBUTES

_BUILT_IN_BUT_STORED: Final = frozenset({"avatar", "first_name", "last_name"})


class Columns:
    """Finds the entries of a list that may be incomplete because they have no stored attribute.

    Most built-in attributes are columns of the user's or group's own database row. lldap always
    returns those, so they do not show that an entry is complete.
    """

    def __init__(self) -> None:
        self._names = {each: BUILT_IN_ATTRIBUTES[each] - _BUILT_IN_BUT_STORED for each in Target}

    def learn(self, schema: Schema) -> None:
        """Add the built-in attributes of `schema`, since a later lldap may have more of them."""
        for target in Target:
            built_in = {name for name, each in schema.of(target).items() if each.is_hardcoded}
            self._names[target] |= built_in - _BUILT_IN_BUT_STORED

    def unproved_users(self, listed: Sequence[User]) -> list[str]:
        """Return the ids of the users at the end of `listed` that have no stored attribute.

        lldap may have dropped their attributes. `listed` must be one list, in lldap's order.
        """
        is_bare = self._names[Target.USER].issuperset
        return [each.id for each in takewhile(lambda u: is_bare(u.attributes), reversed(listed))]

    def unproved_groups(self, listed: Sequence[Group]) -> list[Group]:
        """Return the groups whose attributes lldap may have dropped from this list.

        Only a group that was created during the query, with a lower id, can cause that. A new group
        usually has the highest id, but PostgreSQL and MariaDB can commit a lower id later. Such a
        group leaves a gap in the listed ids, so only groups after a gap are returned.
        """
        is_bare = self._names[Target.GROUP].issuperset
        proved = max((each.id for each in listed if not is_bare(each.attributes)), default=0)
        later = sorted((each for each in listed if each.id > proved), key=lambda each: each.id)
        return [each for gapless, each in enumerate(later, proved + 1) if each.id != gapless]


def confirms(later: Sequence[Group], first: Sequence[Group], unproved: Sequence[Group]) -> bool:
    """Return whether the list `later` shows that the `unproved` groups in `first` were complete.

    They were complete if none of them has gained an attribute, and no new group has appeared with
    an id below the highest of theirs.
    """
    listed = {each.id for each in first}
    names = {each.id: set(each.attributes) for each in unproved}
    highest = max(names)
    if any(each.id < highest and each.id not in listed for each in later):
        return False
    return all(names[each.id].issuperset(each.attributes) for each in later if each.id in names)
