"""The condition GroupsReady of an LldapUser: whether it is in all groups that it names."""

from controller.access.declarations import Declarations
from controller.access.plan import AccessPlan
from controller.access.specs import disabled_reason, named_groups
from controller.api.names import GROUPS_READY
from controller.api.reasons import Reason
from controller.harness import ReasonedError
from controller.kubernetes.conditions import remove_condition, set_condition
from controller.kubernetes.resource import Resource
from controller.reconcilers.common.publisher import list_names
from controller.reconcilers.membership.resolver import resolve

MISSING = "GroupsMissing"


def set_groups_ready(declared: Declarations, resource: Resource, plan: AccessPlan | None) -> None:
    """`plan` is None while the object has no account. Without spec.groups there is no condition."""
    named = named_groups(resource)
    if not named:
        remove_condition(resource, GROUPS_READY)
        return
    joined = plan.joined_groups if plan is not None else ()
    missing = [name for key, name in named.items() if key not in joined]
    status, reason, message = "True", str(Reason.VERIFIED), "it is in all groups of spec.groups"
    if disabled := disabled_reason(resource, declared.now):
        reason, message = disabled, "spec.groups rests while the user is disabled or expired"
    elif missing:
        why = "" if plan is None else _why_missing(declared, resource, min(missing))
        status, reason = "False", MISSING
        message = f"not granted: {list_names(missing)}. {why or 'See the condition Ready'}"
    set_condition(resource, GROUPS_READY, status, reason, message, now=lambda: declared.now)


def _why_missing(declared: Declarations, resource: Resource, group: str) -> str:
    try:
        resolve(declared, resource, resource.spec["username"], group)
    except ReasonedError as error:
        return error.message
    return ""
