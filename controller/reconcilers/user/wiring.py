"""Builds the LldapUser reconciler."""

from functools import partial

from controller.reconcilers.common.parts import SharedParts
from controller.reconcilers.entry.wiring import EntryParts
from controller.reconcilers.login.logins import Logins
from controller.reconcilers.membership.wiring import AccessParts
from controller.reconcilers.user.deletion import UserDeletion
from controller.reconcilers.user.lostgroups import LostGroups
from controller.reconcilers.user.reconciler import UserReconciler, begin_user_pass
from controller.reconcilers.user.vanished import DeletionNotes


def build_user_reconciler(
    parts: SharedParts, entry: EntryParts, access: AccessParts, logins: Logins
) -> UserReconciler:
    """Build the reconciler of LldapUser objects."""
    events = parts.publisher.events
    begin = partial(begin_user_pass, access.declarations, entry.dependencies, parts.publisher)
    deletion = UserDeletion(
        declarations=access.declarations,
        begin=begin,
        entries=entry.deletion,
        queues=parts.queues,
        members=access.members,
        memberships=access.generated,
        logins=logins,
        events=events,
    )
    return UserReconciler(
        declarations=access.declarations,
        begin=begin,
        directory=parts.directory,
        ownership=parts.ownership,
        entries=entry.entries,
        members=access.members,
        memberships=access.generated,
        logins=logins,
        lost_groups=LostGroups(parts.status),
        notes=DeletionNotes(parts.directory),
        fields=entry.fields,
        deletion=deletion,
        queues=parts.queues,
        events=events,
    )
