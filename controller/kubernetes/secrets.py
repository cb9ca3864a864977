"""Reads, writes and deletes Secrets."""

from urllib.parse import quote

from controller.api import FIELD_MANAGER
from controller.harness import Object, Resource
from controller.kubernetes.cache import GENERATED_LABELS, user_owners
from controller.kubernetes.client import Kube
from informers import PatchType, RestClient, StatusError, StatusKind


def is_generated(secret: Resource) -> bool:
    """Return whether the Secret has the managed-by label of Secrets that the operator generates."""
    return secret.labels.items() >= GENERATED_LABELS.items()


def owners_but_users(secret: Resource) -> list[Object]:
    """Return the Secret's owner references, except those in which an LldapUser is controller.

    Release 0.1.0 put such a reference on the Secrets that it generated.
    """
    ours = user_owners(secret.metadata)
    return [owner for owner in secret.owners if owner not in ours]


class Secrets:
    """Reads and writes Secrets on the API server. It is thread-safe.

    A patch or deletion fails if the Secret has changed since the caller read it. Errors of the REST
    client are raised, except that `read` and `delete` accept a missing Secret.
    """

    def __init__(self, rest: RestClient, kube: Kube) -> None:
        self._rest = rest
        self._kube = kube

    def read(self, namespace: str, name: str) -> Object | None:
        """Read the Secret, or return None if it does not exist. Do not cache its values."""
        try:
            return self._kube.secret(namespace, name)
        except StatusError as error:
            if error.kind is StatusKind.NOT_FOUND:
                return None
            raise

    def create(self, secret: Object, *, dry_run: bool = False) -> None:
        """Create the Secret. The API server refuses if the name is taken."""
        if dry_run:
            namespace = quote(secret["metadata"]["namespace"], safe="")
            self._rest.post(
                f"/api/v1/namespaces/{namespace}/secrets", secret, query=[("dryRun", "All")]
            )
        else:
            self._kube.create_secret(secret)

    def patch(self, secret: Resource, metadata: Object, data: Object | None = None) -> None:
        """Merge `metadata` and `data` into the Secret. A key whose value is None is removed."""
        body = {"metadata": {**metadata, **_version(secret)}, "data": data or {}}
        self._rest.patch(
            _path(secret), body, content_type=PatchType.MERGE, field_manager=FIELD_MANAGER
        )

    def delete(self, secret: Resource) -> None:
        """Delete the Secret. It is no error if the Secret is already gone."""
        try:
            self._rest.delete(_path(secret), {"preconditions": _version(secret)})
        except StatusError as error:
            if error.kind is not StatusKind.NOT_FOUND:
                raise


def _version(secret: Resource) -> Object:
    return {"uid": secret.uid, "resourceVersion": secret.resource_version}


def _path(secret: Resource) -> str:
    namespace, name = quote(secret.namespace, safe=""), quote(secret.name, safe="")
    return f"/api/v1/namespaces/{namespace}/secrets/{name}"
