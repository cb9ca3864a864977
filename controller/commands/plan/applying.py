"""What an object in the cluster becomes when its manifest is applied, and what is pruned."""

import json
from collections.abc import Iterator
from typing import Any, Final

from controller.access.views import is_view
from controller.api import (
    BUILT_IN_ANNOTATION,
    FIELD_MANAGER,
    INSTANCE_LABEL,
    LLDAP_MEMBERSHIP,
    Kind,
)
from controller.api.specs import read_object
from controller.commands.plan.clustercopy import merge_patch
from controller.kubernetes.resource import Object, Resource, instance_of

_CLIENT_SIDE_APPLY: Final = "kubectl-client-side-apply"
_LAST_APPLIED: Final = "kubectl.kubernetes.io/last-applied-configuration"


def applied(kind: Kind, manifest: Object, live: Object | None) -> Object:
    """The object after the manifest is applied by the tool that applied it before.

    What others have set, as with `kubectl patch`, stays unless the manifest has it too. Raises
    InvalidSpec.
    """
    wanted, live = manifest, live or {"metadata": {}}
    applier = _applier(kind, live)
    merges_lists = applier is not None and applier["operation"] == "Apply"
    for entry in _managers(live):
        if entry is not applier:
            wanted = _with_owned(wanted, live, entry.get("fieldsV1") or {}, merges_lists)
    metadata = {k: v for k, v in live["metadata"].items() if k not in {"labels", "annotations"}}
    for name in ("name", "namespace", "labels", "annotations"):
        if wanted["metadata"].get(name):
            metadata[name] = wanted["metadata"][name]
    spec = read_object(kind.spec, wanted["spec"], "spec")
    if spec == merge_patch({}, live.get("spec") or {}):  # nulls are no change
        spec = live["spec"]
    return {**manifest, **live, "metadata": metadata, "spec": spec}


def uncertain_removals(manifest: Object, live: Object, new: Object) -> list[str]:
    """The fields that `applied` has taken something out of, and a real tool may leave.

    A tool removes only what it alone has applied before.
    """
    if sum(map(_has_applied_spec, _managers(live))) == 1:
        return []

    def loses(name: str, old: object) -> bool:
        now = new["spec"].get(name)
        if isinstance(old, list):
            return not set(map(_entry_key, old)) <= set(map(_entry_key, now or ()))
        return name not in manifest["spec"] and now != old

    return [f"spec.{name}" for name, old in sorted(live["spec"].items()) if loses(name, old)]


def refused_changes(kind: Kind, old: Object, new: Object) -> Iterator[tuple[str, str]]:
    """The fields that the API server does not let change, and what to do."""
    for field in kind.spec.fields:
        if field.immutable and old["spec"].get(field.name) != new["spec"].get(field.name):
            yield f"spec.{field.name}", f"it cannot be changed: {field.immutable}"
    if Resource(old).recorded.get("instance") == instance_of(old) != instance_of(new):
        why = f"instance {instance_of(old)} serves the object: release it first"
        yield f"metadata.labels.{INSTANCE_LABEL}", why


def is_prunable(kind: Kind, live: Resource) -> bool:
    """Whether it came from a manifest, and not from the operator or another controller."""
    if BUILT_IN_ANNOTATION in live.annotations:
        return _applier(kind, live.raw) is not None
    return not live.owners and not (kind is LLDAP_MEMBERSHIP and is_view(live))


def _managers(live: Object) -> list[Object]:
    entries = live["metadata"].get("managedFields") or ()
    return [entry for entry in entries if not entry.get("subresource")]


def _has_applied_spec(entry: Object) -> bool:
    """Whether the manager remembers what it wrote, as `kubectl create` and `patch` do not."""
    fields = entry.get("fieldsV1") or {}
    annotations = fields.get("f:metadata", {}).get("f:annotations", {})
    if entry["manager"] == FIELD_MANAGER or "f:spec" not in fields:
        return False
    return (
        entry["operation"] == "Apply"
        or entry["manager"] in {_CLIENT_SIDE_APPLY, "helm"}
        or f"f:{_LAST_APPLIED}" in annotations
    )


def _applier(kind: Kind, live: Object) -> Object | None:
    """The manager that has applied the spec, or set its required fields; of several, the latest."""

    def rank(entry: Object) -> tuple[bool, int]:
        owned = (entry.get("fieldsV1") or {}).get("f:spec", {})
        applies = entry["operation"] == "Apply" or entry["manager"] == _CLIENT_SIDE_APPLY
        required = sum(f"f:{each.name}" in owned for each in kind.spec.fields if each.required)
        return applies and bool(owned), required

    found = [
        each for each in _managers(live) if each["manager"] != FIELD_MANAGER and any(rank(each))
    ]
    return max(found, key=lambda entry: (rank(entry), entry.get("time", "")), default=None)


def _with_owned(wanted: Any, live: Any, owned: Object, merges_lists: bool) -> Any:  # noqa: ANN401 - any part of an object
    """`wanted`, and what it lacks of those parts of `live` that a manager's fieldsV1 name."""
    if isinstance(live, dict) and owned:
        merged = dict(wanted or {})
        for name in live:
            if f"f:{name}" in owned:
                merged[name] = _with_owned(
                    merged.get(name), live[name], owned[f"f:{name}"], merges_lists
                )
        return merged
    if isinstance(live, list) and owned and (merges_lists or wanted is None):
        theirs = {_entry_key(json.loads(key[2:])) for key in owned if key != "."}
        theirs -= set(map(_entry_key, wanted or ()))
        return [*(wanted or ()), *(entry for entry in live if _entry_key(entry) in theirs)]
    return live if wanted is None else wanted


def _entry_key(entry: object) -> object:
    return entry.get("name") if isinstance(entry, dict) else entry
