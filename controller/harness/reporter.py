"""Turns the result of a reconcile into conditions, events and the time of the next reconcile."""

import logging
from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from controller.harness.conditions import (
    READY,
    quoted,
    ready_of,
    remove_condition,
    seconds_since,
    set_condition,
)
from controller.harness.events import emit_normal, emit_warning
from controller.harness.finalizers import StaleObject
from controller.harness.harnessconfig import HarnessConfig, ObservedGenPolicy
from controller.harness.outcome import DONE, LATER, Outcome, Result
from controller.harness.reasoned import UNTIL_WOKEN, ReasonedError, fail, reasoned
from controller.harness.resource import Resource
from controller.harness.statuswriter import (
    NoStatusSubresource,
    StatusWriter,
    status_update_best_effort,
)
from controller.harness.taxonomy import Disposition, Rule, Taxonomy
from informers import StatusError, StatusKind

_LOG = logging.getLogger("controller.harness.harness")


def dry_run_message(words: str, annotation: str) -> str:
    """Return the Ready message of a dry run, without cutting it to the maximum length."""
    return f"dry-run: {words}. Remove the annotation {annotation} to end the dry run"


def describe_plan(plan: Iterable[str]) -> str:
    """Format a list of planned changes for the message of a dry run."""
    return f"would do: {'; '.join(plan) or 'nothing'}"


class Reporter:
    """Sets the Ready condition and writes the status at the end of a reconcile.

    A handler that writes the status earlier in the reconcile may set Ready too, but never to True.
    If the API server fails to store the status, `failure_event` handles that error.

    The caller must not report on the same object in two threads at once.
    """

    def __init__(self, config: HarnessConfig[Any]) -> None:
        self._config = config
        status = config.status or StatusWriter(config.kube)
        observer = config.on_status_write
        self._status = status.observed_by(observer) if observer else status
        self._delete_taxonomy = config.taxonomy.overridden_by(
            config.delete_taxonomy or Taxonomy({})
        )

    def outcome(self, resource: Resource, outcome: Outcome) -> Result:
        """Set Ready from the Outcome of the handler's `converge`, and write the status."""
        config = self._config
        done = outcome.converged
        beside = "" if done else config.conditions.emit_progressing
        self._observe_generation(resource, converged=done)
        self._set_conditions(resource, outcome.reason, outcome.message, ready=done, beside=beside)
        if done and config.stamp_success:
            config.stamp_success(resource)
        after = outcome.requeue_after
        if after is None:
            after = (config.cadences.ready if done else config.cadences.progressing) or None
        return self._write(resource, Result(requeue_after=after))

    def unchanged(self, resource: Resource) -> Result:
        """Write the status without changing its conditions."""
        return self._write(resource, DONE)

    def clear(self, resource: Resource) -> None:
        """Remove this operator's fields from the status. Errors of the write are raised."""
        self._status.clear(resource)

    # --- pause and dry-run ---------------------------------------------------------------

    def paused(self, resource: Resource) -> Result:
        """Report in the Ready condition that the object is paused."""
        waits = ", and its deletion waits," if resource.deleting else ""
        message = (
            f"{resource.key} is paused: nothing is done for it{waits} until the annotation "
            f"{self._config.paused_annotation} is removed"
        )
        if note := self._config.paused_note(resource):
            message += f". {note}"
        return self.hold(resource, self._config.paused_reason, message)

    def hold(self, resource: Resource, reason: str, message: str) -> Result:
        """Set the reason and message of Ready for an object that is not being reconciled.

        The condition keeps its status and observedGeneration, because the external state was not
        checked. If Ready was last set by a dry run, observedGeneration becomes 0, because a dry run
        does not verify any generation.
        """
        ready = ready_of(resource.status)
        verified = ready.get("reason") != self._config.dry_run_reason
        set_condition(
            resource,
            READY,
            ready.get("status", "Unknown"),
            reason,
            message,
            now=self._config.clock.now,
            generation=ready.get("observedGeneration", 0) if verified else 0,
        )
        return self._write(resource, DONE)

    def dry_run(self, resource: Resource, words: str, retry: Result | None = None) -> Result:
        """Set Ready to the result of a dry run. Also record an event if the status has changed."""
        config = self._config
        before = resource.recorded
        message = dry_run_message(words, config.dry_run_annotation)
        self._observe_generation(resource)
        self._set_conditions(resource, config.dry_run_reason, message, ready=True)
        result = self._write(resource, retry or Result(requeue_after=config.cadences.ready or None))
        if resource.recorded != before:
            emit_normal(config.recorder, resource, config.dry_run_reason, message)
        return result

    def dry_run_failure(self, resource: Resource, error: Exception) -> Result:
        """Report in a dry run that a real reconcile would fail with `error`.

        The dry run is repeated according to the retry rule for that error.
        """
        failure = self.explain(resource, error)
        retry = replace(self._retry(self._rule(resource, failure), None), terminal=False)
        return self.dry_run(resource, f"it would fail: {failure.reason}: {failure.message}", retry)

    # --- failures ------------------------------------------------------------------------

    def failure(self, resource: Resource, error: Exception) -> Result:
        """Set Ready to False because of `error`, and return when to retry the object.

        An error that `HarnessConfig.passing` accepts is retried without being reported.
        """
        if self._config.passing(resource, error):
            return _quiet_retry(error)
        failure = self.explain(resource, error)
        rule = self._rule(resource, failure)
        retry = self._retry(rule, error)
        beside = self._config.conditions.emit_degraded if retry.terminal else ""
        self._observe_generation(resource, failed=True)
        self._set_conditions(resource, failure.reason, failure.message, ready=False, beside=beside)
        before = resource.raw
        unwritten = self._try_write(resource)
        still_waits = rule.seconds == UNTIL_WOKEN and resource.raw is before
        if not still_waits and self._is_overdue(resource, failure.reason):
            emit_warning(self._config.recorder, resource, failure.reason, failure.message)
        if unwritten is None:
            return retry
        return replace(self.failure_event(resource, unwritten), error=error)

    def failure_event(self, resource: Resource, error: Exception) -> Result:
        """Report a failure in an event instead of the status, and return when to retry.

        No event is recorded for StaleObject, or for an error that `HarnessConfig.passing` accepts.
        """
        if isinstance(error, StaleObject):
            return LATER
        if self._config.passing(resource, error):
            return _quiet_retry(error)
        return self._retry(self._rule(resource, self.warn(resource, error)), error)

    def warn(self, resource: Resource, error: Exception) -> ReasonedError:
        """Record a Warning event for `error`, and return the error as a ReasonedError."""
        failure = self.explain(resource, error)
        emit_warning(self._config.recorder, resource, failure.reason, failure.message)
        return failure

    def explain(self, resource: Resource, error: Exception) -> ReasonedError:
        """Convert `error` to a ReasonedError. Log the traceback if the error is unexpected."""
        known = self._config.explain(error) or reasoned(error)
        if known is not None:
            return known
        if fault := _describe_crd_fault(resource, error):
            text = f"the status of {resource.key} cannot be written, because {fault}"
            # Without an event recorder, the log is the only place left to report this.
            if self._config.recorder is None:
                _LOG.error("%s", text)
            return fail(self._config.failure_reason, text)
        # The text of an unexpected error may contain secrets, so the object shows only its type.
        _LOG.error("%s %s: an unexpected error", resource.kind, resource.key, exc_info=error)
        text = f"{resource.key}: unexpected {type(error).__name__}; see the log"
        return fail(self._config.failure_reason, text)

    def _is_overdue(self, resource: Resource, reason: str) -> bool:
        patience = self._config.patience.get(reason)
        since = ready_of(resource.status).get("lastTransitionTime")
        return not patience or seconds_since(since, self._config.clock.now) >= patience

    def _rule(self, resource: Resource, failure: ReasonedError) -> Rule:
        if failure.after is not None or failure.requeue_transient:
            return Rule(Disposition.FIXED_REQUEUE, failure.after)
        taxonomy = self._delete_taxonomy if resource.deleting else self._config.taxonomy
        return taxonomy.of(failure.reason)

    def _retry(self, rule: Rule, error: Exception | None) -> Result:
        cadences = self._config.cadences
        match rule.disposition:
            case Disposition.BACKOFF:
                return Result(rate_limited=True, error=error)
            case Disposition.TERMINAL:
                after = cadences.terminal if rule.seconds is None else rule.seconds
                return Result(requeue_after=after or None, terminal=True, error=error)
            case Disposition.FIXED_REQUEUE:
                after = cadences.transient if rule.seconds is None else rule.seconds
                return Result(requeue_after=None if after == UNTIL_WOKEN else after, error=error)

    # --- the status ----------------------------------------------------------------------

    def _observe_generation(
        self, resource: Resource, *, converged: bool = False, failed: bool = False
    ) -> None:
        policy = self._config.observed_generation
        if (
            converged
            or policy is ObservedGenPolicy.ON_EVERY_PASS
            or (policy is ObservedGenPolicy.ON_ALL_SUCCESS and not failed)
        ):
            resource.status["observedGeneration"] = resource.generation

    def _set_conditions(
        self, resource: Resource, reason: str, message: str, *, ready: bool, beside: str = ""
    ) -> None:
        """Set Ready, and update the optional Progressing and Degraded conditions.

        The condition type named by `beside` is set to True. Any other optional one is removed.
        """
        now = self._config.clock.now
        style = self._config.conditions
        set_condition(resource, READY, "True" if ready else "False", reason, message, now=now)
        for other in filter(None, (style.emit_progressing, style.emit_degraded)):
            if other == beside:
                set_condition(resource, other, "True", reason, message, now=now)
            else:
                remove_condition(resource, other)

    def _write(self, resource: Resource, result: Result) -> Result:
        error = self._try_write(resource)
        return result if error is None else self.failure_event(resource, error)

    def _try_write(self, resource: Resource) -> Exception | None:
        if self._config.mirror_status:
            self._config.mirror_status(resource)
        return status_update_best_effort(self._status, resource)


def _describe_crd_fault(resource: Resource, error: Exception) -> str:
    """Explain how to fix the CRD if it made a status write fail. Return "" for other errors."""
    if isinstance(error, StatusError) and error.kind is StatusKind.SCHEMA_MISMATCH:
        return (
            f"the CRD of {resource.kind} lacks a field: {quoted(error.quotable_message)}. "
            "Add that field to its schema"
        )
    return str(error) if isinstance(error, NoStatusSubresource) else ""


def _quiet_retry(error: Exception) -> Result:
    """Return a Result that retries after the API server's Retry-After, or else with back-off."""
    asked = error.retry_after if isinstance(error, StatusError) else None
    return Result(requeue_after=asked, rate_limited=asked is None, error=error)
