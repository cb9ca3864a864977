"""Locks for what is changed in lldap. An account's is taken before those of its groups."""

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
    """Lets one thread at a time change a user or group of lldap. It is not reentrant.

    MariaDB reports deadlocks when one group is changed by two calls. And a difference between spec
    and lldap only counts while nobody else changes lldap. So a lock is held from the last read
    until the change is confirmed.
    """

    def __init__(self) -> None:
        self._guard = threading.Lock()  # guards _locks
        self._locks: WeakValueDictionary[Key, threading.Lock] = WeakValueDictionary()

    @contextmanager
    def hold(self, keys: Iterable[Key]) -> Iterator[None]:
        """Hold all keys, taken in sorted order: so two callers never wait for each other."""
        with self._guard:
            locks = [self._locks.setdefault(key, threading.Lock()) for key in sorted(set(keys))]
        with ExitStack() as held:
            for lock in locks:
                held.enter_context(lock)
            yield


def user_lock(user_id: str) -> Key:
    """The lock of an account."""
    return ("user", user_id)


def group_lock(group_id: int) -> Key:
    """The lock of a group."""
    return ("group", str(group_id))


def lock_of(entry: Entry) -> Key:
    """The lock of an account or group."""
    return group_lock(entry.id) if isinstance(entry, Group) else user_lock(entry.id)


def attribute_lock(target: str, name: str) -> Key:
    """The lock of an attribute, while it is made or deleted."""
    return ("attribute", f"{target}/{name}")


def entry_locks(resource: Resource, entries: Iterable[Entry]) -> set[Key]:
    """Those of what an object names and has. A group's name counts too: it may have no id yet."""
    if kind_of(resource) is LLDAP_USER:
        return {user_lock(lldap_name_of(resource))}
    groups = [each for each in entries if isinstance(each, Group)]
    names = [lldap_name_of(resource), *map(name_of, groups)]
    return {*(("groupname", name) for name in names), *(group_lock(each.id) for each in groups)}
