"""What becomes of a user or group when its object is deleted."""

import enum
import logging
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from controller.access.declarations import Declarations
from controller.access.privileges import may_write, protecting_groups
from controller.api import MARK_ATTRIBUTE, DeletionPolicy
from controller.api.reasons import Reason
from controller.configuration.config import CredentialsError
from controller.configuration.rules import Rules
from controller.harness import ReasonedError, fail
from controller.kubernetes.client import Kube
from controller.kubernetes.conditions import ready_of, seconds_since
from controller.kubernetes.resource import Resource
from controller.kubernetes.updates import StaleObject, reread
from controller.lifecycle.errors import closes_gate, explain_probe
from controller.ownership.adoption import Standing
from controller.ownership.deletions import Brake, UninstallGuard
from controller.ownership.entries import Entry, describe_entry, is_built_in, kind_of
from controller.ownership.mark import Origin, mark_of
from controller.ownership.ownership import Ownership
from controller.ownership.records import MadeAccount, Records
from controller.ownership.successors import LIST_SECONDS, LiveSuccessors
from controller.ownership.transfer import Transfers
from controller.reconcilers.common.changes import Update
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.locks import entry_locks
from controller.reconcilers.common.publisher import Publisher
from controller.reconcilers.entry.converge import Entries
from controller.telemetry.events import EventReason
from lldap import Group, LldapError, Refused, User

_LOG = logging.getLogger("controller.reconcilers.common.deletion")


class Action(enum.Enum):
    """What is done with the entry."""

    DELETE = enum.auto()
    RETAIN = enum.auto()  # it stays without an owner
    TRANSFER = enum.auto()  # it stays with the successor
    PROTECT = enum.auto()  # it is the object's, which may not change it
    IGNORE = enum.auto()  # it is not the object's


@dataclass(frozen=True, slots=True)
class Deletion:
    """The plan for one entry. `refusal` says why it is left alone."""

    entry: Entry
    action: Action
    successor: Resource | None = None
    refusal: tuple[Reason, str] | None = None


@dataclass(frozen=True, kw_only=True)
class Deletions:
    """Any thread, one thread an object."""

    rules: Rules
    kube: Kube
    directory: LiveDirectory
    entries: Entries
    ownership: Ownership
    transfers: Transfers
    live_successors: LiveSuccessors
    records: Records
    guard: UninstallGuard
    brake: Brake
    publisher: Publisher
    declarations: Callable[[], Declarations]

    def policy(self, resource: Resource) -> DeletionPolicy:
        """Without a word, what we created goes and the rest stays. In an uninstall all stays."""
        owned = self.ownership.entries(resource)
        policy = self.ownership.deletion_policy(resource, owned[0] if owned else None)
        is_well = (
            self.directory.gate.is_open and ready_of(resource.recorded).get("status") == "True"
        )
        if owned and is_well:
            return policy  # `plan` asks about an uninstall; here that only saves waiting for lldap
        if policy is DeletionPolicy.DELETE and self.guard.seems_uninstalling(kind_of(resource)):
            return DeletionPolicy.RETAIN
        return policy

    def entry_of(self, resource: Resource) -> Entry | None:
        """What the object has by the mirror, or had before it was restored."""
        named = self.directory.named_by(resource)
        restored = named if named and self.ownership.is_restored(resource, named) else None
        return next(iter(self.ownership.entries(resource)), restored)

    @contextmanager
    def observing(self, resource: Resource) -> Iterator[list[Entry]]:
        """Lock and read what the object has, or else what it names."""
        owned = self.ownership.entries(resource)
        locks = entry_locks(resource, owned)
        with self.directory.writing(resource, locks):
            if entry_locks(resource, self.ownership.entries(resource)) != locks:
                raise StaleObject  # lldap changed meanwhile: again, with the other ones' locks
            # None is owned if the answer to its creation was lost, or if it is another's.
            found = [self.directory.reread(each) for each in owned] or [self._find(resource)]
            yield [entry for entry in found if entry is not None]

    def plan(self, resource: Resource, entry: Entry, *, retain: bool) -> Deletion:
        """Decide; the API server is asked for a successor. With `retain` it is never deleted."""
        refusal = self._built_in(entry)
        if refusal is not None or not self.ownership.is_ours(resource, entry):
            return Deletion(
                entry, Action.IGNORE, refusal=None if retain else refusal or _not_owned(entry)
            )
        if groups := protecting_groups(self.declarations(), resource.namespace, entry):
            why = (
                f"it is in a built-in group of lldap ({', '.join(groups)}), and this namespace "
                "may not change it. To end its login, delete it in lldap"
            )
            return Deletion(entry, Action.PROTECT, refusal=(Reason.PROTECTED_ACCOUNT, why))
        successor = self.transfers.successor(resource, entry)
        if successor is not None:
            return Deletion(entry, Action.TRANSFER, successor)
        stays = retain or self.ownership.deletion_policy(resource, entry) is DeletionPolicy.RETAIN
        if stays or self.guard.uninstalling(kind_of(resource)):
            return Deletion(entry, Action.RETAIN)
        return Deletion(entry, Action.DELETE)

    def wait_for_turn(self, resource: Resource, entry: Entry) -> None:
        """Raise ReasonedError Deleting while the deletion in lldap has to wait."""
        delay, words = self.rules.deletion_delay_seconds, describe_entry(entry)
        since = resource.metadata.get("deletionTimestamp")
        left = delay and delay - seconds_since(since, lambda: self.declarations().now)
        if left > 0:
            raise fail(
                Reason.DELETING,
                f"{words} is deleted in lldap {delay:g} s after {since}, by "
                "LLDAP_DELETION_DELAY_SECONDS. To keep it, set deletionPolicy: Retain, or create "
                "an object with another metadata.name for it. Applying this one again undoes "
                "nothing",
                after=left,
            )
        if delay:
            cached = resource.resource_version
            reread(self.kube, resource)
            if resource.resource_version != cached:
                raise StaleObject  # the informer lags, and may lack a successor too
        self.brake.pass_or_wait(resource, words)
        if key := self.live_successors.find(resource, entry, overdue_seconds=-left):
            raise fail(
                Reason.DELETING,
                f"{words} is kept for {resource.kind} {key}, which the operator's watch has not "
                "brought yet. If this lasts, check its connection to the API server",
                after=LIST_SECONDS,
            )

    def apply(self, resource: Resource, deletion: Deletion) -> None:
        """Carry it out. DELETE comes after `wait_for_turn`."""
        entry = deletion.entry
        if deletion.action is Action.DELETE:
            self._delete(resource, entry)
        elif deletion.action is Action.RETAIN:
            self._remove_owner_attribute(resource, entry)
        elif deletion.successor is not None:
            self._transfer(resource, entry, deletion.successor)
        elif deletion.refusal is not None and self.has_finalizer(resource):
            reason, why = deletion.refusal
            self.publisher.report_left_alone(resource, reason, describe_entry(entry), why)

    @contextmanager
    def tolerating_outage(
        self, resource: Resource, must_wait: Callable[[], bool]
    ) -> Iterator[None]:
        """A retained entry's object goes although lldap fails, unless access is still to change."""
        try:
            yield
        except (LldapError, CredentialsError, ReasonedError) as error:
            waits = resource.deleting and (self.transfers.invitation(resource) or must_wait())
            if waits and not self.guard.seems_uninstalling(kind_of(resource)):
                raise
            why = explain_probe(error)
            if closes_gate(error):
                self.directory.gate.close(why)
            _LOG.warning(
                "%s %s: any owner attribute stays in lldap: %s",
                resource.kind,
                resource.key,
                why.message,
            )

    def _find(self, resource: Resource) -> Entry | None:
        """What the object names. One that is restored and deleted unseen takes it back first."""
        entry = self.directory.read_named_by(resource)
        if entry is None or not (resource.deleting and self.ownership.is_restored(resource, entry)):
            return entry
        allowed = not self._built_in(entry) and may_write(
            self.declarations(), resource.namespace, entry
        )
        if allowed and self.has_finalizer(resource):
            return self.entries.adopt(resource, entry, Standing.TAKE_BACK)
        return entry

    def _built_in(self, entry: Entry) -> tuple[Reason, str] | None:
        if isinstance(entry, User) and entry.id == self.rules.own_user:
            return Reason.PROTECTED_ACCOUNT, "it is the operator's own account"
        if isinstance(entry, Group) and is_built_in(entry.display_name):
            return Reason.BUILT_IN_CONFLICT, "it is built into lldap"
        return None

    def has_finalizer(self, resource: Resource) -> bool:
        """By the API server: the pass before this one may have finished the deletion."""
        reread(self.kube, resource)
        return kind_of(resource).finalizer in resource.finalizers

    def _delete(self, resource: Resource, entry: Entry) -> None:
        words = describe_entry(entry)
        try:
            self.directory.delete(entry)
        except Refused:
            self.publisher.report_left_alone(resource, Reason.REFUSED, words, "lldap guards it")
        else:
            self.publisher.events.normal(
                resource, EventReason.DELETED, f"{words} was deleted in lldap"
            )

    def _remove_owner_attribute(self, resource: Resource, entry: Entry) -> None:
        """A successor that is named and not there yet finds an invitation in its place."""
        invitation = self.transfers.invitation(resource)
        if invitation is not None:
            self.directory.update(entry, Update(insert={MARK_ATTRIBUTE: (str(invitation),)}))
        elif MARK_ATTRIBUTE in entry.attributes:
            self.directory.update(entry, Update(remove=(MARK_ATTRIBUTE,)))
        self.directory.reread(entry)
        note = f"{describe_entry(entry)} stays in lldap, unmanaged"
        self.publisher.events.normal(resource, EventReason.RETAINED, note)

    def _transfer(self, resource: Resource, entry: Entry, successor: Resource) -> None:
        origin = self.ownership.origin(resource, entry) or Origin.ADOPTED
        self.entries.set_owner_attribute(entry, successor, origin)
        if resource.recorded.get("uuid") == entry.uuid:
            # What the successor does not declare is cleared.
            names = frozenset(resource.recorded.get("managed") or ())
            self.records.made(successor, MadeAccount(entry.uuid, names))
        self.directory.reread(entry)
        note = f"{describe_entry(entry)} was handed over from {resource.key} to {successor.key}"
        for each in (resource, successor):
            self.publisher.events.normal(each, EventReason.HANDED_OVER, note)


def _not_owned(entry: Entry) -> tuple[Reason, str]:
    mark = mark_of(entry.attributes)
    if mark is None:
        return Reason.NOT_ADOPTED, "nothing in lldap says that it is this object's"
    return Reason.CONFLICT, f'it is another\'s ("{mark}")'
