"""Writes the fields of a membership's status that prove its grant if the record is lost."""

from controller.access.cacheview import CacheView
from controller.access.edge import ADDED, Edge
from controller.access.generated import is_generated
from controller.harness import Resource
from lldap import Group, User


def record_who_added(view: CacheView, resource: Resource, user: User, group: Group) -> None:
    """Write whether the operator added the member."""
    if not is_generated(resource):  # The LldapUser's copy of the record omits this membership.
        grants = view.account(user).record.grants_for(group)
        resource.status[ADDED] = bool(grants) and all(each.given for each in grants)


def record_edge(view: CacheView, resource: Resource, edge: Edge) -> None:
    """Write the user and the group, and sign them."""
    edge.record(resource.status)
    signature = view.signer.sign(resource.uid, view.settings.instance, edge.signed_values)
    resource.status["seal"] = signature  # None, without a key, is left out when it is written
