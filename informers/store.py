"""The in-memory cache of the objects of one kind, with its indexes and a read-only Lister."""

# Store's annotations use `builtins.list`, because from Python 3.14 on a plain `list` there would
# refer to the method `Store.list`.
import builtins
import threading
from collections.abc import Callable, Iterable, Mapping, Sequence

from informers.objects import Object, Objects, object_key

IndexFunc = Callable[[Object], Iterable[str]]
"""A function that returns the values under which an object is indexed.

It runs while the store's lock is held, and must not raise.
"""


class Store:
    """A thread-safe cache of objects by key (see `objects.key_of`), with named indexes.

    It returns the stored objects and not copies, so callers must not modify them. Each change is
    atomic, except that `len` can see a `replace` that is still in progress.
    """

    def __init__(self, indexers: Mapping[str, IndexFunc] | None = None) -> None:
        # This lock guards `_objects` and `_indexes`. Only `__len__` reads without it.
        self._lock = threading.RLock()
        self._objects: dict[str, Object] = {}
        self._indexes = {name: _Index(of) for name, of in (indexers or {}).items()}

    def __len__(self) -> int:
        return len(self._objects)

    def get(self, key: str) -> Object | None:
        """Return the object that is stored under `key`, or None if there is no such object."""
        with self._lock:
            return self._objects.get(key)

    def keys(self) -> builtins.list[str]:
        """Return all keys, unordered."""
        with self._lock:
            return list(self._objects)

    def by_index(self, name: str, value: str) -> Objects:
        """Return the objects with `value` in index `name`, unordered.

        Raises KeyError for an unknown index.
        """
        with self._lock:
            return [self._objects[key] for key in self._indexes[name].keys(value)]

    def index_values(self, name: str) -> builtins.list[str]:
        """Return all values in index `name`. Raises KeyError for an unknown index."""
        with self._lock:
            return self._indexes[name].values()

    def list(self) -> Objects:
        """Return all objects, unordered."""
        with self._lock:
            return list(self._objects.values())

    def snapshot(self, prefix: str = "") -> dict[str, Object]:
        """Return a new dict, by key, of the objects whose key starts with `prefix`."""
        with self._lock:
            if not prefix:
                return self._objects.copy()
            return {key: obj for key, obj in self._objects.items() if key.startswith(prefix)}

    def set(self, key: str, obj: Object) -> None:
        """Add or replace an object."""
        with self._lock:
            old = self._objects.get(key)
            if old is not obj:
                self._objects[key] = obj
                self._index(key, old, obj)

    def delete(self, key: str) -> None:
        """Remove an object if it is there."""
        with self._lock:
            self._index(key, self._objects.pop(key, None), None)

    def replace(self, objects: Mapping[str, Object], prefix: str = "") -> None:
        """Replace all objects whose key starts with `prefix`."""
        with self._lock:
            for key in self.snapshot(prefix).keys() - objects.keys():
                self.delete(key)
            for key, obj in objects.items():
                self.set(key, obj)

    def _index(self, key: str, old: Object | None, new: Object | None) -> None:
        for index in self._indexes.values():
            index.move(key, old, new)


class _Index:
    """A mapping from each indexed value to the keys of the objects that have this value.

    The first key of a value is stored as a plain string, because a set would take about 200 bytes.
    A set replaces the string when a second object gets the same value.
    """

    __slots__ = ("_keys", "_of")

    def __init__(self, of: IndexFunc) -> None:
        self._of = of
        self._keys: dict[str, str | set[str]] = {}

    def keys(self, value: str) -> Iterable[str]:
        """Return the keys of the objects with `value`."""
        found = self._keys.get(value, ())
        return (found,) if isinstance(found, str) else found

    def values(self) -> list[str]:
        """Return all values under which at least one object is indexed."""
        return list(self._keys)

    def move(self, key: str, old: Object | None, new: Object | None) -> None:
        """Re-index `key` after its object changed from `old` to `new`. None means absent."""
        before = tuple(self._of(old)) if old is not None else ()
        after = tuple(self._of(new)) if new is not None else ()
        # Most events do not change the indexed values.
        if before == after:
            return
        for value in {*before}.difference(after):
            self._remove(value, key)
        for value in {*after}.difference(before):
            self._add(value, key)

    def _add(self, value: str, key: str) -> None:
        found = self._keys.setdefault(value, key)
        if isinstance(found, set):
            found.add(key)
        elif found != key:
            self._keys[value] = {found, key}

    def _remove(self, value: str, key: str) -> None:
        found = self._keys[value]
        if isinstance(found, set):
            found.discard(key)
        if found in (key, set()):
            del self._keys[value]


class Lister:
    """A thread-safe, read-only view of a Store. Callers must not modify the returned objects."""

    __slots__ = ("_store", "_unlisted")

    def __init__(self, store: Store, unlisted: Callable[[], frozenset[str]] = frozenset) -> None:
        self._store = store
        self._unlisted = unlisted

    def unlisted_namespaces(self) -> frozenset[str]:
        """Return the watched namespaces whose first list has not succeeded yet.

        The store has no objects of such a namespace, although the API server may have some. The
        result is always empty for an informer that watches the whole cluster.
        """
        return self._unlisted()

    def get(self, namespace: str | None, name: str) -> Object | None:
        """Return the object or None. `namespace` is None for cluster-scoped objects."""
        return self._store.get(object_key(namespace, name))

    def list(self, namespace: str | None = None) -> Objects:
        """Return all objects, or those of a namespace, unordered."""
        if namespace is None:
            return self._store.list()
        return list(self._store.snapshot(f"{namespace}/").values())

    def by_index(self, name: str, value: str) -> Objects:
        """Return the objects with `value` in index `name`. Raises KeyError for an unknown index."""
        return self._store.by_index(name, value)

    def index_values(self, name: str) -> Sequence[str]:
        """Return all values in index `name`. Raises KeyError for an unknown index."""
        return self._store.index_values(name)
