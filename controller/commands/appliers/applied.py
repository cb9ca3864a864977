"""Tells whether a lock-out comes from an applied file, or only from a command."""

import datetime
from typing import Final

from controller.api.commands import folder_command
from controller.api.reasons import Reason
from controller.commands.appliers.managers import (
    Applier,
    Method,
    fields_of,
    find_appliers,
    last_applied,
)
from controller.commands.reading.files import mapping_in
from controller.harness import Object, Resource
from controller.login.disabled import disabled_reason

CHANGE_CAUSE: Final = "kubernetes.io/change-cause"


def applies_disabled(user: Resource) -> bool:
    """Tell whether a manifest that was applied last has spec.disabled. It needs managedFields."""
    return any(_has_applied_disabled(each, user) for each in find_appliers(user.raw))


def _has_applied_disabled(applier: Applier, user: Resource) -> bool:
    if applier.method is Method.CLIENT_SIDE:
        return "disabled" in mapping_in(last_applied(user.raw), "spec")
    # Helm 3 owns only the values that it changed. The annotation comes from the same edit.
    if applier.method is Method.HELM_3 and cause_of(user.raw).startswith("disabled at "):
        return "disabled" in user.spec
    return "f:disabled" in mapping_in(fields_of(applier.entry or {}), "f:spec")


def cause_of(body: Object) -> str:
    """Return the annotation that `disable` and `enable` write into a file."""
    return str(mapping_in(body["metadata"], "annotations").get(CHANGE_CAUSE, ""))


def is_unapplied_lock_out(user: Resource, now: datetime.datetime) -> bool:
    """Tell whether the account is disabled although no applied file says so."""
    return disabled_reason(user, now) is Reason.DISABLED and not applies_disabled(user)


def how_to_settle(*usernames: str, instance: str) -> str:
    """Name both ways to make the files agree with such lock-outs."""
    keep, end = (folder_command(c, *usernames, instance=instance) for c in ("disable", "enable"))
    return f"To keep the lock-out, run {keep}, and apply or push the edit. To end it, run {end}"
