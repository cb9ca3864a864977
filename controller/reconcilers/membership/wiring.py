"""Builds the LldapMembership reconciler, and the shared components that change group members."""

from collections.abc import Callable
from dataclasses import dataclass

from controller.access.cacheview import CacheView
from controller.access.overwrites import RecentWrites
from controller.access.recovery import GrantRecords
from controller.reconcilers.common.dependencies import SharedDependencies
from controller.reconcilers.login.sessions import Sessions
from controller.reconcilers.membership.applier import MembershipApplier
from controller.reconcilers.membership.confirmation import Confirmation
from controller.reconcilers.membership.deletion import MembershipDeletion
from controller.reconcilers.membership.generated import GeneratedMemberships
from controller.reconcilers.membership.reconciler import MembershipReconciler
from controller.reconcilers.membership.writer import MembershipWriter


@dataclass(frozen=True, kw_only=True)
class AccessDependencies:
    """The components that the user, group and membership reconcilers use to change members."""

    cache_view: Callable[[], CacheView]
    confirmation: Confirmation
    sessions: Sessions
    members: MembershipWriter
    generated: GeneratedMemberships


def build_access_dependencies(deps: SharedDependencies) -> AccessDependencies:
    """Build the components that the reconcilers share to add and remove group members."""
    directory = deps.directory
    recent = RecentWrites(deps.settings, directory.mirror, deps.clock.monotonic)
    grants = GrantRecords(deps.signer, deps.settings.instance, recent)

    def cache_view() -> CacheView:
        return CacheView(
            settings=deps.settings,
            cache=deps.cache,
            mirror=directory.mirror,
            ownership=deps.ownership,
            signer=deps.signer,
            records=grants,
            now=deps.clock.now(),
        )

    confirmation = Confirmation(deps.kube, deps.cache, deps.guard, deps.clock)
    sessions = Sessions(
        passwords=deps.passwords,
        directory=directory,
        secrets=deps.secrets,
        events=deps.telemetry.events,
        has_turn=deps.queues.may_log_out,
    )
    members = MembershipWriter(
        directory=directory,
        records=grants,
        confirmation=confirmation,
        sessions=sessions,
        queues=deps.queues,
        telemetry=deps.telemetry,
    )
    return AccessDependencies(
        cache_view=cache_view,
        confirmation=confirmation,
        sessions=sessions,
        members=members,
        generated=GeneratedMemberships(deps.kube, deps.guard),
    )


def build_membership_reconciler(
    deps: SharedDependencies, access: AccessDependencies
) -> tuple[MembershipReconciler, MembershipDeletion]:
    """Build the reconciler of LldapMembership objects, and the logic for their deletion."""
    applier = MembershipApplier(
        cache_view=access.cache_view, members=access.members, generated=access.generated
    )
    reconciler = MembershipReconciler(
        cache_view=access.cache_view,
        applier=applier,
        generated=access.generated,
        queues=deps.queues,
        telemetry=deps.telemetry,
    )
    deletion = MembershipDeletion(
        cache_view=access.cache_view,
        applier=applier,
        namespaces=deps.namespaces,
        telemetry=deps.telemetry,
    )
    return reconciler, deletion
