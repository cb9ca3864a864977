"""Deleting an LldapUser: the table in docs/reference/access.md."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, replace

from controller.access.declarations import Declarations
from controller.access.grants import Source, parse_grants
from controller.access.plan import plan_access
from controller.access.privileges import may_write
from controller.access.specs import (
    disabled_reason,
    group_name_of,
    named_groups,
)
from controller.access.views import is_view
from controller.api import LLDAP_USER, MARK_ATTRIBUTE, DeletionPolicy, PasswordPolicy
from controller.harness import ReasonedError
from controller.kubernetes.resource import Resource
from controller.kubernetes.updates import StaleObject
from controller.ownership.deletions import UninstallGuard
from controller.ownership.entries import claim_of
from controller.ownership.mark import Origin
from controller.reconcilers.common.changes import Change
from controller.reconcilers.common.deletion import Action, Deletions
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.publisher import list_names
from controller.reconcilers.entry.passes import UserPass
from controller.reconcilers.membership.generated import Views, assume_admitted, plan_missing_views
from controller.reconcilers.membership.writer import Members, grants, revocations
from controller.reconcilers.user.disabling import Disabling
from controller.reconcilers.user.generatedsecrets import GeneratedSecrets
from controller.reconcilers.user.sessions import Sessions
from controller.telemetry.events import EventReason, EventRecorder
from lldap import User
from lldap.names import group_key


@dataclass(frozen=True, kw_only=True)
class UserDeletion:
    """Any thread, one thread an object. `begin` starts a pass, or raises for an invalid spec."""

    declarations: Callable[[], Declarations]
    begin: Callable[[Resource], UserPass]
    deletions: Deletions
    guard: UninstallGuard
    members: Members
    views: Views
    disabling: Disabling
    sessions: Sessions
    generated: GeneratedSecrets
    events: EventRecorder

    def delete(self, resource: Resource) -> None:
        """Delete the account and then its Secret, unless a rule lets them stay."""
        was_there = self._finalize(resource, retain=False)
        is_gone = self.declarations().mirror.user(claim_of(resource)) is None
        if is_gone and (was_there or not self.guard.seems_uninstalling(LLDAP_USER)):
            self.generated.delete(resource)

    def retain(self, resource: Resource) -> None:
        """Leave the account and its Secret."""
        if not resource.deleting:  # it belongs to another instance now
            self.generated.release(resource)
        with self.deletions.tolerating_outage(resource, lambda: self._must_wait(resource)):
            self._finalize(resource, retain=True)
        user = self.deletions.entry_of(resource)
        # It keeps the owner attribute only if lldap has failed.
        if resource.deleting and isinstance(user, User) and MARK_ATTRIBUTE in user.attributes:
            self._warn_of_login(resource, user)

    def changes(self, resource: Resource, user: User, *, retaining: bool = True) -> list[Change]:
        """What still changes for an account that stays, or with `retaining` off, that waits."""
        declared = assume_admitted(self._declared(resource, user, retaining), resource)
        plan = plan_access(declared, user)
        task = self._disabling_task(declared, resource, user)
        return [*revocations(plan), *grants(plan), *(self.disabling.plan(task) if task else ())]

    def _finalize(self, resource: Resource, *, retain: bool) -> bool:
        """Whether there was an account."""
        with self.deletions.observing(resource) as entries:
            for user in entries:
                assert isinstance(user, User)
                deletion = self.deletions.plan(resource, user, retain=retain)
                if deletion.action is Action.DELETE:
                    self._prepare_deletion(resource, user)
                elif deletion.action in {Action.RETAIN, Action.PROTECT} and resource.deleting:
                    self._apply_last_spec(resource, user, retaining=True)
                    self._warn_of_login(resource, self.members.latest(user))
                generates = resource.spec.get("passwordPolicy") == PasswordPolicy.GENERATE
                if deletion.action is not Action.IGNORE and not generates:
                    self.generated.release(resource)  # the policy may have changed just now
                self.deletions.apply(resource, deletion)
        return bool(entries)

    def _prepare_deletion(self, resource: Resource, user: User) -> None:
        try:
            self.deletions.wait_for_turn(resource, user)
        except ReasonedError:
            self._apply_last_spec(resource, user, retaining=False)
            raise
        declared = self.declarations()
        self.sessions.end_before_deletion(declared, user)
        declared.records.forget(user)

    def _apply_last_spec(self, resource: Resource, user: User, *, retaining: bool) -> None:
        if not self.changes(resource, user, retaining=retaining) or self.guard.uninstalling(
            LLDAP_USER
        ):
            return
        if not self.deletions.has_finalizer(resource):
            return
        declared, failures = self._declared(resource, user, retaining), Failures()
        with failures.deferred():
            self.members.revoke(declared, user, revocations(plan_access(declared, user)))
        task = self._disabling_task(declared, resource, self.members.latest(user))
        if task and (changes := self.disabling.plan(task)) and self.disabling.apply(task, changes):
            raise StaleObject  # it was changed meanwhile
        failures.raise_first()
        declared = self.views.create(
            declared, resource, plan_missing_views(declared, resource), failures
        )
        self.members.revoke_and_grant(declared, self.members.latest(user))
        if not isinstance(failures.first, ReasonedError):  # a refused group holds up no deletion
            failures.raise_first()

    def _declared(self, resource: Resource, user: User, retaining: bool) -> Declarations:
        return replace(self.declarations().of(resource, user), retaining=retaining)

    def _disabling_task(
        self, declared: Declarations, resource: Resource, user: User
    ) -> UserPass | None:
        if disabled_reason(resource, declared.now) and may_write(
            declared, resource.namespace, user
        ):
            with suppress(ReasonedError):
                return replace(self.begin(resource), live=user)
        return None

    def _must_wait(self, resource: Resource) -> bool:
        """Whether access may still have to change, as far as is known while lldap is down."""
        declared = self.declarations()
        if declared.mirror.loaded:
            user = self.deletions.entry_of(resource)
            return isinstance(user, User) and bool(self.changes(resource, user))
        status, named = resource.recorded, named_groups(resource).keys()
        if "uuid" not in status or disabled_reason(resource, declared.now):
            return True
        recorded = parse_grants(status.get("grants") or ()).values()
        granted = {group_key(each.name) for each in recorded if each.source is Source.GROUPS}
        shown = {
            group_key(group_name_of(each))
            for each in declared.cache.memberships_of_user(claim_of(resource))
            if each.namespace == resource.namespace and is_view(each)
        }
        keeps_groups = resource.spec.get("deletionPolicy") == DeletionPolicy.RETAIN
        return granted != named or not shown <= named or (bool(named) and not keeps_groups)

    def _warn_of_login(self, resource: Resource, user: User) -> None:
        """Whoever deletes an adopted user without a policy may believe that the login is gone."""
        declared = self.declarations()
        if resource.spec.get("deletionPolicy") or disabled_reason(resource, declared.now):
            return
        adopted = declared.ownership.origin(resource, user) is Origin.ADOPTED
        if not adopted or self.guard.seems_uninstalling(LLDAP_USER):
            return
        names = [each.display_name for each in declared.groups(declared.mirror.groups_of(user.id))]
        self.events.warning(
            resource,
            EventReason.RETAINED,
            f"user {user.id} was adopted, so it stays in lldap and can still log in; it is in "
            f"{list_names(names, 20) or 'no group'}. To end that, apply the object again with "
            "spec.disabled: true, or delete it with deletionPolicy: Delete",
        )
