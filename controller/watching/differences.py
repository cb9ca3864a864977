"""Decides which objects are reconciled after a change in lldap."""

import logging
from collections.abc import Callable, Hashable, Iterable, Iterator
from functools import partial
from operator import eq
from typing import Any, NamedTuple

from controller.api import LLDAP_ATTRIBUTE_SCHEMA, LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER, Target
from controller.api.names import GRANTS_ATTRIBUTE, OWNER_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE
from controller.dispatch.dispatch import ENDED_GRANTS_NAMESPACE, RECYCLE_BIN_NAMESPACE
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

FREE_REPEATS = 5
"""How many times a change that keeps coming back in lldap is undone without any delay."""
FIRST_DELAY_SECONDS = 30.0
"""The first delay before a repeated change is undone. It doubles up to the resync period."""

_LOG = logging.getLogger("controller.watching.differences")

_Key = tuple[str, str]
"""A kind, and a key in that kind's work queue, such as an object's `namespace/name`."""


class _Seen(NamedTuple):
    after: object
    repeats: int
    at: float


class DifferenceHandler:
    """Enqueues the objects that are affected when lldap differs from its cache (`Mirror`).

    | what changed in lldap | what is enqueued |
    |---|---|
    | any field of an account or group | the objects that name or own it; its recycle bin key |
    | its existence, name, owner or grants | also its LldapMemberships, and its groups or members |
    | an account's grants | also the account's own key (see `EndedGrants`), without any delay |
    | a membership | its LldapUser, LldapGroup and LldapMemberships; groups that include the group |
    | an attribute in the schema | its LldapAttributeSchemas, and the objects that use it |

    Two operators could undo each other's changes forever. So a change that keeps coming back is
    undone after a growing delay. In the meantime, a reconcile normally just reports the change.
    Only one thread at a time may call this handler.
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
        """Enqueue the objects that the differences affect.

        An outdated difference does no harm, because a reconcile gets only the key, and works out
        for itself what has to change.
        """
        forgotten = self._clock.monotonic() - 2 * self._resync_seconds
        self._seen = {subject: each for subject, each in self._seen.items() if each.at > forgotten}
        for user_id, user in found.users.items():
            delay = self._entry_delay(user)
            self._enqueue_disabled(user_id, delay)
            self._queue(self._of_user(user), self._shorten(user_id, delay))
            if _have_grants_changed(user):
                self._queue([(LLDAP_MEMBERSHIP.kind, f"{ENDED_GRANTS_NAMESPACE}/{user_id}")], 0.0)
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

    # --- Which objects a difference affects --------------------------------------------------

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
            # Also find the owner through the owner attribute, because during a rename the
            # LldapGroup's spec has a different name than the group in lldap.
            owner = self._cache.get(kind, owner_attr.namespace, owner_attr.name)
            if owner is not None and owner.uid == owner_attr.uid:
                yield owner.kind, owner.key

    def _of_attribute(self, name: str) -> Iterator[_Key]:
        # Check both targets, because an attribute of one can block its name for the other.
        for target in Target:
            lldap_name = attribute_index_key(target, name)
            yield from _keys(self._cache.by_lldap_name(LLDAP_ATTRIBUTE_SCHEMA, lldap_name))
            yield from _keys(self._cache.naming(lldap_name))

    # --- Priorities and delays -----------------------------------------------------------------

    def _queue(self, keys: Iterable[_Key], delay: float, priority: int = PRIORITY_WAITED) -> None:
        """Enqueue the keys. A `delay` asks their reconciles to postpone repairs in lldap.

        The default priority is below that of changes in Kubernetes. A restored lldap database can
        affect every object, and a person's edit should not wait behind all of them.
        """
        for kind, key in dict.fromkeys(keys):
            if not delay:
                self._queues.add(kind, key, priority)
            elif key.startswith(RECYCLE_BIN_NAMESPACE):
                # An entry in the recycle bin has no object whose status could report the delay, so
                # its reconcile is simply postponed.
                self._queues[kind].add_after(key, delay, priority)
            else:
                self._queues.defer(kind, key, delay, priority)

    def _shorten(self, user_id: str, delay: float) -> float:
        """Cap the delay at FIRST_DELAY_SECONDS if the account must stay locked out.

        `_enqueue_disabled` has already enqueued the account's keys with a short delay. If a worker
        has taken such a key since, a long delay would replace the short one and postpone the
        lock-out.
        """
        return min(delay, FIRST_DELAY_SECONDS) if self._lock_out_keys(user_id) else delay

    def _lock_out_keys(self, user_id: str) -> dict[str, int]:
        user = self._mirror.user(user_id)
        return lock_out_keys(self._cache, self._mirror, user, self._clock.now()) if user else {}

    def _enqueue_disabled(self, user_id: str, delay: float) -> None:
        """Enqueue a disabled account's keys before other work, with at most a short delay.

        A session that is still open may have undone the lock-out, for example by setting a
        password.
        """
        for key, priority in self._lock_out_keys(user_id).items():
            self._queue([(LLDAP_USER.kind, key)], min(delay, FIRST_DELAY_SECONDS), priority)

    def _entry_delay(self, difference: Difference[User] | Difference[Group]) -> float:
        before, after = difference
        entry = after or before
        assert entry is not None
        # Count repeats by name, because a group that is deleted and created again gets a new id.
        subject = (kind_of(entry).kind, name_of(entry))
        return self._delay(subject, describe_entry(entry), after, lambda was: is_same(was, before))

    def _delay(
        self, subject: Hashable, label: str, after: object, was_kept: Callable[[Any], bool]
    ) -> float:
        """Return the seconds to wait before undoing this change in lldap, and count its repeats.

        `was_kept` gets the value that the previous difference of `subject` left, and returns
        whether the mirror still had that value. If not, the operator has presumably undone the
        previous change, so this change counts as a repeat.
        """
        seen = self._seen.get(subject)
        repeats = 0 if seen is None or was_kept(seen.after) else seen.repeats + 1
        self._seen[subject] = _Seen(after, repeats, self._clock.monotonic())
        if repeats < FREE_REPEATS:
            return 0.0
        if repeats == FREE_REPEATS:
            _LOG.warning(
                "%s is changed in lldap each time that the operator has set it, so the operator "
                "now waits longer before it undoes the change: look for a second operator or a "
                "script that manages it",
                label,
            )
        doublings = min(repeats - FREE_REPEATS, 16)
        return min(FIRST_DELAY_SECONDS * 2.0**doublings, self._resync_seconds)


def _relevant_parts(entry: Entry | None) -> tuple[object, ...]:
    """Return the parts of an account or group whose change affects more than its own object."""
    if entry is None:
        return ()
    names = (OWNER_ATTRIBUTE, GRANTS_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE)
    return (entry.uuid, name_of(entry), *map(entry.attributes.get, names))


def _have_grants_changed(user: Difference[User]) -> bool:
    """Return whether the record of grants of an existing account has changed."""
    before, after = user
    if before is None or after is None:
        return False
    return before.attributes.get(GRANTS_ATTRIBUTE) != after.attributes.get(GRANTS_ATTRIBUTE)


def _keys(resources: Iterable[Resource]) -> Iterator[_Key]:
    return ((each.kind, each.key) for each in resources)
