"""Requests to the API server for the single objects of an operator's own kinds."""

import threading
from collections import deque
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from urllib.parse import quote

from controller.harness.resource import Object, Resource
from informers import ApiFailure, PatchType, RestClient, UnexpectedAnswer

PAGE_SIZE = 500
KEPT = 1000  # versions; an event follows its write within a second or so


def path_segment(text: str) -> str:
    """Escape a path segment, so that a name from a spec cannot change the path."""
    return quote(text, safe="")


def require_object(answer: Object) -> Object:
    """Return the answer if it is an object; raise UnexpectedAnswer otherwise."""
    metadata = answer.get("metadata")
    if isinstance(metadata, dict) and metadata.get("uid") and metadata.get("resourceVersion"):
        return answer
    raise UnexpectedAnswer("the answer is no object with a uid and a resourceVersion")


class ObjectClient:
    """Reads and writes single objects, without retries. Thread-safe.

    All methods raise the errors of the REST client, and UnexpectedAnswer if the answer is not an
    object.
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
        """Take the plural of each kind. Give `condition_types` if others write conditions too."""
        self.condition_types = condition_types
        self._rest = rest
        self._api_version = api_version
        self._plurals = plurals
        self._manager = field_manager
        self._query = [("fieldManager", field_manager)]
        self._versions: deque[str] = deque(maxlen=KEPT)  # of our last writes, newest first
        self._replaced: deque[str] = deque(maxlen=KEPT)  # by our last writes of a status
        self._in_doubt: deque[str] = deque(maxlen=KEPT)  # after a write of a status that failed
        self._lock = threading.Lock()  # guards _unanswered
        # By the uid of each object that is being written: what `unless_wrote` was given meanwhile.
        self._unanswered: dict[str, list[tuple[Object, Callable[[], None]]]] = {}

    def path(self, kind: str, namespace: str, name: str = "") -> str:
        """Return the path of an object or, without `name`, of all objects."""
        scope = f"/namespaces/{path_segment(namespace)}" if namespace else ""
        base = f"/apis/{self._api_version}{scope}/{self._plurals[kind]}"
        return f"{base}/{path_segment(name)}" if name else base

    def get(self, kind: str, namespace: str, name: str) -> Object:
        """Read one of our objects from the API server, not from the cache."""
        answer = require_object(self._rest.get(self.path(kind, namespace, name)))
        with suppress(ValueError):
            self._in_doubt.remove(answer["metadata"]["resourceVersion"])
        return answer

    def objects(self, kind: str, namespace: str, selector: str = "") -> list[Object]:
        """Read all objects of one of our kinds in a namespace from the API server."""
        return list(self.iter_objects(kind, namespace, selector))

    def iter_objects(self, kind: str, namespace: str, selector: str = "") -> Iterator[Object]:
        """Yield the objects of one kind in a namespace, with one page in memory at a time."""
        query = {"limit": str(PAGE_SIZE)} | ({"labelSelector": selector} if selector else {})
        while True:
            answer = self._rest.get(self.path(kind, namespace), query=list(query.items()))
            items = answer.get("items")
            if not isinstance(items, list):
                raise UnexpectedAnswer("the answer is no list of objects")
            yield from ({**require_object(item), "kind": kind} for item in items)
            token = (answer.get("metadata") or {}).get("continue")
            if not token:
                return
            if token == query.get("continue"):
                raise UnexpectedAnswer("the list repeats a page")
            query["continue"] = token

    def apply_status(self, resource: Resource, status: Object | None) -> Object:
        """Apply our status; None removes all of our fields.

        The resourceVersion prevents a late write to a new object of the same name, as the server
        ignores the uid here.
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
        """Tell whether one of our last writes has replaced the status of this version."""
        return resource.resource_version in self._replaced

    def may_have_replaced(self, resource: Resource) -> bool:
        """Tell whether a write of this version's status failed, and may be stored all the same."""
        return resource.resource_version in self._in_doubt

    def json_patch(self, resource: Resource, operations: list[Object]) -> Object:
        """Patch metadata or spec. `operations` should test the values they depend on."""
        path = self.path(resource.kind, resource.namespace, resource.name)
        with self._writing(resource):
            return self._written(
                self._rest.patch(
                    path, operations, content_type=PatchType.JSON, field_manager=self._manager
                )
            )

    def apply(self, kind: str, namespace: str, name: str, body: Object) -> Object:
        """Apply one of our objects on the server side, with force."""
        return self._apply(self.path(kind, namespace, name), body)

    def create(self, kind: str, namespace: str, body: Object) -> Object:
        """Create an object of ours."""
        return self._written(self._rest.post(self.path(kind, namespace), body, query=self._query))

    def admit(self, kind: str, namespace: str, body: Object) -> None:
        """Raise what `create` would raise, and store nothing."""
        self._rest.post(self.path(kind, namespace), body, query=[*self._query, ("dryRun", "All")])

    def delete(self, resource: Resource) -> None:
        """Delete this object, but no other one with its name."""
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
        """Tell whether this version is one of our last writes.

        An event can come before its answer.
        """
        return obj["metadata"]["resourceVersion"] in self._versions

    def unless_wrote(self, obj: Object, action: Callable[[], None]) -> None:
        """Call `action` unless this version is one of our last writes.

        While a write of the object is under way, the writing thread decides that when it ends.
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
