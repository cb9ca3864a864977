"""Asks the API server for a successor when the deletion delay ends: the informers may lag."""

import re
import threading
from collections.abc import Callable
from typing import NamedTuple

from controller.configuration.rules import Rules
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import Resource, can_inherit, instance_of
from controller.ownership.entries import Entry, claim_of, name_of
from controller.ownership.transfer import Transfers

LIST_SECONDS = 30.0  # so long one list serves the deletions that were due when it was made

# The annotation is free text, and a list that the API server refuses would hold up the deletion.
_NAMESPACE = re.compile(r"[-a-z0-9]{1,63}")


class _Listed(NamedTuple):
    at: float
    keys: dict[str, list[str]]  # of the objects that can inherit, by their claim


class LiveSuccessors:
    """Looks in the namespace of the named successor, or else in the owner's. Any thread."""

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
        """A successor's key, by a list from after the delay. Raises what the REST client raises."""
        named = self._transfers.invitation(owner)
        namespace = named.namespace if named else owner.namespace
        if not self._rules.watches(namespace) or not _NAMESPACE.fullmatch(namespace):
            return None
        scope, now = (owner.kind, namespace), self._monotonic()
        with self._lock:
            self._lists = {k: v for k, v in self._lists.items() if v.at > now - LIST_SECONDS}
            listed = self._lists.get(scope)
            if listed is None or listed.at < now - overdue_seconds:
                listed = self._lists[scope] = self._list(*scope)
        keys = listed.keys.get(name_of(entry), ())
        return next((key for key in keys if named is None or key == named.key), None)

    def _list(self, kind: str, namespace: str) -> _Listed:
        listed = _Listed(self._monotonic(), {})
        for each in map(Resource, self._kube.iter_objects(kind, namespace)):
            if can_inherit(each) and instance_of(each.raw) == self._rules.instance:
                listed.keys.setdefault(claim_of(each), []).append(each.key)
        return listed
