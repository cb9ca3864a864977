"""The settings of a harness: everything in which operators differ."""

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
    """Says what a failed delete in the remote system does to the finalizer."""

    HOLD_UNTIL_SUCCESS = enum.auto()  # it stays; the taxonomy says when to try again
    BEST_EFFORT_RELEASE = enum.auto()  # it goes after one try, whatever came of it


class ObservedGenPolicy(enum.Enum):
    """Says when status.observedGeneration takes the generation of the pass."""

    ON_ALL_SUCCESS = enum.auto()  # after any pass without an error, a progressing one included
    ON_CONVERGED_ONLY = enum.auto()
    ON_EVERY_PASS = enum.auto()  # also after an error: kstatus sees a Stalled only then


@dataclass(frozen=True, slots=True, init=False)
class ConditionStyle:
    """Names the conditions that are kept beside Ready. An empty name is not kept.

    `emit_progressing` is there, with status True, while an outcome is not converged,
    `emit_degraded` during a terminal failure; otherwise they are absent.
    """

    emit_progressing: str
    emit_degraded: str

    def __init__(self, emit_progressing: str | bool = "", emit_degraded: str | bool = "") -> None:
        """Take True for the usual type, Progressing or Degraded, and False for none."""
        object.__setattr__(self, "emit_progressing", _type_of(emit_progressing, PROGRESSING))
        object.__setattr__(self, "emit_degraded", _type_of(emit_degraded, DEGRADED))


def _type_of(given: object, usual: str) -> str:
    return usual if given is True else str(given or "")


EventType = Literal["Normal", "Warning"]

Recorder = Callable[[Resource, EventType, str, str], None]
"""Told the object, the type of the event, its reason and its note."""


@dataclass(frozen=True, kw_only=True)
class HarnessConfig(Generic[C]):
    """Configures the harness for all kinds. `C` is the client of the external system."""

    kube: ObjectClient
    status: StatusWriter | None = None
    """Give one if handlers write statuses too."""
    clock: Clock = field(default_factory=SystemClock)

    resolve: Callable[[Resource], C]
    """Gives the client for an object. Its failures go through the taxonomy too."""
    resolve_failure_reason: str | None = "ResolveFailed"
    """For those that the taxonomy does not list. None: they count as failures of `converge`."""

    taxonomy: Taxonomy
    delete_taxonomy: Taxonomy | None = None
    """These rules count during a deletion. With a `default`, they replace all of `taxonomy`."""
    explain: Callable[[Exception], ReasonedError | None] = reasoned
    """Gives reason and message for an error, or None for an unexpected one."""
    failure_reason: str = "ReconcileFailed"
    """The reason of an unexpected error."""
    patience: Mapping[str, float] = field(default_factory=dict)
    """By reason, the seconds that an object is not Ready before an event tells of it."""
    passing: Callable[[Resource, Exception], bool] = lambda _resource, _error: False
    """Whether to retry an error without showing it."""
    breaker: CircuitBreaker | None = None
    cadences: Cadences = field(default_factory=Cadences)

    deletion: DeleteSemantics = DeleteSemantics.HOLD_UNTIL_SUCCESS
    uninstalling: Callable[[Resource], bool] = lambda _resource: False
    """Whether a deletion that dry-run would hold counts as Retain."""
    requeue_on_finalizer_add: bool = False
    unwanted_finalizers: Callable[[Resource], Collection[str]] = lambda _resource: ()
    """Finalizers that are removed from an object, and never added to it."""

    instances: Instances | None = None
    paused_annotation: str = ""
    paused_reason: str = "Paused"
    paused_note: Callable[[Resource], str] = lambda _resource: ""
    """A sentence for the message of a paused object, on what the pause holds back."""
    dry_run_annotation: str = ""
    dry_run_reason: str = "DryRun"

    conditions: ConditionStyle = field(default_factory=ConditionStyle)
    observed_generation: ObservedGenPolicy = ObservedGenPolicy.ON_ALL_SUCCESS
    recorder: Recorder | None = None
    """Notes are bounded, but not searched for secrets: name a Secret, never quote it."""
    stamp_success: Callable[[Resource], None] | None = None
    """Called after a converged outcome, before the status is written."""
    mirror_status: Callable[[Resource], None] | None = None
    """Called before each write of a status, when the conditions are set."""
    on_status_write: OnStatusWrite | None = None
    """Called after each write of a status by the harness, with its error or None."""
