"""What users and groups, the entries of lldap's directory, have in common."""

import logging
from abc import ABC, abstractmethod
from collections.abc import Mapping
from typing import Any, Generic, TypeVar

from controller.api import MARK_ATTRIBUTE, DeletionPolicy, Kind, Target
from controller.api.reasons import Reason
from controller.configuration.config import CredentialsError
from controller.harness.handler import Outcome, ReasonedError, converged, fail
from controller.kubernetes.cache import targets_of
from controller.kubernetes.resource import Resource
from controller.kubernetes.updates import StaleObject, reread
from controller.lifecycle.errors import closes_gate, explain_probe
from controller.ownership.mark import AnyMark, Mark, Origin
from controller.ownership.ownership import Standing
from controller.ownership.records import MadeAccount
from controller.reconcilers.changes import Change, EntryPass, is_as_created
from controller.reconcilers.instance import Instance, Key, full_pass_asked
from controller.reconcilers.password import forget as forget_password
from controller.telemetry.events import EventReason
from lldap import Group, LldapError, Refused, UnknownAttribute, User

_LOG = logging.getLogger("controller.reconcilers.entry")

RECORD_LOST = (
    "the status is not as the operator left it, or the hash key is another: what was recorded "
    "there does not count; only what lldap says now does"
)

P = TypeVar("P", bound=EntryPass[Any])
E = TypeVar("E", bound=User | Group)


class EntryReconciler(ABC, Generic[P, E]):
    """Makes users or groups what their objects say. Any thread, one thread an object.

    Subclasses say how lldap is asked for it. Whatever is called `claim` is a name as lldap compares
    it.
    """

    kind: Kind
    target: Target

    def __init__(self, instance: Instance) -> None:
        self._instance = instance

    @property
    def finalizer(self) -> str:
        """See Handler."""
        return self.kind.finalizer

    # --- what differs ----------------------------------------------------------------------

    @abstractmethod
    def _read(self, resource: Resource) -> P:
        """Begin a pass; raises ReasonedError if the object may not have what it names."""

    @abstractmethod
    def _named(self, claim: str) -> E | None:
        """The entry of that name in the mirror."""

    @abstractmethod
    def _held(self, resource: Resource) -> list[E]:
        """Those in the mirror that belong to the object, whatever they are called."""

    @abstractmethod
    def _locks(self, claim: str, entries: list[E]) -> list[Key]:
        """What to hold while the name and these entries are changed."""

    @abstractmethod
    def _find(self, claim: str) -> E | None:
        """Ask lldap for the entry of that name."""

    @abstractmethod
    def _reread(self, live: E) -> E | None:
        """Ask lldap for the entry; None if it is gone."""

    @abstractmethod
    def _create(self, this: P, attributes: Mapping[str, tuple[str, ...]]) -> E:
        """Send it to lldap, and put the answer into the mirror."""

    @abstractmethod
    def _update(self, live: E, change: Change) -> None:
        """Send the change to lldap."""

    @abstractmethod
    def _delete(self, live: E) -> None:
        """Delete it in lldap, if it is still there, and in the mirror."""

    @abstractmethod
    def _explain(self, this: P, error: LldapError) -> None:
        """Raise ReasonedError if more can be said of lldap's refusal than `error` does."""

    @abstractmethod
    def _protected(self, live: E) -> tuple[Reason, str] | None:
        """Why no object may ever delete or change it, if so."""

    def _refuse_change(self, this: P, live: E) -> None:
        """Raise ReasonedError if the object may not make the entry what it says."""
        self._instance.refuse_privileged(this.resource, live)

    def _complete(self, _this: P, _live: E) -> Outcome | None:
        """Do what comes after the update; None, or what to wait for."""
        return None

    def _planned(self, _this: P, _live: E | None) -> list[str]:
        """The same in words, for a dry run."""
        return []

    def _let_stay(self, resource: Resource) -> None:
        """Called when the object may go and the entry stays."""

    # --- converge --------------------------------------------------------------------------

    def _converge(self, this: P) -> Outcome:
        """Make it so. What needs no call to lldap makes none, and takes no lock."""
        seen = self._meant(this)
        if seen is not None and self._is_settled(this, seen):
            self._record(this, seen)
            return self._verified(this)
        locks = self._locks(this.claim, [] if seen is None else [seen])
        with self._instance.writing(this.resource, locks):
            if self._may_have_appeared(this):
                self._learn_attributes(this)
            try:
                return self._bring_about(this, seen)
            except UnknownAttribute:  # deleted since the last read: again without it
                self._learn_attributes(this)
                return self._bring_about(this, seen)

    def _claim(self, resource: Resource) -> str:
        """What the object names, whether its spec is valid or not."""
        return next(iter(targets_of(self.kind)(resource.raw)), "")

    def _meant(self, this: P) -> E | None:
        """What the object is about, as the mirror has it."""
        return self._named(this.claim)

    def _is_settled(self, this: P, live: E) -> bool:
        """Whether the mirror shows nothing to do."""
        if not self._instance.ownership.marked_ours(this.resource, self._instance.target(live)):
            return False
        self._remember(this, live)
        return (
            not full_pass_asked(this.resource)
            and not self._may_have_appeared(this)
            and this.before == this.owned
            and not self._difference(this, live)
        )

    def _remember(self, this: P, live: E) -> None:
        """Read the record, which counts for this very entry of this very lldap alone."""
        recorded, status = this.resource.recorded, this.resource.status
        other = recorded.get("uuid") not in {None, live.uuid}
        if other or recorded.get("server") not in {None, self._instance.mirror.server_uuid}:
            forget_password(status)
            status.pop("managed", None)
        managed = None if this.created else status.get("managed")
        this.before = None if managed is None else frozenset(managed)

    def _record(self, this: P, live: E) -> None:
        """Write into the status which entry the object has, and seal it."""
        resource, ownership = this.resource, self._instance.ownership
        if ownership.sealed(resource) is False:
            self._instance.events.warning(resource, EventReason.RECORD_LOST, RECORD_LOST)
        status = resource.status
        status["instance"] = self._instance.rules.instance
        status["server"] = self._instance.mirror.server_uuid
        status["userId" if isinstance(live, User) else "groupId"] = live.id
        status["uuid"] = live.uuid
        origin = ownership.origin(resource, self._instance.target(live))
        if origin is not None:
            status["origin"] = origin.recorded
        # None, without a key, is left out when it is written.
        status["seal"] = ownership.seal(resource, live.uuid, origin)

    def _verified(self, this: P) -> Outcome:
        this.drift.repaired()
        this.wanted.refuse_missing(this.words)
        self._instance.record_pass(this.resource)
        warning = self._instance.ownership.warning(self.kind, this.resource, this.claim)
        words = f"{this.words} is in lldap as declared{this.note}{warning}"
        return converged(Reason.VERIFIED, words)

    def _bring_about(self, this: P, seen: E | None) -> Outcome:
        live = self._obtain(this, seen)
        self._remember(this, live)
        self._record(this, live)
        live = self._correct(this, live)
        waiting = self._complete(this, live)
        this.resource.status["managed"] = sorted(this.owned)
        return waiting or self._verified(this)

    # --- having it -------------------------------------------------------------------------

    def _obtain(self, this: P, seen: E | None) -> E:
        """The entry under our mark: found, created, adopted or taken back."""
        live = None if seen is None else self._reread(seen)
        meant = self._meant(this)
        if (meant and meant.id) != (live and live.id):
            raise StaleObject  # lldap changed meanwhile: again, with the other one's locks
        if live is not None:
            return self._take(this, live)
        self._standing(this, None)
        return self._make(this)

    def _standing(self, this: P, live: E | None) -> Standing:
        target = None if live is None else self._instance.target(live)
        return self._instance.ownership.standing(self.kind, this.resource, this.claim, target)

    def _take(self, this: P, live: E) -> E:
        """Put our mark on it. If it was ours before, it keeps saying "created" or "adopted"."""
        standing = self._standing(this, live)
        if standing is Standing.OURS:
            return live
        resource, target = this.resource, self._instance.target(live)
        self._instance.refuse_privileged(resource, live)
        origin = self._instance.ownership.origin(resource, target)
        if standing is Standing.TAKE_BACK and isinstance(target.mark, Mark):
            origin = target.mark.origin
        self._mark(live, resource, origin or Origin.ADOPTED)
        self._tell_taken(resource, target.words, standing)
        if standing is not Standing.UNMARKED:
            # Another entry's record: what we set on it is not known.
            resource.status.pop("managed", None)
        return self._after_change(this, live)

    def _tell_taken(self, resource: Resource, words: str, standing: Standing) -> None:
        events = self._instance.events
        if standing is Standing.UNMARKED:
            note = f"somebody removed the attribute {MARK_ATTRIBUTE} from {words} in lldap"
            events.warning(resource, EventReason.MARK_RESTORED, f"{note}; it was put back")
        elif standing is Standing.TAKE_BACK:
            events.normal(resource, EventReason.TAKEN_BACK, f"{words} was taken back in lldap")
        else:
            events.normal(resource, EventReason.ADOPTED, f"{words} was adopted in lldap")

    def _marks(self, resource: Resource, origin: Origin) -> Mapping[str, tuple[str, ...]]:
        return {MARK_ATTRIBUTE: (str(self._instance.ownership.new_mark(resource, origin)),)}

    def _mark(self, live: E, resource: Resource, origin: Origin) -> None:
        self._update(live, Change({}, self._marks(resource, origin), ()))

    def _after_change(self, this: P, live: E) -> E:
        now = self._reread(live)
        if now is None:
            words = f"{this.words} went away while it was changed in lldap: it comes back"
            raise fail(Reason.DEPENDENCY_NOT_READY, words)
        return now

    def _make(self, this: P) -> E:
        """Create it; a refusal or a lost answer is read back before anything else."""
        this.wanted.refuse_missing(this.words)
        this.drift.differs()
        mark = self._marks(this.resource, Origin.CREATED)
        try:
            live = self._create(this, {**this.wanted.values, **mark})
        except LldapError as error:
            live = self._made_all_the_same(this, error)
        this.created = True
        self._instance.records.made(this.resource, MadeAccount(live.uuid, this.declared))
        note = f"{this.words} was created in lldap"
        self._instance.events.normal(this.resource, EventReason.CREATED, note)
        return live

    def _made_all_the_same(self, this: P, error: LldapError) -> E:
        """The entry, if only the answer was lost."""
        found = self._find(this.claim)
        if found is None:
            self._explain(this, error)
            raise error
        if not self._instance.ownership.marked_ours(this.resource, self._instance.target(found)):
            raise StaleObject  # somebody was faster; the mirror knows it now
        return found

    # --- fields and attributes -------------------------------------------------------------

    def _difference(self, this: P, live: E) -> Change:
        return this.difference(live, self._applied(this, live))

    def _applied(self, this: P, live: E) -> frozenset[str]:
        """What this object set before.

        Without a record: what this process knows to have set, or all of an entry that we created
        and nobody has changed since.
        """
        if this.before is not None:
            return this.before
        fact = self._instance.records.unrecorded(this.resource)
        if isinstance(fact, MadeAccount) and fact.uuid == live.uuid:
            return fact.names
        origin = self._instance.ownership.origin(this.resource, self._instance.target(live))
        ours = origin is Origin.CREATED and is_as_created(live)
        return this.all_of(live) if ours else frozenset()

    def _correct(self, this: P, live: E) -> E:
        """Send all that differs in one call; before it, new names are recorded as ours."""
        change = self._difference(this, live)
        if change:
            self._refuse_change(this, live)
            this.drift.differs()
            self._record_first(this.resource, self._applied(this, live) | this.begun, live.uuid)
            try:
                self._update(live, change)
            except LldapError as error:
                self._explain(this, error)
                raise
            reason = EventReason.DRIFT if this.drift.is_found else EventReason.UPDATED
            words = f"{self._instance.target(live).words}: {'; '.join(this.steps(change))}"
            self._instance.events.normal(this.resource, reason, words)
            live = self._after_change(this, live)
        this.resource.status["managed"] = sorted(this.begun)
        return live

    def _record_first(self, resource: Resource, names: frozenset[str], uuid: str) -> None:
        """Write new names into the status before they are set in lldap.

        Otherwise a crash in between would leave values that nobody removes.
        """
        if not names <= frozenset(resource.recorded.get("managed") or ()):
            resource.status["managed"], resource.status["uuid"] = sorted(names), uuid
            self._instance.status.persist(resource)

    def _may_have_appeared(self, this: P) -> bool:
        """Whether somebody may have made the missing attribute in lldap since the last read."""
        return bool(this.wanted.missing) and not self._instance.rules.require_attribute_schema

    def _learn_attributes(self, this: P) -> None:
        dependencies = self._instance.dependencies
        dependencies.learn(self.target, self._instance.client.schema())
        self._instance.prepare()
        this.wanted = dependencies.wanted(self.target, this.spec.attributes)

    # --- dry run ---------------------------------------------------------------------------

    def plan(self, resource: Resource, _instance: Instance) -> list[str]:
        """See Handler."""
        this = self._read(resource)
        live = self._meant(this)
        standing = self._standing(this, live)
        if live is None:
            this.wanted.refuse_missing(this.words)
            return [f"create {this.words}", *self._planned(this, None)]
        taking = [] if standing is Standing.OURS else [f"take over {this.words}"]
        self._remember(this, live)
        changes = this.steps(self._difference(this, live))
        steps = [*taking, *changes, *self._planned(this, live)]
        if steps:
            self._refuse_change(this, live)
        missing = ", ".join(this.wanted.missing)
        return [*steps, f"wait for a schema of {missing}"] if missing else steps

    # --- deletion --------------------------------------------------------------------------

    def deletion_policy(self, resource: Resource) -> DeletionPolicy:
        """See Handler: without a word, what we created goes and the rest stays.

        In an uninstall everything is Retain.
        """
        held = [self._instance.target(each) for each in self._held(resource)]
        policy = self._instance.ownership.deletion_policy(resource, held[0] if held else None)
        if policy is DeletionPolicy.DELETE and self._instance.guard.seems_uninstalling(self.kind):
            return DeletionPolicy.RETAIN
        return policy

    def owns(self, resource: Resource) -> bool:
        """See Handler."""
        return bool(self._held(resource))

    def delete(self, resource: Resource, _instance: Instance) -> None:
        """See Handler: deletes, hands over, or leaves alone what is not ours."""
        self._give_up(resource, keep=False)

    def let_go(self, resource: Resource) -> None:
        """See Handler: hands over or takes the mark off, or logs why lldap did not allow it.

        Errors that concern all of lldap stop work for it as usual.
        """
        self._let_stay(resource)
        try:
            self._give_up(resource, keep=True)
        except (LldapError, CredentialsError, ReasonedError) as error:
            why = explain_probe(error)
            if closes_gate(error):
                self._instance.gate.close(why)
            _LOG.warning("%s %s: its mark stays: %s", resource.kind, resource.key, why.message)

    def _give_up(self, resource: Resource, *, keep: bool) -> None:
        """Hand over, release or delete what the object has. With `keep` it is never deleted."""
        claim, held = self._claim(resource), self._held(resource)
        locks = self._locks(claim, held)
        with self._instance.writing(resource, locks):
            if self._locks(claim, self._held(resource)) != locks:
                raise StaleObject  # lldap changed meanwhile: again, with the other ones' locks
            # None is held if the answer to its creation was lost, or if it is another's.
            found = [self._reread(each) for each in held] or [self._find(claim)]
            for live in found:
                if live is not None:
                    self._give_up_one(resource, live, keep=keep)

    def _give_up_one(self, resource: Resource, live: E, *, keep: bool) -> None:
        """Raises ReasonedError Deleting if the deletion has to wait."""
        instance, target = self._instance, self._instance.target(live)
        protected = self._protected(live)
        if protected is not None or not instance.ownership.is_ours(resource, target):
            if not keep and self._is_waited_for(resource):
                reason, why = protected or _not_ours(target.mark)
                instance.leave(resource, reason, target.words, why)
        elif not instance.may_write(resource, live):
            why = f"it {target.rights}, and this namespace may not change such an account"
            self._let_stay(resource)
            instance.leave(resource, Reason.PROTECTED_ACCOUNT, target.words, why)
        elif not self._hand_over(resource, live):
            self._retain_or_delete(resource, live, keep=keep)

    def _is_waited_for(self, resource: Resource) -> bool:
        """Whether the deletion waits for this pass still; the one before may have handed over."""
        reread(self._instance.kube, resource)
        return self.finalizer in resource.finalizers

    def _hand_over(self, resource: Resource, live: E) -> bool:
        """Give it to the oldest other object that claims it and may have it."""
        instance, target = self._instance, self._instance.target(live)
        rivals = instance.cache.claimants(self.kind, target.claim)
        others = [each for each in rivals if each.uid != resource.uid]
        heirs = [each for each in others if instance.ownership.may_inherit(resource, each)]
        heir = instance.ownership.heir(self.kind, target.claim, heirs)
        if heir is None:
            return False
        self._let_stay(resource)
        self._mark(live, heir, instance.ownership.origin(resource, target) or Origin.ADOPTED)
        if resource.recorded.get("uuid") == target.uuid:
            names = frozenset(resource.recorded.get("managed") or ())
            # What the heir does not declare is cleared.
            instance.records.made(heir, MadeAccount(target.uuid, names))
        self._reread(live)
        note = f"{target.words} was handed over from {resource.key} to {heir.key}"
        for each in (resource, heir):
            instance.events.normal(each, EventReason.HANDED_OVER, note)
        return True

    def _retain_or_delete(self, resource: Resource, live: E, *, keep: bool) -> None:
        instance, target = self._instance, self._instance.target(live)
        policy = instance.ownership.deletion_policy(resource, target)
        if keep or policy is DeletionPolicy.RETAIN or instance.guard.uninstalling(self.kind):
            self._retain(resource, live)
            return
        instance.brake.pass_or_wait(resource, target.words)
        try:
            self._delete(live)
        except Refused:
            self._let_stay(resource)
            instance.leave(resource, Reason.REFUSED, target.words, "lldap guards it")
            return
        note = f"{target.words} was deleted in lldap"
        instance.events.normal(resource, EventReason.DELETED, note)

    def _retain(self, resource: Resource, live: E) -> None:
        target = self._instance.target(live)
        if target.mark is not None:
            self._let_stay(resource)
            self._update(live, Change({}, {}, (MARK_ATTRIBUTE,)))
            self._reread(live)
        note = f"{target.words} stays in lldap, unmanaged"
        self._instance.events.normal(resource, EventReason.RETAINED, note)


def _not_ours(mark: AnyMark | None) -> tuple[Reason, str]:
    if mark is None:
        return Reason.NOT_ADOPTED, "nothing in lldap says that it is this object's"
    return Reason.CONFLICT, f'it is another\'s ("{mark}")'
