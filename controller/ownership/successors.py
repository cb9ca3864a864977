"""Asks the API server for a successor before an entry is deleted: the informers may lag."""

import re
import threading
from collections.abc import Callable
from typing import NamedTuple

from controller.configuration.rules import Rules
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import Resource, in_dry_run, instance_of
from controller.ownership.entries import Entry, claim_of, name_of
from controller.ownership.mark import Invitation
from controller.ownership.transfer import Transfers
from informers import StatusError, StatusKind

LIST_SECONDS = 30.0  # so long one list serves the deletions that were due when it was made

# The annotation is free text, and a path that the API server refuses would hold up the deletion.
_KEY = re.compile(r"[-a-z0-9]{1,63}/[a-z0-9][-a-z0-9.]{0,252}")


class _Listed(NamedTuple):
    at: float
    keys: dict[str, str]  # of an object that can inherit, by its claim


class LiveSuccessors:
    """Finds successors that the informers may not have yet. It is thread-safe."""

    def __init__(
        self, rules: Rules, kube: Kube, transfers: Transfers, monotonic: Callable[[], float]
    ) -> None:
        self._rules = rules
        self._kube = kube
        self._transfers = transfers
        self._monotonic = monotonic
        self._lock = threading.Lock()  # guards _lists; one list at a time
        self._lists: dict[tuple[str, str], _Listed] = {}  # by kind and namespace

    def find(self, owner: Resource, entry: Entry, *, overdue_seconds: float) -> str | None:
        """The key of the named successor, or else of one in the owner's namespace.

        Raises what the REST client raises.
        """
        if named := self._transfers.invitation(owner):
            found = self._read(owner.kind, named)
            inherits = found and self._is_living(found) and claim_of(found) == name_of(entry)
            return named.key if inherits else None
        if not self._rules.deletion_delay_seconds:
            return None  # it was created before the deletion, and came earlier by the same watch
        scope, now = (owner.kind, owner.namespace), self._monotonic()
        with self._lock:
            self._lists = {k: v for k, v in self._lists.items() if v.at > now - LIST_SECONDS}
            listed = self._lists.get(scope)
            if listed is None or listed.at < now - overdue_seconds:
                listed = self._lists[scope] = self._list(*scope)
        return listed.keys.get(name_of(entry))

    def _read(self, kind: str, named: Invitation) -> Resource | None:
        if not self._rules.watches(named.namespace) or not _KEY.fullmatch(named.key):
            return None
        try:
            return Resource(self._kube.get(kind, named.namespace, named.name))
        except StatusError as error:
            if error.kind is not StatusKind.NOT_FOUND:
                raise
        return None

    def _list(self, kind: str, namespace: str) -> _Listed:
        at, found = self._monotonic(), map(Resource, self._kube.iter_objects(kind, namespace))
        heirs = (each for each in found if self._is_living(each) and not in_dry_run(each))
        return _Listed(at, {claim_of(each): each.key for each in heirs})

    def _is_living(self, candidate: Resource) -> bool:
        return not candidate.deleting and instance_of(candidate.raw) == self._rules.instance
