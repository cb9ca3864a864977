"""Reads the cluster and lldap once for the `access` command.

The data goes into the same kinds of caches that the running operator uses, so that the command can
reuse the operator's membership logic.
"""

from collections.abc import Iterator

from controller.access.cacheview import CacheView
from controller.access.generated import is_generated
from controller.access.recovery import GrantRecords
from controller.access.specs import group_name_of, named_groups, user_id_of
from controller.api import KINDS, LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER, Kind
from controller.commands.cluster.connections import pages
from controller.commands.sources import PlanClock, Sources
from controller.harness import Object, Resource
from controller.kubernetes.cache import SECRET_INDEXES, Cache, indexes, pair, stub_foreign
from controller.kubernetes.client import GROUP_PATH, Kube
from controller.kubernetes.resource import is_suspended
from controller.ownership.ownership import Ownership
from controller.ownership.recyclestate import index_key
from controller.ownership.signature import Signer
from informers import Lister, ListWatch, Store
from informers.objects import key_of
from lldap import Client, Mirror
from lldap.names import group_key

# These fields can be large, and are dropped to save memory. The membership logic reads only the
# conditions, and only to infer a grant that is missing from the record of grants.
_UNUSED = {"spec": ("attributes", "secretTemplate"), "status": ("conditions", "managed")}


def read_snapshot(sources: Sources) -> CacheView:
    """Read the Kubernetes objects and all of lldap, and return a view of both.

    Raises ApiFailure if the cluster cannot be read, and LldapError if lldap cannot be read.
    """
    settings, signer = sources.settings, Signer(sources.hash_key)
    stores = {kind.kind: Store(indexes(kind, settings.instance)) for kind in KINDS}
    listers = {name: Lister(store) for name, store in stores.items()}
    cache = Cache(listers, Lister(Store(SECRET_INDEXES)))
    admissions: dict[str, Resource | None] = {}
    for kind in (LLDAP_USER, LLDAP_GROUP, LLDAP_MEMBERSHIP):
        for obj in _objects(sources, kind):
            # Most objects are LldapMemberships generated for spec.groups. Record only that they
            # exist, because the command may run within the memory limit of the operator's Pod.
            # Unlike the operator, the command therefore cannot infer a missing grant from them.
            each = Resource(obj)
            if kind is LLDAP_MEMBERSHIP and (user := _generated_for(cache, each)):
                admissions[pair(user_id_of(each), group_name_of(each))] = user
            else:
                stores[kind.kind].set(key_of(obj), obj)
    mirror = Mirror(settings.own_user, index_key, clock=PlanClock(sources.now))
    mirror.refresh(Client(sources.session, ids_first=True), cache.usernames())
    return CacheView(
        settings=settings,
        cache=cache,
        mirror=mirror,
        ownership=Ownership(settings, cache, Kube(sources.rest), signer, mirror),
        signer=signer,
        records=GrantRecords(signer, settings.instance),
        now=sources.now,
        admissions=admissions,
    )


def _objects(sources: Sources, kind: Kind) -> Iterator[Object]:
    watched, trim = sources.settings.namespaces, stub_foreign(sources.settings.instance)
    for scope in [""] if watched is None else [f"/namespaces/{each}" for each in sorted(watched)]:
        for page in pages(ListWatch(sources.rest, f"{GROUP_PATH}{scope}/{kind.plural}")):
            for obj in map(trim, page.items):
                for part, fields in _UNUSED.items():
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
