"""In-process locks for the accounts, groups and attributes that workers change in lldap.

To avoid deadlocks, take an account's lock before the locks of its groups.
"""

import threading
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager
from weakref import WeakValueDictionary

from controller.api import LLDAP_USER
from controller.harness import Resource
from controller.ownership.entries import Entry, kind_of, lldap_name_of, name_of
from lldap import Group

Key = tuple[str, str]


class KeyedLocks:
    """Lets one thread at a time change an account or group in lldap. The locks are not reentrant.

    The locks are needed for two reasons. If lldap runs on MariaDB, two concurrent requests that
    change the same group can deadlock in the database. Also, a comparison of the spec with lldap is
    outdated once another worker changes the same entry. A caller therefore holds the lock from its
    last read until it has verified its change.
    """

    def __init__(self) -> None:
        # This lock guards the dictionary `_locks`.
        self._guard = threading.Lock()
        self._locks: WeakValueDictionary[Key, threading.Lock] = WeakValueDictionary()

    @contextmanager
    def hold(self, keys: Iterable[Key]) -> Iterator[None]:
        """Hold the locks for all `keys` during the `with` block.

        The locks are taken in sorted order, so that two calls with overlapping keys do not
        deadlock.
        """
        with self._guard:
            locks = [self._locks.setdefault(key, threading.Lock()) for key in sorted(set(keys))]
        with ExitStack() as held:
            for lock in locks:
                held.enter_context(lock)
            yield


def user_lock(user_id: str) -> Key:
    """Return the lock key for an lldap account."""
    return ("user", user_id)


def group_lock(group_id: int) -> Key:
    """Return the lock key for an lldap group."""
    return ("group", str(group_id))


def lock_of(entry: Entry) -> Key:
    """Return the lock key for an lldap account or group."""
    return group_lock(entry.id) if isinstance(entry, Group) else user_lock(entry.id)


def attribute_lock(target: str, name: str) -> Key:
    """Return the lock key for adding an attribute to lldap's schema or deleting it."""
    return ("attribute", f"{target}/{name}")


def entry_locks(resource: Resource, entries: Iterable[Entry]) -> set[Key]:
    """Return the lock keys that the reconcile of an LldapUser or LldapGroup needs.

    An LldapUser locks its username. An LldapGroup locks the ids and names of the groups in
    `entries`. It also locks the name in its spec, because a group that does not exist yet has no
    id.
    """
    if kind_of(resource) is LLDAP_USER:
        return {user_lock(lldap_name_of(resource))}
    groups = [each for each in entries if isinstance(each, Group)]
    names = [lldap_name_of(resource), *map(name_of, groups)]
    return {*(("groupname", name) for name in names), *(group_lock(each.id) for each in groups)}
