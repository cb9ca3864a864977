"""Stores and handlers without informers: what a change in the store puts into the queues."""

import copy

from controller.api import (
    KINDS,
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
)
from controller.kubernetes.cache import Cache, indexes, metadata_only, stub_foreign
from controller.watching.handlers import KindHandler, SecretHandler
from informers import Indexer, Lister

INSTANCE = "default"


class Watched:
    """The objects as informers have them. Each change is told at once, as they tell it."""

    def __init__(self):
        self.enqueued = {}
        self.quietly = set()  # who was told so that it need not overtake anybody
        self.gone = []
        self.own_writes = set()  # versions
        self._stores = {kind.kind: Indexer(indexes(kind, INSTANCE)) for kind in KINDS}
        self._secrets = Indexer()
        listers = {name: Lister(store) for name, store in self._stores.items()}
        self.cache = Cache(listers, Lister(self._secrets))
        self._transform = stub_foreign(INSTANCE)
        self._versions = 0
        self._handlers = {
            kind.kind: KindHandler(
                kind,
                INSTANCE,
                cache=self.cache,
                queues=self,
                unless_wrote=self._unless_wrote,
                gone=self.gone.append,
            )
            for kind in KINDS
        }
        self._secret_handler = SecretHandler(self.cache, self)

    def _unless_wrote(self, obj, action):
        if obj["metadata"]["resourceVersion"] not in self.own_writes:
            action()

    def add(self, kind, key, priority, *, overtake=True):
        """See Queues."""
        if not overtake:
            self.quietly.add(key)
        short = kind.removeprefix("Lldap")
        self.enqueued[short, key] = max(priority, self.enqueued.get((short, key), -1000))

    def set_expiry_timer(self, resource, *, overdue):
        """See Queues."""

    def told(self):
        """Who was enqueued since the last call, and at which priority."""
        told, self.enqueued = self.enqueued, {}
        return told

    def woken(self):
        """The same as `Kind namespace/name`."""
        return {f"{kind} {key}" for kind, key in self.told()}

    def version(self):
        self._versions += 1
        return str(self._versions)

    # --- what happens to objects ---------------------------------------------------------------

    def put(self, kind, obj, *, initial=False, echo=False):
        """Added, or modified if it is there; `echo`: by ourselves."""
        obj["metadata"]["resourceVersion"] = self.version()
        if echo:
            self.own_writes.add(obj["metadata"]["resourceVersion"])
        stored = self._transform(copy.deepcopy(obj))
        store, handler = self._stores[kind.kind], self._handlers[kind.kind]
        key = f"{obj['metadata']['namespace']}/{obj['metadata']['name']}"
        old = store.get(key)
        store.set(key, stored)
        if old is None:
            handler.on_add(stored, initial)
        else:
            handler.on_update(old, stored)
        return obj

    def change(self, kind, obj, *, echo=False, **parts):
        """A copy with other `spec`, `status` or `metadata` (merged; None takes away)."""
        changed = copy.deepcopy(obj)
        for part, values in parts.items():
            target = changed.setdefault(part, {})
            for name, value in values.items():
                if value is None:
                    target.pop(name, None)
                else:
                    target[name] = value
            if part == "spec":
                changed["metadata"]["generation"] += 1
        return self.put(kind, changed, echo=echo)

    def delete(self, kind, obj):
        metadata = obj["metadata"]
        key = f"{metadata['namespace']}/{metadata['name']}"
        store = self._stores[kind.kind]
        stored = store.get(key)
        store.delete(key)
        self._handlers[kind.kind].on_delete(stored, False)

    def secret(self, name, namespace="a", *, initial=False):
        metadata = {"namespace": namespace, "name": name, "uid": "s"}
        stored = metadata_only({"metadata": {**metadata, "resourceVersion": self.version()}})
        key = f"{namespace}/{name}"
        old = self._secrets.get(key)
        self._secrets.set(key, stored)
        if old is None:
            self._secret_handler.on_add(stored, initial)
        else:
            self._secret_handler.on_update(old, stored)

    def delete_secret(self, name, namespace="a"):
        stored = self._secrets.get(f"{namespace}/{name}")
        self._secrets.delete(f"{namespace}/{name}")
        self._secret_handler.on_delete(stored, False)

    # --- objects -------------------------------------------------------------------------------

    def user(self, name, namespace="a", **spec):
        whole = {"username": name, "email": f"{name}@example.org", **spec}
        return self.put(LLDAP_USER, new(LLDAP_USER, name, namespace, whole))

    def group(self, name, namespace="a", **spec):
        return self.put(
            LLDAP_GROUP, new(LLDAP_GROUP, name.lower(), namespace, {"displayName": name, **spec})
        )

    def membership(self, user, group, namespace="a", name=""):
        spec = {"userName": user, "groupName": group}
        key = name or f"{user}-{group}".lower()
        return self.put(LLDAP_MEMBERSHIP, new(LLDAP_MEMBERSHIP, key, namespace, spec))

    def schema(self, name, target="User", namespace="a"):
        spec = {"attributeName": name, "attributeType": "String", "target": target}
        key = f"{target}-{name}".lower()
        return self.put(LLDAP_ATTRIBUTE_SCHEMA, new(LLDAP_ATTRIBUTE_SCHEMA, key, namespace, spec))


def new(kind, name, namespace, spec):
    """An object as the API server gives it after its creation."""
    return {
        "kind": kind.kind,
        "metadata": {
            "name": name,
            "namespace": namespace,
            "uid": f"{kind.kind}-{namespace}-{name}",
            "generation": 1,
            "creationTimestamp": "2030-01-01T00:00:00Z",
        },
        "spec": spec,
    }


def ready(value="True", generation=1):
    """The conditions of an object that is ready, or not."""
    return [{"type": "Ready", "status": value, "observedGeneration": generation}]
