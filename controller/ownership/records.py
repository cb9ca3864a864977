"""What this process has written, until the statuses say it."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

from controller.kubernetes.client import Kube
from controller.kubernetes.resource import Object, Resource
from controller.kubernetes.updates import StaleObject, reread


class Fact(Protocol):
    """Something that a reconcile made in lldap."""

    def is_recorded(self, status: Object) -> bool:
        """Whether the status, as the API server has it, says so."""


@dataclass(frozen=True, slots=True)
class MadeAccount:
    """A user or group with this uuid, in which these fields and attributes were set."""

    uuid: str
    names: frozenset[str]

    def is_recorded(self, status: Object) -> bool:
        """See Fact."""
        return status.get("uuid") == self.uuid and "managed" in status


@dataclass(frozen=True, slots=True)
class MadeAttribute:
    """An attribute, in the lldap that this uuid stands for."""

    server: str | None

    def is_recorded(self, status: Object) -> bool:
        """See Fact."""
        return status.get("server") == self.server


class Records:
    """What this process has written, by the uid of the object. Any thread, one thread an object.

    The API server refuses the status after a creation if the object was edited meanwhile. Without
    the memory of what was made, the next reconcile would not know what it may remove. It is lost
    when the process ends; then lldap and the statuses must do.

    `server` gives the uuid of this operator's lldap.
    """

    def __init__(self, kube: Kube, server: Callable[[], str | None]) -> None:
        self._kube = kube
        self._server = server
        self._made: dict[str, Fact] = {}  # until a status records it
        self._servers: dict[str, str] = {}  # as last written into the status

    def made(self, resource: Resource, fact: Fact) -> None:
        """It is in lldap now. Things that were found do not count."""
        self._made[resource.uid] = fact

    def unrecorded(self, resource: Resource) -> Fact | None:
        """What was made for the object and is not recorded yet."""
        return self._made.get(resource.uid)

    def note(self, resource: Resource) -> None:
        """See StatusWriter."""
        status = resource.recorded
        fact = self.unrecorded(resource)
        if fact is not None and fact.is_recorded(status):
            self._made.pop(resource.uid, None)  # the object may be gone by now
        if status.get("server") is not None and status["server"] == self._server():
            self._servers[resource.uid] = status["server"]

    def forget(self, uid: str) -> None:
        """The object is gone, or belongs to another instance."""
        self._made.pop(uid, None)
        self._servers.pop(uid, None)

    def contested(self, resource: Resource) -> bool:
        """Whether a second operator of this instance, with another lldap, has written the status.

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
