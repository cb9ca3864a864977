"""Finds the shared claims in an object's `metadata.managedFields`.

A *shared claim* is the ownership of an entry of a list in the spec by a field manager with the
operation `Update`, while a field manager with the operation `Apply` owns that entry too. For
example, an admin adds a group with `kubectl edit`, and later applies a file that has the group.
When the file drops the group, server-side apply keeps it, because `kubectl-edit` still owns it.

Other fields of the spec are left alone. So a lock-out by `kubectl patch` outlasts a reverted file.
"""

from collections.abc import Iterator
from typing import Final

from controller.harness import Object, Resource, Service
from controller.kubernetes.resource import is_suspended, service
from informers import Transform

# The informer cache drops managedFields. It gives this key to an object with claims to end.
HAS_SHARED_CLAIMS: Final = "hasSharedClaims"

_Path = tuple[str, ...]
"""The keys that lead from `f:spec` to a field, such as `("f:groups", 'v:"staff"')`."""


def without_shared_claims(obj: Object, instance: str) -> list[Object] | None:
    """Return the object's managedFields without the shared claims, or None if they need no change.

    An object needs no change while it is paused, in dry-run or being deleted, or if the operator
    instance `instance` does not serve it. Malformed managedFields are never changed.
    """
    try:
        reduced = _reduce(obj["metadata"].get("managedFields") or [])
    except (AttributeError, TypeError, ValueError):
        return None
    if reduced is None:
        return None
    resource = Resource(obj)
    is_served = service(resource, instance) is Service.SERVED
    return reduced if is_served and not (resource.deleting or is_suspended(resource)) else None


def noting_shared_claims(transform: Transform, instance: str) -> Transform:
    """Extend an informer transform, so that it sets HAS_SHARED_CLAIMS where that applies."""

    def noting(obj: Object) -> Object:
        if without_shared_claims(obj, instance) is not None:
            obj[HAS_SHARED_CLAIMS] = True
        return transform(obj)

    return noting


def _reduce(managers: list[Object]) -> list[Object] | None:
    updaters = [each for each in managers if _spec_fields(each, "Update")]
    if not updaters:
        return None
    applied = {path for each in managers for path in _list_paths(_spec_fields(each, "Apply"))}
    reduced = [_without(each, applied) if each in updaters else each for each in managers]
    return None if reduced == managers else [each for each in reduced if each]


def _spec_fields(manager: Object, operation: str) -> Object:
    """Return the spec's fields that a field manager owns, or nothing for another operation."""
    fields = manager.get("fieldsV1") if manager.get("operation") == operation else None
    return (fields or {}).get("f:spec") or {}


def _list_paths(spec: Object) -> Iterator[_Path]:
    """Yield the paths of the owned list entries and of their owned fields.

    `fieldsV1` names an entry of a set as `v:<value>`, and an entry of a map list as `k:<key>`. It
    writes an owned entry as `{}`, or with the key `.` if fields of the entry are owned too.
    """
    for name, entries in spec.items():
        for key, fields in entries.items():
            if key.startswith(("v:", "k:")):
                yield from ((name, key, field) for field in fields or (".",))


def _without(manager: Object, applied: set[_Path]) -> Object:
    """Return an Update manager without the `applied` paths, or `{}` if it then owns nothing.

    A manager keeps an attribute's value that only it owns, so an apply still conflicts with that
    value. A manager that loses its last entry of a list also loses the list itself, which would
    otherwise stay in the spec as an empty field.
    """
    spec = dict(_spec_fields(manager, "Update"))
    for name in {path[0] for path in applied.intersection(_list_paths(spec))}:
        entries = dict(spec.pop(name))
        for key in entries.keys() - {"."}:
            fields = entries[key] or {".": {}}
            left = {k: v for k, v in fields.items() if (name, key, k) not in applied}
            if not left:
                del entries[key]
            elif left != fields:
                entries[key] = left
        if entries.keys() - {"."}:
            spec[name] = entries
    owned = manager["fieldsV1"] | {"f:spec": spec}
    if not spec:
        del owned["f:spec"]
    return manager | {"fieldsV1": owned} if owned else {}
