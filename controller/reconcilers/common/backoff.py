"""Reports in an object's status that lldap differs from the spec, while the repair is delayed.

The operator delays a repair when another writer, such as a script, keeps reverting it in lldap.
"""

from collections.abc import Callable

from controller.api.names import GROUPS_READY
from controller.api.reasons import Reason
from controller.harness import Outcome, ReasonedError, Resource, progressing, remove_condition
from controller.reconcilers.common.drift import was_as_declared
from controller.telemetry.events import EventRecorder


def report_back_off(
    resource: Resource, plan: Callable[[Resource], list[str]], seconds: float, events: EventRecorder
) -> Outcome | None:
    """Report the postponed repairs as Drifted, and return an outcome that requeues in `seconds`.

    Return None if the caller should reconcile normally. That is the case if the status does not
    show that lldap has matched the current spec, if `plan` raises ReasonedError, or if it lists no
    changes.
    """
    if not was_as_declared(resource):
        return None
    try:
        # Plan on a fresh Resource, because `plan` modifies the status that will be written.
        changes = plan(Resource(resource.raw))
    except ReasonedError:
        return None
    if not changes:
        return None
    message = (
        f"lldap differs from {resource.key}, because somebody keeps changing it there. Still to "
        f"do, after a back-off: {'; '.join(changes)}. Stop the other writer, such as a script or "
        "a second operator, or make the object agree with it"
    )
    remove_condition(resource, GROUPS_READY)
    events.warning(resource, Reason.DRIFTED, message)
    return progressing(Reason.DRIFTED, message).after(seconds)
