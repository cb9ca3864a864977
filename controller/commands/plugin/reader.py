"""Reads objects of the cluster, and says which permission is missing when that is refused."""

from collections.abc import Sequence
from urllib.parse import quote

from controller.commands.cluster.connections import pages
from controller.commands.cluster.rights import Right
from controller.commands.terminal.words import printable
from controller.configuration.config import ConfigError
from controller.configuration.contradictions import Mistake
from informers import ApiFailure, ListWatch, Object, RestClient, StatusError, StatusKind

ASK_FOR_ROLES = "Ask an administrator of the cluster to bind the roles of deploy/plugin-role to you"


class DiscoveryError(ConfigError):
    """The operator, its settings or its lldap cannot be reached with this kubeconfig."""

    def __init__(self, message: str) -> None:
        super().__init__((Mistake("KUBECONFIG", message),))
        self.args = ("\n".join(map(printable, message.split("\n"))),)


class NotAllowedError(DiscoveryError):
    """The user lacks permissions."""

    def __init__(self, *rights: Right, advice: str = "") -> None:
        super().__init__(f"you may not {', '.join(map(str, rights))}. {ASK_FOR_ROLES}{advice}")
        self.rights = rights


class Reader:
    """Reads each object once. Raises DiscoveryError."""

    def __init__(self, rest: RestClient) -> None:
        self.rest = rest
        self._read: dict[Right, Object | None] = {}

    def get(self, resource: str, name: str, namespace: str = "") -> Object | None:
        """Return an object of the core group, or None if it does not exist."""
        right = Right("get", "", resource, namespace=namespace, name=name)
        if right not in self._read:
            try:
                self._read[right] = self.rest.get(_path(right))
            except ApiFailure as error:
                if not _is(error, StatusKind.NOT_FOUND):
                    raise _explain(error, right) from None
                self._read[right] = None
        return self._read[right]

    def list(self, group: str, resource: str, namespace: str = "") -> Sequence[Object]:
        """Return all objects of a resource. There are none if the server does not serve it."""
        right = Right("list", group, resource, namespace=namespace)
        try:
            return [obj for page in pages(ListWatch(self.rest, _path(right))) for obj in page.items]
        except ApiFailure as error:
            if _is(error, StatusKind.UNKNOWN_RESOURCE):
                return []
            raise _explain(error, right) from None


def _path(right: Right) -> str:
    root = f"/apis/{right.group}/v1" if right.group else "/api/v1"
    scope = ["namespaces", right.namespace] if right.namespace else []
    parts = filter(None, [*scope, right.resource, right.name])
    return "/".join([root, *(quote(part, safe="") for part in parts)])


def _is(error: ApiFailure, kind: StatusKind) -> bool:
    return isinstance(error, StatusError) and error.kind is kind


def _explain(error: ApiFailure, right: Right) -> DiscoveryError:
    if _is(error, StatusKind.FORBIDDEN):
        return NotAllowedError(right)
    return DiscoveryError(f"the cluster cannot be read: {error}. Check with `kubectl version`")
