"""Tells whether a lock-out comes from an applied file, or only from a command."""

import datetime

from controller.api.commands import folder_command
from controller.api.reasons import Reason
from controller.commands.appliers.managers import Method, fields_of, find_appliers, last_applied
from controller.commands.reading.files import mapping_in
from controller.harness import Resource
from controller.login.disabled import disabled_reason


def applies_disabled(user: Resource) -> bool:
    """Tell whether a manifest that was applied last has spec.disabled. It needs managedFields."""
    return any(
        "disabled" in mapping_in(last_applied(user.raw), "spec")
        if each.method is Method.CLIENT_SIDE
        else "f:disabled" in mapping_in(fields_of(each.entry or {}), "f:spec")
        for each in find_appliers(user.raw)
    )


def is_unapplied_lock_out(user: Resource, now: datetime.datetime) -> bool:
    """Tell whether the account is disabled although no applied file says so."""
    return disabled_reason(user, now) is Reason.DISABLED and not applies_disabled(user)


def how_to_settle(*usernames: str, instance: str) -> str:
    """Name both ways to make the files agree with such lock-outs."""
    keep, end = (folder_command(c, *usernames, instance=instance) for c in ("disable", "enable"))
    return f"To keep the lock-out, run {keep}, and apply or push the edit. To end it, run {end}"
