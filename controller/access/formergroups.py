"""Finds the objects that stood for a built-in group in an earlier LLDAP_VIRTUAL_GROUP_NAMESPACE."""

from controller.access.declarations import Declarations
from controller.api import BUILT_IN_ANNOTATION, LLDAP_GROUP
from controller.configuration.rules import Rules
from controller.harness import Resource
from controller.ownership.entries import claim_of, name_of, virtual_name
from lldap import Group


def is_former_object(rules: Rules, resource: Resource) -> bool:
    """Tell whether the operator made this LldapGroup for a built-in group in another namespace."""
    return (
        BUILT_IN_ANNOTATION in resource.annotations
        and resource.namespace != rules.virtual_group_namespace
        and resource.name == virtual_name(rules.instance, claim_of(resource))
    )


def former_objects(declared: Declarations, group: Group) -> tuple[Resource, ...]:
    """Return the former objects of a built-in group. Only operators may write their status."""
    return tuple(
        each
        for each in declared.cache.rivals(LLDAP_GROUP, name_of(group))
        if is_former_object(declared.rules, each)
        and each.recorded.get("uuid") == group.uuid
        and not each.deleting
    )
