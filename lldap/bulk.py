"""Reads many users, in requests that are cheap for lldap and answers of a limited size.

lldap has no paging, and gives all attribute values of a user or none, photos included. So users
are asked for by their ids, and the size of each account is remembered for the next read.

lldap loads the photos of all users in a list even if only their ids are asked for, and serves
nobody else meanwhile. So a list of users that are not known by id is the last resort.

A list can lack attributes (see `lldap.lists`). What this module returns has been checked for that.
"""

import threading
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from functools import partial
from typing import Any

from lldap import answers, documents
from lldap.answers import ListedUser, understood
from lldap.briefs import BriefReader
from lldap.classify import Asked
from lldap.errors import AnswerTooLarge, BadAnswer, OutcomeUnknown, Unavailable
from lldap.lists import Columns, confirms
from lldap.models import Directory, Group, User, digested, digested_size
from lldap.session import Session

PAGED_READ = 500
"""So many known ids make a paged read: below it costs more than it saves.

That is for users without groups. The number shrinks with the size of a page.
"""

NAMED_IDS = 30_000
"""So many are named; the databases refuse more values in one statement (SQLite above 32,766)."""

USERS_TOGETHER = 10_000
"""So many are asked for at once. Each page waits for a connection of lldap to its database, for
30 s at most; nor does lldap hand any out while it puts a long list together: that one comes alone.
"""

BATCH_BYTES = 6 * 2**20
"""Of long values in one answer, as planned. An answer of twice the size is dropped unread."""

PHOTO_BYTES = 2**13
"""An account with more bytes of long values counts as one with a photo. SSH keys are shorter."""

Cached = Callable[[str], tuple[User | None, frozenset[int]]]
"""Gives a user and the ids of its groups, as they were read before."""

_USER_BYTES = 2**11  # allowed on top for each user that is expected
_LARGE_ACCOUNT = 2**19  # bytes of long values
_PAGE = 100  # users without groups
_SMALLEST_PAGE = 10
_GROUP_LISTS = 5  # tries to get two lists of groups that agree
_SAMPLE = 10  # users that are read ahead
_SAMPLED_ABOVE = 50  # users
_SLOWEST_BYTES_A_SECOND = 10 * 2**20  # at which lldap loads photos

_Filter = dict[str, Any] | None
_Listed = tuple[dict[str, Any], list[ListedUser]]  # the data of an answer, and users


class BulkReader:
    """Lists users with digests for their long values. Ids are in lower case. It is thread-safe."""

    def __init__(self, session: Session, *, ids_first: bool) -> None:
        self._session = session
        self._sizes: dict[str, int] = {}  # bytes of long values; a hint, so it needs no lock
        self._large_read = threading.Lock()
        self._columns = Columns()
        self._briefs = BriefReader(session)
        self._page = _PAGE  # a hint too
        self._ids_first = ids_first
        self._was_cut_off = False
        self.list_seconds = 0.0
        """How long lldap may need for the photos in any list of users."""

    def lock_if_large(self, user_id: str) -> AbstractContextManager[object]:
        """Hold it to read one user: not every thread is to have a photo in memory at once."""
        is_large = self._sizes.get(user_id, 0) > _LARGE_ACCOUNT
        return self._large_read if is_large else nullcontext()

    def photo_sizes(self) -> dict[str, int]:
        """Return the bytes of long values of each account with a photo, as of the last read."""
        return {user: size for user, size in self._sizes.copy().items() if size > PHOTO_BYTES}

    def directory(self, known: set[str], cached: Cached | None = None) -> Directory:
        """Read all users, groups and attributes. `known` are users that probably exist.

        With `cached`, an account with a photo is read whole only if it is seen to have changed.
        """
        found = None
        if not (self._ids_first or self._was_cut_off):
            with_photos = list(self._refreshed(self.photo_sizes(), cached)) if cached else []
            found = self._read_as_planned(known, with_photos)
        data, users = found or self._read_by_ids(known)
        # MariaDB finds josé by the id jose too, so two pages can have the same user.
        users = list({listed[0].id: listed for listed in users}.values())
        sizes = self._sizes.copy()
        sizes = {user.id: sizes[user.id] for user, _ in users if user.id in sizes}
        self._sizes, total = sizes, sum(sizes.values())
        self.list_seconds = min(total / _SLOWEST_BYTES_A_SECOND, documents.DIRECTORY_SECONDS)
        self._ids_first = self._was_cut_off = False
        self._page = _page_size(users)
        data["groups"] = self._complete_groups(data)
        return understood("directory", lambda raw: answers.directory(raw, users), data)

    def users_with_dates(self, ids: set[str], cached: Cached | None) -> Iterator[ListedUser]:
        """List users with their passwords' present dates. Other attributes may be `cached` ones."""
        if cached and self._briefs.compares_dates:
            found = list(self._refreshed(ids & self.photo_sizes().keys(), cached))
            if self._briefs.compares_dates:  # That read may have been the first to try.
                yield from found
                ids = ids - {user.id for user, _ in found}
        yield from self.users(sorted(ids))

    def needs_photo_for_date(self, user: User) -> bool:
        """Tell whether `users_with_dates` has to download a photo of this user each time."""
        has_photo = digested_size(digested(user.attributes)) > PHOTO_BYTES
        return has_photo and not (self._briefs.read([user]) and self._briefs.compares_dates)

    def _refreshed(self, ids: Iterable[str], cached: Cached) -> Iterator[ListedUser]:
        """Yield the cached accounts, and read whole only those that are seen to have changed."""
        for batch in self._batches(sorted(ids), self._page):
            before = {user.id: (user, groups) for user, groups in map(cached, batch) if user}
            briefs = self._briefs.read([user for user, _ in before.values()]) if before else []
            same = {user.id: (user, groups) for user, groups in _unchanged(briefs, before)}
            yield from same.values()
            changed = list(self.users(sorted(before.keys() - same.keys())))
            yield from changed
            unlisted = before.keys() - {user.id for user, _ in briefs}
            if any(user.id in unlisted and user == before[user.id][0] for user, _ in changed):
                # The database spells a date in another way, so each poll would read this photo.
                self._briefs.compares_dates = False

    def _complete_groups(self, data: dict[str, Any]) -> list[Group]:
        """Return the groups of an answer, or of a later one if they may lack attributes.

        lldap cannot filter groups, so all of them are listed again.
        """
        groups = understood("directory", answers.listed_groups, data)
        for _ in range(_GROUP_LISTS):
            if not (doubtful := self._columns.unproved_groups(groups)):
                return groups
            again = understood("directory", answers.listed_groups, self._groups_and_schema())
            if confirms(again, groups, doubtful):
                return groups
            groups = again
        raise BadAnswer("directory: the groups changed each time that lldap listed them")

    def _expects_many_photos(self, ids: list[str]) -> bool:
        step = len(ids) // _SAMPLE
        sampled = sum(digested_size(user.attributes) for user, _ in self.users(ids[::step]))
        return step * sampled > _limit(len(ids))

    def _read_as_planned(self, known: set[str], read: Sequence[ListedUser] = ()) -> _Listed | None:
        """Read in as few requests as the known sizes allow. Return None if that was too much."""
        skipped = {user.id for user, _ in read[:NAMED_IDS]}
        sizes = {user: size for user, size in self._sizes.copy().items() if user not in skipped}
        known = known - skipped
        large = set(sizes) if sum(sizes.values()) > BATCH_BYTES else set()
        page = self._page
        others = known - large if len(known) * _PAGE >= PAGED_READ * page else set()
        named = [*sorted(large), *sorted(others)][: NAMED_IDS - len(skipped)]
        apart, along = (named, []) if large or len(named) > USERS_TOGETHER else ([], named)
        users = [*read, *self.users(apart)]
        lists = {**_pages(along, page), "rest": _all_but([*sorted(skipped), *named])}
        try:
            data, rest = self._list(lists, len(known.difference(apart)), users_alone=bool(apart))
        except Unavailable as error:
            is_too_much = _is_too_much(error)
            # If the connection broke, lldap may have run out of memory: do not ask that again.
            self._was_cut_off = is_too_much or type(error) is OutcomeUnknown
            if is_too_much:
                return None
            raise
        return self._groups_and_schema() if apart else data, users + rest

    def _read_by_ids(self, known: set[str]) -> _Listed:
        named = [*dict.fromkeys([*self._sizes.copy(), *sorted(known)])][:NAMED_IDS]
        filters = {"filters": _all_but(named)}
        listed = self._session.graphql(documents.ALL_IDS, filters, Asked("directory"))
        ids = named + understood("directory", answers.ids, listed.get("users"))
        is_small = len(ids) <= _SAMPLED_ABOVE and not self._was_cut_off
        if is_small and (found := self._read_as_planned(known)):
            return found
        in_small_steps = self._was_cut_off or self._expects_many_photos(ids)
        users = list(self._list_in_growing_batches(ids) if in_small_steps else self.users(ids))
        return self._groups_and_schema(), users

    def _groups_and_schema(self) -> dict[str, Any]:
        return self._list({}, None, users_alone=False)[0]

    def users(self, ids: Iterable[str]) -> Iterator[ListedUser]:
        """List those of the users that exist."""
        for batch in self._batches(ids, USERS_TOGETHER):
            found = self._list_if_small(batch)
            yield from self._list_in_growing_batches(batch) if found is None else found

    def _batches(self, ids: Iterable[str], most: int) -> Iterator[list[str]]:
        batch: list[str] = []
        total = 0
        for user_id in ids:
            size = self._sizes.get(user_id, 0)
            if batch and (total + size > BATCH_BYTES or len(batch) == most):
                yield batch
                batch, total = [], 0
            batch.append(user_id)
            total += size
        if batch:
            yield batch

    def _list_in_growing_batches(self, ids: Sequence[str]) -> Iterator[ListedUser]:
        """List users of unknown size. Halving would make lldap encode each photo many times."""
        done, count = 0, 1
        while batch := ids[done : done + count]:
            found = self._list_if_small(batch)
            if found is None:
                count = 1
                continue
            yield from found
            done += count
            size = sum(self._sizes.get(user_id, 0) for user_id in batch)
            fitting = count * BATCH_BYTES // max(size, 1)
            count = max(1, min(fitting, 2 * count, _PAGE))

    def _list_if_small(self, ids: Sequence[str]) -> list[ListedUser] | None:
        """List these users, or return None if fewer have to be asked for at once."""
        is_single, pages = len(ids) == 1, _pages(ids, self._page)
        try:
            return self._list(pages, None if is_single else len(ids), users_alone=True)[1]
        except Unavailable as error:
            if not is_single and _is_too_much(error):
                return None
            if not isinstance(error, AnswerTooLarge):
                raise
        raise AnswerTooLarge(
            f"the account {ids[0]} has more than {documents.DIRECTORY_MAX_BYTES // 2**20} MiB of "
            "photos and other values: remove some of them in lldap"
        )

    def _list(
        self, lists: dict[str, _Filter], expected: int | None, *, users_alone: bool
    ) -> _Listed:
        """List about `expected` users; that is None for a request that cannot be made smaller.

        Users that may lack attributes are asked for again, by their ids. That ends, because a page
        is in doubt only if it has fewer users than ids.
        """
        document = documents.directory(lists, users_alone=users_alone)
        if expected is not None:
            document = replace(document, max_bytes=_limit(expected))
        data = self._session.graphql(document, lists, Asked("directory"))
        if not users_alone:
            self._columns.learn(understood("directory", answers.schema, data.get("schema")))
        found: list[ListedUser] = []
        doubtful: list[str] = []
        for name, wanted in lists.items():
            listed = understood("directory", partial(answers.listed_users, data), [name])
            page = (wanted or {}).get("any")
            # No new user can get into a page that has a user for each of its ids.
            if page is None or len(listed) < len(page):
                unproved = self._columns.unproved_users([user for user, _ in listed])
                listed = listed[: len(listed) - len(unproved)]
                doubtful += unproved
            found += listed
        found += self.users(sorted(set(doubtful)))
        for user, _ in found:
            if size := digested_size(user.attributes):
                self._sizes[user.id] = size
            else:
                self._sizes.pop(user.id, None)
        return data, found


def _unchanged(
    briefs: Iterable[ListedUser], before: dict[str, tuple[User, frozenset[int]]]
) -> Iterator[ListedUser]:
    """Yield the cached accounts that a list without attributes agrees with."""
    for listed, groups in briefs:
        user, cached_groups = before.get(listed.id, (None, None))
        is_same = user and user == replace(listed, attributes=user.attributes)
        if user and is_same and cached_groups == frozenset(groups):
            yield user, groups


def _limit(users: int) -> int:
    return 2 * BATCH_BYTES + users * _USER_BYTES


def _is_too_much(error: Unavailable) -> bool:
    """Tell whether the answer was too long, or lldap waited in vain for its database."""
    gave_up = type(error) is Unavailable and bool(error.server_text)
    return gave_up or isinstance(error, AnswerTooLarge)


def _all_but(ids: Sequence[str]) -> _Filter:
    return {"not": {"any": [*_pages(ids, _PAGE).values()]}} if ids else None


def _page_size(users: Sequence[ListedUser]) -> int:
    """Count users and their groups, since lldap gets a row from its database for each."""
    rows = sum(1 + len(groups) for _, groups in users)
    return max(_SMALLEST_PAGE, round(_PAGE * len(users) / rows)) if rows else _PAGE


def _pages(ids: Sequence[str], size: int) -> dict[str, _Filter]:
    """Make a filter for each page: lldap's time grows with the square of a list's values."""
    return {
        f"page{begin // size}": {
            "any": [{"eq": {"field": "id", "value": user}} for user in ids[begin : begin + size]]
        }
        for begin in range(0, len(ids), size)
    }
