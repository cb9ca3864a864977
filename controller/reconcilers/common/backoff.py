"""Says in an object's status that lldap differs, while the operator backs off from a fight."""

from collections.abc import Callable

from controller.api.names import GROUPS_READY
from controller.api.reasons import Reason
from controller.harness import Outcome, ReasonedError, Resource, progressing, remove_condition
from controller.reconcilers.common.drift import was_as_declared
from controller.telemetry.events import EventRecorder


def report_back_off(
    resource: Resource, plan: Callable[[Resource], list[str]], seconds: float, events: EventRecorder
) -> Outcome | None:
    """Return the outcome of a reconcile that changes nothing, or None if an ordinary one is due."""
    if not was_as_declared(resource):
        return None
    try:
        changes = plan(Resource(resource.raw))  # Planning edits the draft of the status.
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
