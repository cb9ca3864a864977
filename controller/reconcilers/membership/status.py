"""Writes the fields of an LldapMembership's status that identify its membership in lldap.

If the account's record of grants (the attribute kubernetes-grants) is lost, the operator rebuilds
the LldapMembership's grant from these fields, provided that they have a valid signature.
"""

from controller.access.cacheview import CacheView
from controller.access.edge import ADDED, Edge
from controller.access.generated import is_generated
from controller.harness import Resource
from lldap import Group, User


def record_who_added(view: CacheView, resource: Resource, user: User, group: Group) -> None:
    """Set status.addedByOperator to whether the member counts as added by the operator."""
    # Only an explicit LldapMembership needs the field. The LldapUser's status has a backup of the
    # grants from spec.groups, but omits explicit LldapMemberships in the group's own namespace.
    if not is_generated(resource):
        grants = view.account(user).record.grants_for(group)
        resource.status[ADDED] = bool(grants) and all(each.given for each in grants)


def record_edge(view: CacheView, resource: Resource, edge: Edge) -> None:
    """Write the ids and uuids of the user and the group to the status, with a signature."""
    edge.record(resource.status)
    signature = view.signer.sign(resource.uid, view.settings.instance, edge.signed_values)
    # Without a signing key the signature is None, and the field is omitted from the stored status.
    resource.status["seal"] = signature
