"""The step that sets the fields and attributes of a user or group."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from controller.api.names import UndoneType
from controller.harness import StatusWriter
from controller.ownership.entries import describe_entry
from controller.ownership.mark import Origin
from controller.ownership.ownership import Ownership
from controller.ownership.pending import MadeAccount, PendingStatuses
from controller.reconcilers.common.changes import Change, SetFields
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.entry.converge import P, Step, Task
from controller.reconcilers.entry.passes import PASSWORD, is_as_created
from controller.telemetry.events import EventReason, EventRecorder
from lldap import Group, LldapError


@dataclass(frozen=True, kw_only=True)
class Fields:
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

        def plan(task: P) -> list[Change]:
            task.wanted.refuse_invalid()
            update = task.difference(task.entry, self._managed_before(task))
            if not update:  # status.managed may still have to follow the spec
                return [] if task.before == task.owned else [Change("")]
            refuse(task)
            return [SetFields(update.describe(is_group=isinstance(task.entry, Group)), update)]

        def apply(task: P, changes: Sequence[Change]) -> None:
            for change in changes:
                if isinstance(change, SetFields):
                    self._set(task, change, explain)
            task.resource.status["managed"] = sorted(task.begun)
            if task.created and PASSWORD in task.owned:
                # Recording the password changes the account. After a crash, its dates would no
                # longer show that all its fields are this object's.
                task.persist_status(self.status)

        return Step(plan, apply)

    def _managed_before(self, task: Task) -> frozenset[str]:
        """Return the fields and attributes that this object has set.

        Without status.managed, that is what this process knows to have set, or everything in an
        entry that the operator created and nobody has changed since.
        """
        if task.before is not None:
            return task.before
        entry, fact = task.entry, self.pending.get(task.resource)
        if isinstance(fact, MadeAccount) and fact.uuid == entry.uuid:
            return fact.names
        created = self.ownership.origin(task.resource, entry) is Origin.CREATED
        return task.all_of(entry) if created and is_as_created(entry) else frozenset()

    def _set(self, task: P, change: SetFields, explain: Callable[[P, LldapError], None]) -> None:
        resource, names = task.resource, (self._managed_before(task) - task.left_alone) | task.begun
        task.drift.differs()
        # New names go into the status first: a crash must not leave values that nobody removes.
        if not names <= frozenset(resource.recorded.get("managed") or ()):
            resource.status["managed"] = sorted(names)
            task.persist_status(self.status)
        try:
            self.directory.update(task.entry, change.update)
        except LldapError as error:
            explain(task, error)
            raise
        # The address comes last, so that it is not the one that the short list drops.
        for name in sorted(task.names_in(change.update), key=lambda each: (each == "email", each)):
            task.drift.undid(UndoneType.EDITED, name)
        reason = EventReason.DRIFT if task.drift.is_found else EventReason.UPDATED
        self.events.normal(resource, reason, f"{describe_entry(task.entry)}: {change.words}")
        task.observe(self.directory.reread(task.entry))
