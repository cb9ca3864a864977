"""Collects the reconcilers of all kinds, and picks the right reconciler for an object."""

from controller.harness import Handler, Resource
from controller.ownership.entries import virtual_groups
from controller.reconcilers.attributeschema.deletion import AttributeSchemaDeletion
from controller.reconcilers.attributeschema.wiring import build_attribute_schema_reconciler
from controller.reconcilers.common.dependencies import SharedDependencies
from controller.reconcilers.common.handler import FinalizingHandler, KindDeletion, KindReconciler
from controller.reconcilers.common.recheck import Recheck
from controller.reconcilers.entry.wiring import EntryDependencies, build_entry_dependencies
from controller.reconcilers.group.wiring import build_group_reconcilers
from controller.reconcilers.login.wiring import build_logins
from controller.reconcilers.membership.endedgrants import EndedGrants
from controller.reconcilers.membership.wiring import (
    AccessDependencies,
    build_access_dependencies,
    build_membership_reconciler,
)
from controller.reconcilers.recyclebin.candidates import RestoreCandidates
from controller.reconcilers.recyclebin.lockout import BinLockOut
from controller.reconcilers.recyclebin.sweeper import BinSweeper
from controller.reconcilers.unapplied.changes import UnappliedChanges
from controller.reconcilers.user.wiring import build_user_reconciler


class Reconcilers:
    """Holds one reconciler for each kind, and one for the built-in groups."""

    def __init__(self, deps: SharedDependencies) -> None:
        access = build_access_dependencies(deps)
        entry = build_entry_dependencies(deps, access)
        self.logins = build_logins(deps, access.sessions, access.confirmation.raise_if_changed)
        self.user, user_deletion = build_user_reconciler(deps, entry, access, self.logins)
        self.group, self.built_in_group = build_group_reconcilers(deps, entry, access)
        self.membership, membership_deletion = build_membership_reconciler(deps, access)
        self.attribute_schema, schema_deletion = build_attribute_schema_reconciler(
            deps, entry.deletion.bin, entry.deletion.recent
        )
        self.sweeper = self._build_sweeper(deps, entry, access, schema_deletion)
        self.ended_grants = EndedGrants(
            cache_view=access.cache_view,
            directory=deps.directory,
            members=access.members,
            queues=deps.queues,
        )
        self.recheck = Recheck(access.cache_view, deps.directory, deps.queues, deps.clock)
        self.unapplied = UnappliedChanges(
            cache_view=access.cache_view,
            directory=deps.directory,
            observer=self.logins.observer,
            secrets=deps.secrets,
            queues=deps.queues,
            telemetry=deps.telemetry,
        )
        self.recent_deletions = entry.deletion.recent
        self.delayed = entry.deletion.delayed
        self.cache_view = access.cache_view
        self._memories = (
            deps.pending,
            deps.telemetry.undone,
            self.logins,
            self.user.lost_groups,
            self.group.members.exact,
        )
        self._built_in_keys = virtual_groups(deps.settings)
        deletions: list[tuple[KindReconciler, KindDeletion]] = [
            (self.user, user_deletion),
            (self.group, self.group.deletion),
            (self.membership, membership_deletion),
            (self.attribute_schema, schema_deletion),
        ]
        self._by_kind = {
            each.kind.kind: FinalizingHandler(
                each, deletion, deps.guard, deps.directory, deps.queues, deps.telemetry
            )
            for each, deletion in deletions
        }

    def _build_sweeper(
        self,
        deps: SharedDependencies,
        entry: EntryDependencies,
        access: AccessDependencies,
        schema_deletion: AttributeSchemaDeletion,
    ) -> BinSweeper:
        """Build the sweeper, which locks out and deletes the lldap entries in the recycle bin."""
        lock_out = BinLockOut(
            bin=entry.deletion.bin,
            directory=deps.directory,
            cache_view=access.cache_view,
            members=access.members,
            logins=self.logins.lock_outs,
            queues=deps.queues,
            events=deps.telemetry.events,
        )
        return BinSweeper(
            bin=entry.deletion.bin,
            hold=entry.deletion.hold,
            settings=deps.settings,
            cache=deps.cache,
            directory=deps.directory,
            cache_view=access.cache_view,
            candidates=RestoreCandidates(
                settings=deps.settings,
                cache_view=access.cache_view,
                live_successors=entry.deletion.live_successors,
            ),
            guard=deps.guard,
            rate_limiter=deps.rate_limiter,
            lock_out=lock_out,
            generated=self.logins.lock_outs.generated,
            delete_attribute=schema_deletion.delete_after_delay,
            queues=deps.queues,
            events=deps.telemetry.events,
        )

    def choose(self, resource: Resource) -> Handler[object]:
        """Return the handler for the object's kind, or the special handler for a built-in group."""
        if resource.kind == self.group.kind.kind and resource.key in self._built_in_keys:
            return self.built_in_group
        return self._by_kind[resource.kind]

    def forget(self, uid: str) -> None:
        """Drop the in-memory state of an object that was deleted or belongs to another instance."""
        for each in self._memories:
            each.forget(uid)
