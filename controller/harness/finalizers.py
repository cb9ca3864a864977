"""Adds and removes a finalizer without touching those of others.

A write tests what it was computed from. So it cannot hit another object of the same name, or the
finalizer of another controller. If that fails, the object is read again, and the write is tried
once more unless the spec has changed. The objects in the informer's cache are never changed.
"""

from controller.harness.client import ObjectClient
from controller.harness.resource import Object, Resource
from informers import StatusError, StatusKind

ATTEMPTS = 3  # a patch loses against a writer in between; more than that is left to the queue

# A failed test of a JSON patch is 422 with one text for all, a stale resourceVersion 409.
_TEST_FAILED = frozenset({StatusKind.INVALID, StatusKind.CONFLICT})


class ObjectGone(Exception):  # noqa: N818 - what happened, and no fault
    """The object does not exist any more; one of the same name may."""


class StaleObject(Exception):  # noqa: N818 - what happened, and no fault
    """The object has changed since this reconcile began. Start again."""


def should_process_deletion(resource: Resource, finalizer: str) -> bool:
    """Tell whether the object is being deleted and waits for this finalizer."""
    return resource.deleting and finalizer in resource.finalizers


def ensure_finalizer(kube: ObjectClient, resource: Resource, finalizer: str) -> bool:
    """Put the finalizer on, unless it is there; True if that took a write.

    Raises ObjectGone, StaleObject and what the REST client raises.
    """
    for left in reversed(range(ATTEMPTS)):
        if finalizer in resource.finalizers:
            return False
        if resource.deleting:  # the server refuses new finalizers then
            raise StaleObject
        if _patched(kube, resource, _addition(resource, finalizer), left):
            return True
    raise StaleObject


def remove_finalizer(kube: ObjectClient, resource: Resource, finalizer: str) -> bool:
    """Take the finalizer off, wherever it stands; True if that took a write.

    An object that is gone is done. Raises StaleObject and what the REST client raises.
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
    """Return the patch that adds the finalizer.

    It tests the resourceVersion too: `add` would replace a list that appeared meanwhile, or add the
    finalizer twice beside another replica.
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
    """Send the patch. False if a test failed; then `resource` has been read again.

    A 422 although nothing has changed is no failed test: the API server refuses the object.
    """
    computed_from = resource.resource_version
    try:
        resource.refreshed(kube.json_patch(resource, operations))
    except StatusError as error:
        if error.kind is StatusKind.NOT_FOUND:
            raise ObjectGone from None
        if error.kind not in _TEST_FAILED:
            raise
        reread(kube, resource)
        unchanged = resource.resource_version == computed_from
        if not left and unchanged and error.kind is StatusKind.INVALID:
            raise
        return False
    return True


def reread(kube: ObjectClient, resource: Resource) -> None:
    """Read the object again. A draft of the status stays, unless it has no changes yet.

    Raises ObjectGone if it does not exist any more, and StaleObject if its spec changed or its
    deletion began, because then earlier decisions may be wrong.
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
