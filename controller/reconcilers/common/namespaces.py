"""Finds out whether an object's namespace is being deleted."""

import threading

from controller.api import API_VERSION, LLDAP_MEMBERSHIP
from controller.api.reasons import Reason
from controller.harness import UNTIL_WOKEN, Resource, fail
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import is_suspended
from controller.process.clock import Clock
from controller.watching.queues import PRIORITY_WAITED, Queues
from informers import ApiFailure, StatusError, StatusKind

NAMESPACE_CHECK_SECONDS = 15.0
_PROBE = "namespace-check"
_NO_ANSWER = frozenset(
    {
        StatusKind.INTERCEPTED,
        StatusKind.SERVER_FAULT,
        StatusKind.TOO_MANY_REQUESTS,
        StatusKind.UNAUTHORIZED,
    }
)


class NamespaceCheck:
    """Asks the API server whether a namespace is Terminating. It is thread-safe."""

    def __init__(self, kube: Kube, queues: Queues, clock: Clock) -> None:
        self._kube = kube
        self._queues = queues
        self._clock = clock
        # This maps a namespace that was not Terminating to the monotonic time of its next check.
        # The lock is held during a check too, so that objects whose timers fire together share one
        # request.
        self._next_checks: dict[str, float] = {}
        self._lock = threading.Lock()

    def may_wait(self, resource: Resource) -> bool:
        """Return whether the object's deletion may wait, because its namespace is not Terminating.

        If so, the object is reconciled again at the next check, because no watch event arrives if
        the namespace starts terminating.
        """
        seconds = self._seconds_until_check(resource.namespace)
        if seconds is not None:
            self.check_later(resource, seconds)
        return seconds is not None

    def check_later(self, resource: Resource, seconds: float = NAMESPACE_CHECK_SECONDS) -> None:
        """Reconcile the object again after `seconds`, unless it is paused or in dry-run."""
        if not is_suspended(resource):
            self._queues.set_timer_for_key(resource.kind, resource.key, seconds, PRIORITY_WAITED)

    def wait_for_admin(self, resource: Resource, message: str) -> None:
        """Raise ProtectedAccount to keep the object Terminating, unless its namespace is too."""
        if self.may_wait(resource):
            raise fail(Reason.PROTECTED_ACCOUNT, message, after=UNTIL_WOKEN)

    def _seconds_until_check(self, namespace: str) -> float | None:
        """Return the seconds until the namespace's next check, or None if it is Terminating.

        A namespace that is not Terminating is checked once in NAMESPACE_CHECK_SECONDS. Terminating
        is never remembered, because the namespace may be created again at any time.
        """
        with self._lock:
            now = self._clock.monotonic()
            self._next_checks = {name: due for name, due in self._next_checks.items() if due > now}
            if namespace not in self._next_checks:
                if self.is_terminating(namespace):
                    return None
                now = self._clock.monotonic()
                self._next_checks[namespace] = now + NAMESPACE_CHECK_SECONDS
            return self._next_checks[namespace] - now

    def is_terminating(self, namespace: str) -> bool | None:
        """Ask the API server whether the namespace is being deleted. None means no answer.

        The operator usually has no permission to read that namespace. It may create
        LldapMemberships there, and the API server refuses a dry run of that with the cause
        NamespaceTerminating. It checks that before the admission policies, so any other refusal
        counts as False.
        """
        membership = {
            "apiVersion": API_VERSION,
            "kind": LLDAP_MEMBERSHIP.kind,
            "metadata": {"name": _PROBE, "namespace": namespace},
            "spec": {"userName": _PROBE, "groupName": _PROBE},
        }
        try:
            self._kube.admit(LLDAP_MEMBERSHIP.kind, namespace, membership)
        except StatusError as error:
            if error.kind in _NO_ANSWER:
                return None
            return error.kind is StatusKind.NAMESPACE_TERMINATING
        except ApiFailure:
            return None
        return False
