"""Sends the operator's requests for its objects, Secrets, CRDs and namespaces to the API server."""

from controller.api import KINDS, Kind
from controller.api.names import API_VERSION, CONDITION_TYPES, FIELD_MANAGER
from controller.harness import Object
from controller.harness.client import ObjectClient, path_segment, require_object
from informers import RestClient, StatusError, StatusKind

GROUP_PATH = f"/apis/{API_VERSION}"


def is_forbidden(error: BaseException | None) -> bool:
    """Return whether `error` is a Forbidden response from the API server."""
    return isinstance(error, StatusError) and error.kind is StatusKind.FORBIDDEN


def _secrets(namespace: str) -> str:
    return f"/api/v1/namespaces/{path_segment(namespace)}/secrets"


class Kube(ObjectClient):
    """The API client for the operator's four custom resources, Secrets, CRDs and namespaces."""

    def __init__(self, rest: RestClient) -> None:
        plurals = {kind.kind: kind.plural for kind in KINDS}
        super().__init__(
            rest, API_VERSION, plurals, field_manager=FIELD_MANAGER, condition_types=CONDITION_TYPES
        )

    def secret(self, namespace: str, name: str) -> Object:
        """Read a Secret from the API server. The caller must not cache the Secret's values."""
        return require_object(self._rest.get(f"{_secrets(namespace)}/{path_segment(name)}"))

    def create_secret(self, secret: Object) -> None:
        """Create a Secret. Raises StatusError if the name is taken."""
        self._rest.post(_secrets(secret["metadata"]["namespace"]), secret, query=self._query)

    def custom_resource_definition(self, kind: Kind) -> Object:
        """Read the metadata of a CRD, without its large schema."""
        path = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{kind.crd_name}"
        return self._rest.get_metadata(path)

    def namespace(self, name: str) -> Object:
        """Read the metadata of a namespace."""
        return self._rest.get_metadata(f"/api/v1/namespaces/{path_segment(name)}")
