"""Finds the lock-outs and list entries that an object has, but that no applied manifest has."""

import datetime
from collections.abc import Iterator
from typing import Final

from controller.api.commands import folder_command
from controller.api.reasons import Reason
from controller.commands.appliers.managers import (
    Applier,
    Method,
    entries_owned_by,
    entry_key,
    field_managers,
    fields_of,
    find_appliers,
    last_applied,
)
from controller.commands.appliers.merging import is_skipped_by_flux, kept_entries, merge_results
from controller.commands.reading.files import list_in, mapping_in
from controller.harness import Object, Resource
from controller.login.disabled import disabled_reason

CHANGE_CAUSE: Final = "kubernetes.io/change-cause"


def applies_disabled(user: Resource) -> bool:
    """Return whether a tool's last applied manifest of the LldapUser has `spec.disabled`.

    The value `false` counts too. The LldapUser must have been read with `metadata.managedFields`.
    """
    return any(_has_applied_disabled(each, user) for each in find_appliers(user.raw))


def _has_applied_disabled(applier: Applier, user: Resource) -> bool:
    if applier.method is Method.CLIENT_SIDE:
        return "disabled" in mapping_in(last_applied(user.raw), "spec")
    # With Helm 3, managedFields can miss an applied spec.disabled. `kubectl lldap disable --output`
    # first sets the field in the cluster, and then adds it to the manifest. When Helm 3 applies
    # that manifest, the value does not change, so Helm does not become a manager of the field.
    #
    # The command also adds the annotation `kubernetes.io/change-cause: disabled at <time>`, but
    # only to the manifest. If the LldapUser in the cluster has this annotation, assume that Helm
    # has applied the edited manifest.
    if applier.method is Method.HELM_3 and cause_of(user.raw).startswith("disabled at "):
        return "disabled" in user.spec
    return "f:disabled" in mapping_in(fields_of(applier.entry or {}), "f:spec")


def cause_of(body: Object) -> str:
    """Return the object's `kubernetes.io/change-cause` annotation, or "" if it has none.

    The commands `disable` and `enable` may write this annotation when they edit a manifest.
    """
    return str(mapping_in(body["metadata"], "annotations").get(CHANGE_CAUSE, ""))


def is_unapplied_lock_out(user: Resource, now: datetime.datetime) -> bool:
    """Return whether the LldapUser is disabled although no applied manifest has `spec.disabled`."""
    return disabled_reason(user, now) is Reason.DISABLED and not applies_disabled(user)


def how_to_settle(*usernames: str, instance: str, has_folder: bool = True) -> str:
    """Return advice for users who are disabled in the cluster, but not in their manifests.

    The advice says how to keep the lock-out, and how to end it. An edit by hand is not enough for
    a tool that skips a manifest which would not change the live object (see `people/files.py`).
    `has_folder` is false if the advised commands cannot reach the user's files.
    """
    keep, end = (folder_command(c, *usernames, instance=instance) for c in ("disable", "enable"))
    for_tools = f" With Argo CD, Flux or Helm, let {keep} make that edit in your folder."
    return (
        "To keep the lock-out, add disabled: true to the manifest, and apply it."
        f"{for_tools if has_folder else ''} To end the lock-out, run {end}"
    )


def find_unapplied_entries(live: Object) -> dict[str, list[str]]:
    """Return the list entries that no applied manifest has, and that the next apply will keep.

    The keys are the names of the lists in the spec. The result is empty if no tool applies the
    object, because no manifest then contradicts its lists. It is also empty for Helm 3, whose last
    manifest the object does not reveal, and for a client-side apply whose stored manifest is gone,
    as it is after `kubectl replace`.
    """
    appliers = find_appliers(live)
    if not appliers or is_skipped_by_flux(live, live):
        return {}
    if not last_applied(live) and any(each.method is Method.CLIENT_SIDE for each in appliers):
        return {}
    manifest = {"metadata": {}, "spec": dict(_applied_lists(live))}
    results = [result for each in appliers for result in merge_results(each, manifest, live)]
    return kept_entries(manifest, results)


def _applied_lists(live: Object) -> Iterator[tuple[str, list[object]]]:
    """Yield each list of the spec with the entries that any tool's last applied manifest has.

    Client-side apply does not become the owner of an entry that is already there, so its manifest
    is read from the annotation in which it is stored.
    """
    server_side = [each for each in field_managers(live) if each["operation"] == "Apply"]
    client_side = mapping_in(last_applied(live), "spec")
    for name in live["spec"]:
        if entries := list_in(live["spec"], name):
            keys = entries_owned_by(server_side, name)
            keys.update(map(entry_key, list_in(client_side, name)))
            if applied := [each for each in entries if entry_key(each) in keys]:
                yield name, applied
