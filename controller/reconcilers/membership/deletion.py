"""Ends or retains the membership in lldap when an LldapMembership is deleted."""

from collections.abc import Callable
from dataclasses import dataclass

from controller.access.cacheview import CacheView
from controller.access.generated import is_generated
from controller.access.specs import says_retain, user_id_of
from controller.access.verdict import Cause, Decision
from controller.api import webui
from controller.api.reasons import Reason
from controller.harness import Resource, ready_of
from controller.kubernetes.resource import has_expired
from controller.reconcilers.common.changes import Change
from controller.reconcilers.common.handler import Effect
from controller.reconcilers.common.namespaces import NamespaceCheck
from controller.reconcilers.common.telemetry import Telemetry
from controller.reconcilers.membership.applier import MembershipApplier
from controller.reconcilers.membership.lookup import (
    decisions_of,
    describe_former_grant,
    held_groups,
    is_resolvable,
    label,
    plan_of,
    users_beside,
)
from controller.reconcilers.membership.status import check_recorded_edge
from controller.reconcilers.membership.writer import changed_grants, later_leaves, plan_leaves
from controller.telemetry.events import EventReason


@dataclass(frozen=True, kw_only=True)
class MembershipDeletion:
    """Implements `KindDeletion` for LldapMembership objects."""

    cache_view: Callable[[], CacheView]
    applier: MembershipApplier
    namespaces: NamespaceCheck
    telemetry: Telemetry

    def deletion_effect(self, resource: Resource) -> Effect:
        """Return how deleting this LldapMembership affects lldap.

        The result is ACCESS if the user may have to leave the group. The deletion then waits until
        lldap is reachable.
        """
        view = self.cache_view()
        retain = says_retain(resource)
        if is_generated(resource):
            is_done = view.mirror.loaded and not plan_of(view, resource)
            if retain or is_done or not users_beside(view, resource):
                return Effect.NONE
        elif has_expired(resource, view.now):
            retain = retain and ready_of(resource.recorded).get("reason") == Reason.EXPIRED
        return Effect.BOOKKEEPING if retain else Effect.ACCESS

    def plan_deletion(self, resource: Resource) -> list[Change]:
        """Return the changes that deleting this LldapMembership would cause, for a dry run.

        They name the groups that the user would leave. Without deletionPolicy Retain, they also
        name the groups in which the user would stay because of another grant. The list is empty for
        a generated LldapMembership.
        """
        view = self.applier.preview_admission(self.cache_view().of(resource), resource)
        plan = None if is_generated(resource) else plan_of(view, resource)
        if plan is None:
            return []
        changed = []
        if not says_retain(resource):
            held = held_groups(view, resource)
            changed = changed_grants(plan) + [
                Change(f"wait until {user_id_of(resource)} is no longer in {e.group.display_name}")
                for e in plan.decisions
                if e.cause is Cause.PROTECTED and e.group.id in held
            ]
        return [*plan_leaves(plan), *changed, *later_leaves(plan)]

    def finalize(self, resource: Resource) -> None:
        """Remove the user from the group, because the LldapMembership is being deleted.

        The user can stay in the group, for example if another object asks for the membership, or if
        the LldapMembership has deletionPolicy Retain and has not expired.
        """
        if self.deletion_effect(resource) is Effect.BOOKKEEPING:
            self.applier.apply(resource)
            self.warn_of_remaining_access(resource)
            return
        held = [] if is_generated(resource) else held_groups(self.cache_view(), resource)
        # Read the account from lldap again, because the mirror may not show the membership.
        # For example, lldap may have added the member after the operator's request timed out.
        view = self.applier.apply(
            resource,
            reread=is_resolvable(self.cache_view(), resource) and not is_generated(resource),
        )
        check_recorded_edge(view, resource, self.telemetry.events)
        for decision in decisions_of(view, resource):
            if decision.group.id in held:
                self._report_staying(resource, decision)
        if why := describe_former_grant(view, resource):
            note = f"{label(resource)}: the user stays in the group, because {why}"
            self.telemetry.events.warning(resource, EventReason.RETAINED, note)

    def release(self, resource: Resource) -> None:
        """Do nothing, because a membership has no owner attribute in lldap."""

    def warn_of_remaining_access(self, resource: Resource) -> None:
        """Send a Warning event if a retained membership has a spec.expiresAt in the future.

        Once the LldapMembership is gone, the operator no longer removes the user at that time.
        """
        view = self.cache_view()
        expiry = resource.spec.get("expiresAt")
        if expiry and not has_expired(resource, view.now):
            self.telemetry.events.warning(
                resource,
                EventReason.RETAINED,
                f"{label(resource)} is retained, so it no longer expires at {expiry}. To end the "
                f"membership, {webui.remove_from_group('the user')}",
            )

    def _report_staying(self, resource: Resource, decision: Decision) -> None:
        if decision.cause is Cause.PROTECTED:
            if not says_retain(resource):
                self.namespaces.wait_for_admin(
                    resource,
                    f"{label(resource)} stays, because this namespace may no longer change that "
                    f"built-in group. To end the membership, "
                    f"{webui.remove_from_group(user_id_of(resource))}. To keep the membership, set "
                    "deletionPolicy: Retain",
                )
            reason = Reason.PROTECTED_ACCOUNT
            self.telemetry.report_left_alone(resource, reason, label(resource), decision.cause)
        elif decision.is_declared and decision.source is not None:
            note = f"{label(resource)} was handed over from {resource.key} to {decision.source.key}"
            self.telemetry.events.normal(resource, EventReason.HANDED_OVER, note)
