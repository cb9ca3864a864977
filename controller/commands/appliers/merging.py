"""Merges a manifest into the object in the cluster, as kubectl, Flux, Argo CD or Helm would."""

from collections.abc import Iterator, Sequence
from typing import Any, Final

from controller.commands.appliers.managers import (
    FLUX,
    Applier,
    Method,
    entries_owned_by,
    entry_key,
    field_managers,
    fields_of,
    is_left_alone_by_flux,
    is_taken_over_by_flux,
    last_applied,
    owned_entries,
    setting_of,
)
from controller.commands.reading.files import list_in, mapping_in
from controller.harness import Object

METADATA: Final = ("labels", "annotations")


def kept_entries(manifest: Object, results: Sequence[Object]) -> dict[str, list[str]]:
    """Return the list entries that the manifest's spec lacks, but that all `results` have.

    The keys are the names of the lists, such as `groups`. An attribute is represented by its name,
    so the return value never contains an attribute's value.
    """
    found = {}
    for name in results[0]["spec"]:
        in_all = set.intersection(*(_entry_keys(each, name) for each in results))
        if kept := in_all - _entry_keys(manifest, name):
            found[name] = sorted(kept)
    return found


def _entry_keys(obj: Object, name: str) -> set[str]:
    return set(map(entry_key, list_in(obj["spec"], name)))


def merge_results(applier: Applier, manifest: Object, live: Object) -> Iterator[Object]:
    """Yield the result of applying `manifest` to `live` with one tool, or two for Helm 3."""
    others = [each for each in field_managers(live) if each is not applier.entry]
    match applier.method:
        case Method.CLIENT_SIDE:
            yield _three_way(last_applied(live), manifest, live)
        case Method.SERVER_SIDE:
            yield _server_side(manifest, live, others)
        case Method.FLUX if is_skipped_by_flux(manifest, live):
            yield live
        case Method.FLUX:
            if "merge" not in {setting_of(each, f"{FLUX}/ssa") for each in (manifest, live)}:
                others = [each for each in others if not is_taken_over_by_flux(each)]
            yield _server_side(manifest, live, others)
        case Method.HELM_3:
            # Helm 3 sends only the difference between its previous manifest and the new manifest.
            # The object does not record the previous manifest, so yield two possible results. In
            # the first, the object equals the new manifest. In the second, the fields of other
            # field managers keep their values.
            yield manifest
            own = fields_of(applier.entry or {})
            for each in others:
                manifest = _with_untouched(manifest, live, fields_of(each), own)
            yield manifest


def is_skipped_by_flux(manifest: Object, live: Object) -> bool:
    """Return whether an annotation or label tells Flux not to update the existing object."""
    is_once = setting_of(manifest, f"{FLUX}/ssa") == "ifnotpresent"
    return is_once or is_left_alone_by_flux(manifest) or is_left_alone_by_flux(live)


def _server_side(manifest: Object, live: Object, others: Sequence[Object]) -> Object:
    """Return the result of a server-side apply by a tool that is not among the `others`."""
    merged = manifest
    for each in others:
        merged = _with_owned(merged, live, fields_of(each))
    spec = dict(merged["spec"])
    own = [each for each in field_managers(live) if each not in others]
    for name in live["spec"]:
        if entries := list_in(live["spec"], name):
            wanted = manifest["spec"].get(name)
            owners = entries_owned_by(own, name), entries_owned_by(others, name)
            spec[name] = _merged_list(wanted, entries, *owners)
    return {**merged, "spec": spec}


def _merged_list(
    wanted: list[Any] | None, live: list[Any], own: set[str], theirs: set[str]
) -> list[Any] | None:
    """Return a list of the spec after a server-side apply, or None if the list is removed.

    `own` and `theirs` are the keys of the entries that the applying tool and the other field
    managers own. The tool removes only the entries that it owns alone. So an entry without any
    owner stays too, unless the tool drops a list in which no other field manager owns an entry.
    """
    if wanted is None and own and not theirs:
        return None
    replaced = (own - theirs).union(map(entry_key, wanted or ()))
    kept = [each for each in live if entry_key(each) not in replaced]
    return [*(wanted or ()), *kept] if kept else wanted


def _with_owned(wanted: Any, live: Any, owned: Object) -> Any:  # noqa: ANN401 - any part of an object
    """Return `wanted` plus the fields of `live` that it omits and another field manager owns.

    Server-side apply keeps such fields. `owned` is the other manager's field set in managedFields.
    """
    if isinstance(live, dict) and owned:
        merged = dict(wanted or {})
        for name in live:
            if f"f:{name}" in owned and merged.get(name, True) is not None:
                merged[name] = _with_owned(merged.get(name), live[name], owned[f"f:{name}"])
        return merged
    return live if wanted is None else wanted


def _with_untouched(wanted: Any, live: Any, theirs: Object, own: Object) -> Any:  # noqa: ANN401 - any part of an object
    """Return `wanted` with the value from `live` in each field that another field manager owns.

    This is the result if Helm 3 does not send those fields. A list that Helm must send keeps the
    value from `wanted`. `theirs` is the other manager's field set in managedFields, and `own` is
    Helm's field set.
    """
    if isinstance(live, dict):
        merged = dict(wanted or {})
        for name in (name for name in live if f"f:{name}" in theirs):
            parts = theirs[f"f:{name}"], mapping_in(own, f"f:{name}")
            merged[name] = _with_untouched(merged.get(name), live[name], *parts)
        return merged
    # If the new manifest omits a list item that Helm owns, the list must have changed since the
    # previous release. Helm then sends the whole list, which replaces the live list.
    is_sent = isinstance(live, list) and owned_entries(own).difference(map(entry_key, wanted or ()))
    return wanted if is_sent else live


def _three_way(before: Object, wanted: Object, live: Object) -> Object:
    """Return the result of the three-way merge that client-side `kubectl apply` does.

    A field that is in the last applied manifest (`before`) but not in the new manifest (`wanted`)
    is removed from `live`, regardless of its field manager. The fields of `wanted` are then set.
    """
    merged = {name: value for name, value in live.items() if name in wanted or name not in before}
    # If the new manifest omits all labels or all annotations, remove only the keys that the last
    # manifest had. For example, kubectl's last-applied-configuration annotation stays.
    for name in before.keys() & METADATA - wanted.keys():
        merged[name] = _three_way(mapping_in(before, name), {}, mapping_in(live, name))
    for name, value in wanted.items():
        is_mapping = isinstance(value, dict)
        parts = mapping_in(before, name), value, mapping_in(live, name)
        merged[name] = _three_way(*parts) if is_mapping else value
    return merged
