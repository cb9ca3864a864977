"""Runs the watch event handlers without informers, to test which objects an event enqueues."""

import copy
from types import SimpleNamespace

from controller.api import (
    KINDS,
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
)
from controller.kubernetes.cache import Cache, indexes, metadata_only, stub_foreign
from controller.watching.handlers import KindHandler, SecretHandler
from informers import Lister, Store

INSTANCE = "default"


class Watched:
    """Fake informer caches and work queues around the operator's real event handlers.

    Each change to an object updates the cache and calls the event handler synchronously.
    """

    def __init__(self):
        self.enqueued = {}
        # The keys that were enqueued with `overtake=False`.
        self.quietly = set()
        self.gone = []
        # The resourceVersions that count as the operator's own writes.
        self.own_writes = set()
        self._stores = {kind.kind: Store(indexes(kind, INSTANCE)) for kind in KINDS}
        self._secrets = Store()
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
        """Record an enqueued key with its highest priority so far, in place of `Queues.add`."""
        if not overtake:
            self.quietly.add(key)
        short = kind.removeprefix("Lldap")
        self.enqueued[short, key] = max(priority, self.enqueued.get((short, key), -1000))

    def __getitem__(self, kind):
        """Return a stand-in for the kind's own queue, which records a delayed key at once."""
        return SimpleNamespace(add_after=lambda key, _, priority: self.add(kind, key, priority))

    def set_expiry_timer(self, resource, *, overdue):
        """Do nothing, because these fake queues have no timers."""

    def told(self):
        """Return the priority of each (kind, key) that was enqueued, and clear that record."""
        told, self.enqueued = self.enqueued, {}
        return told

    def woken(self):
        """Return the enqueued objects as "Kind namespace/name" strings, and clear that record."""
        return {f"{kind} {key}" for kind, key in self.told()}

    def version(self):
        self._versions += 1
        return str(self._versions)

    # --- Watch events --------------------------------------------------------------------------

    def put(self, kind, obj, *, initial=False, echo=False):
        """Add or update the object in the cache, and call its event handler.

        `echo=True` marks the event as the result of the operator's own write.
        """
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
        """Store and return a copy of `obj` with changed fields of `spec`, `status` or `metadata`.

        A value of None removes the field. A change to `spec` increments the generation.
        """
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

    # --- Object builders -----------------------------------------------------------------------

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
    """Return an object with the metadata that the API server sets at creation."""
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
    """Return a `status.conditions` list with a single Ready condition whose status is `value`."""
    return [{"type": "Ready", "status": value, "observedGeneration": generation}]
