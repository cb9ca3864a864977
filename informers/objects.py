"""Helpers for Kubernetes objects as parsed JSON: cache keys, comparisons and transforms."""

from collections.abc import Callable
from typing import Any

import orjson

Object = dict[str, Any]
"""A Kubernetes object as parsed JSON. Cached objects are shared and must not be modified."""

Objects = list[Object]


def object_key(namespace: str | None, name: str) -> str:
    """Return `namespace/name`, or only `name` for cluster-scoped objects."""
    return f"{namespace}/{name}" if namespace else name


def key_of(obj: Object) -> str:
    """Return the cache key of `obj`: `namespace/name`, or `name` if it is cluster-scoped."""
    metadata = obj["metadata"]
    return object_key(metadata.get("namespace"), metadata["name"])


def resource_version_of(obj: Object) -> str:
    """Return the resourceVersion of `obj`, or "" if it is missing or "0".

    "0" counts as missing because the API server reads it as "any version" in a request.
    """
    metadata = obj.get("metadata")
    version = metadata.get("resourceVersion") if isinstance(metadata, dict) else None
    return version if isinstance(version, str) and version != "0" else ""


def is_object(obj: object) -> bool:
    """Return whether `obj` is a Kubernetes object that has a name and is not a Status."""
    if not isinstance(obj, dict) or obj.get("kind") == "Status":
        return False
    metadata = obj.get("metadata")
    if not isinstance(metadata, dict):
        return False
    name = metadata.get("name")
    namespace = metadata.get("namespace")
    return (
        isinstance(name, str) and name != "" and (namespace is None or isinstance(namespace, str))
    )


def unchanged(old: Object, new: Object) -> bool:
    """Return whether two states of an object are equal.

    Comparing the resourceVersion is not enough. When a CRD gains a default value, its objects
    change but keep their resourceVersion. After etcd is restored from a backup, old
    resourceVersions are used again for different contents.
    """
    same_version = old["metadata"].get("resourceVersion") == new["metadata"].get("resourceVersion")
    return same_version and old == new


def same_identity(old: Object, new: Object) -> bool:
    """Return whether both states have the same uid, meaning that the object was not recreated."""
    return bool(old["metadata"].get("uid") == new["metadata"].get("uid"))


Transform = Callable[[Object], Object]
"""A function that an informer applies to each received object before caching it.

It may modify the object in place, and must not raise.
"""


def compacted(objects: Objects) -> Objects:
    """Return copies of the objects that lie close together in memory. This empties `objects`.

    Dropping fields from a parsed list leaves gaps in the heap that Python cannot return to the
    operating system. The gaps can take as much memory as the objects. Serializing and parsing the
    objects again allocates them close together.
    """
    written = orjson.dumps(objects)
    objects.clear()
    found: Objects = orjson.loads(written)
    return found


def drop_metadata(*fields: str) -> Transform:
    """Return a transform that removes the given fields from an object's `metadata`."""

    def drop(obj: Object) -> Object:
        metadata = obj["metadata"]
        for field in fields:
            metadata.pop(field, None)
        return obj

    return drop


drop_managed_fields = drop_metadata("managedFields")
"""A transform that removes `metadata.managedFields` to save memory.

That field is often larger than the rest of the object, and code that only reads does not need it.
"""
