"""The steps of one reconcile, which are the same for every kind. Start reading at `Harness.run`.

The harness checks whether this instance of the operator is responsible for the object. If so, it
runs the handler's migration, and then handles a paused or deleted object. For any other object, it
normally adds the finalizer, calls the handler's `converge` (or `plan` in dry-run), and writes the
status.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import Generic

from controller.harness.conditions import is_ready, ready_of
from controller.harness.finalizers import (
    ObjectGone,
    StaleObject,
    TooEarly,
    ensure_finalizer,
    remove_finalizer,
    reread,
    should_process_deletion,
)
from controller.harness.harnessconfig import C, DeleteSemantics, HarnessConfig
from controller.harness.interfaces import (
    CleanupHandler,
    DeletionPolicy,
    DeletionPolicyProvider,
    DryRunDeletion,
    Handler,
    Instances,
    PlanDeletionHandler,
    PlanHandler,
    RetainHandler,
    Service,
)
from controller.harness.outcome import AT_ONCE, DONE, LATER, Result
from controller.harness.reasoned import fail, reasoned
from controller.harness.reporter import Reporter, describe_plan
from controller.harness.resource import Resource
from controller.process.errors import NotLeader
from informers import ApiFailure

# These errors end a reconcile early, but are not reported as failures on the object.
_INTERRUPTIONS = (ObjectGone, StaleObject, NotLeader)


class Harness(Generic[C]):
    """Takes objects through the steps of a reconcile, and calls the handler of their kind.

    The caller must not reconcile the same object in two threads at once.
    """

    def __init__(self, config: HarnessConfig[C]) -> None:
        self._config = config
        self._report = Reporter(config)

    def run(self, resource: Resource, handler: Handler[C]) -> Result:
        """Reconcile the object once, and return when to reconcile it again.

        Errors of the handler and the API server are turned into a Result instead of being raised.
        """
        result = self.guarded(resource, lambda: self._route(resource, handler))
        breaker = self._config.breaker
        error = result.error
        if breaker and isinstance(error, Exception) and breaker.trip(resource, error):
            return replace(result, requeue_after=None, rate_limited=False)
        return result

    def _route(self, resource: Resource, handler: Handler[C]) -> Result:
        """Reconcile, release or skip the object, depending on its assigned operator instance."""
        self._read_last_status(resource)
        if instances := self._config.instances:
            match instances.service(resource):
                case Service.FOREIGN:
                    return DONE
                case Service.TO_RELEASE:
                    return self._release(resource, handler, instances)
                case Service.HELD:
                    return self._await_release(resource, handler, instances)
        try:
            return self._serve(resource, handler)
        except _INTERRUPTIONS:
            raise
        except Exception as error:  # noqa: BLE001 - any error is reported on the object
            if self._is_paused(resource):
                self._report.paused(resource)
                return self._report.failure_event(resource, error)
            return self._report.failure(resource, error)

    def _read_last_status(self, resource: Resource) -> None:
        """Read the object again if the informer cache may lack the operator's last status write.

        Otherwise this reconcile would start from an outdated status, and overwrite the newer one.
        """
        kube = self._config.kube
        if kube.has_replaced(resource):
            reread(kube, resource)
        elif kube.may_have_replaced(resource):
            # Continue with the cached copy if the read fails, so that an outage of the API server
            # does not block the handler.
            with suppress(ApiFailure):
                reread(kube, resource)

    def _serve(self, resource: Resource, handler: Handler[C]) -> Result:
        """Reconcile an object for which this instance of the operator is responsible."""
        config = self._config
        unwanted = config.unwanted_finalizers(resource)
        for finalizer in unwanted:
            remove_finalizer(config.kube, resource, finalizer)
        # This detects a MigrateHandler. `isinstance` with a protocol is too slow for every
        # reconcile.
        if hasattr(handler, "migrate"):
            handler.migrate(resource)

        if self._is_paused(resource):
            return self._report.paused(resource)
        if resource.deleting:
            return self._finalize(resource, handler)
        if is_ready(resource.raw) and self._defer_until_synced(resource):
            # The external system has not been read since the operator started. Leave Ready as it
            # is, so that a restart during an outage does not make all objects unready.
            return self._report.unchanged(resource)

        if handler.finalizer and handler.finalizer not in unwanted:
            added = ensure_finalizer(config.kube, resource, handler.finalizer)
            if added and config.requeue_on_finalizer_add:
                # Requeue explicitly, because many operators ignore watch events for their own
                # writes.
                return AT_ONCE
        if self._in_dry_run(resource):
            return self._plan(resource, handler)
        return self._report.outcome(resource, handler.converge(resource, self._resolve(resource)))

    def _plan(self, resource: Resource, handler: Handler[C]) -> Result:
        if not isinstance(handler, PlanHandler):
            return self._report.dry_run(resource, "nothing was changed")
        try:
            plan = handler.plan(resource, self._resolve(resource))
        except _INTERRUPTIONS:
            raise
        except Exception as error:  # noqa: BLE001 - the dry run reports any error as its result
            return self._report.dry_run_failure(resource, error)
        return self._report.dry_run(resource, describe_plan(plan))

    # --- deletion ------------------------------------------------------------------------

    def _finalize(self, resource: Resource, handler: Handler[C]) -> Result:
        """Delete or retain the external state, then remove the finalizer.

        If a step raises, the finalizer stays, except after a failed `delete` under
        BEST_EFFORT_RELEASE. A dry run leaves the external state alone, and keeps the finalizer
        while `_describe_deletion` reports a change.
        """
        if not should_process_deletion(resource, handler.finalizer):
            return DONE
        deletes = _deletion_policy(resource, handler) == DeletionPolicy.DELETE
        if self._in_dry_run(resource):
            if would := self._describe_deletion(resource, handler, deletes=deletes):
                return self._report.dry_run(resource, f"{would}; the deletion waits for that")
        elif deletes:
            self._delete(resource, handler)
        else:
            _retain(resource, handler)
        if isinstance(handler, CleanupHandler):
            handler.cleanup(resource)
        resource.is_finalized = True
        remove_finalizer(self._config.kube, resource, handler.finalizer)
        return DONE

    def _describe_deletion(self, resource: Resource, handler: Handler[C], *, deletes: bool) -> str:
        """Describe what deleting the object would change in the external system, for a dry run.

        The result is empty if no change is expected, or if the operator is being uninstalled. For a
        handler without `plan_deletion`, a change is expected only under the policy Delete, and not
        if the handler's `owns` returns False.
        """
        if isinstance(handler, PlanDeletionHandler):
            plan = handler.plan_deletion(resource, self._resolve(resource))
            would = describe_plan(plan) if plan else ""
        elif deletes:
            # Raise if no client is available, because it is then unknown whether the object owns
            # any external state.
            self._resolve(resource)
            owns = not isinstance(handler, DryRunDeletion) or handler.owns(resource)
            would = "would delete what the object owns" if owns else ""
        else:
            would = ""
        return "" if not would or self._config.uninstalling(resource) else would

    def _delete(self, resource: Resource, handler: Handler[C]) -> None:
        try:
            handler.delete(resource, self._resolve(resource))
        except _INTERRUPTIONS:
            raise
        except Exception as error:
            if self._config.deletion is DeleteSemantics.HOLD_UNTIL_SUCCESS:
                raise
            self._report.warn(resource, error)

    # --- moving between instances --------------------------------------------------------

    def _release(self, resource: Resource, handler: Handler[C], instances: Instances) -> Result:
        """Release the object to the operator instance that it is now assigned to.

        The external state is kept. This instance's finalizer and status are removed. An object that
        is paused or in dry-run is not released.
        """
        if self._is_paused(resource) or self._in_dry_run(resource):
            return DONE
        try:
            _retain(resource, handler)
        except _INTERRUPTIONS:
            raise
        except Exception as error:  # noqa: BLE001 - any error is reported on the object
            # If the new instance has already set Ready, send only an event. Otherwise the two
            # instances would overwrite each other's condition forever.
            if ready_of(resource.recorded).get("reason") == instances.held_error(resource).reason:
                return self._report.failure_event(resource, error)
            return self._report.failure(resource, error)
        remove_finalizer(self._config.kube, resource, handler.finalizer)
        instances.on_released(resource)
        self._report.clear(resource)
        return DONE

    def _await_release(
        self, resource: Resource, handler: Handler[C], instances: Instances
    ) -> Result:
        """Handle an object that its former operator instance has not released yet.

        The handler's methods are not called, because the former instance may still manage the
        external state.
        """
        if self._is_paused(resource):
            return self._report.paused(resource)
        # Wait for the first read of the external system, which may show that this instance already
        # owns the object's external state.
        if self._defer_until_synced(resource):
            return DONE
        if not resource.deleting:
            return self._report.failure(resource, instances.held_error(resource))
        if remove_finalizer(self._config.kube, resource, handler.finalizer):
            instances.on_deleted_while_held(resource)
        return DONE

    # --- helpers that read the HarnessConfig ---------------------------------------------

    def _is_paused(self, resource: Resource) -> bool:
        return resource.asks_for(self._config.paused_annotation)

    def _in_dry_run(self, resource: Resource) -> bool:
        return resource.asks_for(self._config.dry_run_annotation)

    def _defer_until_synced(self, resource: Resource) -> bool:
        breaker = self._config.breaker
        return breaker is not None and breaker.defer_until_synced(resource)

    def _resolve(self, resource: Resource) -> C:
        config = self._config
        try:
            return config.resolve(resource)
        except _INTERRUPTIONS:
            raise
        except Exception as error:
            known = config.explain(error) or reasoned(error)
            if config.resolve_failure_reason is None or (known and known.reason in config.taxonomy):
                raise
            message = (known or self._report.explain(resource, error)).message
            raise fail(config.resolve_failure_reason, message) from error

    # --- helpers for operators that add their own reconcile steps ------------------------

    def guarded(self, resource: Resource, work: Callable[[], Result]) -> Result:
        """Call `work`, and turn errors of the API server into a Result.

        A deleted object ends the reconcile. An outdated object or a lost Lease causes a retry.
        """
        try:
            return work()
        except ObjectGone:
            return DONE
        except TooEarly as early:
            return Result(requeue_after=early.seconds)
        except (StaleObject, NotLeader):
            return LATER
        except ApiFailure as error:
            return self._report.failure_event(resource, error)

    def hold(self, resource: Resource, reason: str, message: str) -> Result:
        """Set the reason and message of Ready to explain why the object is not being reconciled.

        The condition's status (True, False or Unknown) does not change.
        """
        return self._report.hold(resource, reason, message)


def _deletion_policy(resource: Resource, handler: object) -> str:
    if isinstance(handler, DeletionPolicyProvider):
        return handler.deletion_policy(resource)
    if hasattr(resource, "deletion_policy"):
        return str(resource.deletion_policy())
    return DeletionPolicy.DELETE


def _retain(resource: Resource, handler: object) -> None:
    if isinstance(handler, RetainHandler):
        handler.retain(resource)
