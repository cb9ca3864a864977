"""Recognizes an uninstall, in which objects are deleted and everything in lldap stays."""

from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from controller.api import KINDS, Kind
from controller.api.reasons import Reason
from controller.harness import Object, ReasonedError, Resource, fail
from controller.kubernetes.cache import Cache
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import is_paused
from controller.process.clock import Clock
from controller.process.sharedcall import SharedCall
from informers import ApiFailure, StatusError, StatusKind

POLL_SECONDS = 5.0
RESULT_SECONDS = 1.0  # So long one answer serves the deletions that were waiting for a worker.


class _CachedResult(NamedTuple):
    """Says that there was no uninstall after these objects had been deleted."""

    uids: set[str]
    valid_until: float


class UninstallGuard:
    """Asks the API server whether the operator is being uninstalled. It is thread-safe."""

    def __init__(
        self, kube: Kube, namespace: str, deleting: Callable[[Kind], list[Resource]], clock: Clock
    ) -> None:
        """`deleting` returns the cached objects that wait for the operator's finalizer."""
        self._deleting = deleting
        self._clock = clock
        self._answers: dict[str, _CachedResult] = {}  # by kind
        self._kube = kube
        self._namespace = namespace
        self._ask = {kind.kind: SharedCall(partial(self._read, kind)) for kind in KINDS}

    def uninstalling(self, kind: Kind) -> bool:
        """Tell whether the kind's CRD or the operator's namespace is being deleted.

        Raises ReasonedError if the API server gives no clear answer, so that a deletion waits.
        """
        return self._ask[kind.kind]()

    def is_deleted_by_uninstall(self, kind: Kind, resource: Resource) -> bool:
        """Ask `uninstalling` for one deleted object, or use an answer of the last second.

        An uninstall begins before the deletions that it causes. So an answer counts for the
        objects that were deleted before it was asked for, and for each of them once.
        """
        if self._store_result(kind, resource):
            return False
        found = self.uninstalling(kind)
        self._store_result(kind, resource)
        return found

    def _store_result(self, kind: Kind, resource: Resource) -> bool:
        answer = self._cached_result(kind)
        if answer is None or resource.uid not in answer.uids:
            return False
        answer.uids.discard(resource.uid)
        return True

    def _cached_result(self, kind: Kind) -> _CachedResult | None:
        answer = self._answers.get(kind.kind)
        return answer if answer and self._clock.monotonic() < answer.valid_until else None

    def seems_uninstalling(self, kind: Kind) -> bool:
        """Ask `uninstalling`, and take an unclear answer for False. Delete nothing on this."""
        try:
            return self.uninstalling(kind)
        except ReasonedError:
            return False

    def is_in_progress(self, kind: Kind) -> bool:
        """Tell whether the CRD or the operator's namespace is Terminating, and not yet gone."""
        try:
            return self._definition_goes(kind, if_gone=False) or self._namespace_goes()
        except ReasonedError:
            return False

    def _read(self, kind: Kind) -> bool:
        answer = self._cached_result(kind) or _CachedResult(
            {each.uid for each in self._deleting(kind)}, self._clock.monotonic() + RESULT_SECONDS
        )
        try:
            found = self._definition_goes(kind, if_gone=True) or self._namespace_goes()
        except ReasonedError:
            self._answers.pop(kind.kind, None)
            raise
        if found:
            self._answers.clear()
        else:
            self._answers[kind.kind] = answer
        return found

    def _definition_goes(self, kind: Kind, *, if_gone: bool) -> bool:
        what = f"the CustomResourceDefinition {kind.crd_name}"
        try:
            definition = self._kube.custom_resource_definition(kind)
        except ApiFailure as error:
            if isinstance(error, StatusError) and error.kind is StatusKind.NOT_FOUND:
                return if_gone
            raise self._unclear(what) from error
        return self._goes(definition, kind.crd_name, what)

    def _namespace_goes(self) -> bool:
        what = f"the namespace {self._namespace}"
        try:
            namespace = self._kube.namespace(self._namespace)
        except ApiFailure as error:
            raise self._unclear(what) from error
        return self._goes(namespace, self._namespace, what)

    def _goes(self, answer: Object, name: str, what: str) -> bool:
        """Tell whether the object is being deleted. An answer about another object is unclear."""
        metadata = answer.get("metadata")
        if not isinstance(metadata, dict) or metadata.get("name") != name:
            raise self._unclear(what)
        return "deletionTimestamp" in metadata

    def _unclear(self, what: str) -> Exception:
        return fail(
            Reason.DELETING,
            f"nothing is deleted in lldap until the API server says whether {what} is being "
            "deleted: check the operator's permission to read it",
        )


class UninstallPoller:
    """Queues waiting deletions again when an uninstall begins, which causes no watch event.

    One thread calls it. It makes no call while no deletion waits.
    """

    def __init__(
        self,
        cache: Cache,
        is_in_progress: Callable[[Kind], bool],
        enqueue: Callable[[str, str], None],
        clock: Clock,
    ) -> None:
        """`enqueue` takes the kind and `namespace/name`."""
        self._cache = cache
        self._is_in_progress = is_in_progress
        self._enqueue = enqueue
        self._clock = clock
        self._due = clock.monotonic() + POLL_SECONDS

    def step(self) -> float:
        """Ask the API server if it is time, and return the seconds until the next time."""
        if (left := self._due - self._clock.monotonic()) > 0:
            return left
        for kind in KINDS:
            waiting = [each for each in self._cache.deleting(kind) if not is_paused(each)]
            if waiting and self._is_in_progress(kind):
                for each in waiting:
                    self._enqueue(kind.kind, each.key)
        self._due = self._clock.monotonic() + POLL_SECONDS
        return POLL_SECONDS
