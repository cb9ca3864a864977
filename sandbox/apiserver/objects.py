"""Helpers for API objects, which are JSON dicts that are shared and never changed in place."""

from __future__ import annotations

from typing import Any

# A Value is any JSON value.
Value = Any
Object = dict[str, Value]


def meta(obj: Object) -> Object:
    """Return the object's metadata."""
    found: Object = obj["metadata"]
    return found


def is_deleting(obj: Object) -> bool:
    """Return whether the object has a deletionTimestamp."""
    return bool(meta(obj).get("deletionTimestamp"))


def owners(obj: Object) -> list[Object]:
    """Return the object's owner references."""
    return meta(obj).get("ownerReferences") or []


def with_metadata(obj: Object, **fields: Value) -> Object:
    """Return a copy of `obj` with the given metadata fields set.

    Metadata fields that are None, an empty dict or an empty list are removed.
    """
    metadata = {**obj["metadata"], **fields}
    kept = {key: each for key, each in metadata.items() if each not in (None, {}, [])}
    return {**obj, "metadata": kept}


def key_of(namespace: str, name: str) -> str:
    """Return an object's store key: `namespace/name`, or `name` if it is cluster-scoped."""
    return f"{namespace}/{name}" if namespace else name
