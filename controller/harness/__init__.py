"""A toolkit for Kubernetes operators that manage state in an external system.

Every such operator needs finalizers, deletion, pause, dry-run, retries, conditions and events. This
package implements them once, for any kind. Its exports do not depend on lldap.

- The *harness* (`Harness`) takes one object through the steps of a reconcile.
- A *handler* (`Handler`) holds the code for one kind, such as creating or deleting an account.
- The *taxonomy* (`Taxonomy`) maps the reason of a failure to the way in which it is retried.

For example, a person creates an LldapUser. A worker calls `Harness.run` with that object and the
handler for users. The harness adds the finalizer and calls the handler's `converge`, which creates
the account. The harness then sets Ready to True, and returns a `Result` that says whether and when
to requeue the object. If `converge` raises a `ReasonedError` instead, the harness normally sets
Ready to False, records a Warning event, and looks up the retry in the taxonomy.

Read `lifecycle.py` first.
"""

from controller.harness.client import ObjectClient
from controller.harness.conditions import (
    DEGRADED,
    MAX_CONDITION_MESSAGE_BYTES,
    PROGRESSING,
    READY,
    StatusObject,
    bounded,
    find,
    is_ready,
    mark_degraded,
    quoted,
    ready_false,
    ready_of,
    ready_true,
    remove_condition,
    same_words,
    seconds_since,
    set_condition,
    timestamp,
)
from controller.harness.controller import (
    Controller,
    ControllerOptions,
    ControllerTuning,
    EnqueueRequests,
    controller_options,
    map_secret_to_requests,
    run_informer,
)
from controller.harness.events import EventRecorder, SanitizingRecorder, emit_normal, emit_warning
from controller.harness.finalizers import (
    ObjectGone,
    StaleObject,
    ensure_finalizer,
    remove_finalizer,
    reread,
    should_process_deletion,
)
from controller.harness.harnessconfig import (
    ConditionStyle,
    DeleteSemantics,
    EventType,
    HarnessConfig,
    ObservedGenPolicy,
    Recorder,
)
from controller.harness.interfaces import (
    CircuitBreaker,
    CleanupHandler,
    DeletionPolicy,
    DeletionPolicyProvider,
    DryRunDeletion,
    Handler,
    Instances,
    MigrateHandler,
    PlanDeletionHandler,
    PlanHandler,
    RetainHandler,
    Service,
)
from controller.harness.lifecycle import Harness
from controller.harness.outcome import AT_ONCE, DONE, LATER, Outcome, Result, converged, progressing
from controller.harness.reasoned import (
    UNTIL_WOKEN,
    ReasonedError,
    fail,
    fail_requeue,
    reason_of,
    requeue_transient_of,
)
from controller.harness.resource import Object, Resource, is_on
from controller.harness.statuswriter import OnStatusWrite, StatusWriter, status_update_best_effort
from controller.harness.taxonomy import Cadences, Disposition, Rule, Taxonomy
from controller.process.clock import Clock, SystemClock
from controller.process.errors import NotLeader
from controller.process.loop import Loops

__all__ = [
    "AT_ONCE",
    "DEGRADED",
    "DONE",
    "LATER",
    "MAX_CONDITION_MESSAGE_BYTES",
    "PROGRESSING",
    "READY",
    "UNTIL_WOKEN",
    "Cadences",
    "CircuitBreaker",
    "CleanupHandler",
    "Clock",
    "ConditionStyle",
    "Controller",
    "ControllerOptions",
    "ControllerTuning",
    "DeleteSemantics",
    "DeletionPolicy",
    "DeletionPolicyProvider",
    "Disposition",
    "DryRunDeletion",
    "EnqueueRequests",
    "EventRecorder",
    "EventType",
    "Handler",
    "Harness",
    "HarnessConfig",
    "Instances",
    "Loops",
    "MigrateHandler",
    "NotLeader",
    "Object",
    "ObjectClient",
    "ObjectGone",
    "ObservedGenPolicy",
    "OnStatusWrite",
    "Outcome",
    "PlanDeletionHandler",
    "PlanHandler",
    "ReasonedError",
    "Recorder",
    "Resource",
    "Result",
    "RetainHandler",
    "Rule",
    "SanitizingRecorder",
    "Service",
    "StaleObject",
    "StatusObject",
    "StatusWriter",
    "SystemClock",
    "Taxonomy",
    "bounded",
    "controller_options",
    "converged",
    "emit_normal",
    "emit_warning",
    "ensure_finalizer",
    "fail",
    "fail_requeue",
    "find",
    "is_on",
    "is_ready",
    "map_secret_to_requests",
    "mark_degraded",
    "progressing",
    "quoted",
    "ready_false",
    "ready_of",
    "ready_true",
    "reason_of",
    "remove_condition",
    "remove_finalizer",
    "requeue_transient_of",
    "reread",
    "run_informer",
    "same_words",
    "seconds_since",
    "set_condition",
    "should_process_deletion",
    "status_update_best_effort",
    "timestamp",
]
