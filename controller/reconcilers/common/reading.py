"""Parses an object's spec, and decides whether its reconcile needs fresh data from lldap."""

from collections.abc import Mapping
from typing import Any, Protocol, Self, TypeVar

from controller.api import RECONCILE_AT_ANNOTATION, InvalidSpec
from controller.api.reasons import Reason
from controller.harness import Resource, fail
from controller.harness.conditions import ready_of


class _Spec(Protocol):
    @classmethod
    def parse(cls, obj: Mapping[str, Any]) -> Self: ...


S = TypeVar("S", bound=_Spec)


def read_spec(spec: type[S], resource: Resource) -> S:
    """Parse the object's spec, or raise a ReasonedError (InvalidSpec) that names the bad field."""
    try:
        return spec.parse(resource.raw)
    except InvalidSpec as error:
        raise fail(Reason.INVALID_SPEC, f"{resource.key}: {error}") from None


def is_full_reconcile_requested(resource: Resource) -> bool:
    """Return whether the reconcile-at annotation has a value that has not been handled yet."""
    asked = resource.annotations.get(RECONCILE_AT_ANNOTATION)
    return asked is not None and asked != resource.status.get("reconcileAt")


def is_new_spec(resource: Resource) -> bool:
    """Return whether this generation of the object counts as not reconciled yet.

    A dry run sets status.observedGeneration without acting. So the result is always True while the
    Ready condition has the reason DryRun. It stays True if the object is paused after the dry run,
    which gives that condition the observedGeneration 0.
    """
    ready = ready_of(resource.recorded)
    was_dry_run = ready.get("reason") == Reason.DRY_RUN or ready.get("observedGeneration") == 0
    return was_dry_run or resource.recorded.get("observedGeneration") != resource.generation


def is_repeated_dry_run(resource: Resource) -> bool:
    """Return whether the status already has a dry-run result for the object's current spec.

    A repeated dry run skips most reads of lldap, and uses cached data instead. A new value of the
    reconcile-at annotation makes this function return False.
    """
    ready = ready_of(resource.recorded)
    is_reported = ready.get("observedGeneration") == resource.generation
    return (
        is_reported
        and ready.get("reason") == Reason.DRY_RUN
        and not is_full_reconcile_requested(resource)
    )
