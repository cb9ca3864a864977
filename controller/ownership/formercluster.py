"""Recognises an owner attribute that was written before this cluster's id changed."""

import re
from typing import Final

from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.ownership.entries import Entry
from controller.ownership.ownerattribute import OwnerAttribute, parse_owner
from controller.ownership.recyclestate import recycle_state

# The default cluster id is the uid of the namespace kube-system, and has this form.
_DEFAULT_CLUSTER_ID: Final = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


def former_cluster_id(settings: Settings, resource: Resource, entry: Entry) -> str | None:
    """Return the other cluster id under which the owner attribute names this object, or None.

    If the attribute has this object's uid and another cluster id, this cluster's id has
    changed, or this cluster is a copy from an etcd snapshot. A copy must not take the
    original's accounts, so the other id normally counts only if LLDAP_DEAD_CLUSTERS lists it.
    An id in the form of a uid always counts, even if an admin chose it. The default id has that
    form, and LLDAP_CLUSTER_ID must be safe to add to a running installation. The result is None
    for an entry in the recycle bin.
    """
    owner_attr = parse_owner(entry.attributes)
    if (
        isinstance(owner_attr, OwnerAttribute)
        and owner_attr.cluster != settings.cluster
        and owner_attr.uid == resource.uid
        and owner_attr.key == resource.key
        and owner_attr.instance == settings.instance
        and _may_be_former_id(settings, owner_attr.cluster)
        and not recycle_state(entry)
    ):
        return owner_attr.cluster
    return None


def _may_be_former_id(settings: Settings, cluster: str) -> bool:
    is_default = _DEFAULT_CLUSTER_ID.fullmatch(cluster) is not None
    return is_default or cluster in settings.dead_clusters
