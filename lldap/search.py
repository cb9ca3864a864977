"""Finds the ids of the accounts that a bulk read does not know yet, in small requests.

lldap can filter accounts only by exact values and by groups. A single request for all other
accounts would block lldap for seconds in a large directory. Its time grows with the square of the
accounts that it returns, and with the square of the ids that it excludes. So the search asks for
the other members of one group after another, and then for the accounts in none of those groups.

At the first read, any group may have many unknown members, so the caller names the groups that must
be searched. A later read knows nearly all accounts, and searches only as many groups as it needs to
shorten the list of excluded ids. For example, take 2,000 known accounts in four departments of 500.
The search asks for the other members of one department, and then of a second one. Its last request
excludes those two departments by group, and the remaining 1,000 accounts by id.

The search misses an account that moves, between two requests, to a group that has already been
searched. Its result therefore never shows that an account is gone. Only a request by id does.
"""

import math
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Sequence
from itertools import chain
from typing import Any

from lldap.responses import ListedUser

EXCLUDED_IDS = 1_000
"""The number of ids that one request should exclude. A search is split until it gets this low."""

NAMED_IDS = 30_000
"""The maximum number of ids that a request excludes if the search cannot be split any further.

lldap's databases limit the values in one SQL statement. SQLite allows 32,766.
"""

# lldap reads all memberships for each group in a filter. That takes about as long as excluding this
# share of all accounts by id.
_COST_OF_GROUP = 1 / 40
# If there are more groups than this, several groups are searched in one request.
_GROUP_REQUESTS = 32
# The most alternatives in one `any`, because SQLite limits the depth of an expression to 1,000.
_ALTERNATIVES = 100

Filter = dict[str, Any]
"""A value of lldap's GraphQL type `RequestFilter`."""


def search(
    list_users: Callable[[Filter | None], Iterable[ListedUser]],
    read: Iterable[ListedUser],
    *,
    groups: Collection[int] = (),
    skipped: Collection[str] = (),
) -> list[str]:
    """Return the ids of the accounts that are neither in `read` nor in `skipped`.

    `list_users` sends one request. `groups` holds the groups that may have many unknown members.
    Each of them is searched before the remaining accounts are listed. `skipped` must be short,
    because every request names all of its ids.
    """
    state = _Search(groups)
    state.add(read)
    found = []
    while True:
        part = state.next_groups()
        found += state.add(list_users(state.filter(part, skipped)))
        if not part:
            return found
        state.searched |= part


class _Search:
    """Chooses the groups for each request of a search, and the accounts that it excludes."""

    def __init__(self, groups: Collection[int]) -> None:
        self._required = set(groups)
        self._groups_together = math.ceil(len(groups) / _GROUP_REQUESTS)
        # This maps the id of each account that was read or found to the ids of its groups.
        self._seen: dict[str, tuple[int, ...]] = {}
        self.searched: set[int] = set()
        """The groups whose members have all been seen."""

    def add(self, listed: Iterable[ListedUser]) -> list[str]:
        """Exclude these accounts from later requests, and return the ids that are new."""
        new = {user.id: groups for user, groups in listed if user.id not in self._seen}
        self._seen |= new
        return list(new)

    def next_groups(self) -> set[int]:
        """Return the groups to search next, or no group if the remaining accounts come next."""
        if waiting := self._required - self.searched:
            # Search the groups that seem smallest first, so that a group with nearly all accounts
            # comes when few of them are left. Such a group is usually among the oldest.
            sizes = Counter(chain.from_iterable(self._seen.values()))
            order = sorted(waiting, key=lambda group: (sizes[group], -group))
            return set(order[: self._groups_together])
        ids = [user for user, groups in self._seen.items() if self.searched.isdisjoint(groups)]
        if len(ids) <= EXCLUDED_IDS:
            return set()
        # Take the largest group that is within the limit, or else the smallest group.
        large = self._large_groups(ids)
        fitting = [group for group, size in large.items() if size <= EXCLUDED_IDS]
        return set(fitting[:1] or list(large)[-1:])

    def filter(self, part: set[int], skipped: Collection[str]) -> Filter | None:
        """Return the filter for the unseen members of `part`, or for all unseen accounts."""
        members = [user for user, groups in self._seen.items() if not part.isdisjoint(groups)]
        groups, ids = self._exclusions(members if part else self._seen)
        conditions = [
            _any(_member_of(sorted(part))),
            _none(_member_of(groups)),
            all_but([*sorted(skipped), *ids]),
        ]
        given = [each for each in conditions if each]
        return {"all": given} if len(given) > 1 else next(iter(given), None)

    def _exclusions(self, users: Iterable[str]) -> tuple[list[int], list[str]]:
        """Return the searched groups and the ids that together exclude these accounts cheaply."""
        groups = []
        ids = list(users)
        while useful := [each for each in self._large_groups(ids) if each in self.searched]:
            groups.append(useful[0])
            ids = [user for user in ids if useful[0] not in self._seen[user]]
        return groups, ids

    def _large_groups(self, ids: list[str]) -> dict[int, int]:
        """Return the groups that are cheaper to exclude than their members among `ids`.

        Each group is mapped to the number of those members, and the largest group comes first.
        """
        sizes = Counter(chain.from_iterable(map(self._seen.__getitem__, ids)))
        cost = len(self._seen) * _COST_OF_GROUP
        return {group: size for group, size in sizes.most_common() if size > cost}


def with_ids(ids: Iterable[str]) -> list[Filter]:
    """Return one filter for each of these user ids."""
    return [{"eq": {"field": "id", "value": user}} for user in ids]


def all_but(ids: Sequence[str]) -> Filter | None:
    """Return the filter that excludes the first NAMED_IDS of these users, or None for no users."""
    return _none(with_ids(ids[:NAMED_IDS]))


def _member_of(groups: Iterable[int]) -> list[Filter]:
    return [{"memberOfId": group} for group in groups]


def _none(filters: list[Filter]) -> Filter | None:
    return {"not": _any(filters)} if filters else None


def _any(filters: list[Filter]) -> Filter | None:
    starts = range(0, len(filters), _ALTERNATIVES)
    chunks = [{"any": filters[start : start + _ALTERNATIVES]} for start in starts]
    return {"any": chunks} if chunks else None
