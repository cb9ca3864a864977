"""Computes what an object in the cluster becomes when a tool applies its manifest.

If managedFields leaves a doubt about the tool or its last manifest, each possibility is computed.
A field on which they disagree keeps its present value, and is reported as unknown.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, Final

from controller.api import GROUP, INSTANCE_LABEL, Kind
from controller.api.names import RECONCILE_AT_ANNOTATION, RESET_PASSWORD_ANNOTATION
from controller.api.specs import read_object
from controller.commands.appliers.managers import (
    FLUX,
    Applier,
    Method,
    entry_key,
    field_managers,
    fields_of,
    is_left_alone_by_flux,
    is_taken_over_by_flux,
    last_applied,
    likeliest_appliers,
    owned_entries,
    setting_of,
)
from controller.commands.plan.clustercopy import merge_patch
from controller.commands.reading.files import mapping_in
from controller.harness import Object, Resource
from controller.kubernetes.resource import instance_of

_METADATA: Final = ("labels", "annotations")
# These act when their value changes. Removing them does nothing, so it needs no remark.
_TRIGGERS: Final = (RECONCILE_AT_ANNOTATION, RESET_PASSWORD_ANNOTATION)
_ASK_BEFORE_FORCING: Final = ("kubectl", "helm")


@dataclass(frozen=True, slots=True)
class Applied:
    """An object after its manifest is applied, with lists of the paths that need a remark."""

    object: Object
    uncertain: list[str] = field(default_factory=list)
    """The fields that applying may or may not change."""
    undone: list[str] = field(default_factory=list)
    """The fields that were set with kubectl, and that Flux takes back."""
    conflicts: list[str] = field(default_factory=list)
    """The fields for which server-side apply fails without --force-conflicts."""


def apply_manifest(kind: Kind, manifest: Object, live: Object | None) -> Applied:
    """Apply a manifest as the tool does that applied it before. Raises InvalidSpec."""
    if live is None:
        return Applied({**manifest, "spec": read_object(kind.spec, manifest["spec"], "spec")})
    appliers, now = likeliest_appliers(live, manifest), _essence(kind, live, strict=False)
    outcomes = [
        _essence(kind, outcome, strict=True)
        for applier in appliers
        for outcome in _outcomes(applier, manifest, live)
    ]
    uncertain: list[str] = []
    agreed = _agreed(now, outcomes, "", uncertain)
    applied = Applied(_combined(live, manifest, agreed, now), uncertain)
    if len(appliers) == 1 and len(field_managers(live)) > 1:
        _add_remarks(applied, appliers[0], manifest, live)
    return applied


def refused_changes(kind: Kind, old: Object, new: Object) -> Iterator[tuple[str, str]]:
    """Yield the fields that the API server does not let change, and what to do instead."""
    for each in kind.spec.fields:
        if each.immutable and old["spec"].get(each.name) != new["spec"].get(each.name):
            yield f"spec.{each.name}", f"it cannot be changed: {each.immutable}"
    if Resource(old).recorded.get("instance") == instance_of(old) != instance_of(new):
        why = f"instance {instance_of(old)} serves the object: release it first"
        yield f"metadata.labels.{INSTANCE_LABEL}", why


def _outcomes(applier: Applier, manifest: Object, live: Object) -> Iterator[Object]:
    """Yield what one tool may make of the object."""
    others = [each for each in field_managers(live) if each is not applier.entry]
    match applier.method:
        case Method.CLIENT_SIDE:
            yield _three_way(last_applied(live), manifest, live)
        case Method.SERVER_SIDE:
            yield _server_side(manifest, live, others)
        case Method.FLUX if _is_skipped_by_flux(manifest, live):
            yield live
        case Method.FLUX:
            if "merge" not in {setting_of(each, f"{FLUX}/ssa") for each in (manifest, live)}:
                others = [each for each in others if not is_taken_over_by_flux(each)]
            yield _server_side(manifest, live, others)
        case Method.HELM_3:
            # Helm 3 sends the difference between its last manifest and this one. Whether that
            # touches a field that somebody else has set since cannot be seen in the object.
            yield manifest
            own = fields_of(applier.entry or {})
            for each in others:
                manifest = _with_untouched(manifest, live, fields_of(each), own)
            yield manifest


def _is_skipped_by_flux(manifest: Object, live: Object) -> bool:
    is_once = setting_of(manifest, f"{FLUX}/ssa") == "ifnotpresent"
    return is_once or is_left_alone_by_flux(manifest) or is_left_alone_by_flux(live)


def _server_side(manifest: Object, live: Object, others: Sequence[Object]) -> Object:
    for each in others:
        manifest = _with_owned(manifest, live, fields_of(each))
    return manifest


def _with_owned(wanted: Any, live: Any, owned: Object) -> Any:  # noqa: ANN401 - any part of an object
    """Add to `wanted` those parts of `live` that it lacks and another manager owns."""
    if isinstance(live, dict) and owned:
        merged = dict(wanted or {})
        for name in live:
            if f"f:{name}" in owned and merged.get(name, True) is not None:
                merged[name] = _with_owned(merged.get(name), live[name], owned[f"f:{name}"])
        return merged
    if isinstance(live, list) and owned:
        theirs = owned_entries(owned).difference(map(entry_key, wanted or ()))
        return [*(wanted or ()), *(entry for entry in live if entry_key(entry) in theirs)]
    return live if wanted is None else wanted


def _with_untouched(wanted: Any, live: Any, theirs: Object, own: Object) -> Any:  # noqa: ANN401 - any part of an object
    """Put the present value into each field that another manager has set."""
    if isinstance(live, dict):
        merged = dict(wanted or {})
        for name in (name for name in live if f"f:{name}" in theirs):
            parts = theirs[f"f:{name}"], mapping_in(own, f"f:{name}")
            merged[name] = _with_untouched(merged.get(name), live[name], *parts)
        return merged
    # A list that has lost one of Helm's own entries has changed, and is sent whole.
    is_sent = isinstance(live, list) and owned_entries(own).difference(map(entry_key, wanted or ()))
    return wanted if is_sent else live


def _three_way(before: Object, wanted: Object, live: Object) -> Object:
    """Remove what the last manifest had and this one lacks, whoever owns it, and set the rest."""
    merged = {name: value for name, value in live.items() if name in wanted or name not in before}
    for name in before.keys() & _METADATA - wanted.keys():  # kubectl keeps its own annotation.
        merged[name] = _three_way(mapping_in(before, name), {}, mapping_in(live, name))
    for name, value in wanted.items():
        is_mapping = isinstance(value, dict)
        parts = mapping_in(before, name), value, mapping_in(live, name)
        merged[name] = _three_way(*parts) if is_mapping else value
    return merged


def _essence(kind: Kind, obj: Object, *, strict: bool) -> Object:
    """Keep what the operator reads, with defaults. If `strict`, raises InvalidSpec."""
    metadata = {
        name: {k: v for k, v in mapping_in(obj["metadata"], name).items() if _is_setting(k)}
        for name in _METADATA
    }
    spec = mapping_in(obj, "spec")
    spec = read_object(kind.spec, spec, "spec") if strict else merge_patch({}, spec)
    return {"metadata": metadata, "spec": spec}


def _is_setting(key: str) -> bool:
    return key.startswith(GROUP) and key not in _TRIGGERS


def _agreed(live: Any, outcomes: Sequence[Any], path: str, uncertain: list[str]) -> Any:  # noqa: ANN401 - any part of an object
    """Return `live` with the changes that all outcomes make, and note the paths of the others."""
    first = outcomes[0]
    if all(each == first for each in outcomes):
        return first
    if all(isinstance(each, dict) for each in (live, *outcomes)):
        names = dict.fromkeys(name for each in outcomes for name in each)
        merged = {
            name: _agreed(
                live.get(name), [o.get(name) for o in outcomes], f"{path}.{name}", uncertain
            )
            for name in names
        }
        return {name: value for name, value in merged.items() if value is not None}
    if not any(isinstance(each, list) for each in outcomes):
        uncertain.append(path[1:])
        return live
    lists = [{entry_key(entry): entry for entry in each or ()} for each in (live, *outcomes)]
    doubts: list[str] = []
    entries = _agreed(lists[0], lists[1:], path, doubts)
    if doubts:
        uncertain.append(path[1:])
    return live if entries == lists[0] else list(entries.values())


def _combined(live: Object, manifest: Object, agreed: Object, now: Object) -> Object:
    metadata = dict(live["metadata"])
    for name in _METADATA:
        both = (metadata.pop(name, None) or {}) | mapping_in(manifest["metadata"], name)
        others = {key: value for key, value in both.items() if not _is_setting(key)}
        if merged := others | agreed["metadata"][name]:
            metadata[name] = merged
    spec = live["spec"] if agreed["spec"] == now["spec"] else agreed["spec"]  # Nulls are no change.
    return {**live, "metadata": metadata, "spec": spec}


def _add_remarks(applied: Applied, applier: Applier, manifest: Object, live: Object) -> None:
    new = applied.object
    for entry in (each for each in field_managers(live) if each is not applier.entry):
        for *way, name in _changed_fields(entry, live, new):
            path = ".".join((*way, name))
            if applier.method is Method.FLUX and is_taken_over_by_flux(entry):
                applied.undone.append(path)
            elif (
                applier.method is Method.SERVER_SIDE
                and applier.manager in _ASK_BEFORE_FORCING
                and not isinstance(_part(manifest, way).get(name, []), list)
            ):
                applied.conflicts.append(path)


def _changed_fields(entry: Object, live: Object, new: Object) -> Iterator[tuple[str, ...]]:
    """Yield the fields of a manager that applying changes."""
    for way in (("spec",), *(("metadata", name) for name in _METADATA)):
        owned = _part(fields_of(entry), [f"f:{step}" for step in way])
        for name, value in _part(live, way).items():
            if f"f:{name}" in owned and not _keeps(_part(new, way).get(name), value):
                yield *way, name


def _keeps(new: object, old: object) -> bool:
    if isinstance(old, list) and isinstance(new, list):
        return all(each in new for each in old)
    return new == old


def _part(obj: Object, way: Sequence[str]) -> Object:
    for step in way:
        obj = mapping_in(obj, step)
    return obj
