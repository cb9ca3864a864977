"""Puts the data that a command has read into the kinds of caches that the operator uses.

A command can then ask the operator's own logic, for example why an account is in a group.
"""

import datetime
from collections.abc import Iterable

from controller.access.cacheview import CacheView
from controller.access.recovery import GrantRecords
from controller.api import KINDS
from controller.configuration.settings import Settings
from controller.harness import Resource
from controller.kubernetes.cache import SECRET_INDEXES, Cache, indexes
from controller.kubernetes.client import Kube
from controller.ownership.ownership import Ownership
from controller.ownership.recyclestate import index_key
from controller.ownership.signature import Signer
from informers import Lister, RestClient, Store
from informers.objects import key_of
from lldap import Mirror, SystemClock


class ViewBuilder:
    """Has an empty `view`. Add objects with `add`, and fill `view.mirror` from lldap."""

    def __init__(
        self, settings: Settings, rest: RestClient, hash_key: bytes | None, now: datetime.datetime
    ) -> None:
        self._stores = {kind.kind: Store(indexes(kind, settings.instance)) for kind in KINDS}
        listers = {name: Lister(store) for name, store in self._stores.items()}
        cache = Cache(listers, Lister(Store(SECRET_INDEXES)))
        mirror = Mirror(settings.own_user, index_key, clock=SystemClock())
        signer = Signer(hash_key)
        self.view = CacheView(
            settings=settings,
            cache=cache,
            mirror=mirror,
            ownership=Ownership(settings, cache, Kube(rest), signer, mirror),
            signer=signer,
            records=GrantRecords(signer, settings.instance),
            now=now,
        )

    def add(self, objects: Iterable[Resource]) -> None:
        """Put the objects into the view's cache."""
        for each in objects:
            self._stores[each.kind].set(key_of(each.raw), each.raw)
