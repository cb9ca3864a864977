"""Builds the parts that the reconcilers of users and groups share."""

from collections.abc import Callable
from dataclasses import dataclass

from controller.access.declarations import Declarations
from controller.access.privileges import privilege_gained
from controller.ownership.adoption import AdoptionRules
from controller.ownership.successors import LiveSuccessors
from controller.ownership.transfer import Transfers
from controller.reconcilers.common.parts import SharedParts
from controller.reconcilers.entry.attributes import AttributeDependencies
from controller.reconcilers.entry.converge import Entries
from controller.reconcilers.entry.deletion import EntryDeletion
from controller.reconcilers.entry.fields import Fields


@dataclass(frozen=True, kw_only=True)
class EntryParts:
    """Holds the parts that create, adopt, update and delete a user or group."""

    dependencies: AttributeDependencies
    adoption: AdoptionRules
    entries: Entries
    fields: Fields
    deletion: EntryDeletion


def build_entry_parts(parts: SharedParts, declarations: Callable[[], Declarations]) -> EntryParts:
    """Build the parts that the reconcilers of users and groups share."""
    rules, directory, ownership = parts.rules, parts.directory, parts.ownership
    dependencies = AttributeDependencies(
        parts.cache, directory.mirror, required=rules.require_attribute_schema
    )
    transfers = Transfers(rules, parts.cache, parts.kube)
    adoption = AdoptionRules(
        rules,
        parts.cache,
        ownership,
        transfers,
        lambda namespace, entry: privilege_gained(declarations(), namespace, entry),
    )
    entries = Entries(
        directory=directory,
        ownership=ownership,
        adoption=adoption,
        transfers=transfers,
        dependencies=dependencies,
        records=parts.records,
        publisher=parts.publisher,
    )
    fields = Fields(
        directory=directory,
        ownership=ownership,
        records=parts.records,
        status=parts.status,
        events=parts.publisher.events,
    )
    deletion = EntryDeletion(
        rules=rules,
        kube=parts.kube,
        directory=directory,
        entries=entries,
        ownership=ownership,
        transfers=transfers,
        live_successors=LiveSuccessors(rules, parts.kube, transfers, parts.clock.monotonic),
        records=parts.records,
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
