"""Reads what a single object says about access.

Specs are read leniently: a mistake in another field must not hold up a revocation.
"""

import hashlib

from controller.api import DeletionPolicy
from controller.api.group import NEVER_FOR_ALL
from controller.api.names import ALL_NAMESPACES
from controller.harness import Resource
from controller.kubernetes.cache import names_in
from controller.kubernetes.resource import in_dry_run
from controller.ownership.entries import (
    DISABLED_DOMAIN,
    is_disabled_address,
    is_reserved,
    lldap_name_of,
    name_of,
)
from lldap import Group, User
from lldap.names import group_key, user_key

EXACT_MEMBERS = "exactMembers"
ALLOWED_NAMESPACES = "allowedNamespaces"
KEPT_AT_GENERATION = "keptAtGeneration"


def named_groups(user: Resource) -> dict[str, str]:
    """Return each name in spec.groups as it is written, by the name as lldap compares it."""
    return {group_key(name): name for name in names_in(user.spec, "groups")}


def included_groups(group: Resource) -> list[str]:
    """Return spec.includeGroups. A built-in group has none: its members are named one by one."""
    names = names_in(group.spec, "includeGroups")
    return [] if names and is_reserved(lldap_name_of(group)) else names


def allows(group: Resource, namespace: str) -> bool:
    """Tell whether the group is open to the users and groups of the namespace."""
    if namespace == group.namespace:
        return True
    listed = names_in(group.spec, ALLOWED_NAMESPACES)
    return namespace in listed or (
        ALL_NAMESPACES in listed and lldap_name_of(group) not in NEVER_FOR_ALL
    )


def is_blank(group: Resource) -> bool:
    """Tell whether nobody has said yet which namespaces the object of a built-in group allows."""
    return group.generation == 1 and ALLOWED_NAMESPACES not in group.spec


def is_exact(group: Resource) -> bool:
    """Tell whether the group has no members but declared ones."""
    return group.spec.get(EXACT_MEMBERS) is True


def says_retain(resource: Resource) -> bool:
    """Tell whether the spec has deletionPolicy: Retain written out."""
    return resource.spec.get("deletionPolicy") == DeletionPolicy.RETAIN


def exempts(membership: Resource, owner: Resource, group: Group) -> bool:
    """Tell whether a written, unexpired membership protects its user from exactMembers."""
    return would_exempt(membership, owner, group) and not in_dry_run(membership)


def would_exempt(membership: Resource, owner: Resource, group: Group) -> bool:
    """Tell whether the membership would protect its user from exactMembers, dry-run aside."""
    is_named = group_key(group_name_of(membership)) == name_of(group)
    was_named = membership.recorded.get("groupUuid") == group.uuid
    return (is_named or was_named) and membership.namespace == owner.namespace


def user_id_of(membership: Resource) -> str:
    """Return the user that a membership names, as lldap compares it."""
    return user_key(str(membership.spec.get("userName")))


def group_name_of(membership: Resource) -> str:
    """Return the group that a membership names, as it is written."""
    return str(membership.spec.get("groupName"))


def disabled_address(seed: str) -> str:
    """Return an e-mail address that reaches nobody, another one for each seed."""
    return hashlib.sha256(seed.encode()).hexdigest()[:32] + DISABLED_DOMAIN


def has_disabled_address(user: User) -> bool:
    """Tell whether "Forgot password" leads nowhere."""
    return is_disabled_address(user.email)
