"""Finds the parts of a plan that come from the Kubernetes objects rather than from lldap.

These are changed fields that lldap does not show, such as a new `expiresAt`, and the blocked
objects, whose Ready condition reports a problem after the simulation.
"""

from collections.abc import Iterator
from typing import Final

from controller.access.cacheview import CacheView
from controller.access.generated import is_generated
from controller.access.specs import group_name_of, user_id_of
from controller.api import (
    DRY_RUN_ANNOTATION,
    KINDS,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
    PAUSED_ANNOTATION,
)
from controller.api.names import RESET_PASSWORD_ANNOTATION, SUCCESSOR_ANNOTATION
from controller.api.passwordsecret import password_secret_ref
from controller.api.reasons import Reason
from controller.commands.plan.renames import FormerGroupName, describe_rename
from controller.commands.plan.result import Blocked, FieldChange, PlannedChange
from controller.commands.plan.staging import Staging
from controller.harness import Object, Resource, ready_of
from controller.ownership.entries import lldap_name_of
from controller.ownership.status import OwnershipStatus

# These spec fields control future access, so the plan shows them even for a newly created object.
_ACCESS: Final = ("expiresAt", "exactMembers", "allowedNamespaces", "includeGroups")
_POLICIES: Final = (
    "deletionPolicy",
    "passwordPolicy",
    "passwordSecretRef",
    "secretTemplate",
    "profilePolicy",
)
_ANNOTATIONS: Final = (PAUSED_ANNOTATION, DRY_RUN_ANNOTATION, SUCCESSOR_ANNOTATION)
AS_DECLARED: Final = {Reason.VERIFIED, Reason.BUILT_IN, Reason.DISABLED, Reason.EXPIRED}
_OF_SECRETS: Final = {Reason.SECRET_NOT_FOUND, Reason.SECRET_KEY_NOT_FOUND}


def diff_objects(staging: Staging) -> Iterator[PlannedChange]:
    """Yield plan entries for the changed fields and annotations that lldap does not reflect.

    For example, a new `expiresAt` or `deletionPolicy` affects lldap only later.
    """
    for kind, key in sorted({*staging.declared, *staging.pruned}):
        old, new = staging.before.get((kind, key)), staging.cluster.objects[kind].get(key)
        if new is None or _is_kept_from_entry(new):
            continue
        entry, suffix = subject_of(Resource(new))
        was, now = _settings(old) if old else {}, _settings(new)
        for name in now if old else _ACCESS:
            if was.get(name) != now[name]:
                entry.fields.append(FieldChange(name + suffix, was.get(name), now[name]))
        reset, last_reset = (_reset_of(each) for each in (new, old or new))
        if reset not in {None, last_reset}:
            entry.fields.append(FieldChange("reset-password-at", last_reset, reset))
        if old and kind == LLDAP_USER.kind and _hides_email(old, new):
            entry.fields.insert(0, FieldChange("email", old["spec"]["email"], new["spec"]["email"]))
        yield entry


def _is_kept_from_entry(obj: Object) -> bool:
    """Return whether an LldapUser or LldapGroup reports Conflict or NotAdopted and has no uuid.

    Such an object could not take ownership of its account or group. Its spec has no effect on that
    lldap entry, so the plan does not list its changed fields.
    """
    resource = Resource(obj)
    has_entry = OwnershipStatus(resource.recorded).uuid is not None
    if resource.kind not in {LLDAP_USER.kind, LLDAP_GROUP.kind} or has_entry:
        return False
    return state_of(obj)[0] in {Reason.CONFLICT, Reason.NOT_ADOPTED}


def _reset_of(obj: Object) -> str | None:
    return Resource(obj).annotations.get(RESET_PASSWORD_ANNOTATION)


def _hides_email(old: Object, new: Object) -> bool:
    """Return whether spec.email changes, and the old or new Ready reason is Disabled or Expired.

    A disabled account has a placeholder address in lldap, so comparing lldap misses this change.
    """
    is_disabled = any(state_of(each)[0] in {Reason.DISABLED, Reason.EXPIRED} for each in (old, new))
    return is_disabled and old["spec"]["email"] != new["spec"]["email"]


def subject_of(resource: Resource) -> tuple[PlannedChange, str]:
    """Return an empty plan entry for the object's user, group or attribute, and a field suffix.

    An LldapMembership is shown in its user's entry. Its suffix names the group, so that a field
    reads "expiresAt in family". For the other kinds the suffix is empty.
    """
    spec = resource.spec
    if resource.kind == LLDAP_USER.kind:
        return PlannedChange("user", lldap_name_of(resource)), ""
    if resource.kind == LLDAP_MEMBERSHIP.kind:
        return PlannedChange("user", user_id_of(resource)), f" in {group_name_of(resource)}"
    if resource.kind == LLDAP_GROUP.kind:
        return PlannedChange("group", spec["displayName"]), ""
    return PlannedChange(f"{spec['target'].lower()} attribute", spec["attributeName"].lower()), ""


def _settings(obj: Object) -> Object:
    resource = Resource(obj)
    found = {name: resource.spec.get(name) or None for name in (*_ACCESS, *_POLICIES)}
    found["passwordSecretRef"] = password_secret_ref(obj) or None
    found |= {key.partition("/")[2]: resource.annotations.get(key) for key in _ANNOTATIONS}
    return {name: sorted(each) if isinstance(each, list) else each for name, each in found.items()}


def find_blocked(staging: Staging, declared: CacheView) -> Iterator[Blocked]:
    """Yield the objects whose Ready condition reports a problem after the simulation.

    A generated LldapMembership is reported as the LldapUser that owns it. A problem that is not new
    is yielded only if the reported object has a manifest in the input.
    """
    for kind in KINDS:
        for key, obj in sorted(staging.cluster.objects[kind.kind].items()):
            resource = Resource(obj)
            object_id = (kind.kind, key)
            reason, message = state_of(obj)
            if (
                not reason
                or reason in AS_DECLARED
                or (reason in _OF_SECRETS and staging.secrets.why_unknown(resource))
            ):
                continue
            old = staging.before.get(object_id)
            is_new = old is None or state_of(old)[0] != reason or staging.is_changed(object_id)
            renamed = None
            if kind is LLDAP_MEMBERSHIP and is_generated(resource) and resource.owners:
                object_id = LLDAP_USER.kind, f"{resource.namespace}/{resource.owners[0]['name']}"
                message = message.replace(key, "spec.groups")
                user = staging.cluster.objects[LLDAP_USER.kind].get(object_id[1])
                if user and (
                    Resource(user).deleting or state_of(user)[0] == Reason.DELETED_IN_LLDAP
                ):
                    # The LldapUser's own condition already reports the deletion.
                    continue
                if reason == Reason.DEPENDENCY_NOT_READY:
                    renamed = describe_rename(declared, resource)
            if is_new or object_id in staging.declared:
                line = FormerGroupName if renamed else Blocked
                yield line(" ".join(object_id), reason, renamed or message, is_new)


def state_of(obj: Object) -> tuple[str, str]:
    """Return the reason and the message of the Ready condition."""
    ready = ready_of(Resource(obj).recorded)
    return ready.get("reason", ""), ready.get("message", "")
