"""Finds the list entries, such as a name in spec.groups, that stay although no file has them."""

from controller.api.commands import object_command
from controller.commands.appliers.applied import find_unapplied_entries
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.terminal.text import join_names
from controller.harness import Resource


def check_unapplied_entries(objects: list[Resource], findings: DoctorFindings) -> None:
    """Report each list entry that no applied manifest has, and that the next apply will keep.

    For example, an admin added a group with `kubectl edit`, and no file has had it since. Only the
    field manager `kubectl-edit` owns that name, so an apply leaves the person in the group.
    """
    for each in objects:
        for name, entries in find_unapplied_entries(each.raw).items():
            findings.attention(
                "list entries that no applied manifest has",
                f"{each.kind} {each.key} has {join_names(entries)} in spec.{name}, which applying "
                f"will not remove: run {object_command('edit', each.kind, each.key)}",
                "remove each entry with that command. To keep an entry, add it to the manifest, "
                "and apply that. Argo CD and Flux skip a manifest that would change nothing, so "
                "with those tools, also add or change an annotation in the manifest",
            )
