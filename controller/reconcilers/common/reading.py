"""What an object asks for."""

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
    """The spec; raises ReasonedError InvalidSpec naming the field."""
    try:
        return spec.parse(resource.raw)
    except InvalidSpec as error:
        raise fail(Reason.INVALID_SPEC, f"{resource.key}: {error}") from None


def is_full_reconcile_requested(resource: Resource) -> bool:
    """Whether somebody has set a new value of the annotation reconcile-at."""
    asked = resource.annotations.get(RECONCILE_AT_ANNOTATION)
    return asked is not None and asked != resource.status.get("reconcileAt")


def is_repeated_dry_run(resource: Resource) -> bool:
    """Return whether a dry run has reported on this spec already, so that the cache will do."""
    ready = ready_of(resource.recorded)
    is_reported = ready.get("observedGeneration") == resource.generation
    return (
        is_reported
        and ready.get("reason") == Reason.DRY_RUN
        and not is_full_reconcile_requested(resource)
    )
