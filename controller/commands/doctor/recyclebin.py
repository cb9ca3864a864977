"""Lists what is in the recycle bin."""

from controller.commands.doctor.findings import Findings
from controller.commands.words import list_names
from controller.configuration.rules import Rules
from controller.ownership.binned import (
    binned,
    binned_entries,
    deletions_command,
    describe_binned,
    describe_stay,
    format_time,
    purge_command,
)
from controller.ownership.entries import Entry
from lldap import Directory, User

_SUBJECT = "recycle bin"


def check_recycle_bin(directory: Directory, rules: Rules, findings: Findings) -> None:
    """Name each entry with its times. One that is still in its delay needs attention."""
    entries: list[Entry] = [*directory.users, *directory.groups]
    found = sorted(binned_entries(entries, rules), key=lambda each: each[1].delete_at)
    if held := [each for each in found if each[1].held]:
        names = list_names([describe_binned(*each) for each in held])
        fix = f"apply their objects again, or confirm with {deletions_command(held[0][1])}"
        findings.attention("held deletions", f"these still give access: {names}", fix)
    for entry, state in (each for each in found if not each[1].held):
        words = "disabled" if isinstance(entry, User) else "renamed"
        if not state.is_locked_out:
            words = f"to be {words} at {format_time(state.lock_out_at)}"
        (findings.note if state.is_locked_out else findings.attention)(
            _SUBJECT,
            f"{describe_binned(entry, state)} of {state.mark.key}: {words}, to be deleted at "
            f"{format_time(state.delete_at)}",
            "apply its object to restore it, or delete it at once with "
            + purge_command(entry, state),
        )
    states = ((entry, binned(entry)) for entry in entries)
    others = [(entry, state) for entry, state in states if state and not state.is_of(rules)]
    for entry, state in others:
        advice = "the operator there restores or deletes it"
        if state.mark.instance == rules.instance:
            advice += "; if that cluster is gone, add it to LLDAP_DEAD_CLUSTERS"
        findings.note(_SUBJECT, describe_stay(entry, state), advice)
    if found:
        findings.note(_SUBJECT, f"entries: {len(found)}")
    elif rules.recycle_bin_seconds and not others:
        findings.ok(_SUBJECT, "it is empty")
