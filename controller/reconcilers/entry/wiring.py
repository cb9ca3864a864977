"""Builds the parts that the reconcilers of users and groups share."""

from dataclasses import dataclass

from controller.access.privileges import privilege_gained
from controller.ownership.adoption import AdoptionRules
from controller.ownership.successors import LiveSuccessors
from controller.ownership.transfer import Transfers
from controller.reconcilers.common.parts import SharedParts
from controller.reconcilers.entry.attributes import AttributeDependencies
from controller.reconcilers.entry.converge import Entries
from controller.reconcilers.entry.deletion import EntryDeletion
from controller.reconcilers.entry.fields import Fields
from controller.reconcilers.entry.owners import Owners
from controller.reconcilers.membership.wiring import AccessParts
from controller.reconcilers.recyclebin.recyclebin import RecycleBin
from controller.reconcilers.recyclebin.restoring import Restoring


@dataclass(frozen=True, kw_only=True)
class EntryParts:
    """Holds the parts that create, adopt, update and delete a user or group."""

    dependencies: AttributeDependencies
    adoption: AdoptionRules
    entries: Entries
    fields: Fields
    deletion: EntryDeletion


def build_entry_parts(parts: SharedParts, access: AccessParts) -> EntryParts:
    """Build the parts that the reconcilers of users and groups share."""
    rules, directory, ownership = parts.rules, parts.directory, parts.ownership
    declarations, events = access.declarations, parts.publisher.events
    dependencies = AttributeDependencies(
        parts.cache, directory.mirror, required=rules.require_attribute_schema
    )
    transfers = Transfers(rules, parts.cache, parts.kube, ownership)
    adoption = AdoptionRules(
        rules,
        parts.cache,
        ownership,
        transfers,
        lambda namespace, entry: privilege_gained(declarations(), namespace, entry),
    )
    recycle_bin = RecycleBin(
        rules=rules,
        directory=directory,
        clock=parts.clock,
        rate_limiter=parts.rate_limiter,
        queues=parts.queues,
        events=events,
    )
    restoring = Restoring(
        declarations=declarations,
        directory=directory,
        members=access.members,
        events=events,
        bin=recycle_bin,
    )
    owners = Owners(directory=directory, ownership=ownership, restoring=restoring, events=events)
    entries = Entries(
        owners=owners,
        directory=directory,
        ownership=ownership,
        adoption=adoption,
        transfers=transfers,
        dependencies=dependencies,
        pending=parts.pending,
        status=parts.status,
        publisher=parts.publisher,
    )
    fields = Fields(
        directory=directory,
        ownership=ownership,
        pending=parts.pending,
        status=parts.status,
        events=parts.publisher.events,
    )
    deletion = EntryDeletion(
        rules=rules,
        kube=parts.kube,
        directory=directory,
        owners=owners,
        bin=recycle_bin,
        ownership=ownership,
        transfers=transfers,
        live_successors=LiveSuccessors(
            rules, parts.cache, parts.kube, transfers, parts.clock.monotonic
        ),
        pending=parts.pending,
        rate_limiter=parts.rate_limiter,
        publisher=parts.publisher,
        declarations=declarations,
    )
    return EntryParts(
        dependencies=dependencies,
        adoption=adoption,
        entries=entries,
        fields=fields,
        deletion=deletion,
    )
