"""Remembers what this process has created in lldap, until the object's status says so."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

from controller.harness import Object, Resource, StaleObject, reread
from controller.kubernetes.client import Kube


class Fact(Protocol):
    """Something that a reconcile made in lldap."""

    def is_in_status(self, status: Object) -> bool:
        """Tell whether the stored status says so."""


@dataclass(frozen=True, slots=True)
class MadeAccount:
    """A user or group with this uuid, in which these fields and attributes were set."""

    uuid: str
    names: frozenset[str]

    def is_in_status(self, status: Object) -> bool:
        """Tell whether the status has the uuid and the names."""
        return status.get("uuid") == self.uuid and "managed" in status


@dataclass(frozen=True, slots=True)
class MadeAttribute:
    """An attribute, in the lldap that this uuid stands for."""

    server: str | None

    def is_in_status(self, status: Object) -> bool:
        """Tell whether the status names that lldap."""
        return status.get("server") == self.server


class PendingStatuses:
    """Holds what the statuses do not say yet. One thread at a time works on an object.

    The API server refuses the status after a creation if the object was edited meanwhile. Without
    the memory of what was made, the next reconcile would not know what it may remove. It is lost
    when the process ends; then lldap and the statuses must do.

    `server` gives the uuid of this operator's lldap.
    """

    def __init__(self, kube: Kube, server: Callable[[], str | None]) -> None:
        self._kube = kube
        self._server = server
        self._made: dict[str, Fact] = {}  # Each stays until the status has it.
        self._servers: dict[str, str] = {}  # The value of status.server that was written last.

    def made(self, resource: Resource, fact: Fact) -> None:
        """Remember something that was created for the object, and not merely found."""
        self._made[resource.uid] = fact

    def get(self, resource: Resource) -> Fact | None:
        """Return what was created for the object and is not in its status yet."""
        return self._made.get(resource.uid)

    def note(self, resource: Resource, error: BaseException | None = None) -> None:
        """Learn from a status that was just written, or whose write has failed."""
        if error is not None:
            if resource.status.get("server") != self._servers.get(resource.uid):
                # The new value may be stored all the same, and must not pass for a rival's.
                self._servers.pop(resource.uid, None)
            return
        status = resource.recorded
        fact = self.get(resource)
        if fact is not None and fact.is_in_status(status):
            self._made.pop(resource.uid, None)  # The object may be gone by now.
        if status.get("server") is not None and status["server"] == self._server():
            self._servers[resource.uid] = status["server"]

    def forget(self, uid: str) -> None:
        """Drop an object that is gone, or that belongs to another instance."""
        self._made.pop(uid, None)
        self._servers.pop(uid, None)

    def contested(self, resource: Resource) -> bool:
        """Tell whether another operator of this instance, with another lldap, wrote the status.

        The two would overwrite each other for ever. After a restart the first write decides anew.
        The informer may lag behind, so the API server is asked first. Raises StaleObject if it
        lagged, ObjectGone, and what the REST client raises.
        """
        if not self._differs(resource):
            return False
        reread(self._kube, resource)
        if not self._differs(resource):
            raise StaleObject
        return True

    def _differs(self, resource: Resource) -> bool:
        written = self._servers.get(resource.uid)
        return written is not None and resource.recorded.get("server") not in {None, written}
