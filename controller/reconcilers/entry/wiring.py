"""Builds the parts that the reconcilers of users and groups share."""

from dataclasses import dataclass

from controller.access.privileges import privilege_gained
from controller.ownership.adoption import AdoptionRules
from controller.ownership.transfer import Transfers
from controller.reconcilers.common.dependencies import SharedDependencies
from controller.reconcilers.common.successors import LiveSuccessors
from controller.reconcilers.entry.attributes import AttributeResolver
from controller.reconcilers.entry.converge import EntryReconciler
from controller.reconcilers.entry.deletion import EntryDeletion
from controller.reconcilers.entry.fields import FieldWriter
from controller.reconcilers.entry.owners import OwnerWriter
from controller.reconcilers.massdeletion.recentdeletions import RecentDeletions
from controller.reconcilers.membership.wiring import AccessDependencies
from controller.reconcilers.recyclebin.delayed import DelayReporter
from controller.reconcilers.recyclebin.hold import Hold
from controller.reconcilers.recyclebin.recyclebin import RecycleBin
from controller.reconcilers.recyclebin.restorer import Restorer


@dataclass(frozen=True, kw_only=True)
class EntryDependencies:
    """The components that create, adopt, update and delete accounts and groups in lldap."""

    attribute_resolver: AttributeResolver
    adoption: AdoptionRules
    entries: EntryReconciler
    fields: FieldWriter
    deletion: EntryDeletion


def build_entry_dependencies(
    deps: SharedDependencies, access: AccessDependencies
) -> EntryDependencies:
    """Build the parts that the reconcilers of users and groups share."""
    settings = deps.settings
    directory = deps.directory
    ownership = deps.ownership
    cache_view = access.cache_view
    events = deps.telemetry.events
    attribute_resolver = AttributeResolver(
        deps.cache, directory.mirror, required=settings.require_attribute_schema
    )
    transfers = Transfers(settings, deps.cache, deps.kube, ownership)
    adoption = AdoptionRules(
        settings,
        deps.cache,
        ownership,
        transfers,
        lambda namespace, entry: privilege_gained(cache_view(), namespace, entry),
    )
    recycle_bin = RecycleBin(
        settings=settings,
        directory=directory,
        clock=deps.clock,
        rate_limiter=deps.rate_limiter,
        queues=deps.queues,
        events=events,
    )
    restorer = Restorer(
        cache_view=cache_view,
        directory=directory,
        members=access.members,
        events=events,
        bin=recycle_bin,
    )
    owners = OwnerWriter(
        settings=settings,
        directory=directory,
        ownership=ownership,
        restorer=restorer,
        events=events,
    )
    entries = EntryReconciler(
        owners=owners,
        directory=directory,
        ownership=ownership,
        adoption=adoption,
        transfers=transfers,
        attribute_resolver=attribute_resolver,
        pending=deps.pending,
        status=deps.status,
        telemetry=deps.telemetry,
    )
    fields = FieldWriter(
        directory=directory,
        ownership=ownership,
        pending=deps.pending,
        status=deps.status,
        events=deps.telemetry.events,
    )
    deletion = EntryDeletion(
        settings=settings,
        kube=deps.kube,
        directory=directory,
        owners=owners,
        bin=recycle_bin,
        hold=Hold(recycle_bin),
        delayed=DelayReporter(recycle_bin),
        recent=RecentDeletions(
            settings,
            cache=deps.cache,
            kube=deps.kube,
            namespace_check=deps.namespaces,
            ownership=ownership,
            queues=deps.queues,
            clock=deps.clock,
        ),
        ownership=ownership,
        transfers=transfers,
        live_successors=LiveSuccessors(
            settings, deps.cache, deps.kube, transfers, deps.clock.monotonic
        ),
        pending=deps.pending,
        rate_limiter=deps.rate_limiter,
        telemetry=deps.telemetry,
        cache_view=cache_view,
    )
    return EntryDependencies(
        attribute_resolver=attribute_resolver,
        adoption=adoption,
        entries=entries,
        fields=fields,
        deletion=deletion,
    )
