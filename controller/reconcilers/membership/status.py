"""Writes the fields of a membership's status that prove its grant if the record is lost."""

from controller.access.declarations import Declarations
from controller.access.edge import ADDED, Edge
from controller.access.generated import is_generated
from controller.harness import Resource
from lldap import Group, User


def record_who_added(declared: Declarations, resource: Resource, user: User, group: Group) -> None:
    """Write whether the operator added the member."""
    if not is_generated(resource):  # The LldapUser's copy of the record omits this membership.
        reasons = declared.account(user).record.reasons_for(group)
        resource.status[ADDED] = bool(reasons) and all(each.given for each in reasons)


def record_edge(declared: Declarations, resource: Resource, edge: Edge) -> None:
    """Write the user and the group, and sign them."""
    edge.record(resource.status)
    seal = declared.signer.sign(resource.uid, declared.rules.instance, edge.sealed_values)
    resource.status["seal"] = seal  # None, without a key, is left out when it is written
