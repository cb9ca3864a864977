"""Ends shared claims, so that an entry which a manifest drops also leaves the object's spec.

`controller.kubernetes.managedfields` defines shared claims. Ending them changes neither the spec
nor lldap. The work has its own keys in the queues, so it leaves the back-off of the object's
reconcile alone, and can have a lower priority than any lock-out.
"""

import logging
from dataclasses import dataclass
from typing import Final

from controller.api import Kind
from controller.dispatch.dispatch import SHARED_CLAIMS_NAMESPACE
from controller.harness import DONE, NotLeader, Object, Resource, Result
from controller.kubernetes.cache import Cache
from controller.kubernetes.client import Kube
from controller.kubernetes.managedfields import HAS_SHARED_CLAIMS, without_shared_claims
from controller.process.clock import Clock
from controller.watching.queues import PRIORITY_LAST, Queues
from informers import ApiFailure, StatusError, StatusKind

_LOG = logging.getLogger("controller.reconcile")

FIRST_SECONDS: Final = 1.0
"""The wait before the second write for one generation of an object.

A tool may write its claims back each time. The wait therefore grows with every further write,
until the spec changes or the claims have stayed away for LONGEST_SECONDS after a write.
"""
GROWTH: Final = 4
LONGEST_SECONDS: Final = 3600.0

# The object was changed or deleted between the informer event and the write.
_RACES: Final = frozenset({StatusKind.CONFLICT, StatusKind.NOT_FOUND})


@dataclass(frozen=True, slots=True)
class _Write:
    """The last write of an object's managedFields."""

    version: tuple[str, int]
    """The object's uid and generation."""
    at: float
    wait: float
    """The seconds after the monotonic time `at` in which this version gets no further write."""


class SharedClaims:
    """Handles informer events, and ends the shared claims of the objects that have any.

    Several threads may call `reconcile`, but not for the same key at the same time.
    """

    def __init__(
        self, instance: str, *, cache: Cache, kube: Kube, queues: Queues, clock: Clock
    ) -> None:
        self._instance = instance
        self._cache = cache
        self._kube = kube
        self._queues = queues
        self._clock = clock
        self._writes: dict[tuple[str, str], _Write] = {}

    def on_add(self, obj: Object, initial: bool) -> None:
        """Enqueue an object that has shared claims."""
        del initial
        if HAS_SHARED_CLAIMS in obj:
            resource = Resource(obj)
            key = f"{SHARED_CLAIMS_NAMESPACE}/{resource.key}"
            self._queues[resource.kind].add(key, PRIORITY_LAST)

    def on_update(self, old: Object, new: Object) -> None:
        """Enqueue an object that has shared claims."""
        del old
        self.on_add(new, initial=False)

    def on_delete(self, obj: Object, final_state_unknown: bool) -> None:
        """Do nothing, because `reconcile` forgets the object's last write when that is due."""

    def reconcile(self, kind: Kind, key: str) -> Result:
        """End the shared claims of the object `namespace/name`, unless the write has to wait."""
        cached = self._cache.get(kind, *key.split("/"))
        last = self._writes.get((kind.kind, key))
        age = self._clock.monotonic() - last.at if last else LONGEST_SECONDS
        if cached is None or HAS_SHARED_CLAIMS not in cached.raw:
            if age < LONGEST_SECONDS:
                return Result(requeue_after=LONGEST_SECONDS - age)
            self._writes.pop((kind.kind, key), None)
            return DONE
        version = cached.uid, cached.generation
        wait = FIRST_SECONDS
        if last and last.version == version:
            if age < last.wait:
                return Result(requeue_after=last.wait - age)
            wait = min(last.wait * GROWTH, LONGEST_SECONDS)
        try:
            if self._end_claims(cached):
                self._writes[kind.kind, key] = _Write(version, self._clock.monotonic(), wait)
        except (ApiFailure, NotLeader) as error:
            is_race = isinstance(error, StatusError) and error.kind in _RACES
            if not is_race:
                _LOG.warning("%s %s: managedFields was not updated: %s", cached.kind, key, error)
            return Result(rate_limited=True, error=None if is_race else error)
        # Claims that come back cause an informer event, which enqueues the key earlier.
        return Result(requeue_after=LONGEST_SECONDS)

    def _end_claims(self, cached: Resource) -> bool:
        """Read the object, remove its shared claims, and return whether it still had any."""
        live = Resource(self._kube.get(cached.kind, cached.namespace, cached.name))
        managers = without_shared_claims(live.raw, self._instance)
        if managers is None:
            return False
        # With the resourceVersion, the API server responds with 409 if the object has changed
        # since the read. Otherwise the patch could erase the ownership of a concurrent apply.
        values = {"resourceVersion": live.resource_version, "managedFields": managers}
        self._kube.json_patch(
            live,
            [{"op": "replace", "path": f"/metadata/{k}", "value": v} for k, v in values.items()],
        )
        _LOG.info(
            "%s %s: managedFields was updated, so that an apply can remove the list entries that "
            "it has set",
            live.kind,
            live.key,
        )
        return True
