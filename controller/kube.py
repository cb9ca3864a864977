"""Keeps the import path and the constructor of `Kube` from release 0.1.0 working.

The operator itself uses `controller.kubernetes.client.Kube`.
"""

from controller.harness import Object
from controller.kubernetes import client
from controller.kubernetes.client import GROUP_PATH
from controller.watching.ownwrites import OwnWrites
from informers import RestClient

__all__ = ["GROUP_PATH", "Kube"]


class Kube(client.Kube):
    """A client that also records in `own_writes` each custom object that it creates or patches."""

    def __init__(self, rest: RestClient, own_writes: OwnWrites) -> None:
        super().__init__(rest)
        self._own_writes = own_writes

    def _written(self, answer: Object) -> Object:
        self._own_writes.note(super()._written(answer))
        return answer
