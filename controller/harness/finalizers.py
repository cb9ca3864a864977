"""Adds and removes the operator's finalizer without disturbing those of other controllers.

Each JSON patch tests the values from which it was computed. It therefore cannot change a newer
object with the same name, or remove another controller's finalizer. If a test fails, the object is
read again. The patch is then retried a limited number of times, unless the object is gone, its spec
has changed or its deletion has begun meanwhile. Objects in the informer cache are never modified.
"""

from controller.harness.client import ObjectClient
from controller.harness.resource import Object, Resource
from informers import StatusError, StatusKind

ATTEMPTS = 3
"""How often a finalizer patch is tried when it conflicts with concurrent writes.

After that, the reconcile ends and the work queue retries the object.
"""

# The API server responds with a generic 422 to a failed `test` operation of a JSON patch, and with
# 409 to an outdated resourceVersion.
_TEST_FAILED = frozenset({StatusKind.INVALID, StatusKind.CONFLICT})


class ObjectGone(Exception):  # noqa: N818 - an expected situation, so no Error suffix
    """The object no longer exists, although a newer object may have the same name."""


class StaleObject(Exception):  # noqa: N818 - an expected situation, so no Error suffix
    """The reconcile may have relied on outdated data, so it must be repeated.

    That data can be the object itself, a related object or the external state.
    """


class TooEarly(StaleObject):
    """The reconcile must be repeated after `seconds`, because related changes may still arrive."""

    def __init__(self, seconds: float) -> None:
        super().__init__()
        self.seconds = seconds


def should_process_deletion(resource: Resource, finalizer: str) -> bool:
    """Return whether the object is being deleted and still has this finalizer."""
    return resource.deleting and finalizer in resource.finalizers


def ensure_finalizer(kube: ObjectClient, resource: Resource, finalizer: str) -> bool:
    """Add the finalizer if it is missing, and return whether it was added.

    Raises ObjectGone, StaleObject and the errors of the REST client.
    """
    for left in reversed(range(ATTEMPTS)):
        if finalizer in resource.finalizers:
            return False
        # The API server rejects new finalizers on an object that is being deleted.
        if resource.deleting:
            raise StaleObject
        if _patched(kube, resource, _addition(resource, finalizer), left):
            return True
    raise StaleObject


def remove_finalizer(kube: ObjectClient, resource: Resource, finalizer: str) -> bool:
    """Remove the finalizer if it is present, and return whether it was removed.

    An object that no longer exists is not an error. Raises StaleObject and the errors of the REST
    client.
    """
    for left in reversed(range(ATTEMPTS)):
        if finalizer not in resource.finalizers:
            return False
        try:
            if _patched(kube, resource, _removal(resource, finalizer), left):
                return True
        except ObjectGone:
            return False
    raise StaleObject


def _test(path: str, value: str) -> Object:
    return {"op": "test", "path": path, "value": value}


def _addition(resource: Resource, finalizer: str) -> list[Object]:
    """Return the JSON patch that adds the finalizer.

    The patch also tests the resourceVersion. Otherwise `add` could overwrite a list of finalizers
    that was created meanwhile, or duplicate a finalizer that another replica has just added.
    """
    if resource.finalizers:
        add: Object = {"op": "add", "path": "/metadata/finalizers/-", "value": finalizer}
    else:
        add = {"op": "add", "path": "/metadata/finalizers", "value": [finalizer]}
    return [
        _test("/metadata/uid", resource.uid),
        _test("/metadata/resourceVersion", resource.resource_version),
        add,
    ]


def _removal(resource: Resource, finalizer: str) -> list[Object]:
    path = f"/metadata/finalizers/{resource.finalizers.index(finalizer)}"
    return [
        _test("/metadata/uid", resource.uid),
        _test(path, finalizer),
        {"op": "remove", "path": path},
    ]


def _patched(kube: ObjectClient, resource: Resource, operations: list[Object], left: int) -> bool:
    """Send the JSON patch, and return whether it was applied.

    If a `test` operation fails, `resource` is read again and the result is False, unless `reread`
    raises. `left` is the number of remaining attempts. If the last attempt gets a 422 although the
    object has not changed, the API server is rejecting the object itself, so that error is raised.
    """
    computed_from = resource.resource_version
    try:
        resource.refreshed(kube.json_patch(resource, operations))
    except StatusError as error:
        if error.kind is StatusKind.NOT_FOUND:
            raise ObjectGone from None
        if error.kind not in _TEST_FAILED or error.denial:
            raise
        reread(kube, resource)
        unchanged = resource.resource_version == computed_from
        if not left and unchanged and error.kind is StatusKind.INVALID:
            raise
        return False
    return True


def reread(kube: ObjectClient, resource: Resource) -> None:
    """Refresh `resource` from the API server.

    If `resource.status` has unwritten changes, it is kept. Otherwise it takes the stored status.

    Raises ObjectGone if the object no longer exists. Raises StaleObject if its spec has changed or
    its deletion has begun, because earlier decisions of this reconcile may then be wrong.
    """
    generation = resource.generation
    try:
        now = kube.get(resource.kind, resource.namespace, resource.name)
    except StatusError as error:
        if error.kind is StatusKind.NOT_FOUND:
            raise ObjectGone from None
        raise
    if now["metadata"]["uid"] != resource.uid:
        raise ObjectGone
    if now["metadata"].get("generation") != generation:
        raise StaleObject
    is_untouched = resource.status == resource.recorded
    resource.refreshed(now)
    if is_untouched and resource.status != resource.recorded:
        resource.status = dict(resource.recorded)
