"""Tests for finalizer and status writes against the simulated and the real API server."""

import pytest

from controller.api import API_VERSION, LLDAP_USER, READY
from controller.api.reasons import Reason
from controller.dispatch.errors import explain
from controller.harness import (
    ObjectGone,
    Resource,
    StaleObject,
    StatusWriter,
    ensure_finalizer,
    remove_finalizer,
    set_condition,
)
from controller.kubernetes.client import Kube
from informers import ApiClientTransport, PatchType, RestClient, StatusError
from tests.support.clock import FakeClock

FINALIZER = LLDAP_USER.finalizer
A, B = "example.org/a", "example.org/b"


class Server:
    """Access to one LldapUser, through the operator's clients and through direct API requests."""

    def __init__(self, rest, key):
        self.rest, self.key = rest, key
        self.kube = Kube(rest)
        self.status = StatusWriter(self.kube)
        self.now = FakeClock().now

    @property
    def path(self):
        return self.kube.path("LldapUser", self.key.namespace, self.key.name)

    def create(self, *finalizers):
        name = self.key.name
        body = {
            "apiVersion": API_VERSION,
            "kind": "LldapUser",
            "metadata": {
                "name": name,
                "finalizers": list(finalizers),
            },
            "spec": {"username": name, "email": f"{name}@example.org", "passwordPolicy": "Ignore"},
        }
        return Resource(self.rest.post(self.path.rpartition("/")[0], body))

    def get(self):
        return Resource(self.rest.get(self.path))

    def merge(self, change):
        self.rest.patch(self.path, change, content_type=PatchType.MERGE)

    def delete(self):
        self.rest.delete(self.path)

    def ready(self, resource, **status):
        resource.status |= {"instance": "default", **status}
        set_condition(resource, READY, "True", "Verified", "it is there", now=self.now)
        return resource


@pytest.fixture
def server(crds, key):
    with crds.client(crds.admin) as api_client:
        transport = ApiClientTransport(api_client, user_agent="lldap-operator/test")
        yield Server(RestClient(transport, call_seconds=10.0), key)
        transport.close()


def test_finalizer_updates_preserve_concurrent_changes_to_other_finalizers(server):
    stale = server.create(A, B)
    server.merge({"metadata": {"finalizers": [B]}})
    assert ensure_finalizer(server.kube, stale, FINALIZER)
    assert server.get().finalizers == [B, FINALIZER]
    before = server.get()
    server.merge({"metadata": {"finalizers": [FINALIZER, B, A]}})
    assert remove_finalizer(server.kube, before, FINALIZER)
    assert server.get().finalizers == [B, A]


def test_ensure_finalizer_keeps_finalizer_added_concurrently_to_empty_list(server):
    stale = server.create()
    server.merge({"metadata": {"finalizers": [A]}})
    assert ensure_finalizer(server.kube, stale, FINALIZER)
    assert server.get().finalizers == [A, FINALIZER]


def test_ensure_finalizer_raises_stale_object_when_object_is_terminating(server):
    stale = server.create(A)
    server.delete()
    with pytest.raises(StaleObject):
        ensure_finalizer(server.kube, stale, FINALIZER)
    assert server.get().finalizers == [A]


def test_removing_last_finalizer_completes_deletion_of_object(server):
    server.create(FINALIZER)
    server.delete()
    deleted = server.get()
    assert remove_finalizer(server.kube, deleted, FINALIZER)
    assert not remove_finalizer(server.kube, Resource(deleted.raw), FINALIZER)
    with pytest.raises(StatusError):
        server.get()


def test_persist_skips_write_when_status_is_unchanged(server):
    assert server.status.persist(server.ready(server.create()))
    version = server.get().resource_version
    assert not server.status.persist(server.ready(server.get()))
    assert server.get().resource_version == version
    recorded = server.get().recorded
    assert recorded["conditions"][0]["observedGeneration"] == 1


def test_persist_succeeds_after_concurrent_label_change_but_fails_after_spec_change(server):
    stale = server.ready(server.create())
    server.merge({"metadata": {"labels": {"team": "blue"}}})
    assert server.status.persist(stale)
    stale = server.ready(server.get(), userId="alice")
    server.merge({"spec": {"displayName": "Al"}})
    with pytest.raises(StaleObject):
        server.status.persist(stale)
    assert "userId" not in server.get().recorded


def test_persist_raises_object_gone_when_object_was_deleted_or_recreated(server):
    late = server.ready(server.create())
    server.delete()
    with pytest.raises(ObjectGone):
        server.status.persist(late)
    server.create()
    with pytest.raises(ObjectGone):
        server.status.persist(late)
    assert server.get().recorded == {}


def test_clear_removes_all_status_fields(server):
    server.status.persist(server.ready(server.create()))
    server.status.clear(server.get())
    assert server.get().recorded == {}


def test_status_field_missing_from_crd_fails_with_reason_unsupported_server(server):
    with pytest.raises(StatusError) as raised:
        server.status.persist(server.ready(server.create(), unheard="of"))
    assert explain(raised.value).reason == Reason.UNSUPPORTED_SERVER
