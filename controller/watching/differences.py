"""Decides which objects are reconciled after a change in lldap."""

import logging
from collections.abc import Callable, Hashable, Iterable, Iterator
from functools import partial
from operator import eq
from typing import Any, NamedTuple

from controller.api import LLDAP_ATTRIBUTE_SCHEMA, LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER, Target
from controller.api.names import GRANTS_ATTRIBUTE, MARK_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE
from controller.dispatch.dispatch import RECYCLE_BIN_NAMESPACE
from controller.harness import Resource
from controller.kubernetes.cache import Cache, attribute_index_key, pair
from controller.ownership.entries import Entry, describe_entry, is_built_in, kind_of, name_of
from controller.ownership.ownerattribute import OwnerAttribute, parse_owner
from controller.ownership.recyclestate import bin_key, recycle_state
from controller.process.clock import Clock
from controller.watching.lockoutkeys import lock_out_keys
from controller.watching.queues import PRIORITY_DUE, PRIORITY_WAITED, Queues
from lldap import Group, Mirror, User
from lldap.differences import Difference, Differences, is_same
from lldap.names import group_key, user_key

FREE_REPEATS = 5  # A change that is made again after the operator undid it is answered so often.
FIRST_DELAY_SECONDS = 30.0  # Then the answer waits. The delay doubles up to the resync's period.

_LOG = logging.getLogger("controller.watching.differences")

_Key = tuple[str, str]  # kind, namespace/name


class _Seen(NamedTuple):
    after: object
    repeats: int
    at: float


class DifferenceHandler:
    """Queues the objects that a difference between lldap and its cache concerns.

    | what differs | who is looked at again |
    |---|---|
    | anything of a user or group | its objects; its place in the recycle bin |
    | its existence, name, owner or grants | also its memberships, and its groups or members |
    | who is in a group | the user, the group, their memberships, and the groups that include it |
    | an attribute of the schema | its LldapAttributeSchemas, and the objects that name it |

    Two operators that undo each other's changes would never come to rest, so a change that keeps
    coming back is answered later and later, and meanwhile only reported. One thread at a time calls
    it.
    """

    def __init__(
        self, cache: Cache, mirror: Mirror, queues: Queues, clock: Clock, resync_seconds: float
    ) -> None:
        self._cache = cache
        self._mirror = mirror
        self._queues = queues
        self._clock = clock
        self._resync_seconds = resync_seconds
        self._seen: dict[Hashable, _Seen] = {}

    def on_differences(self, found: Differences) -> None:
        """Queue objects. Each reconcile reads lldap again before it changes anything."""
        forgotten = self._clock.monotonic() - 2 * self._resync_seconds
        self._seen = {subject: each for subject, each in self._seen.items() if each.at > forgotten}
        for user_id, user in found.users.items():
            delay = self._entry_delay(user)
            self._enqueue_disabled(user_id, delay)
            self._queue(self._of_user(user), self._shorten(user_id, delay))
        for group in found.groups.values():
            self._queue(self._of_group(group), self._entry_delay(group))
        for (user_id, group_id), has_joined in found.edges.items():
            self._on_edge(user_id, group_id, has_joined=has_joined)
        for (target, name), (before, after) in found.attributes.items():
            delay = self._delay((target, name), f"attribute {name}", after, partial(eq, before))
            self._queue(self._of_attribute(name), delay)

    def _on_edge(self, user_id: str, group_id: int, *, has_joined: bool) -> None:
        group = self._mirror.group(group_id)
        label = f"user {user_id} in {describe_entry(group) if group else 'a deleted group'}"
        delay = self._delay((user_id, group_id), label, has_joined, lambda was: was != has_joined)
        if group is not None and is_built_in(group.display_name):
            self._queue(self._of_entry(group), min(delay, FIRST_DELAY_SECONDS), PRIORITY_DUE)
        self._enqueue_disabled(user_id, delay)
        self._queue(self._of_edge(user_id, group), self._shorten(user_id, delay))

    # --- who is concerned --------------------------------------------------------------------

    def _of_user(self, user: Difference[User]) -> Iterator[_Key]:
        for each in filter(None, user):
            yield from self._of_entry(each)
            if _relevant_parts(user.before) != _relevant_parts(user.after):
                yield from _keys(self._cache.memberships_of_user(each.id))
                for group_id in sorted(self._mirror.groups_of(each.id)):
                    yield from self._of_edge(each.id, self._mirror.group(group_id))

    def _of_group(self, group: Difference[Group]) -> Iterator[_Key]:
        for each in filter(None, group):
            yield from self._of_entry(each)
            if _relevant_parts(group.before) != _relevant_parts(group.after):
                memberships = self._cache.memberships_of_group(name_of(each))
                yield from _keys([*memberships, *self._cache.groups_above([name_of(each)])])
                yield from _keys(self._cache.dry_run_users_naming(name_of(each)))
                named = {user_key(str(one.spec.get("userName"))) for one in memberships}
                for user_id in sorted(named | self._mirror.members(each.id)):
                    yield from self._of_edge(user_id, None)

    def _of_edge(self, user_id: str, group: Group | None) -> Iterator[_Key]:
        if user := self._mirror.user(user_id):
            yield from self._of_entry(user)
        if group is not None:
            yield from self._of_entry(group)
            yield from _keys(
                self._cache.by_lldap_name(LLDAP_MEMBERSHIP, pair(user_id, name_of(group)))
            )
            yield from _keys(self._cache.groups_above([name_of(group)]))

    def _of_entry(self, entry: Entry) -> Iterator[_Key]:
        kind = kind_of(entry)
        yield from _keys(self._cache.by_lldap_name(kind, name_of(entry)))
        if state := recycle_state(entry):
            yield kind.kind, bin_key(entry)
            if kind is LLDAP_GROUP:
                yield from _keys(self._cache.by_lldap_name(kind, group_key(state.name)))
        elif isinstance(owner_attr := parse_owner(entry.attributes), OwnerAttribute):
            # A group's object may ask for another name.
            owner = self._cache.get(kind, owner_attr.namespace, owner_attr.name)
            if owner is not None and owner.uid == owner_attr.uid:
                yield owner.kind, owner.key

    def _of_attribute(self, name: str) -> Iterator[_Key]:
        for target in Target:  # A name has one type, for users and groups.
            lldap_name = attribute_index_key(target, name)
            yield from _keys(self._cache.by_lldap_name(LLDAP_ATTRIBUTE_SCHEMA, lldap_name))
            yield from _keys(self._cache.naming(lldap_name))

    # --- when ----------------------------------------------------------------------------------

    def _queue(self, keys: Iterable[_Key], delay: float, priority: int = PRIORITY_WAITED) -> None:
        """Queue behind the changes in Kubernetes, since a restored database concerns everybody."""
        for kind, key in dict.fromkeys(keys):
            if not delay:
                self._queues.add(kind, key, priority)
            elif key.startswith(RECYCLE_BIN_NAMESPACE):  # It has no status to report in.
                self._queues[kind].add_after(key, delay, priority)
            else:
                self._queues.defer(kind, key, delay, priority)

    def _shorten(self, user_id: str, delay: float) -> float:
        """A later report replaces the timer of an earlier one, so a lock-out gets no long delay."""
        user = self._mirror.user(user_id)
        is_urgent = user is not None and lock_out_keys(self._cache, user, self._clock.now())
        return min(delay, FIRST_DELAY_SECONDS) if is_urgent else delay

    def _enqueue_disabled(self, user_id: str, delay: float) -> None:
        """Let nothing hold up a lock-out that a session may have undone."""
        user = self._mirror.user(user_id)
        for key in lock_out_keys(self._cache, user, self._clock.now()) if user else ():
            self._queue([(LLDAP_USER.kind, key)], min(delay, FIRST_DELAY_SECONDS), PRIORITY_DUE)

    def _entry_delay(self, difference: Difference[User] | Difference[Group]) -> float:
        before, after = difference
        entry = after or before
        assert entry is not None
        # A group that is created again has another id.
        subject = (kind_of(entry).kind, name_of(entry))
        return self._delay(subject, describe_entry(entry), after, lambda was: is_same(was, before))

    def _delay(
        self, subject: Hashable, label: str, after: object, was_kept: Callable[[Any], bool]
    ) -> float:
        """Return how long the answer waits.

        `was_kept` tells whether the cache still had the result of the subject's last difference.
        If not, the operator has changed it since.
        """
        seen = self._seen.get(subject)
        repeats = 0 if seen is None or was_kept(seen.after) else seen.repeats + 1
        self._seen[subject] = _Seen(after, repeats, self._clock.monotonic())
        if repeats < FREE_REPEATS:
            return 0.0
        if repeats == FREE_REPEATS:
            _LOG.warning(
                "%s is changed in lldap each time that the operator has set it, so the operator "
                "answers more slowly: look for a second operator or a script that manages it",
                label,
            )
        doublings = min(repeats - FREE_REPEATS, 16)
        return min(FIRST_DELAY_SECONDS * 2.0**doublings, self._resync_seconds)


def _relevant_parts(entry: Entry | None) -> tuple[object, ...]:
    """Return the parts of a user or group that matter to the objects of others."""
    if entry is None:
        return ()
    names = (MARK_ATTRIBUTE, GRANTS_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE)
    return (entry.uuid, name_of(entry), *map(entry.attributes.get, names))


def _keys(resources: Iterable[Resource]) -> Iterator[_Key]:
    return ((each.kind, each.key) for each in resources)
