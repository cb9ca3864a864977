"""Collects the reconcilers of all kinds, and picks the right reconciler for an object."""

from controller.harness import Handler, Resource
from controller.ownership.entries import virtual_groups
from controller.reconcilers.attributeschema.wiring import build_attribute_schema_reconciler
from controller.reconcilers.common.handler import FinalizingHandler, KindDeletion, KindReconciler
from controller.reconcilers.common.parts import SharedParts
from controller.reconcilers.common.recheck import Recheck
from controller.reconcilers.entry.wiring import EntryParts, build_entry_parts
from controller.reconcilers.group.wiring import build_group_reconcilers
from controller.reconcilers.login.wiring import build_logins
from controller.reconcilers.membership.wiring import (
    AccessParts,
    build_access_parts,
    build_membership_reconciler,
)
from controller.reconcilers.recyclebin.claimants import Claimants
from controller.reconcilers.recyclebin.lockout import BinLockOut
from controller.reconcilers.recyclebin.sweeper import BinSweeper
from controller.reconcilers.user.wiring import build_user_reconciler


class Reconcilers:
    """Holds one reconciler for each kind, and one for the built-in groups."""

    def __init__(self, parts: SharedParts) -> None:
        access = build_access_parts(parts)
        entry = build_entry_parts(parts, access)
        self.logins = build_logins(parts, access.sessions, access.confirmation.refuse_if_changed)
        self.user = build_user_reconciler(parts, entry, access, self.logins)
        self.group, self.built_in_group = build_group_reconcilers(parts, entry, access)
        self.membership = build_membership_reconciler(parts, access)
        self.attribute_schema = build_attribute_schema_reconciler(parts, entry.deletion.bin)
        self.sweeper = self._build_sweeper(parts, entry, access)
        self.recheck = Recheck(access.declarations, parts.directory, parts.queues, parts.clock)
        self.declarations = access.declarations
        self._memories = (
            parts.pending,
            parts.publisher.undone,
            self.logins,
            self.user.lost_groups,
            self.group.members.exact,
        )
        self._built_in_keys = virtual_groups(parts.rules)
        deletions: list[tuple[KindReconciler, KindDeletion]] = [
            (self.user, self.user.deletion),
            (self.group, self.group.deletion),
            (self.membership, self.membership),
            (self.attribute_schema, self.attribute_schema),
        ]
        self._by_kind = {
            each.kind.kind: FinalizingHandler(
                each, deletion, parts.guard, parts.directory, parts.queues, parts.publisher
            )
            for each, deletion in deletions
        }

    def _build_sweeper(
        self, parts: SharedParts, entry: EntryParts, access: AccessParts
    ) -> BinSweeper:
        """Build what locks out and deletes entries of the recycle bin, from parts of each kind."""
        lock_out = BinLockOut(
            bin=entry.deletion.bin,
            directory=parts.directory,
            declarations=access.declarations,
            members=access.members,
            logins=self.logins.lock_outs,
            queues=parts.queues,
            events=parts.publisher.events,
        )
        return BinSweeper(
            bin=entry.deletion.bin,
            rules=parts.rules,
            cache=parts.cache,
            directory=parts.directory,
            declarations=access.declarations,
            claimants=Claimants(
                rules=parts.rules,
                cache=parts.cache,
                ownership=parts.ownership,
                live_successors=entry.deletion.live_successors,
            ),
            guard=parts.guard,
            rate_limiter=parts.rate_limiter,
            lock_out=lock_out,
            generated=self.logins.lock_outs.generated,
            delete_attribute=self.attribute_schema.delete_after_delay,
            queues=parts.queues,
            events=parts.publisher.events,
        )

    def choose(self, resource: Resource) -> Handler[object]:
        """Return the reconciler of an object."""
        if resource.kind == self.group.kind.kind and resource.key in self._built_in_keys:
            return self.built_in_group
        return self._by_kind[resource.kind]

    def forget(self, uid: str) -> None:
        """Drop what is kept in memory for an object that is gone or has another instance."""
        for each in self._memories:
            each.forget(uid)
