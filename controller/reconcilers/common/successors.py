"""Queries the API server for a successor before an account or group is deleted in lldap.

A successor is an object that takes over the entry of a deleted object. The informer cache may lag,
so it could miss a successor that was just created.
"""

import re
import threading
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from controller.api import Kind
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.kubernetes.cache import Cache
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import instance_of, reserves_name
from controller.ownership.entries import Entry, kind_of, lldap_name_of, name_of
from controller.ownership.transfer import Transfers
from controller.reconcilers.common.locks import KeyedLocks
from informers import StatusError, StatusKind

# How long a list of objects from the API server is kept. During that time it is reused for the
# deletions that were already due when the list was read.
LIST_SECONDS = 30.0

# Matches a well-formed `namespace/name`. The successor annotation is free text, and a request with
# a malformed name would fail on every retry and block the deletion.
_KEY = re.compile(r"[-a-z0-9]{1,63}/[a-z0-9][-a-z0-9.]{0,252}")

Excludes = Callable[[Resource], bool]
"""A predicate that is true for an object which names the lldap entry but may not take it over."""


class _Listed(NamedTuple):
    at: float
    names: dict[str, list[str]]
    """The metadata.name of each possible successor, by the username or group name in its spec."""


class LiveSuccessors:
    """Finds objects on the API server that would take over a deleted object's lldap entry.

    It finds them even if the informer cache does not have them yet. It is thread-safe.
    """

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
        # The lock of a kind and namespace is held during its list request, so that deletions share
        # that list, and a slow list delays no other namespace.
        self._listing = KeyedLocks()
        # This lock guards `_lists`.
        self._lock = threading.Lock()
        # The recent results of list requests, by kind and namespace.
        self._lists: dict[tuple[str, str], _Listed] = {}

    def find(self, owner: Resource, entry: Entry, *, overdue_seconds: float) -> str | None:
        """Return `namespace/name` of an object that would take over the owner's entry, or None.

        The named successor is checked first. Then the owner's namespace is searched, unless the
        deletion delay is 0. Errors of the REST client are raised.
        """
        if named := self.find_named_by(owner, entry):
            return named
        if not self._settings.deletion_delay_seconds:
            # The watch delivers events in order, so the informer cache already has a successor that
            # was created before the owner was deleted. `RecentDeletions.confirm` finds one that was
            # created during the short wait of a final deletion.
            return None
        excludes = partial(self._transfers.is_excluded, entry)
        name = name_of(entry)
        return self.find_in(owner.namespace, kind_of(owner), name, excludes, overdue_seconds)

    def find_named_by(self, owner: Resource, entry: Entry) -> str | None:
        """Return the key of the owner's named successor if it exists and may take the entry."""
        excludes = partial(self._transfers.is_excluded, entry)
        return self.find_named(kind_of(owner), self.named_key(owner), name_of(entry), excludes)

    def named_key(self, owner: Resource) -> str:
        """Return `namespace/name` from the successor annotation, or "" if missing or malformed."""
        named = self._transfers.invitation(owner)
        return named.key if named and _KEY.fullmatch(named.key) else ""

    def find_named(self, kind: Kind, key: str, lldap_name: str, excludes: Excludes) -> str | None:
        """Return `key` if that object exists, names `lldap_name` and may take over, else None."""
        namespace, _, name = key.partition("/")
        if not _KEY.fullmatch(key) or not self._settings.watches(namespace):
            return None
        found = self._read(kind, namespace, name, lldap_name)
        return key if found and not excludes(found) else None

    def _read(self, kind: Kind, namespace: str, name: str, lldap_name: str) -> Resource | None:
        """Return the object from the API server if it is living and names `lldap_name`."""
        try:
            found = Resource(self._kube.get(kind.kind, namespace, name))
        except StatusError as error:
            if error.kind is not StatusKind.NOT_FOUND:
                raise
            return None
        return found if self._is_living(found) and lldap_name_of(found) == lldap_name else None

    def find_in(
        self,
        namespace: str,
        kind: Kind,
        lldap_name: str,
        excludes: Excludes,
        overdue_seconds: float,
    ) -> str | None:
        """Return the key of an object in `namespace` that may take over `lldap_name`, or None.

        The deletion became due `overdue_seconds` ago. An earlier list from the API server is reused
        only if it was read after that moment, because an older list could miss a successor. A
        listed object is read once more, because it may have been deleted since. It could even be
        the entry's own deleted object, and the lock-out would then wait for nothing.

        `excludes` is applied only to an object that the informer cache has with this name in lldap.
        """
        scope = (kind.kind, namespace)
        now = self._monotonic()
        with self._listing.hold([scope]):
            with self._lock:
                self._lists = {k: v for k, v in self._lists.items() if v.at > now - LIST_SECONDS}
                listed = self._lists.get(scope)
            if listed is None or listed.at < now - overdue_seconds:
                listed = self._list(*scope)
                with self._lock:
                    self._lists[scope] = listed
        for name in listed.names.get(lldap_name, ()):
            cached = self._cache.get(kind, namespace, name)
            if cached is not None and lldap_name_of(cached) == lldap_name and excludes(cached):
                continue
            if (found := self._read(kind, namespace, name, lldap_name)) and reserves_name(found):
                return f"{namespace}/{name}"
        return None

    def _list(self, kind: str, namespace: str) -> _Listed:
        at = self._monotonic()
        found = map(Resource, self._kube.iter_objects(kind, namespace))
        names: dict[str, list[str]] = {}
        for each in found:
            if self._is_living(each) and reserves_name(each):
                names.setdefault(lldap_name_of(each), []).append(each.name)
        return _Listed(at, names)

    def _is_living(self, candidate: Resource) -> bool:
        return not candidate.deleting and instance_of(candidate.raw) == self._settings.instance
