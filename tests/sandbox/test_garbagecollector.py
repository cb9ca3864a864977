"""Tests that the sandbox handles ownerReferences like a real API server and garbage collector."""

import random
import time
from contextlib import ExitStack

import orjson
import pytest

from sandbox.apiserver.app import ApiServer
from tests.sandbox.apiserver_client import MERGE, Client
from tests.support.envtest import Api, new_namespace
from tests.support.permissions import sandbox_access

HOLD = "example.org/hold"
POLICIES = ("Background", "Foreground", "Orphan")
REAL = [pytest.mark.envtest, pytest.mark.slow]


class Leases:
    """A helper that creates Leases as owners and dependents.

    Leases are used because both API servers have them, and no admission policy in deploy/ applies
    to them.
    """

    def __init__(self, namespace):
        self.namespace = namespace
        self.path = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"
        self.uids = {}

    def references(self, owners, *, blocks=True):
        head = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease"}
        return [
            {**head, "name": name, "uid": self.uids.get(name, "lost"), "blockOwnerDeletion": blocks}
            for name in owners
        ]

    def create(self, name, owners=(), *, blocks=True, held=False, who="admin"):
        references = self.references(owners, blocks=blocks)
        metadata = {"name": name, "ownerReferences": references, "finalizers": [HOLD] * held}
        answer = self.call(who, "POST", self.path, {"metadata": metadata, "spec": {}})
        self.uids[name] = answer["metadata"].get("uid")
        return answer.get("message", "")

    def patch(self, name, who="admin", **metadata):
        answer = self.call(who, "PATCH", f"{self.path}/{name}", {"metadata": metadata}, MERGE)
        return answer.get("message", "")

    def delete(self, name, policy):
        self.call("admin", "DELETE", f"{self.path}/{name}", {"propagationPolicy": policy})

    def state(self):
        """Map each Lease's name to its owners and, if it is being deleted, its finalizers."""
        listed = (each["metadata"] for each in self.call("admin", "GET", self.path)["items"])
        return {
            each["name"]: (
                sorted(owner["name"] for owner in each.get("ownerReferences", ())),
                each["finalizers"] if "deletionTimestamp" in each else [],
            )
            for each in listed
        }

    def role(self, *rights):
        """Return a Role with the given permissions, each written like "get leases"."""
        rules = [
            {"apiGroups": ["coordination.k8s.io"], "resources": [resource], "verbs": [verb]}
            for verb, resource in map(str.split, rights)
        ]
        metadata = {"name": "owners", "namespace": self.namespace}
        return {"kind": "Role", "metadata": metadata, "rules": rules}


class SandboxLeases(Leases):
    def __init__(self, seed=1):
        super().__init__("default")
        self.client = Client()
        self.client.server = ApiServer(self.client.clock, random.Random(seed))

    def grant(self, *rights):
        self.client = Client(**sandbox_access([self.role(*rights)]))

    def call(self, who, method, path, body=None, content_type="application/json"):
        token = {} if who == "admin" else {"authorization": "Bearer operator"}
        answer = self.client.call(method, path, body, content_type=content_type, **token)
        return orjson.loads(answer.body)

    def collected(self):
        for _ in range(30):
            self.client.server.step()
        return self.state()

    def expect(self, state):
        assert self.collected() == state


class RealLeases(Leases):
    def __init__(self, plane, stack):
        super().__init__(stack.enter_context(new_namespace(plane)))
        self._plane = plane
        self._apis = {
            who: Api(plane.url, stack.enter_context(plane.session(getattr(plane, who))))
            for who in ("admin", "operator")
        }

    def grant(self, *rights):
        self._plane.grant(self.role(*rights))

    def call(self, who, method, path, body=None, content_type="application/json"):
        return self._apis[who].call(method, path, body, content_type=content_type).body

    def expect(self, state):
        """Wait until the Leases reach `state`, and check that the state is stable.

        To give the garbage collector time for further changes, create a Lease whose owner does
        not exist, and wait until that Lease has been collected.
        """
        self._wait_for(state)
        self.create("garbage", ["nobody"])
        self._wait_for(state)

    def _wait_for(self, state):
        deadline = time.monotonic() + 30
        while self.state() != state and time.monotonic() < deadline:
            time.sleep(0.02)
        assert self.state() == state


@pytest.fixture
def real(installed_plane):
    with ExitStack() as stack:
        yield RealLeases(installed_plane, stack)


@pytest.fixture(params=["sandbox", pytest.param("real", marks=REAL)])
def leases(request):
    return SandboxLeases() if request.param == "sandbox" else request.getfixturevalue("real")


WAITS = ["foregroundDeletion"]


@pytest.mark.parametrize(
    ("policy", "blocks", "left"),
    [
        ("Background", True, {"c": (["b"], [HOLD])}),
        ("Foreground", True, {"a": ([], WAITS), "b": (["a"], WAITS), "c": (["b"], [HOLD])}),
        ("Foreground", False, {"c": (["b"], [HOLD])}),
        ("Orphan", True, {"b": ([], []), "c": (["b"], [])}),
    ],
)
def test_deleting_owner_deletes_or_orphans_dependents_according_to_propagation_policy(
    leases, policy, blocks, left
):
    leases.create("a")
    leases.create("b", "a", blocks=blocks)
    leases.create("c", "b", blocks=blocks, held=True)
    leases.delete("a", policy)
    leases.expect(left)
    leases.patch("c", finalizers=None)
    leases.expect(left if policy == "Orphan" else {})


def test_dependent_is_kept_only_while_an_owner_with_matching_uid_exists(leases):
    leases.create("a")
    leases.create("b", held=True)
    leases.create("c", "ab")
    leases.delete("a", "Foreground")
    leases.delete("b", "Background")
    leases.uids["c"] = "of-an-earlier-one"
    leases.create("restored", "c")
    leases.expect({"b": ([], [HOLD]), "c": (["b"], [])})


@pytest.mark.envtest
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(6))
@pytest.mark.sampled(every=3, ci=3)
def test_sandbox_collects_random_owner_trees_like_real_garbage_collector(real, seed):
    source, sandbox, names = random.Random(seed), SandboxLeases(seed), "abcdefgh"
    for number, name in enumerate(names):
        owner, held = source.sample(names[:number], min(number, 1)), source.random() < 0.4
        for each in (real, sandbox):
            each.create(name, owner, held=held)
    for name in source.sample(names, 5):
        policy = source.choice(POLICIES)
        if sandbox.state().get(name, ((), ()))[1]:
            continue
        for each in (real, sandbox):
            each.delete(name, policy)
        real.expect(sandbox.collected())


def test_random_seed_determines_deletion_order_of_dependents():
    def order(seed):
        leases, gone = SandboxLeases(seed), ""
        leases.client.server.garbage_collector.writes_per_step = 1
        leases.create("a")
        for name in "bcd":
            leases.create(name, "a")
        leases.delete("a", "Background")
        while before := leases.state():
            leases.client.server.step()
            (name,) = before.keys() - leases.state().keys()
            gone += name
        return gone

    orders = [order(seed) for seed in range(30)]
    assert len(set(orders)) == 6
    assert orders[:5] == [order(seed) for seed in range(5)]


@pytest.mark.parametrize("right", ["get leases", "delete leases", "update leases/finalizers"])
def test_changing_owner_references_requires_delete_or_finalizers_permission(leases, right):
    leases.grant("create leases", "patch leases", right)
    leases.create("a")
    assert leases.create("b", "a", blocks=False, who="operator") == ""
    assert leases.patch("b", "operator", labels={"any": "thing"}) == ""
    orphaning = (
        'leases.coordination.k8s.io "b" is forbidden: cannot set an ownerRef on a resource you '
        "can't delete: , <nil>"
    )
    blocking = (
        'leases.coordination.k8s.io "c" is forbidden: cannot set blockOwnerDeletion if an '
        "ownerReference refers to a resource you can't set finalizers on: , <nil>"
    )
    said = leases.patch("b", "operator", ownerReferences=None)
    assert said == ("" if "delete" in right else orphaning)
    assert leases.create("c", "a", who="operator") == ("" if "finalizers" in right else blocking)
