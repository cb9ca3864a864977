"""What this operator's label, annotations and expiry say about an object."""

import datetime

from controller.api import (
    DEFAULT_INSTANCE,
    DRY_RUN_ANNOTATION,
    INSTANCE_LABEL,
    PAUSED_ANNOTATION,
)
from controller.api.names import DISABLED_BY
from controller.api.shared import parse_expiry
from controller.harness import Object, Resource, Service, is_on

__all__ = [
    "Object",
    "Resource",
    "Service",
    "can_inherit",
    "expiry_of",
    "in_dry_run",
    "instance_of",
    "is_on",
    "is_paused",
    "is_suspended",
    "reserves_name",
    "service",
    "service_of",
]


def in_dry_run(resource: Resource) -> bool:
    """Tell whether the object only asks what would be done."""
    return resource.asks_for(DRY_RUN_ANNOTATION)


def is_paused(resource: Resource) -> bool:
    """Tell whether nothing is to be done for the object."""
    return resource.asks_for(PAUSED_ANNOTATION)


def is_suspended(resource: Resource) -> bool:
    """Tell whether the object is paused or in dry-run, so that its spec changes nothing now."""
    return is_paused(resource) or in_dry_run(resource)


def reserves_name(resource: Resource, *, is_named: bool = False) -> bool:
    """Tell whether the object claims its name in lldap. A paused object does.

    An object in dry-run reserves nothing, unless the owner has named it as its successor.
    """
    return not resource.deleting and (is_named or not in_dry_run(resource))


def can_inherit(resource: Resource) -> bool:
    """Tell whether the object can take over what a deleted object owned, right now."""
    return not resource.deleting and not is_suspended(resource)


def expiry_of(resource: Resource) -> datetime.datetime | None:
    """Return spec.expiresAt of a user or membership, also if another field is invalid."""
    return parse_expiry(resource.spec.get("expiresAt"))


def has_expired(resource: Resource, now: datetime.datetime) -> bool:
    """Tell whether spec.expiresAt of a user or membership has come."""
    expiry = expiry_of(resource)
    return expiry is not None and expiry <= now


def may_be_disabled(user: Resource, now: datetime.datetime | None = None) -> bool:
    """Tell from an LldapUser alone whether it may be disabled: at `now`, or else at any time.

    This only picks objects for the indexes and queues. `controller.login.disabled` has the rule.
    """
    expires = has_expired(user, now) if now else user.spec.get("expiresAt")
    return bool(user.spec.get("disabled") or DISABLED_BY in user.recorded or expires)


def instance_of(obj: Object) -> str:
    """Return the instance that an object belongs to, also without the label."""
    labels = obj["metadata"].get("labels") or {}
    return labels.get(INSTANCE_LABEL) or DEFAULT_INSTANCE


def service(resource: Resource, instance: str) -> Service:
    """Return how this operator relates to the object, by its label and status."""
    return service_of(resource.raw, instance)


def service_of(obj: Object, instance: str) -> Service:
    """Return the same as `service`, for an object as plain JSON."""
    recorded = (obj.get("status") or {}).get("instance")
    if instance_of(obj) == instance:
        return Service.SERVED if recorded in (None, "", instance) else Service.HELD
    return Service.TO_RELEASE if recorded == instance else Service.FOREIGN
