"""Builds and recognises the LldapMemberships that the operator generates for spec.groups."""

import hashlib

from controller.access.specs import group_name_of, user_id_of
from controller.api import API_VERSION, INSTANCE_LABEL, LLDAP_MEMBERSHIP
from controller.api.names import USER_LABEL
from controller.harness import Object, Resource
from controller.kubernetes.cache import pair, user_owners

_LONGEST_NAME = 253
_LONGEST_LABEL = 63


def digest(text: str) -> str:
    """Return the first ten hexadecimal digits of the text's SHA-256 hash."""
    return hashlib.sha256(text.encode()).hexdigest()[:10]


def _with_digest(stem: str, text: str, longest: int) -> str:
    suffix = f"-{digest(text)}"
    return stem[: longest - len(suffix)].rstrip("-.") + suffix


def generated_name(user: Resource, group: str) -> str:
    """Return the name of the LldapMembership that is generated for `group` in spec.groups."""
    return _with_digest(user.name, pair(str(user.spec["username"]), group), _LONGEST_NAME)


def user_label(user: Resource) -> str:
    """Return the label value that links a generated LldapMembership to this LldapUser."""
    fits = len(user.name) <= _LONGEST_LABEL
    return user.name if fits else _with_digest(user.name, user.name, _LONGEST_LABEL)


def new_generated(user: Resource, group: str) -> Object:
    """Build the LldapMembership to generate for `group` in the LldapUser's spec.groups."""
    labels = {name: value for name, value in user.labels.items() if name == INSTANCE_LABEL}
    return {
        "apiVersion": API_VERSION,
        "kind": LLDAP_MEMBERSHIP.kind,
        "metadata": {
            "name": generated_name(user, group),
            "namespace": user.namespace,
            "labels": {**labels, USER_LABEL: user_label(user)},
            "ownerReferences": [user.as_owner],
            "finalizers": [LLDAP_MEMBERSHIP.finalizer],
        },
        "spec": {"userName": user.spec["username"], "groupName": group},
    }


def is_generated(membership: Resource) -> bool:
    """Return whether the operator generated this LldapMembership for a name in spec.groups.

    A restore may strip the owner reference, so the digest at the end of the name also counts.
    """
    return bool(user_owners(membership.metadata)) or membership.name.endswith(
        f"-{digest(pair(user_id_of(membership), group_name_of(membership)))}"
    )


def is_owned_by(membership: Resource, user: Resource) -> bool:
    """Return whether the LldapMembership's controller owner reference has this LldapUser's uid."""
    return any(owner["uid"] == user.uid for owner in user_owners(membership.metadata))
