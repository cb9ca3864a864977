"""Asks the API server for a successor before an entry is deleted: the informers may lag."""

import re
import threading
from collections.abc import Callable
from typing import NamedTuple

from controller.api import Kind
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.kubernetes.cache import Cache
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import instance_of, reserves_name
from controller.ownership.entries import Entry, kind_of, lldap_name_of, name_of
from controller.ownership.transfer import Transfers
from informers import StatusError, StatusKind

LIST_SECONDS = 30.0  # so long one list serves the deletions that were due when it was made

# The annotation is free text, and a path that the API server refuses would hold up the deletion.
_KEY = re.compile(r"[-a-z0-9]{1,63}/[a-z0-9][-a-z0-9.]{0,252}")

Excludes = Callable[[Resource], bool]
"""Tells whether an object that claims the name may not have the entry."""


class _Listed(NamedTuple):
    at: float
    names: dict[str, list[str]]
    """The names of the objects that can inherit, by their claim."""


class LiveSuccessors:
    """Finds successors that the informers may not have yet. It is thread-safe."""

    def __init__(
        self,
        settings: Settings,
        cache: Cache,
        kube: Kube,
        transfers: Transfers,
        monotonic: Callable[[], float],
    ) -> None:
        self._settings = settings
        self._cache = cache
        self._kube = kube
        self._transfers = transfers
        self._monotonic = monotonic
        self._lock = threading.Lock()  # guards _lists; one list at a time
        self._lists: dict[tuple[str, str], _Listed] = {}  # by kind and namespace

    def find(
        self, owner: Resource, entry: Entry, excludes: Excludes, *, overdue_seconds: float
    ) -> str | None:
        """Return the key of the named successor, or else of one in the owner's namespace.

        Raises what the REST client raises.
        """
        kind, lldap_name = kind_of(owner), name_of(entry)
        if self._transfers.invitation(owner):
            return self.find_named(kind, self.named_key(owner), lldap_name, excludes)
        if not self._settings.deletion_delay_seconds:
            return None  # A successor was created before the deletion, so the watch has brought it.
        return self.find_in(owner.namespace, kind, lldap_name, excludes, overdue_seconds)

    def named_key(self, owner: Resource) -> str:
        """Return the `namespace/name` of the named successor, or "" if no object can have it."""
        named = self._transfers.invitation(owner)
        return named.key if named and _KEY.fullmatch(named.key) else ""

    def find_named(self, kind: Kind, key: str, lldap_name: str, excludes: Excludes) -> str | None:
        """Return the key if that object exists and claims the name."""
        namespace, _, name = key.partition("/")
        if not _KEY.fullmatch(key) or not self._settings.watches(namespace):
            return None
        try:
            found = Resource(self._kube.get(kind.kind, namespace, name))
        except StatusError as error:
            if error.kind is not StatusKind.NOT_FOUND:
                raise
            return None
        claims = self._is_living(found) and lldap_name_of(found) == lldap_name
        return key if claims and not excludes(found) else None

    def find_in(
        self,
        namespace: str,
        kind: Kind,
        lldap_name: str,
        excludes: Excludes,
        overdue_seconds: float,
    ) -> str | None:
        """Return the key of an object that claims the name, by a list made after the due time."""
        scope, now = (kind.kind, namespace), self._monotonic()
        with self._lock:
            self._lists = {k: v for k, v in self._lists.items() if v.at > now - LIST_SECONDS}
            listed = self._lists.get(scope)
            if listed is None or listed.at < now - overdue_seconds:
                listed = self._lists[scope] = self._list(*scope)
        for name in listed.names.get(lldap_name, ()):
            cached = self._cache.get(kind, namespace, name)
            if cached is None or lldap_name_of(cached) != lldap_name or not excludes(cached):
                return f"{namespace}/{name}"
        return None

    def _list(self, kind: str, namespace: str) -> _Listed:
        at, found = self._monotonic(), map(Resource, self._kube.iter_objects(kind, namespace))
        names: dict[str, list[str]] = {}
        for each in found:
            if self._is_living(each) and reserves_name(each):
                names.setdefault(lldap_name_of(each), []).append(each.name)
        return _Listed(at, names)

    def _is_living(self, candidate: Resource) -> bool:
        return not candidate.deleting and instance_of(candidate.raw) == self._settings.instance
