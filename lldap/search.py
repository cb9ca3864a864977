"""Finds the ids of the accounts that a bulk read does not know yet, in small requests.

lldap can filter accounts only by exact values and by groups. A single request for all other
accounts would block lldap for seconds in a large directory. Its time grows with the square of the
accounts that it returns, and with the square of the ids that it excludes. So the search asks for
the other members of one group after another, and then for the accounts in none of those groups.

At the first read, any group may have many unknown members, and lldap cannot count them. But lldap
reads all memberships for each group in a filter, so searching a small group costs more than it
saves. The search therefore tries a sample of the groups, and a few groups that seem large because
of the accounts that it has seen. It goes on only as long as it finds many accounts.

A later read knows nearly all accounts, and searches only as many groups as it needs to shorten the
list of excluded ids. For example, take 2,000 known accounts in four departments of 500. The search
asks for the other members of one department, and then of a second one. Its last request excludes
those two departments by group, and the remaining 1,000 accounts by id.

Three requests cannot be split, so they grow with the directory:

- No filter divides unknown accounts that have the same groups, or none.
- A later read does not expect many new accounts, so it may list a whole import in one request.
- Without large groups, the last request has to name every known account.

A search that excludes a group misses an account that joins this group after it was searched. Its
result therefore never shows that an account is gone. Only a request by id does.
"""

import math
from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from itertools import chain
from typing import Any

from lldap.accountstates import AccountStateReader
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
# The first read searches a sample of this many groups. The sample is spread over the groups' ids,
# so that it meets groups that were created together, as in an import.
_SAMPLED_GROUPS = 8
# Beside the sample, it searches the groups that seem largest. It takes _MANY_GROUPS once it has
# seen _MANY_ACCOUNTS, and otherwise _FEW_GROUPS. It also takes only those few among more than
# _TOO_MANY_GROUPS, where further guesses would rarely hit a large group. Beyond these numbers, it
# goes on only if each group finds _ACCOUNTS_FOR_GROUP.
_FEW_GROUPS = 4
_MANY_GROUPS = 24
_TOO_MANY_GROUPS = 100
_MANY_ACCOUNTS = 100
_ACCOUNTS_FOR_GROUP = 50
# The most alternatives in one `any`, because SQLite limits the depth of an expression to 1,000.
_ALTERNATIVES = 100
# A filter that is meant to match no account. `all_but` explains its use.
_NOBODY = {"eq": {"field": "display_name", "value": "no account has this display name"}}

Filter = dict[str, Any]
"""A value of lldap's GraphQL type `RequestFilter`."""


def search(
    lister: AccountStateReader,
    read: Iterable[ListedUser],
    groups: Collection[int] = (),
) -> list[str]:
    """Return the ids of the accounts that are not in `read`.

    `groups` holds the groups that may have many unknown members.
    """
    state = _Search(read, groups)
    while (group := state.next_group()) is not None:
        state.add(lister.matching(state.unseen_members(group)))
        state.searched.add(group)
    # The last list may be long, and its accounts' groups are not needed.
    rest = lister.ids_matching(state.unseen_accounts())
    return state.found + [user for user in rest if not state.has_seen(user)]


class _Search:
    """Chooses the group for each request of a search, and the accounts that it excludes."""

    def __init__(self, read: Iterable[ListedUser], groups: Collection[int]) -> None:
        self._unknown_groups = set(groups)
        step = math.ceil(len(groups) / _SAMPLED_GROUPS) or 1
        self._sample = set(sorted(groups, reverse=True)[::step])
        # This maps the id of each account that was read or found to the ids of its groups.
        self._seen = {user.id: member_of for user, member_of in read}
        self.found: list[str] = []
        """The ids of the accounts that the search has found."""
        self.searched: set[int] = set()
        """The groups whose members have all been seen."""

    def add(self, listed: Iterable[ListedUser]) -> None:
        """Note the accounts that are new, and exclude them from later requests."""
        new = {user.id: groups for user, groups in listed if user.id not in self._seen}
        self._seen |= new
        self.found += new

    def has_seen(self, user: str) -> bool:
        """Return whether the account with this id was read or found."""
        return user in self._seen

    def next_group(self) -> int | None:
        """Return the group to search next, or None if the remaining accounts come next."""
        return self._group_with_unknown_members() or self._group_to_exclude()

    def _group_with_unknown_members(self) -> int | None:
        """Return a group that may shorten the last response, as long as such groups are worth it.

        Of those groups, the one that seems smallest comes first, so that a group with nearly all
        accounts comes when few of them are left. Such a group is usually among the oldest.
        """
        if not (waiting := self._unknown_groups - self.searched):
            return None
        sizes = Counter(chain.from_iterable(self._seen.values()))
        by_size = sorted(waiting, key=lambda group: (sizes[group], -group))
        may_guess = len(self._unknown_groups) <= _TOO_MANY_GROUPS
        at_least = _MANY_GROUPS if may_guess and len(self._seen) >= _MANY_ACCOUNTS else _FEW_GROUPS
        allowed = max(at_least, len(self.found) // _ACCOUNTS_FOR_GROUP)
        left = allowed - len(self.searched - self._sample)
        chosen = self._sample.union(by_size[-left:] if left > 0 else ())
        return next((group for group in by_size if group in chosen), None)

    def _group_to_exclude(self) -> int | None:
        """Return a group that shortens the last request's list of ids, if that list is too long."""
        ids = [user for user, groups in self._seen.items() if self.searched.isdisjoint(groups)]
        if len(ids) <= EXCLUDED_IDS:
            return None
        # Take the largest group that is within the limit, or else the smallest group.
        large = self._large_groups(ids)
        fitting = (group for group, size in large.items() if size <= EXCLUDED_IDS)
        return next(chain(fitting, reversed(large)), None)

    def unseen_members(self, group: int) -> Filter:
        """Return the filter for the members of `group` that have not been seen."""
        members = [user for user, groups in self._seen.items() if group in groups]
        return {"all": [*_member_of([group]), *self._without(members)]}

    def unseen_accounts(self) -> Filter | None:
        """Return the filter for all accounts that have not been seen, or None if none has."""
        conditions = self._without(list(self._seen))
        return {"all": conditions} if conditions else None

    def _without(self, ids: list[str]) -> list[Filter]:
        """Return conditions that together exclude these accounts, by searched groups and by id.

        In a small directory they name only ids, so that the search cannot miss an account.
        """
        groups = []
        while len(self._seen) > EXCLUDED_IDS and (
            useful := [each for each in self._large_groups(ids) if each in self.searched]
        ):
            groups.append(useful[0])
            ids = [user for user in ids if useful[0] not in self._seen[user]]
        return [each for each in (_none(_member_of(groups)), all_but(ids)) if each]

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
    """Return the filter that excludes the first NAMED_IDS of these users, or None for no users.

    MariaDB turns a negated list of primary keys into ranges of its index, with memory that grows
    with the square of the ids: 4.8 GiB for 9,000. It does not try that if the condition begins with
    an alternative on a column without an index, so the filter begins with _NOBODY.

    That alternative can only add accounts to the result, and callers ignore an account that they
    already have. Do not negate this filter, because in SQL the alternative is neither true nor
    false for an account without a display name.
    """
    others = _none(with_ids(ids[:NAMED_IDS]))
    return {"any": [_NOBODY, others]} if others else None


def _member_of(groups: Iterable[int]) -> list[Filter]:
    return [{"memberOfId": group} for group in groups]


def _none(filters: list[Filter]) -> Filter | None:
    return {"not": _any(filters)} if filters else None


def _any(filters: list[Filter]) -> Filter | None:
    starts = range(0, len(filters), _ALTERNATIVES)
    chunks = [{"any": filters[start : start + _ALTERNATIVES]} for start in starts]
    return {"any": chunks} if chunks else None
