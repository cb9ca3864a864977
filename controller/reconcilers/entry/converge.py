"""The pass that users and groups share: observe, create or adopt, then plan and apply each step."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Generic, Protocol, TypeVar

from controller.access.privileges import refuse_protected
from controller.api import LLDAP_USER, MARK_ATTRIBUTE, Target
from controller.api.names import GRANTS_ATTRIBUTE, UndoneType
from controller.harness import Outcome, ReasonedError, Resource, StaleObject, StatusWriter
from controller.login.status import LOST_GROUPS, PasswordStatus
from controller.ownership.adoption import AdoptionRules, Standing
from controller.ownership.binned import Binned, binned
from controller.ownership.entries import Entry, kind_of
from controller.ownership.formerowner import TAKEN_FROM
from controller.ownership.mark import Mark, Origin, mark_of
from controller.ownership.ownership import Ownership
from controller.ownership.pending import MadeAccount, PendingStatuses
from controller.ownership.transfer import Transfers
from controller.reconcilers.common.changes import (
    Adopt,
    Change,
    Create,
    SetFields,
    describe_changes,
    report_of,
)
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.locks import entry_locks
from controller.reconcilers.common.publisher import Publisher
from controller.reconcilers.common.reading import full_pass_asked, is_repeated_dry_run
from controller.reconcilers.entry.attributes import AttributeDependencies
from controller.reconcilers.entry.owners import Owners
from controller.reconcilers.entry.passes import EntryPass
from controller.telemetry.events import EventReason
from lldap import LldapError, UnknownAttribute, User

RECORD_LOST = (
    "the signature in the status is not valid, because the status was edited or the hash key has "
    "changed: the operator checks lldap and signs the status again"
)

P = TypeVar("P", bound=EntryPass[Any])
P_contra = TypeVar("P_contra", bound=EntryPass[Any], contravariant=True)
Task = EntryPass[Any]


@dataclass(frozen=True, slots=True)
class Step(Generic[P_contra]):
    """One concern of a pass.

    `plan` does no I/O. `apply` gets what it returned, under the entry's lock, and returns None or
    what to wait for. An `independent` step runs whatever has failed, and holds up no other.
    A step with `runs_after_failure` runs too, but its own failure holds up those that follow.
    """

    plan: Callable[[P_contra], Sequence[Change]]
    apply: Callable[[P_contra, Any], Outcome | None]
    independent: bool = False
    runs_after_failure: bool = False


class EntryKind(Protocol[P_contra]):
    """What differs between users and groups."""

    @property
    def steps(self) -> Sequence[Step[P_contra]]:
        """What follows the creation or adoption, in order."""

    def as_created(self, task: P_contra) -> Entry:
        """The entry that `create` makes, as far as that is known before."""

    def create(self, task: P_contra, attributes: Mapping[str, tuple[str, ...]]) -> Entry:
        """Send it to lldap, and put the answer into the mirror."""

    def explain_refusal(self, task: P_contra, error: LldapError) -> None:
        """Raise ReasonedError if more can be said of lldap's refusal than `error` does."""

    def foresee_refusal(self, task: P_contra) -> None:
        """Raise the ReasonedError that writing the spec's fields to lldap would end in."""


@dataclass(frozen=True, kw_only=True)
class Entries:
    """Creates or adopts a user or group, and runs the steps of its kind.

    It is thread-safe as long as each object is reconciled by one thread at a time.
    """

    directory: LiveDirectory
    ownership: Ownership
    owners: Owners
    adoption: AdoptionRules
    transfers: Transfers
    dependencies: AttributeDependencies
    pending: PendingStatuses
    status: StatusWriter
    publisher: Publisher

    def converge(self, task: P, kind: EntryKind[P]) -> Outcome | None:
        """Change lldap to match the spec, and return what a step waits for, if anything.

        The caller compares `task.live` with the spec afterwards. If the cache shows nothing to do,
        no call is made and no lock is taken.
        """
        task.live = self._look_up(task.resource)
        if self._is_settled(task, kind):
            self._record_entry(task)
            self._finish(task)
            return None
        locks = entry_locks(task.resource, [task.live] if task.live else [])
        with self.directory.writing(task.resource, locks):
            if self.dependencies.may_have_appeared(task.wanted):
                self._reread_schema(task)
            try:
                return self._apply(task, kind)
            except UnknownAttribute:  # deleted since the last read: again without it
                self._reread_schema(task)
                return self._apply(task, kind)

    def changes(self, task: P, kind: EntryKind[P]) -> list[Change]:
        """Return what `converge` would apply.

        The first dry run of a spec reads from lldap whatever `converge` reads. Later ones use the
        cache, so that a resync costs no request for each object in dry-run.
        """
        task.live = self._look_up(task.resource)
        if not self._is_settled(task, kind):
            self._observe(task)
        changes = _plan_ownership(task, self.adoption.standing(task.resource, task.live))
        if task.live is None:
            task.live, task.created = kind.as_created(task), True
        elif changes and not self.ownership.is_ours(task.resource, task.live):
            task.resource.status.pop("managed", None)
        self._load_record(task)
        changes += _plan_steps(task, kind.steps)
        if state := binned(task.entry):
            changes += self._preview_restore(task, state, changes)
        if any(isinstance(each, (Create, SetFields)) for each in changes):
            kind.foresee_refusal(task)
        if task.wanted.missing:
            changes.append(Change(f"wait for a schema of {', '.join(task.wanted.missing)}"))
        return changes

    def _preview_restore(self, task: Task, state: Binned, planned: list[Change]) -> list[Change]:
        words = [
            task.dropped(state.managed).describe(is_group=not isinstance(task.entry, User)),
            *self.owners.restoring.preview(task.resource, task.entry, state),
        ]
        said = describe_changes(planned)
        return [Change(each) for each in words if each and each not in said]

    def successor_note(self, task: Task) -> str:
        """Return a sentence for the Ready message if the named successor could not take over."""
        policy = self.ownership.deletion_policy(task.resource, task.entry)
        return self.transfers.warning(task.resource, task.entry, policy).lstrip(".; ")

    def _apply(self, task: P, kind: EntryKind[P]) -> Outcome | None:
        self._create_or_adopt(task, kind)
        self._load_record(task)
        self._record_entry(task)
        independent, dependent, waiting = Failures(), Failures(), None
        for step in kind.steps:
            if step.independent or step.runs_after_failure or dependent.first is None:
                with (independent if step.independent else dependent).deferred():
                    if changes := step.plan(task):
                        task.plans.expire()
                        waiting = step.apply(task, changes) or waiting
        if dependent.first is None:
            task.resource.status["managed"] = sorted(task.owned)
        independent.raise_first()
        dependent.raise_first()
        if waiting is None:
            self._finish(task)
        return waiting

    # --- observing -------------------------------------------------------------------------

    def _look_up(self, resource: Resource) -> Entry | None:
        """What belongs to the object, whatever its name, else what has the name in its spec."""
        named, owned = self.directory.named_by(resource), self.ownership.entries(resource)
        if owned:
            return named if named in owned else owned[0]
        return self.ownership.group_in_bin(resource) or named

    def _observe(self, task: Task) -> None:
        """Read the entry for a dry run. A real reconcile meets a new namesake when it creates."""
        locks = entry_locks(task.resource, [task.live] if task.live else [])
        with self.directory.reading(task.resource, locks):
            if self.dependencies.may_have_appeared(task.wanted):
                self._read_schema(task)
            if is_repeated_dry_run(task.resource):
                return
            if task.live is None or self.directory.reread(task.live) is None:
                self.directory.read_named_by(task.resource)
        task.live = self._look_up(task.resource)

    def _is_settled(self, task: P, kind: EntryKind[P]) -> bool:
        """Whether the mirror shows nothing to do."""
        if task.live is None:
            task.wanted.refuse_invalid()
        if task.live is None or not self.ownership.marked_ours(task.resource, task.live):
            return False
        self._load_record(task)
        if _has_plans(task, [step for step in kind.steps if step.independent]):
            return False
        task.wanted.refuse_invalid()
        if full_pass_asked(task.resource) or self.dependencies.may_have_appeared(task.wanted):
            return False
        dependent = [step for step in kind.steps if not step.independent]
        return not _has_plans(task, dependent) and task.before == task.owned

    def _reread_schema(self, task: Task) -> None:
        self._read_schema(task)
        self.directory.owner_attribute.ensure()

    def _read_schema(self, task: Task) -> None:
        target = Target.USER if kind_of(task.resource) is LLDAP_USER else Target.GROUP
        self.dependencies.learn(target, self.directory.client.schema())
        task.wanted = self.dependencies.wanted(target, task.spec.attributes, task.resource)

    # --- creating and adopting -------------------------------------------------------------

    def _create_or_adopt(self, task: P, kind: EntryKind[P]) -> None:
        task.live = task.live and self.directory.reread(task.live)
        meant = self._look_up(task.resource)
        if (meant and meant.id) != (task.live and task.live.id):
            raise StaleObject  # lldap changed meanwhile: again, with the other one's locks
        for change in _plan_ownership(task, self.adoption.standing(task.resource, task.live)):
            if not isinstance(change, Adopt):
                self._create(task, kind)
            elif state := binned(task.entry):
                self._restore(task, state)
            else:
                self._adopt(task, change.standing)

    def _adopt(self, task: Task, standing: Standing) -> None:
        """Count how often an object of this cluster's id has taken the entry from this one."""
        resource, mark = task.resource, mark_of(task.entry.attributes)
        task.observe(self.owners.adopt(resource, task.entry, standing))
        is_same_id = isinstance(mark, Mark) and mark.cluster == task.declarations.rules.cluster
        if is_same_id and resource.recorded.get("uuid") == task.entry.uuid:
            self.publisher.undone.add(resource, UndoneType.EDITED, MARK_ATTRIBUTE)

    def _restore(self, task: Task, state: Binned) -> None:
        resource, dropped = task.resource, task.dropped(state.managed)
        remembered = {
            LOST_GROUPS: self.owners.restoring.lost_groups(resource, task.entry, state),
            "managed": sorted(state.managed & task.declared - {task.required_field}),
        }
        resource.status.pop("managed", None)  # The recycle bin knows what was managed.
        if kept := {name: values for name, values in remembered.items() if values}:
            resource.status.update(kept)
            task.persist_status(self.status)  # lldap is about to forget them.
        task.observe(self.owners.adopt(resource, task.entry, Standing.RESTORE, dropped))

    def _owner_attribute(self, owner: Resource, origin: Origin) -> Mapping[str, tuple[str, ...]]:
        return {MARK_ATTRIBUTE: (str(self.ownership.new_mark(owner, origin)),)}

    def _create(self, task: P, kind: EntryKind[P]) -> None:
        task.drift.differs()
        mark = self._owner_attribute(task.resource, Origin.CREATED)
        try:
            task.live = kind.create(task, {**task.wanted.values, **mark})
        except LldapError as error:
            task.live = self._recover_lost_create(task, kind, error)
        task.created = True
        self.pending.made(task.resource, MadeAccount(task.live.uuid, task.declared))
        note = f"{task.words} was created in lldap"
        self.publisher.events.normal(task.resource, EventReason.CREATED, note)
        if task.resource.recorded.get("uuid") not in {None, task.live.uuid}:
            note = (
                f"{task.words} was gone from lldap, and {task.resource.key} has made a new one "
                "with another uuid and only what the manifests declare. It counts as created by "
                "the operator. To remove it for good, delete the object"
            )
            self.publisher.events.warning(task.resource, EventReason.CREATED_AGAIN, note)
            if task.resource.recorded.get("server") == self.directory.mirror.server_uuid:
                task.drift.undid(UndoneType.DELETED)

    def _recover_lost_create(self, task: P, kind: EntryKind[P], error: LldapError) -> Entry:
        """The entry, if only the answer was lost."""
        found = self.directory.read_named_by(task.resource)
        if found is None:
            kind.explain_refusal(task, error)
            raise error
        if not self.ownership.marked_ours(task.resource, found):
            raise StaleObject  # somebody was faster; the mirror knows it now
        return found

    # --- the status ------------------------------------------------------------------------

    def _load_record(self, task: Task) -> None:
        """Read the status, which counts for this very entry of this very lldap alone."""
        recorded, status = task.resource.recorded, task.resource.status
        other = recorded.get("uuid") not in {None, task.entry.uuid}
        if other or recorded.get("server") not in {None, self.directory.mirror.server_uuid}:
            PasswordStatus(status).forget_account()
            status.pop("managed", None)
        managed = None if task.created else status.get("managed")
        task.before = None if managed is None else frozenset(managed)
        task.declarations = task.declarations.of(task.resource, task.entry)

    def _record_entry(self, task: Task) -> None:
        """Write into the status which entry the object has, and seal it."""
        resource, entry, status = task.resource, task.entry, task.resource.status
        if self.ownership.has_valid_signature(resource) is False:
            self.publisher.events.warning(resource, EventReason.RECORD_LOST, RECORD_LOST)
        self.publisher.record_server(resource)
        status["userId" if isinstance(entry, User) else "groupId"] = entry.id
        if isinstance(entry, User):
            status[TAKEN_FROM] = self.ownership.taken_from(resource, entry)
        status["uuid"] = entry.uuid
        origin = self.ownership.origin(resource, entry)
        if origin is not None:
            status["origin"] = origin.status_word
        # None, without a key, is left out when it is written.
        status["seal"] = self.ownership.sign(resource, entry.uuid, origin)

    def _finish(self, task: Task) -> None:
        task.wanted.refuse_missing(task.words)
        self.publisher.record_pass(task.resource)


def _has_plans(task: P, steps: Sequence[Step[P]]) -> bool:
    try:
        return any(step.plan(task) for step in steps)
    except ReasonedError:
        return True  # A refusal counts only by what lldap has now.


def _plan_ownership(task: Task, standing: Standing) -> list[Change]:
    if standing is Standing.OURS:
        return []
    if standing is Standing.FREE:
        task.wanted.refuse_invalid()
        task.wanted.refuse_missing(task.words)
        return [Create(f"create {task.words}")]
    if GRANTS_ATTRIBUTE not in task.entry.attributes and standing is Standing.ADOPT:
        task.wanted.refuse_invalid()  # otherwise there may be something to revoke
    refuse_protected(task.declarations, task.resource.namespace, task.entry)
    if standing is Standing.RESTORE:
        return [Adopt(f"restore {task.words} from the recycle bin", standing)]
    return [Adopt(f"take over {task.words}", standing)]


def _plan_steps(task: P, steps: Sequence[Step[P]]) -> list[Change]:
    """Raise a step's refusal, or report it after the changes that do not wait for that step."""
    changes, refusal = list[Change](), None
    for step in steps:
        if step.independent or step.runs_after_failure or refusal is None:
            try:
                changes += step.plan(task)
            except ReasonedError as error:
                refusal = refusal or error
    if refusal is not None and not describe_changes(changes):
        raise refusal
    return [*changes, report_of(refusal)] if refusal else changes
