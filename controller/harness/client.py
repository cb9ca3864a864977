"""Reads and writes an operator's custom objects on the API server."""

import threading
from collections import deque
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from urllib.parse import quote

from controller.harness.resource import Object, Resource
from informers import ApiFailure, PatchType, RestClient, UnexpectedAnswer

PAGE_SIZE = 500
KEPT = 1000
"""How many resourceVersions of recent writes to remember.

A short history is enough, because a write's watch event normally arrives within about a second.
"""


def path_segment(text: str) -> str:
    """Escape a path segment, so that a `/` or `?` in a name from a spec has no special meaning."""
    return quote(text, safe="")


def require_object(answer: Object) -> Object:
    """Return the response, or raise UnexpectedAnswer if it lacks a uid or a resourceVersion."""
    metadata = answer.get("metadata")
    if isinstance(metadata, dict) and metadata.get("uid") and metadata.get("resourceVersion"):
        return answer
    raise UnexpectedAnswer("the response is not an object with a uid and a resourceVersion")


class ObjectClient:
    """A thread-safe client for an operator's custom objects. It does not retry requests.

    The client remembers the resourceVersions of its recent writes, so that callers can recognise
    the operator's own watch events and outdated copies in the informer cache.

    Requests raise the errors of the REST client. Methods that return objects also raise
    UnexpectedAnswer if the response is not a Kubernetes object.
    """

    def __init__(
        self,
        rest: RestClient,
        api_version: str,
        plurals: Mapping[str, str],
        *,
        field_manager: str,
        condition_types: Collection[str] | None = None,
    ) -> None:
        """Create a client for the kinds in `plurals`, which maps each kind to its plural name.

        If other controllers also write conditions on these objects, list this operator's condition
        types in `condition_types`. None means that all conditions belong to this operator.
        """
        self.condition_types = condition_types
        self._rest = rest
        self._api_version = api_version
        self._plurals = plurals
        self._manager = field_manager
        self._query = [("fieldManager", field_manager)]
        # These are the resourceVersions that this client's recent writes returned, newest first.
        # Deletions are not recorded.
        self._versions: deque[str] = deque(maxlen=KEPT)
        # These resourceVersions are outdated, because this client wrote a status on top of them.
        self._replaced: deque[str] = deque(maxlen=KEPT)
        # A status write on top of these resourceVersions failed. The client assumes that the status
        # may have been stored anyway, whatever the error was.
        self._in_doubt: deque[str] = deque(maxlen=KEPT)
        # This lock guards `_unanswered`.
        self._lock = threading.Lock()
        # This maps the uid of each object with a status write or JSON patch in flight to the
        # `unless_wrote` calls that are postponed until the write ends.
        self._unanswered: dict[str, list[tuple[Object, Callable[[], None]]]] = {}

    def path(self, kind: str, namespace: str, name: str = "") -> str:
        """Return the API path of an object, or of its collection if `name` is empty."""
        scope = f"/namespaces/{path_segment(namespace)}" if namespace else ""
        base = f"/apis/{self._api_version}{scope}/{self._plurals[kind]}"
        return f"{base}/{path_segment(name)}" if name else base

    def get(self, kind: str, namespace: str, name: str) -> Object:
        """Read an object from the API server, bypassing the informer cache."""
        answer = require_object(self._rest.get(self.path(kind, namespace, name)))
        with suppress(ValueError):
            self._in_doubt.remove(answer["metadata"]["resourceVersion"])
        return answer

    def objects(self, kind: str, namespace: str, selector: str = "") -> list[Object]:
        """List the objects of one kind in a namespace, bypassing the informer cache."""
        return list(self.iter_objects(kind, namespace, selector))

    def iter_objects(self, kind: str, namespace: str, selector: str = "") -> Iterator[Object]:
        """Yield the objects of one kind in a namespace, with one page in memory at a time.

        An empty `namespace` means all namespaces.
        """
        query = {"limit": str(PAGE_SIZE)} | ({"labelSelector": selector} if selector else {})
        while True:
            answer = self._rest.get(self.path(kind, namespace), query=list(query.items()))
            items = answer.get("items")
            if not isinstance(items, list):
                raise UnexpectedAnswer("the response is not a list of objects")
            yield from ({**require_object(item), "kind": kind} for item in items)
            token = (answer.get("metadata") or {}).get("continue")
            if not token:
                return
            if token == query.get("continue"):
                raise UnexpectedAnswer("the list repeats a page")
            query["continue"] = token

    def apply_status(self, resource: Resource, status: Object | None) -> Object:
        """Write the status by server-side apply. None removes this operator's status fields.

        The request carries the resourceVersion, so that a late write cannot reach a new object with
        the same name. The uid cannot serve that purpose, because the API server ignores it in this
        request.
        """
        body: Object = {
            "apiVersion": self._api_version,
            "kind": resource.kind,
            "metadata": {
                "name": resource.name,
                "namespace": resource.namespace,
                "resourceVersion": resource.resource_version,
            },
        }
        if status is not None:
            body["status"] = status
        path = self.path(resource.kind, resource.namespace, resource.name) + "/status"
        try:
            with self._writing(resource):
                answer = self._apply(path, body)
        except ApiFailure:
            if not self.may_have_replaced(resource):
                self._in_doubt.appendleft(resource.resource_version)
            raise
        if answer["metadata"]["resourceVersion"] != resource.resource_version:
            self._replaced.appendleft(resource.resource_version)
        return answer

    def has_replaced(self, resource: Resource) -> bool:
        """Return whether `resource` is outdated because this client has written a newer status."""
        return resource.resource_version in self._replaced

    def may_have_replaced(self, resource: Resource) -> bool:
        """Return whether a recent status write for this version failed with an ApiFailure.

        The API server may have stored the status anyway, for example if only its response was lost.
        The result is False again once `get` has found that the object still has this version.
        """
        return resource.resource_version in self._in_doubt

    def json_patch(self, resource: Resource, operations: list[Object]) -> Object:
        """Apply a JSON patch to the object's metadata or spec.

        `operations` should include a `test` operation for each value that the patch depends on.
        """
        path = self.path(resource.kind, resource.namespace, resource.name)
        with self._writing(resource):
            return self._written(
                self._rest.patch(
                    path, operations, content_type=PatchType.JSON, field_manager=self._manager
                )
            )

    def apply(self, kind: str, namespace: str, name: str, body: Object) -> Object:
        """Write an object by server-side apply, forcing ownership of conflicting fields."""
        return self._apply(self.path(kind, namespace, name), body)

    def create(self, kind: str, namespace: str, body: Object) -> Object:
        """Create an object, and return it as the API server stored it."""
        return self._written(self._rest.post(self.path(kind, namespace), body, query=self._query))

    def admit(self, kind: str, namespace: str, body: Object) -> None:
        """Check with a server-side dry run that the object can be created, and raise if not."""
        self._rest.post(self.path(kind, namespace), body, query=[*self._query, ("dryRun", "All")])

    def delete(self, resource: Resource) -> None:
        """Delete the object. A uid precondition protects a newer object with the same name."""
        path = self.path(resource.kind, resource.namespace, resource.name)
        self._rest.delete(path, {"preconditions": {"uid": resource.uid}})

    def _apply(self, path: str, body: Object) -> Object:
        return self._written(
            self._rest.patch(
                path, body, content_type=PatchType.APPLY, field_manager=self._manager, force=True
            )
        )

    def _written(self, answer: Object) -> Object:
        self._versions.appendleft(require_object(answer)["metadata"]["resourceVersion"])
        return answer

    def wrote(self, obj: Object) -> bool:
        """Return whether one of this client's recent writes returned this version of the object.

        Deletions do not count. A watch event can arrive before the response to the write, and the
        result is then still False. `unless_wrote` handles that race for status writes and JSON
        patches.
        """
        return obj["metadata"]["resourceVersion"] in self._versions

    def unless_wrote(self, obj: Object, action: Callable[[], None]) -> None:
        """Call `action`, unless `wrote` recognises this version of `obj` as this client's write.

        While a status write or JSON patch of the object is in flight, its new resourceVersion is
        not known yet. In that case this method returns at once, and the writing thread makes the
        check and calls `action` when the write has ended.
        """
        with self._lock:
            if (waiting := self._unanswered.get(obj["metadata"]["uid"])) is not None:
                waiting.append((obj, action))
                return
        if not self.wrote(obj):
            action()

    @contextmanager
    def _writing(self, resource: Resource) -> Iterator[None]:
        uid = resource.uid
        with self._lock:
            self._unanswered.setdefault(uid, [])
        try:
            yield
        finally:
            with self._lock:
                waiting = self._unanswered.pop(uid, [])
            for obj, action in waiting:
                if not self.wrote(obj):
                    action()
