"""Builds the LldapUser reconciler."""

from functools import partial

from controller.reconcilers.common.dependencies import SharedDependencies
from controller.reconcilers.entry.wiring import EntryDependencies
from controller.reconcilers.login.logins import Logins
from controller.reconcilers.membership.wiring import AccessDependencies
from controller.reconcilers.user.creation import AccountCreator
from controller.reconcilers.user.deletion import UserDeletion
from controller.reconcilers.user.groups import UserGroups
from controller.reconcilers.user.invalidspec import InvalidSpecs
from controller.reconcilers.user.lostgroups import LostGroups
from controller.reconcilers.user.preview import UserPreview
from controller.reconcilers.user.reconciler import UserReconciler
from controller.reconcilers.user.spec import new_user_context
from controller.reconcilers.user.vanished import DeletionNotes


def build_user_reconciler(
    deps: SharedDependencies, entry: EntryDependencies, access: AccessDependencies, logins: Logins
) -> tuple[UserReconciler, UserDeletion]:
    """Build the reconciler of LldapUser objects, and the logic for their deletion."""
    events = deps.telemetry.events
    begin = partial(new_user_context, access.cache_view, entry.attribute_resolver, deps.telemetry)
    deletion = UserDeletion(
        cache_view=access.cache_view,
        begin=begin,
        entries=entry.deletion,
        namespaces=deps.namespaces,
        queues=deps.queues,
        members=access.members,
        memberships=access.generated,
        logins=logins,
        events=events,
    )
    creator = AccountCreator(directory=deps.directory, logins=logins)
    groups = UserGroups(members=access.members, memberships=access.generated)
    reconciler = UserReconciler(
        begin=begin,
        invalid_specs=InvalidSpecs(
            cache_view=access.cache_view,
            directory=deps.directory,
            members=access.members,
            logins=logins,
            queues=deps.queues,
            telemetry=deps.telemetry,
        ),
        entries=entry.entries,
        creator=creator,
        preview=UserPreview(
            entries=entry.entries,
            creator=creator,
            groups=groups,
            memberships=access.generated,
            logins=logins,
        ),
        lost_groups=LostGroups(deps.status),
        groups=groups,
        logins=logins,
        fields=entry.fields,
        notes=DeletionNotes(deps.directory),
        directory=deps.directory,
        queues=deps.queues,
        events=events,
    )
    return reconciler, deletion
