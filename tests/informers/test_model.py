"""A property test that the informer cache converges to the state of the API server.

The test runs a random sequence of writes, broken watches, compactions, new CRD defaults, failed
requests and single reflector steps. Once the API server is healthy again, it checks that:
- The store holds exactly the server's objects, and the indexes match those objects.
- Each handler saw a consistent history of each object: an add, then updates that start from the
  last delivered state, then possibly a delete, all with the same uid. The history ends in the
  server's state.
- No object was mutated after it was delivered to a handler.
"""

import random
from unittest.mock import patch

import orjson
from hypothesis import example, given, settings
from hypothesis import strategies as st

from informers import (
    ConnectionFailed,
    ListWatch,
    RawResponse,
    RestClient,
    SharedInformer,
    by_namespace,
    drop_managed_fields,
    key_of,
)
from informers.objects import same_identity
from sandbox.apiserver.transport import InProcessTransport
from tests.sandbox.apiserver_client import CRDS, MERGE, Client

SCHEMA = {"type": "object", "properties": {"value": {"type": "integer"}}}
CRD = {
    "metadata": {"name": "things.example.org"},
    "spec": {
        "group": "example.org",
        "scope": "Namespaced",
        "names": {"plural": "things", "singular": "thing", "kind": "Thing", "listKind": "Things"},
        "versions": [
            {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": SCHEMA}}
        ],
    },
}
SERVER_FAULT = RawResponse(500, {}, b"boom")
THROTTLED = RawResponse(429, {"Retry-After": "3"}, b"Too many requests")
FORBIDDEN = RawResponse(403, {}, b"")
REFUSED = ConnectionFailed("Connection refused", sent=False)


def things(namespace=None, name=""):
    """Return the API path of the Thing collection, or of a single Thing if `name` is given."""
    scope = f"namespaces/{namespace}/" if namespace else ""
    return f"/apis/example.org/v1/{scope}things{name and '/'}{name}"


class Historian:
    """An event handler that records in `wrong` each notification that contradicts earlier ones."""

    def __init__(self):
        self.known = {}
        self.wrong = []
        self.told = []

    def on_add(self, obj, initial):
        self._demand(key_of(obj) not in self.known, "an add of what is there")
        self._know(obj)

    def on_update(self, old, new):
        self._demand(self.known.get(key_of(new)) is old, "an update of another state")
        self._demand(same_identity(old, new), "an update to another uid")
        self._demand(old != new, "an update that changes nothing")
        self._know(new)

    def on_delete(self, obj, final_state_unknown):
        old = self.known.pop(key_of(obj), None)
        self._demand(old is not None and same_identity(old, obj), "a deletion of another object")
        self._demand(not final_state_unknown or obj is old, "a state that was never told")

    def _know(self, obj):
        self.known[key_of(obj)] = obj
        self.told.append((obj, orjson.dumps(obj)))

    def _demand(self, right, what):
        if not right:
            self.wrong.append(what)


class World:
    """A sandbox API server and an informer, with methods for the test's random actions."""

    def __init__(self, *, scoped):
        self.client = Client()
        self.client.ok("POST", CRDS, CRD)
        for namespace in "ab":
            self.client.ok("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
        self.failures = []
        transport = InProcessTransport(self.client.server)
        transport.before = self._fail
        rest = RestClient(transport, call_seconds=5.0, monotonic=self.client.clock.monotonic)
        self.informer = SharedInformer(
            by_namespace(scoped and ["a", "b"], lambda name: ListWatch(rest, things(name))),
            clock=self.client.clock,
            random=random.Random(0),
            name="things",
            indexers={"uid": lambda item: [item["metadata"]["uid"]]},
        )
        self.historians = []
        self.add_handler()

    def _fail(self, call):
        if not self.failures:
            return None
        failure = self.failures.pop()
        if isinstance(failure, Exception):
            raise failure
        return failure

    def add_handler(self):
        if len(self.historians) < 5:
            self.historians.append(Historian())
            self.informer.add_handler(self.historians[-1])

    def put(self, namespace, name, value):
        body = {"apiVersion": "example.org/v1", "kind": "Thing", "value": value}
        if (
            self.client.call("PATCH", things(namespace, name), body, content_type=MERGE).status
            == 404
        ):
            self.client.ok("POST", things(namespace), {**body, "metadata": {"name": name}})

    def remove(self, namespace, name):
        self.client.call("DELETE", things(namespace, name))

    def compact(self):
        self.client.server.store.compact("things.example.org")

    def recreate_unseen(self, namespace, name):
        """Delete and recreate an object so that the informer sees the new uid only in a relist."""
        self.break_watches()
        self.remove(namespace, name)
        self.put(namespace, name, 1)
        self.compact()

    def new_default(self, field):
        """Add a field with a default value to the CRD.

        This ends every watch, and changes the objects without changing their resourceVersions.
        """
        path = f"{CRDS}/things.example.org"
        crd = self.client.ok("GET", path)
        schema = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
        schema["properties"][field] = {"type": "integer", "default": 1}
        self.client.ok("PUT", path, crd)

    def break_watches(self):
        """Make every open watch fail with a connection reset, as when a proxy goes down."""

        def read():
            raise ConnectionFailed("reset", sent=True)

        for reflector in self.informer.reflectors:
            if reflector._stream is not None:
                reflector._stream._stream.read = read

    def step(self, which, count):
        reflectors = self.informer.reflectors
        for _ in range(count):
            reflectors[which % len(reflectors)].step()

    def deliver(self):
        for registration in self.informer.registrations:
            registration.step()

    def run(self, seconds):
        until = self.client.clock.monotonic() + seconds
        while self.client.clock.monotonic() < until:
            while 0 in [reflector.step() for reflector in self.informer.reflectors]:
                pass
            self.client.clock.advance(1)


namespaces, names = st.sampled_from("ab"), st.sampled_from("xyz")
failures = st.sampled_from([SERVER_FAULT, THROTTLED, FORBIDDEN, REFUSED])
actions = st.one_of(
    st.tuples(st.just("put"), namespaces, names, st.integers(1, 3)),
    st.tuples(st.just("put"), namespaces, names, st.integers(1, 3)),
    st.tuples(st.just("remove"), namespaces, names),
    st.tuples(st.just("step"), st.integers(0, 1), st.integers(1, 6)),
    st.tuples(st.just("run"), st.integers(1, 30)),
    st.tuples(st.just("recreate_unseen"), namespaces, names),
    st.tuples(st.just("new_default"), names),
    st.sampled_from([("compact",), ("break_watches",), ("deliver",), ("add_handler",)]),
    st.tuples(st.just("fail"), failures),
)


@patch("informers.reflector.PAGE_SIZE", 2)
@settings(max_examples=100)
@example([("put", "a", "x", 1), ("run", 5), ("recreate_unseen", "a", "x")], False)
@example([("put", "a", "x", 1), ("run", 5), ("new_default", "y")], True)
@given(st.lists(actions, max_size=40), st.booleans())
def test_informer_cache_converges_to_server_state_after_random_changes_and_failures(done, scoped):
    world = World(scoped=scoped or None)
    for action, *arguments in done:
        if action == "fail":
            world.failures += arguments
        else:
            getattr(world, action)(*arguments)
    world.failures.clear()
    world.run(60)
    world.deliver()
    listed = map(drop_managed_fields, world.client.ok("GET", things())["items"])
    expected = {key_of(item): item for item in listed}
    store = world.informer.store
    assert store.snapshot() == expected
    assert world.informer.last_error is None
    assert all(store.by_index("uid", o["metadata"]["uid"]) == [o] for o in expected.values())
    for historian, registration in zip(world.historians, world.informer.registrations, strict=True):
        assert historian.wrong == []
        assert historian.known == expected
        assert registration.has_synced()
        assert all(orjson.dumps(obj) == then for obj, then in historian.told)
