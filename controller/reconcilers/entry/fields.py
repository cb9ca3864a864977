"""The step that sets the fields and attributes of a user or group."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from controller.api.names import UndoneType
from controller.harness import StatusWriter
from controller.ownership.entries import describe_entry
from controller.ownership.ownerattribute import Origin
from controller.ownership.ownership import Ownership
from controller.ownership.pending import MadeAccount, PendingStatuses
from controller.reconcilers.common.changes import Change, SetFields
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.entry.context import PASSWORD, is_as_created
from controller.reconcilers.entry.converge import Context, P, Step
from controller.telemetry.events import EventReason, EventRecorder
from lldap import Group, LldapError


@dataclass(frozen=True, kw_only=True)
class FieldWriter:
    """Sets the declared fields and attributes, and clears those that left the spec.

    It is thread-safe as long as each object is reconciled by one thread at a time.
    """

    directory: LiveDirectory
    ownership: Ownership
    pending: PendingStatuses
    status: StatusWriter
    events: EventRecorder

    def step(
        self, refuse: Callable[[P], None], explain: Callable[[P, LldapError], None]
    ) -> Step[P]:
        """Return the step.

        `refuse` raises if the object may not make the change. `explain` raises a better error than
        the one with which lldap refused it, if it knows one.
        """

        def plan(ctx: P) -> list[Change]:
            ctx.desired.raise_if_invalid()
            update = ctx.difference(ctx.entry, self._managed_before(ctx))
            if not update:  # status.managed may still have to follow the spec
                return [] if ctx.before == ctx.owned else [Change("")]
            refuse(ctx)
            return [SetFields(update.describe(is_group=isinstance(ctx.entry, Group)), update)]

        def apply(ctx: P, changes: Sequence[Change]) -> None:
            for change in changes:
                if isinstance(change, SetFields):
                    self._set(ctx, change, explain)
            ctx.resource.status["managed"] = sorted(ctx.managed_before_write)
            if ctx.created and PASSWORD in ctx.owned:
                # Recording the password changes the account. After a crash, its dates would no
                # longer show that all its fields are this object's.
                ctx.persist_status(self.status)

        return Step(plan, apply)

    def _managed_before(self, ctx: Context) -> frozenset[str]:
        """Return the fields and attributes that this object has set.

        Without status.managed, that is what this process knows to have set, or everything in an
        entry that the operator created and nobody has changed since.
        """
        if ctx.before is not None:
            return ctx.before
        entry, fact = ctx.entry, self.pending.get(ctx.resource)
        if isinstance(fact, MadeAccount) and fact.uuid == entry.uuid:
            return fact.names
        created = self.ownership.origin(ctx.resource, entry) is Origin.CREATED
        return ctx.populated_fields(entry) if created and is_as_created(entry) else frozenset()

    def _set(self, ctx: P, change: SetFields, explain: Callable[[P, LldapError], None]) -> None:
        resource, names = (
            ctx.resource,
            (self._managed_before(ctx) - ctx.unmanaged_fields) | ctx.managed_before_write,
        )
        ctx.drift.differs()
        # New names go into the status first: a crash must not leave values that nobody removes.
        if not names <= frozenset(resource.recorded.get("managed") or ()):
            resource.status["managed"] = sorted(names)
            ctx.persist_status(self.status)
        try:
            self.directory.update(ctx.entry, change.update)
        except LldapError as error:
            explain(ctx, error)
            raise
        # The address comes last, so that it is not the one that the short list drops.
        for name in sorted(ctx.names_in(change.update), key=lambda each: (each == "email", each)):
            ctx.drift.undid(UndoneType.EDITED, name)
        reason = EventReason.DRIFT if ctx.drift.is_found else EventReason.UPDATED
        self.events.normal(resource, reason, f"{describe_entry(ctx.entry)}: {change.description}")
        ctx.observe(self.directory.reread(ctx.entry))
