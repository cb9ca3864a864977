"""What changes in the objects and does not show in lldap yet, and which of them are blocked."""

from collections.abc import Iterator
from typing import Final

from controller.access.specs import group_name_of, user_id_of
from controller.access.views import is_view
from controller.api import (
    DRY_RUN_ANNOTATION,
    KINDS,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
    PAUSED_ANNOTATION,
)
from controller.api.names import SUCCESSOR_ANNOTATION
from controller.api.reasons import Reason
from controller.commands.plan.result import Blocked, Entry, FieldChange
from controller.commands.plan.staging import ObjectId, Staging
from controller.kubernetes.conditions import ready_of
from controller.kubernetes.resource import Object, Resource
from controller.ownership.entries import claim_of, is_reserved

# Those that decide who has access later. They are told of a new object too.
_ACCESS: Final = ("expiresAt", "exactMembers", "allowedNamespaces", "includeGroups")
_POLICIES: Final = ("deletionPolicy", "passwordPolicy", "passwordSecretRef", "secretTemplate")
_ANNOTATIONS: Final = (PAUSED_ANNOTATION, DRY_RUN_ANNOTATION, SUCCESSOR_ANNOTATION)
_AS_DECLARED: Final = {Reason.VERIFIED, Reason.BUILT_IN, Reason.DISABLED, Reason.EXPIRED}
_OF_SECRETS: Final = {Reason.SECRET_NOT_FOUND, Reason.SECRET_KEY_NOT_FOUND}


def diff_objects(staging: Staging) -> Iterator[Entry]:
    """Changes of the fields that say what happens later."""
    for kind, key in sorted({*staging.declared, *staging.pruned}):
        old, new = staging.before.get((kind, key)), staging.cluster.objects[kind].get(key)
        if new is None:
            continue
        entry, suffix = _subject(Resource(new))
        was, now = _settings(old) if old else {}, _settings(new)
        for name in now if old else _ACCESS:
            if was.get(name) != now[name]:
                entry.fields.append(FieldChange(name + suffix, was.get(name), now[name]))
        opened = set(now["allowedNamespaces"] or ()) - set(was.get("allowedNamespaces") or ())
        entry.privileged = bool(opened) and is_reserved(entry.name)
        yield entry


def _subject(resource: Resource) -> tuple[Entry, str]:
    spec = resource.spec
    if resource.kind == LLDAP_USER.kind:
        return Entry("user", claim_of(resource)), ""
    if resource.kind == LLDAP_MEMBERSHIP.kind:
        return Entry("user", user_id_of(resource)), f" in {group_name_of(resource)}"
    if resource.kind == LLDAP_GROUP.kind:
        return Entry("group", spec["displayName"]), ""
    return Entry(f"{spec['target'].lower()} attribute", spec["attributeName"].lower()), ""


def _settings(obj: Object) -> Object:
    resource = Resource(obj)
    found = {name: resource.spec.get(name) or None for name in (*_ACCESS, *_POLICIES)}
    found |= {key.partition("/")[2]: resource.annotations.get(key) for key in _ANNOTATIONS}
    return {name: sorted(each) if isinstance(each, list) else each for name, each in found.items()}


def is_changed(staging: Staging, object_id: ObjectId) -> bool:
    """Whether the files create, change or prune the object."""
    old, new = staging.before.get(object_id), staging.declared.get(object_id)
    differs = new is not None and (old is None or old["spec"] != new["spec"])
    return differs or object_id in staging.pruned


def find_blocked(staging: Staging) -> Iterator[Blocked]:
    """Objects of the files that end up not as declared, and others to which that is new."""
    for kind in KINDS:
        for key, obj in sorted(staging.cluster.objects[kind.kind].items()):
            resource, object_id = Resource(obj), (kind.kind, key)
            reason, message = _state(obj)
            if (
                not reason
                or reason in _AS_DECLARED
                or (reason in _OF_SECRETS and staging.why_unknown(resource))
            ):
                continue
            old = staging.before.get(object_id)
            is_new = old is None or _state(old)[0] != reason or is_changed(staging, object_id)
            if kind is LLDAP_MEMBERSHIP and is_view(resource) and resource.owners:
                object_id = LLDAP_USER.kind, f"{resource.namespace}/{resource.owners[0]['name']}"
                message = message.replace(key, "spec.groups")
            if is_new or object_id in staging.declared:
                yield Blocked(" ".join(object_id), reason, message, is_new)


def _state(obj: Object) -> tuple[str, str]:
    ready = ready_of(Resource(obj).recorded)
    return ready.get("reason", ""), ready.get("message", "")
