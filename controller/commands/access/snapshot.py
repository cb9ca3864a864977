"""Reads the cluster and lldap once for the `access` command."""

from collections.abc import Iterator
from dataclasses import replace

from controller.access.cacheview import CacheView
from controller.access.edge import Edge
from controller.access.generated import is_generated
from controller.access.grants import parse_record, stored_values
from controller.access.specs import group_name_of, named_groups, user_id_of
from controller.api import LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER, Kind
from controller.commands.checks.views import ViewBuilder
from controller.commands.cluster.connections import pages
from controller.commands.sources import Sources
from controller.harness import Object, Resource
from controller.kubernetes.cache import Cache, pair, stub_foreign
from controller.kubernetes.client import GROUP_PATH
from controller.kubernetes.resource import is_suspended
from informers import ListWatch
from lldap import Client, Mirror
from lldap.names import group_key

# These fields can be large, and are dropped to save memory. A generated LldapMembership keeps its
# conditions, because they are needed to infer a grant that is missing from the record of grants.
_UNUSED = {"spec": ("attributes", "secretTemplate"), "status": ("conditions", "managed")}


def read_snapshot(sources: Sources) -> CacheView:
    """Read the Kubernetes objects and all of lldap, and return a view of both.

    Raises ApiFailure if the cluster cannot be read, and LldapError if lldap cannot be read.
    """
    builder = ViewBuilder(sources.settings, sources.rest, sources.hash_key, sources.now)
    view = builder.view
    admissions: dict[str, Resource | None] = {}
    for kind in (LLDAP_USER, LLDAP_GROUP):
        builder.add(map(Resource, _objects(sources, kind)))
    view.mirror.refresh(Client(sources.session, ids_first=True), view.cache.usernames())
    for each in map(Resource, _objects(sources, LLDAP_MEMBERSHIP)):
        # Most objects are LldapMemberships generated for spec.groups. Where possible, record only
        # that they exist, because the command may run within the memory limit of the operator's
        # Pod.
        if (user := _generated_for(view.cache, each)) and not _lacks_grant(view.mirror, each):
            admissions[pair(user_id_of(each), group_name_of(each))] = user
        else:
            builder.add([each])
    return replace(view, admissions=admissions)


def _objects(sources: Sources, kind: Kind) -> Iterator[Object]:
    watched = sources.settings.namespaces
    trim = stub_foreign(sources.settings.instance)
    for scope in [""] if watched is None else [f"/namespaces/{each}" for each in sorted(watched)]:
        for page in pages(ListWatch(sources.rest, f"{GROUP_PATH}{scope}/{kind.plural}")):
            for obj in map(trim, page.items):
                is_whole = kind is LLDAP_MEMBERSHIP and is_generated(Resource(obj))
                for part, fields in () if is_whole else _UNUSED.items():
                    for field in fields:
                        (obj.get(part) or {}).pop(field, None)
                yield obj


def _generated_for(cache: Cache, membership: Resource) -> Resource | None:
    """Return the LldapUser for whose spec.groups the LldapMembership was generated, or None.

    Return None unless the account has exactly one LldapUser. That LldapUser must be in the same
    namespace, must not be paused or in dry-run, and must still list the group.
    """
    users = cache.by_lldap_name(LLDAP_USER, user_id_of(membership)) if membership.spec else []
    if len(users) != 1 or users[0].namespace != membership.namespace or is_suspended(users[0]):
        return None
    is_named = group_key(group_name_of(membership)) in named_groups(users[0])
    return users[0] if is_named and is_generated(membership) else None


def _lacks_grant(mirror: Mirror, membership: Resource) -> bool:
    """Return whether the account is in the LldapMembership's group without a recorded grant.

    Release 0.1.0 kept no record of grants, for example. The membership logic then needs the whole
    LldapMembership to infer the grant. The group is also looked up by id, in case it was renamed.
    """
    user = mirror.user(user_id_of(membership))
    edge = Edge.recorded(membership.recorded)
    if user is None:
        return False
    record = parse_record(stored_values(user))
    groups = mirror.group_by_name(group_name_of(membership)), edge and mirror.group(edge.group_id)
    return any(
        mirror.member(user.id, each.id) and not record.grants_for(each) for each in groups if each
    )
