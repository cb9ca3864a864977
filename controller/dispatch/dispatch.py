"""Turns a key of the work queue into a run of the harness."""

import logging
from collections.abc import Callable
from dataclasses import dataclass
from typing import Generic, TypeVar

from controller.api import LLDAP_GROUP, Kind
from controller.dispatch.gate import Gate
from controller.harness import DONE, Handler, Harness, NotLeader, Resource, Result, ready_of
from controller.telemetry.log import about
from controller.telemetry.redaction import password_scope
from informers import ApiFailure, StatusError

_LOG = logging.getLogger("controller.reconcile")

AFTER_UNINSTALL_SECONDS = 30.0
RECYCLE_BIN_NAMESPACE = "recycle.bin"  # In the keys of entries in the bin. No namespace has a dot.

C = TypeVar("C")


@dataclass(frozen=True)
class Dispatcher(Generic[C]):
    """Looks an object up and hands it to the harness. One thread at a time works on a key."""

    harness: Harness[C]
    get: Callable[[Kind, str, str], Resource | None]
    """The cached object, by kind, namespace and name."""
    handler_of: Callable[[Resource], Handler[C]]
    gate: Gate
    on_missing_group: Callable[[str], None]
    """Told the key of an LldapGroup that does not exist: a built-in one is created again."""
    uninstalling: Callable[[Kind], bool]
    sweep: Callable[[Kind, str], Result]
    """Does what is due for the user or group of that id in the recycle bin."""

    def reconcile(self, kind: Kind, key: str) -> Result:
        """Reconcile the object `namespace/name`."""
        namespace, _, name = key.partition("/")
        if namespace == RECYCLE_BIN_NAMESPACE:
            with password_scope():
                return self.sweep(kind, name)
        resource = self.get(kind, namespace, name)
        if resource is None:
            return self._not_found(kind, key)
        with password_scope():
            result = self.harness.run(resource, self.handler_of(resource))
        log_pass(resource, result)
        return result

    def _not_found(self, kind: Kind, key: str) -> Result:
        self.gate.forget((kind.kind, key))
        try:
            if kind is LLDAP_GROUP:
                self.on_missing_group(key)
        except (ApiFailure, NotLeader) as error:
            if isinstance(error, StatusError) and self.uninstalling(kind):
                # The refusal is expected. The CRD may be installed again while this process runs.
                return Result(requeue_after=AFTER_UNINSTALL_SECONDS)
            _LOG.warning("%s %s is tried again: %s", kind.kind, key, error)
            return Result(rate_limited=True, error=error)
        return DONE


def log_pass(resource: Resource, result: Result) -> None:
    """Log the reason and the next step at level debug, without the message."""
    if not _LOG.isEnabledFor(logging.DEBUG):
        return
    reason = ready_of(resource.status).get("reason", "none")
    message = f"{resource.kind} {resource.key}: reason {reason}, {_next(result)}"
    _LOG.debug("%s", message, extra=about(resource, reason))


def _next(result: Result) -> str:
    error = "" if result.error is None else f"{type(result.error).__name__}, "
    if result.rate_limited:
        return f"{error}again after the back-off"
    if result.requeue_after is None:
        return f"{error}again when something happens"
    return f"{error}again in {result.requeue_after:g} s"
