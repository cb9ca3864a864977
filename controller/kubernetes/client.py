"""The operator's requests to the API server for single objects."""

from collections import deque
from urllib.parse import quote

from controller.api import KINDS, Kind
from controller.api.names import API_VERSION, FIELD_MANAGER
from controller.kubernetes.resource import Object, Resource
from informers import PatchType, RestClient, UnexpectedAnswer

KEPT = 1000  # versions; an event follows its write within a second or so

_MANAGER = [("fieldManager", FIELD_MANAGER)]
GROUP_PATH = f"/apis/{API_VERSION}"


def _segment(text: str) -> str:
    """Escape a path segment, so that a name from a spec cannot change the path."""
    return quote(text, safe="")


def _secrets(namespace: str) -> str:
    return f"/api/v1/namespaces/{_segment(namespace)}/secrets"


def _whole(answer: Object) -> Object:
    """Return the answer if it is an object; raise UnexpectedAnswer otherwise."""
    metadata = answer.get("metadata")
    if isinstance(metadata, dict) and metadata.get("uid") and metadata.get("resourceVersion"):
        return answer
    raise UnexpectedAnswer("the answer is no object with a uid and a resourceVersion")


class Kube:
    """Reads and writes single objects, without retries. Thread-safe.

    All methods raise the errors of the REST client, and UnexpectedAnswer if the answer is not an
    object.
    """

    def __init__(self, rest: RestClient) -> None:
        self._rest = rest
        self._versions: deque[str] = deque(maxlen=KEPT)  # of our last writes, newest first
        self._plurals = {kind.kind: kind.plural for kind in KINDS}

    def path(self, kind: str, namespace: str, name: str = "") -> str:
        """The path of an object or, without `name`, of all objects."""
        base = f"{GROUP_PATH}/namespaces/{_segment(namespace)}/{self._plurals[kind]}"
        return f"{base}/{_segment(name)}" if name else base

    def get(self, kind: str, namespace: str, name: str) -> Object:
        """Read one of our objects from the API server, not from the cache."""
        return _whole(self._rest.get(self.path(kind, namespace, name)))

    def objects(self, kind: str, namespace: str, selector: str = "") -> list[Object]:
        """Read all objects of one of our kinds in a namespace from the API server."""
        query = [("labelSelector", selector)] if selector else []
        answer = self._rest.get(self.path(kind, namespace), query=query)
        items = answer.get("items")
        if not isinstance(items, list):
            raise UnexpectedAnswer("the answer is no list of objects")
        return [{**_whole(item), "kind": kind} for item in items]

    def apply_status(self, resource: Resource, status: Object | None) -> Object:
        """Apply our status; None removes all of our fields.

        The resourceVersion prevents a late write to a new object of the same name, as the server
        ignores the uid here.
        """
        body: Object = {
            "apiVersion": API_VERSION,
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
        return self._apply(path, body)

    def json_patch(self, resource: Resource, operations: list[Object]) -> Object:
        """Patch metadata or spec. `operations` should test the values they depend on."""
        path = self.path(resource.kind, resource.namespace, resource.name)
        return self._written(
            self._rest.patch(
                path, operations, content_type=PatchType.JSON, field_manager=FIELD_MANAGER
            )
        )

    def apply(self, kind: str, namespace: str, name: str, body: Object) -> Object:
        """Server-side apply of an object of ours, with force: the virtual groups."""
        return self._apply(self.path(kind, namespace, name), body)

    def create(self, kind: str, namespace: str, body: Object) -> Object:
        """Create an object of ours: the memberships of spec.groups."""
        return self._written(self._rest.post(self.path(kind, namespace), body, query=_MANAGER))

    def admit(self, kind: str, namespace: str, body: Object) -> None:
        """Raise what `create` would raise, and store nothing."""
        self._rest.post(self.path(kind, namespace), body, query=[*_MANAGER, ("dryRun", "All")])

    def delete(self, resource: Resource) -> None:
        """Delete this object, but no other one with its name."""
        path = self.path(resource.kind, resource.namespace, resource.name)
        self._rest.delete(path, {"preconditions": {"uid": resource.uid}})

    def _apply(self, path: str, body: Object) -> Object:
        return self._written(
            self._rest.patch(
                path, body, content_type=PatchType.APPLY, field_manager=FIELD_MANAGER, force=True
            )
        )

    def _written(self, answer: Object) -> Object:
        self._versions.appendleft(_whole(answer)["metadata"]["resourceVersion"])
        return answer

    def wrote(self, obj: Object) -> bool:
        """Whether this version is one of our last writes. An event can come before its answer."""
        return obj["metadata"]["resourceVersion"] in self._versions

    def secret(self, namespace: str, name: str) -> Object:
        """Read a Secret with its values, which the caller must not keep."""
        return _whole(self._rest.get(f"{_secrets(namespace)}/{_segment(name)}"))

    def create_secret(self, secret: Object) -> None:
        """Create a Secret. Raises StatusError if the name is taken."""
        self._rest.post(_secrets(secret["metadata"]["namespace"]), secret, query=_MANAGER)

    def update_secret(self, read: Object, *, data: Object, owners: list[Object]) -> None:
        """Change a Secret. Raises StatusError if it has changed since it was `read`."""
        metadata = read["metadata"]
        same = {name: metadata[name] for name in ("uid", "resourceVersion")}
        self._rest.patch(
            f"{_secrets(metadata['namespace'])}/{_segment(metadata['name'])}",
            {"metadata": {**same, "ownerReferences": owners}, "data": data},
            content_type=PatchType.MERGE,
            field_manager=FIELD_MANAGER,
        )

    def custom_resource_definition(self, kind: Kind) -> Object:
        """Read the metadata of a CRD, without its large schema."""
        path = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{kind.crd_name}"
        return self._rest.get_metadata(path)

    def namespace(self, name: str) -> Object:
        """Read the metadata of a namespace."""
        return self._rest.get_metadata(f"/api/v1/namespaces/{_segment(name)}")
