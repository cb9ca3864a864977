"""Interprets an object's instance label, pause and dry-run annotations, and spec.expiresAt."""

import datetime

from controller.api import (
    DEFAULT_INSTANCE,
    DRY_RUN_ANNOTATION,
    INSTANCE_LABEL,
    PAUSED_ANNOTATION,
)
from controller.api.names import DISABLED_BY
from controller.api.shared import parse_expiry
from controller.harness import Object, Resource, Service


def in_dry_run(resource: Resource) -> bool:
    """Return whether the object is in dry-run, where changes are reported but not made."""
    return resource.asks_for(DRY_RUN_ANNOTATION)


def is_paused(resource: Resource) -> bool:
    """Return whether the object's annotation pauses its reconciliation."""
    return resource.asks_for(PAUSED_ANNOTATION)


def is_suspended(resource: Resource) -> bool:
    """Return whether the object is paused or in dry-run, so that its spec is not applied now."""
    return is_paused(resource) or in_dry_run(resource)


def reserves_name(resource: Resource, *, is_named: bool = False) -> bool:
    """Return whether the object competes with other objects for its username or group name.

    A paused object does, and an object that is being deleted does not. An object in dry-run
    competes only if `is_named` is set, which means that it is the named successor of the current
    owner, or of the deleted owner of an account or group in the recycle bin.
    """
    return not resource.deleting and (is_named or not in_dry_run(resource))


def can_inherit(resource: Resource) -> bool:
    """Return whether the object is in a state to take over an account, group or attribute.

    The caller must check that it qualifies as the successor of the deleted owner.
    """
    return not resource.deleting and not is_suspended(resource)


def expiry_of(resource: Resource) -> datetime.datetime | None:
    """Return spec.expiresAt of an LldapUser or LldapMembership, or None if unset or malformed.

    The other fields of the spec need not be valid.
    """
    return parse_expiry(resource.spec.get("expiresAt"))


def deleted_at(resource: Resource) -> datetime.datetime | None:
    """Return the object's deletionTimestamp, or None if the object is not being deleted."""
    return parse_expiry(resource.metadata.get("deletionTimestamp"))


def has_expired(resource: Resource, now: datetime.datetime) -> bool:
    """Return whether spec.expiresAt of an LldapUser or LldapMembership has been reached."""
    expiry = expiry_of(resource)
    return expiry is not None and expiry <= now


def may_be_disabled(user: Resource, now: datetime.datetime | None = None) -> bool:
    """Return whether the LldapUser's spec or status suggests that its account is disabled.

    Without `now`, any spec.expiresAt counts, even one in the future. This estimate only selects
    objects for indexes and work queues. `controller.login.disabled` makes the actual decision.
    """
    expires = has_expired(user, now) if now else user.spec.get("expiresAt")
    return bool(user.spec.get("disabled") or DISABLED_BY in user.recorded or expires)


def instance_of(obj: Object) -> str:
    """Return the operator instance in the object's label, or the default instance without one."""
    labels = obj["metadata"].get("labels") or {}
    return labels.get(INSTANCE_LABEL) or DEFAULT_INSTANCE


def service(resource: Resource, instance: str) -> Service:
    """Return whether this operator instance serves, awaits, releases or ignores the object.

    The result compares `instance` with the object's instance label and with status.instance.
    """
    return service_of(resource.raw, instance)


def service_of(obj: Object, instance: str) -> Service:
    """Return the `Service` of this instance for an object that is given as a plain dict."""
    recorded = (obj.get("status") or {}).get("instance")
    if instance_of(obj) == instance:
        return Service.SERVED if recorded in (None, "", instance) else Service.HELD
    return Service.TO_RELEASE if recorded == instance else Service.FOREIGN
