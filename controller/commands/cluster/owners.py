"""Reads the object that the owner attribute of an lldap account or group names."""

from controller.harness import Resource
from controller.kubernetes.client import Kube
from controller.ownership.entries import Entry, kind_of
from controller.ownership.ownerattribute import OwnerAttribute, parse_owner
from informers import ApiFailure, RestClient


def read_owner(rest: RestClient, entry: Entry) -> Resource | None:
    """Return the object that the entry's owner attribute names, or None if it cannot be read.

    Use the result only to improve a message, because None does not show that the object is gone.
    """
    owner_attr = parse_owner(entry.attributes)
    if not isinstance(owner_attr, OwnerAttribute):
        return None
    try:
        found = Resource(Kube(rest).get(kind_of(entry).kind, owner_attr.namespace, owner_attr.name))
    except ApiFailure:
        return None
    return found if found.uid == owner_attr.uid else None
