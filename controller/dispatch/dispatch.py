"""Finds the object for a key from the work queue, and reconciles that object with the harness."""

import logging
from collections.abc import Callable
from dataclasses import dataclass
from typing import Generic, TypeVar

from controller.api import LLDAP_GROUP, Kind
from controller.dispatch.gate import Gate
from controller.harness import DONE, Handler, Harness, NotLeader, Resource, Result, ready_of
from controller.harness.events import about
from controller.telemetry.redaction import password_scope
from informers import ApiFailure, StatusError

_LOG = logging.getLogger("controller.reconcile")

AFTER_UNINSTALL_SECONDS = 30.0
# Accounts and groups in the recycle bin have no object, so their work queue keys use this
# pseudo-namespace. It cannot clash with a real namespace, whose name cannot contain a dot.
RECYCLE_BIN_NAMESPACE = "recycle.bin"
# The pseudo-namespace for accounts that have to leave a group although no object is left.
ENDED_GRANTS_NAMESPACE = "ended.grants"
# The pseudo-namespace for writes of managedFields. The rest of such a key is `namespace/name`.
SHARED_CLAIMS_NAMESPACE = "shared.claims"

C = TypeVar("C")


@dataclass(frozen=True)
class Dispatcher(Generic[C]):
    """Looks up the object for a work queue key, and passes the object to the harness.

    Several threads may use a dispatcher, but not for the same key at the same time.
    """

    harness: Harness[C]
    get: Callable[[Kind, str, str], Resource | None]
    """Returns the object with this kind, namespace and name from the informer cache, or None.

    If neither its label nor `status.instance` assigns the object to this operator instance, it is
    only a stub, without a spec or a status.
    """
    handler_of: Callable[[Resource], Handler[C]]
    gate: Gate
    on_missing_group: Callable[[str], None]
    """Called with the key of an LldapGroup that is not in the informer cache.

    If the key belongs to one of lldap's built-in groups, the callback creates the LldapGroup.
    """
    uninstalling: Callable[[Kind], bool]
    sweep: Callable[[Kind, str], Result]
    """Reconciles an account or group in the recycle bin, given its kind and its id in lldap."""
    end_grants: Callable[[str], Result]
    """Removes an account without an object from the groups whose grants have ended."""
    end_claims: Callable[[Kind, str], Result]
    """Ends the shared claims in the managedFields of the object with this kind and key."""

    def reconcile(self, kind: Kind, key: str) -> Result:
        """Reconcile the object or lldap entry that `key` (`namespace/name`) refers to."""
        namespace, _, name = key.partition("/")
        if namespace == RECYCLE_BIN_NAMESPACE:
            with password_scope():
                return self.sweep(kind, name)
        if namespace == ENDED_GRANTS_NAMESPACE:
            with password_scope():
                return self.end_grants(name)
        if namespace == SHARED_CLAIMS_NAMESPACE:
            return self.end_claims(kind, name)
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
                # During an uninstall, the API server is expected to refuse the new LldapGroup.
                # Retry later, because the CRD may be installed again while this process runs.
                return Result(requeue_after=AFTER_UNINSTALL_SECONDS)
            _LOG.warning("%s %s is tried again: %s", kind.kind, key, error)
            return Result(rate_limited=True, error=error)
        return DONE


def log_pass(resource: Resource, result: Result) -> None:
    """Log at debug level the reason of the Ready condition, and when the object is requeued."""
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
