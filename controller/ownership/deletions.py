"""Deletions in lldap: whether they are meant, and how many at once."""

import bisect
import threading
from collections import deque
from collections.abc import Callable
from functools import partial

from controller.api import KINDS, Kind
from controller.api.reasons import Reason
from controller.harness import ReasonedError, fail
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import Object, Resource
from controller.process.sharedcall import SharedCall
from informers import ApiFailure, StatusError, StatusKind


class UninstallGuard:
    """Tells whether objects are deleted because the operator is uninstalled. Any thread."""

    def __init__(self, kube: Kube, namespace: str) -> None:
        self._kube = kube
        self._namespace = namespace
        self._ask = {kind.kind: SharedCall(partial(self._read, kind)) for kind in KINDS}

    def seems_uninstalling(self, kind: Kind) -> bool:
        """The same, but False if the API server gives no clear answer.

        Use it to avoid waiting for lldap during an uninstall. Before a deletion use `uninstalling`.
        """
        try:
            return self.uninstalling(kind)
        except ReasonedError:
            return False

    def uninstalling(self, kind: Kind) -> bool:
        """Whether the CRD or the operator's namespace goes: then lldap stays as it is.

        Asked before each deletion in lldap. Raises ReasonedError if the API server gives no clear
        answer; the deletion waits then.
        """
        return self._ask[kind.kind]()

    def is_in_progress(self, kind: Kind) -> bool:
        """Whether the CRD or the operator's namespace is clearly Terminating now."""
        try:
            return self._definition_goes(kind, if_gone=False) or self._namespace_goes()
        except ReasonedError:
            return False

    def _read(self, kind: Kind) -> bool:
        return self._definition_goes(kind, if_gone=True) or self._namespace_goes()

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
        """Whether it is being deleted. An answer about something else is no answer."""
        metadata = answer.get("metadata")
        if not isinstance(metadata, dict) or metadata.get("name") != name:
            raise self._unclear(what)
        return "deletionTimestamp" in metadata

    def _unclear(self, what: str) -> Exception:
        return fail(
            Reason.DELETING,
            f"nothing is deleted in lldap until the API server says whether {what} is being "
            "deleted: check the operator's rights to read it",
        )


WINDOW_SECONDS = 60.0
SOON_SECONDS = 1.0  # a turn that has come is asked for again after this
VARIABLE = "LLDAP_MAX_DELETIONS_PER_MINUTE"


class Brake:
    """Allows `per_minute` deletions a minute in each namespace; 0 is no limit. Any thread.

    An object over the limit is told when to ask again. Namespaces do not wait for each other.
    """

    def __init__(self, per_minute: int, monotonic: Callable[[], float]) -> None:
        self._per_minute = per_minute
        self._monotonic = monotonic
        self._lock = threading.Lock()  # guards all below
        self._passed: dict[str, str] = {}  # in the last minute: the namespace by uid
        self._recent: dict[str, deque[float]] = {}  # their times, by namespace
        self._tickets: dict[str, int] = {}  # of those that wait, by uid
        self._waiting: dict[str, list[int]] = {}  # the same by namespace, ascending

    def pass_or_wait(self, resource: Resource, words: str) -> None:
        """Go on with one deletion, or raise ReasonedError Deleting with the place in the queue."""
        place, seconds = self.take(resource)
        if place:
            raise fail(
                Reason.DELETING,
                f"{words} waits at place {place} of namespace {resource.namespace} for its "
                f"deletion in lldap: {VARIABLE} holds back many at once",
                after=seconds,
            )

    def take(self, resource: Resource) -> tuple[int, float]:
        """Place 0: delete now. Else the place in the queue, and the seconds until its turn."""
        if not self._per_minute:
            return 0, 0.0
        uid, namespace, now = resource.uid, resource.namespace, self._monotonic()
        with self._lock:
            self._forget_old_locked(now)
            if uid in self._passed:  # its deletion did not come to an end: it is still the same one
                return 0, 0.0
            recent = self._recent.setdefault(namespace, deque())
            if len(recent) < self._per_minute:
                self._passed[uid] = namespace
                recent.append(now)
                self._leave_locked(namespace, uid)
                return 0, 0.0
            waiting = self._waiting.setdefault(namespace, [])
            if uid not in self._tickets:
                self._tickets[uid] = waiting[-1] + 1 if waiting else 0
                waiting.append(self._tickets[uid])
            place = bisect.bisect_left(waiting, self._tickets[uid])
            rounds, slot = divmod(place, self._per_minute)
            turn = recent[slot] + (rounds + 1) * WINDOW_SECONDS
            return place + 1, max(SOON_SECONDS, turn - now)

    def forget(self, namespace: str, uid: str) -> None:
        """The object is gone."""
        with self._lock:
            self._leave_locked(namespace, uid)

    @property
    def waiting(self) -> int:
        """How many deletions wait."""
        with self._lock:
            return len(self._tickets)

    def _leave_locked(self, namespace: str, uid: str) -> None:
        if uid not in self._tickets:
            return
        waiting = self._waiting[namespace]
        del waiting[bisect.bisect_left(waiting, self._tickets.pop(uid))]
        if not waiting:
            del self._waiting[namespace]

    def _forget_old_locked(self, now: float) -> None:
        while self._passed:
            uid, namespace = next(iter(self._passed.items()))
            recent = self._recent[namespace]
            if recent[0] > now - WINDOW_SECONDS:
                return
            del self._passed[uid], recent[0]
            if not recent:
                del self._recent[namespace]
