"""Reports the effect of an LldapMembership's spec.expiresAt in its Ready condition."""

from dataclasses import replace

from controller.access.cacheview import CacheView
from controller.access.generated import is_generated
from controller.access.plan import decide_one
from controller.access.specs import user_id_of
from controller.access.verdict import Cause, Verdict
from controller.api.reasons import Reason
from controller.harness import Outcome, Resource, converged, fail, ready_of
from controller.kubernetes.resource import expiry_of
from controller.reconcilers.membership.lookup import (
    describe_former_grant,
    groups_of,
    is_resolvable,
    label,
)
from controller.telemetry.events import EventReason, EventRecorder


def expired_outcome(view: CacheView, resource: Resource) -> Outcome:
    """Return the outcome for an LldapMembership that has expired.

    Raises ProtectedAccount if the user stays because the namespace may no longer change the group.
    """
    message = f"{label(resource)} expired at {resource.spec['expiresAt']}"
    cause = _outlasting_cause(view, resource)
    if cause is Cause.PROTECTED:
        raise fail(
            Reason.PROTECTED_ACCOUNT,
            f"{message}, but this namespace may no longer change that built-in group: remove "
            "the user from the group in lldap",
        )
    advice = "" if cause else ". Set a later spec.expiresAt to renew it"
    return converged(Reason.EXPIRED, message + advice)


def with_expiry_warning(
    view: CacheView, resource: Resource, outcome: Outcome, events: EventRecorder
) -> Outcome:
    """Add a note to the outcome's message if spec.expiresAt does not end the membership.

    The note is also sent as a Warning event, unless the Ready condition already contains it.
    """
    expiry = expiry_of(resource)
    if expiry is None:
        return outcome
    stays = "stays" if expiry <= view.now else "will stay after that"
    if is_generated(resource):
        reason = EventReason.FIELD_IGNORED
        note = (
            "expiresAt has no effect here: write an LldapMembership of your own, and remove "
            "the group from spec.groups"
        )
    elif why := describe_former_grant(view, resource):
        reason = EventReason.EXPIRY_BLOCKED
        note = f"It has an expiry, but the user {stays}: {why}"
    elif cause := _outlasting_cause(replace(view, now=max(expiry, view.now)), resource):
        reason = EventReason.EXPIRY_BLOCKED
        note = f"It has an expiry, but the user {stays}: {cause}. Change that to end the access"
    else:
        return outcome
    if note not in ready_of(resource.recorded).get("message", ""):
        events.warning(resource, reason, f"{label(resource)}: {note}")
    return replace(outcome, message=f"{outcome.message}. {note}")


def _outlasting_cause(view: CacheView, resource: Resource) -> Cause | None:
    """Return why the user stays in the group after the LldapMembership has expired, or None."""
    user = view.mirror.user(user_id_of(resource))
    if user is None:
        return None
    account = view.account(user)
    resolves = is_resolvable(view, resource)
    for group in groups_of(view, resource):
        decision = decide_one(view, account, group)
        stays = group.id in account.group_ids and decision.verdict is not Verdict.LEAVE
        if stays and decision.cause is Cause.UNADMITTED and resolves:
            return Cause.GROUPS
        is_own = any(view.is_subject(each.source) for each in decision.evaluations)
        if stays and decision.cause is not Cause.NONE and (resolves or is_own):
            return decision.cause
    return None
