"""Defines `HarnessConfig`, with which an operator adapts the harness to its external system."""

import enum
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from typing import Generic, Literal, TypeVar

from controller.harness.client import ObjectClient
from controller.harness.conditions import DEGRADED, PROGRESSING
from controller.harness.interfaces import CircuitBreaker, Instances
from controller.harness.reasoned import ReasonedError, reasoned
from controller.harness.resource import Resource
from controller.harness.statuswriter import OnStatusWrite, StatusWriter
from controller.harness.taxonomy import Cadences, Taxonomy
from controller.process.clock import Clock, SystemClock

C = TypeVar("C")


class DeleteSemantics(enum.Enum):
    """What happens to the finalizer when deleting the external state fails."""

    HOLD_UNTIL_SUCCESS = enum.auto()
    """Keep the finalizer, and retry the deletion until it succeeds."""
    BEST_EFFORT_RELEASE = enum.auto()
    """Remove the finalizer after one attempt, even if that attempt failed."""


class ObservedGenPolicy(enum.Enum):
    """When `status.observedGeneration` is set to the generation that was reconciled."""

    ON_ALL_SUCCESS = enum.auto()
    """After `converge` or a dry run has returned, even if the object is still progressing."""
    ON_CONVERGED_ONLY = enum.auto()
    ON_EVERY_PASS = enum.auto()
    """After failed reconciles too.

    kstatus ignores a Stalled condition while `status.observedGeneration` names an older generation.
    """


@dataclass(frozen=True, slots=True, init=False)
class ConditionStyle:
    """The condition types that the harness sets in addition to Ready. An empty type is not set.

    The condition named by `emit_progressing` is True while the handler reports unfinished work. The
    condition named by `emit_degraded` is True during a terminal failure. Each condition is removed
    when a reconcile reports another result. A pause leaves both conditions as they are.
    """

    emit_progressing: str
    emit_degraded: str

    def __init__(self, emit_progressing: str | bool = "", emit_degraded: str | bool = "") -> None:
        """Store the two condition types.

        Each argument is a type name, True for the default (Progressing or Degraded), or False for
        no condition.
        """
        object.__setattr__(self, "emit_progressing", _type_of(emit_progressing, PROGRESSING))
        object.__setattr__(self, "emit_degraded", _type_of(emit_degraded, DEGRADED))


def _type_of(given: object, usual: str) -> str:
    return usual if given is True else str(given or "")


EventType = Literal["Normal", "Warning"]

Recorder = Callable[[Resource, EventType, str, str], None]
"""A function that records an event, given the object and the event's type, reason and note."""


@dataclass(frozen=True, kw_only=True)
class HarnessConfig(Generic[C]):
    """The settings of a harness. `C` is the type of the client for the external system."""

    kube: ObjectClient
    status: StatusWriter | None = None
    """The status writer to share with handlers that write statuses too. None creates a new one."""
    clock: Clock = field(default_factory=SystemClock)

    resolve: Callable[[Resource], C]
    """Returns the external system's client for an object.

    Its errors are reported and retried like those of a handler, except that
    `resolve_failure_reason` can replace their reason and their retry delay.
    """
    resolve_failure_reason: str | None = "ResolveFailed"
    """The Ready reason for an error from `resolve` whose own reason is not listed in `taxonomy`.

    With None, such an error is treated like an error from `converge`.
    """

    taxonomy: Taxonomy
    delete_taxonomy: Taxonomy | None = None
    """Retry rules that override those in `taxonomy` while an object is being deleted.

    If this Taxonomy was given a `default`, it replaces `taxonomy` completely during a deletion.
    """
    explain: Callable[[Exception], ReasonedError | None] = reasoned
    """Maps an error to the reason and message of the Ready condition, or to None if unknown."""
    failure_reason: str = "ReconcileFailed"
    """The reason of the Ready condition after an unexpected error.

    For an error from `resolve`, `resolve_failure_reason` takes precedence.
    """
    patience: Mapping[str, float] = field(default_factory=dict)
    """For each failure reason, the seconds that Ready must be False before a Warning is sent.

    A reason that is not listed gets its Warning event at once. So does a failure that is reported
    only in an event, and not in Ready.
    """
    passing: Callable[[Resource, Exception], bool] = lambda _resource, _error: False
    """Returns whether to retry an error silently, without a change of Ready or an event.

    It does not apply to an error from `plan`, or from `delete` under BEST_EFFORT_RELEASE.
    """
    breaker: CircuitBreaker | None = None
    cadences: Cadences = field(default_factory=Cadences)

    deletion: DeleteSemantics = DeleteSemantics.HOLD_UNTIL_SUCCESS
    uninstalling: Callable[[Resource], bool] = lambda _resource: False
    """Returns whether the operator is being uninstalled.

    This matters only for a deleted object that is in dry-run. Such an object normally keeps its
    finalizer if the deletion would change the external state. During an uninstall, the finalizer is
    removed and the external state is kept.
    """
    requeue_on_finalizer_add: bool = False
    unwanted_finalizers: Callable[[Resource], Collection[str]] = lambda _resource: ()
    """Returns the finalizers that the harness removes from an object and does not add to it."""

    instances: Instances | None = None
    paused_annotation: str = ""
    paused_reason: str = "Paused"
    paused_note: Callable[[Resource], str] = lambda _resource: ""
    """Returns an extra sentence for a paused object's Ready message, or "" for none."""
    dry_run_annotation: str = ""
    dry_run_reason: str = "DryRun"

    conditions: ConditionStyle = field(default_factory=ConditionStyle)
    observed_generation: ObservedGenPolicy = ObservedGenPolicy.ON_ALL_SUCCESS
    recorder: Recorder | None = None
    """The function that records events. With None, no events are recorded.

    Long notes are cut, but secrets are not removed from them. A message may therefore name a
    Secret, but must not contain its value.
    """
    stamp_success: Callable[[Resource], None] | None = None
    """A hook that runs after the handler has reported `converged`, before the status is written."""
    mirror_status: Callable[[Resource], None] | None = None
    """A hook that runs after the conditions are set and before the harness writes the status."""
    on_status_write: OnStatusWrite | None = None
    """A hook that runs after each status write of the harness, and gets its error or None."""
