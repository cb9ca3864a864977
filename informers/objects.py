"""Kubernetes objects as parsed JSON: their key, identity and transforms."""

from collections.abc import Callable
from typing import Any

import orjson

Object = dict[str, Any]
"""A parsed JSON object. Objects from a store are shared and must not be changed."""

Objects = list[Object]


def object_key(namespace: str | None, name: str) -> str:
    """Return `namespace/name`, or only `name` for cluster-scoped objects."""
    return f"{namespace}/{name}" if namespace else name


def key_of(obj: Object) -> str:
    """Return the key of `obj` in a store."""
    metadata = obj["metadata"]
    return object_key(metadata.get("namespace"), metadata["name"])


def resource_version_of(obj: Object) -> str:
    """Return the resourceVersion, or "" if it is missing or "0", which means any version."""
    metadata = obj.get("metadata")
    version = metadata.get("resourceVersion") if isinstance(metadata, dict) else None
    return version if isinstance(version, str) and version != "0" else ""


def is_object(obj: object) -> bool:
    """Tell whether `obj` has a name and is not a Status."""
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
    """Tell whether two states of an object are equal.

    Comparing the resourceVersion is not enough. With a new default in the CRD, objects change and
    keep their version. After etcd was restored from a backup, old versions are used again.
    """
    same_version = old["metadata"].get("resourceVersion") == new["metadata"].get("resourceVersion")
    return same_version and old == new


def same_identity(old: Object, new: Object) -> bool:
    """Tell whether two states belong to the same object, not to one that was created again."""
    return bool(old["metadata"].get("uid") == new["metadata"].get("uid"))


Transform = Callable[[Object], Object]
"""Called once for each received object, which it may change. It must not raise."""


def compacted(objects: Objects) -> Objects:
    """Return copies of the objects that use half of the memory. Empties `objects`.

    The dropped parts of a parsed list leave gaps that Python cannot return to the system. Written
    and parsed again, the objects lie close together.
    """
    written = orjson.dumps(objects)
    objects.clear()
    found: Objects = orjson.loads(written)
    return found


def drop_metadata(*fields: str) -> Transform:
    """Return a transform that removes fields of `metadata`."""

    def drop(obj: Object) -> Object:
        metadata = obj["metadata"]
        for field in fields:
            metadata.pop(field, None)
        return obj

    return drop


drop_managed_fields = drop_metadata("managedFields")
"""These fields are often larger than the object, and only needed to change it."""
