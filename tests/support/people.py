"""Kubectl-like helpers for the operator's objects on an API server that runs as a process."""

from contextlib import contextmanager

from controller.api import INSTANCE_LABEL
from tests.support.envtest import APPLY, wait_until
from tests.support.kubectl import Kubectl


class People(Kubectl):
    """A cluster administrator's client for one namespace. It is not thread-safe."""

    def __init__(self, api, namespace, instance="default"):
        self.api = api
        self.home = self.namespace = namespace
        self.instance = instance

    def apply(self, kind, name, spec, namespace="", **metadata):
        """Apply the object. Unless `labels` is given, label it for this operator instance."""
        metadata.setdefault("labels", {INSTANCE_LABEL: self.instance})
        return super().apply(kind, name, spec, namespace, **metadata)

    def send(self, path, body):
        """Send `body` to `path` as a forced server-side apply, and assert that it succeeds."""
        answer = self.api.call(
            "PATCH", path, body, content_type=APPLY, fieldManager="people", force="true"
        )
        assert answer.ok, answer.body
        return dict(answer.body)

    def attribute(self, name, **spec):
        whole = {"attributeName": name, "attributeType": "String", "target": "User"} | spec
        return self.apply("LldapAttributeSchema", name, whole)

    def get(self, kind, name, namespace=""):
        """Return the object, or None if the API server responds with an error such as 404."""
        answer = self.api.call("GET", self.path(kind, namespace, name))
        return dict(answer.body) if answer.ok else None

    def delete(self, kind, name, namespace=""):
        assert self.api.call("DELETE", self.path(kind, namespace, name)).ok

    def wait(self, kind, name, reason="Verified", seconds=40.0):
        """Wait until the Ready condition has `reason` for the object's current generation."""
        wait_until(
            lambda: self.current(kind, name)[1] == reason,
            f"{kind} {name} {reason}: {(self.get(kind, name) or {}).get('status')}",
            seconds,
        )

    def wait_gone(self, kind, name, seconds=40.0):
        wait_until(lambda: self.get(kind, name) is None, f"{kind} {name} gone", seconds)

    def wait_empty(self, kind):
        wait_until(lambda: not self.api.call("GET", self.path(kind)).body["items"], f"no {kind}")


@contextmanager
def people(cluster, namespace, instance="default"):
    """Create the namespace, and yield a `People` client that works in it."""
    cluster.make_namespace(namespace)
    with cluster.api() as api:
        yield People(api, namespace, instance)
