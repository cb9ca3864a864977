"""Builds the reconcilers of ordinary and of built-in groups."""

from controller.reconcilers.common.parts import SharedParts
from controller.reconcilers.entry.wiring import EntryParts
from controller.reconcilers.group.access import GroupMembers
from controller.reconcilers.group.builtin import VirtualGroupReconciler
from controller.reconcilers.group.deletion import GroupDeletion
from controller.reconcilers.group.exactmembers import ExactMembers
from controller.reconcilers.group.reconciler import GroupReconciler
from controller.reconcilers.membership.wiring import AccessParts


def build_group_reconcilers(
    parts: SharedParts, entry: EntryParts, access: AccessParts
) -> tuple[GroupReconciler, VirtualGroupReconciler]:
    """Build the reconciler of ordinary groups, and that of lldap's built-in groups."""
    exact = ExactMembers(
        kube=parts.kube,
        directory=parts.directory,
        members=access.members,
        queues=parts.queues,
        clock=parts.clock,
    )
    members = GroupMembers(
        declarations=access.declarations,
        members=access.members,
        exact=exact,
        queues=parts.queues,
        events=parts.publisher.events,
    )
    ordinary = GroupReconciler(
        declarations=access.declarations,
        directory=parts.directory,
        dependencies=entry.dependencies,
        ownership=parts.ownership,
        adoption=entry.adoption,
        entries=entry.entries,
        fields=entry.fields,
        members=members,
        deletion=GroupDeletion(
            directory=parts.directory,
            entries=entry.deletion,
            members=members,
            events=parts.publisher.events,
        ),
        publisher=parts.publisher,
    )
    built_in = VirtualGroupReconciler(
        rules=parts.rules,
        kube=parts.kube,
        directory=parts.directory,
        members=members,
        publisher=parts.publisher,
    )
    return ordinary, built_in
