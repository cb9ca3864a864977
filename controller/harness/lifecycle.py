"""The lifecycle of an object, the same for every kind. Read it from `run` down.

instance → migration → pause → deletion → finalizer → dry-run → client → converge → status
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import Generic

from controller.harness.conditions import is_ready, ready_of
from controller.harness.finalizers import (
    ObjectGone,
    StaleObject,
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

# They end a pass and are no failures of its object.
_INTERRUPTIONS = (ObjectGone, StaleObject, NotLeader)


class Harness(Generic[C]):
    """Runs handlers by one configuration. One thread at a time works on an object."""

    def __init__(self, config: HarnessConfig[C]) -> None:
        self._config = config
        self._report = Reporter(config)

    def run(self, resource: Resource, handler: Handler[C]) -> Result:
        """Reconcile the object once. Errors of handler and API server become the Result."""
        result = self.guarded(resource, lambda: self._route(resource, handler))
        breaker, error = self._config.breaker, result.error
        if breaker and isinstance(error, Exception) and breaker.trip(resource, error):
            return replace(result, requeue_after=None, rate_limited=False)
        return result

    def _route(self, resource: Resource, handler: Handler[C]) -> Result:
        """Decide whose object it is."""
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
        except Exception as error:  # noqa: BLE001 - every failure ends on the object
            if self._is_paused(resource):
                self._report.paused(resource)
                return self._report.failure_event(resource, error)
            return self._report.failure(resource, error)

    def _read_last_status(self, resource: Resource) -> None:
        """Read past a cache that lacks our last status, which an older draft would erase."""
        kube = self._config.kube
        if kube.has_replaced(resource):
            reread(kube, resource)
        elif kube.may_have_replaced(resource):
            with suppress(ApiFailure):  # An outage of the API server must not hold the handler up.
                reread(kube, resource)

    def _serve(self, resource: Resource, handler: Handler[C]) -> Result:
        """Take the steps for an object of this instance."""
        config = self._config
        unwanted = config.unwanted_finalizers(resource)
        for finalizer in unwanted:
            remove_finalizer(config.kube, resource, finalizer)
        if hasattr(handler, "migrate"):  # a MigrateHandler; isinstance is slow for each pass
            handler.migrate(resource)

        if self._is_paused(resource):
            return self._report.paused(resource)
        if resource.deleting:
            return self._finalize(resource, handler)
        if is_ready(resource.raw) and self._defer_until_synced(resource):
            return self._report.unchanged(resource)  # a restart in an outage makes nobody unready

        if handler.finalizer and handler.finalizer not in unwanted:
            added = ensure_finalizer(config.kube, resource, handler.finalizer)
            if added and config.requeue_on_finalizer_add:
                return AT_ONCE  # operators commonly ignore the events of their own writes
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
        except Exception as error:  # noqa: BLE001 - that it would fail is an answer too
            return self._report.dry_run_failure(resource, error)
        return self._report.dry_run(resource, describe_plan(plan))

    # --- deletion ------------------------------------------------------------------------

    def _finalize(self, resource: Resource, handler: Handler[C]) -> Result:
        """Delete or retain, then remove the finalizer. After an error it stays."""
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
        remove_finalizer(self._config.kube, resource, handler.finalizer)
        return DONE

    def _describe_deletion(self, resource: Resource, handler: Handler[C], *, deletes: bool) -> str:
        """Say what a deletion would change outside Kubernetes; empty if it changes nothing."""
        if isinstance(handler, PlanDeletionHandler):
            plan = handler.plan_deletion(resource, self._resolve(resource))
            would = describe_plan(plan) if plan else ""
        elif deletes:
            self._resolve(resource)  # What the object owns is not known while there is no client.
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
        """Retain the external state, and remove finalizer and status for the new instance."""
        if self._is_paused(resource) or self._in_dry_run(resource):
            return DONE
        try:
            _retain(resource, handler)
        except _INTERRUPTIONS:
            raise
        except Exception as error:  # noqa: BLE001 - every failure ends on the object
            # Once the new instance writes Ready, we would overwrite each other without end.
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
        """Call no handler until the former instance has released the object."""
        if self._is_paused(resource):
            return self._report.paused(resource)
        if self._defer_until_synced(resource):  # the external state may show that it is ours
            return DONE
        if not resource.deleting:
            return self._report.failure(resource, instances.held_error(resource))
        if remove_finalizer(self._config.kube, resource, handler.finalizer):
            instances.on_deleted_while_held(resource)
        return DONE

    # --- what the configuration says -----------------------------------------------------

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

    # --- for steps of an operator's own --------------------------------------------------

    def guarded(self, resource: Resource, work: Callable[[], Result]) -> Result:
        """Do `work`, and turn what the API server refuses into a Result."""
        try:
            return work()
        except ObjectGone:
            return DONE
        except (StaleObject, NotLeader):
            return LATER
        except ApiFailure as error:
            return self._report.failure_event(resource, error)

    def hold(self, resource: Resource, reason: str, message: str) -> Result:
        """Say in Ready why nothing is done for the object; the status of Ready stays."""
        return self._report.hold(resource, reason, message)

    def refuse(self, resource: Resource, error: Exception, *, told: bool = True) -> Result:
        """Show a failure on the object and, if `told`, in an event."""
        return self._report.failure(resource, error, event=told)


def _deletion_policy(resource: Resource, handler: object) -> str:
    if isinstance(handler, DeletionPolicyProvider):
        return handler.deletion_policy(resource)
    if hasattr(resource, "deletion_policy"):
        return str(resource.deletion_policy())
    return DeletionPolicy.DELETE


def _retain(resource: Resource, handler: object) -> None:
    if isinstance(handler, RetainHandler):
        handler.retain(resource)
    elif hasattr(handler, "let_go"):
        handler.let_go(resource)
