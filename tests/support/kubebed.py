"""A test bed for the operator's writes to Kubernetes, on the sandbox's API server without lldap."""

import functools
import random
from pathlib import Path

import orjson

from controller.api import API_VERSION, LLDAP_USER
from controller.harness import Resource, StatusWriter
from controller.kubernetes.client import Kube
from informers import RawResponse, RestClient
from sandbox.apiserver.app import ApiServer
from sandbox.apiserver.transport import InProcessTransport
from tests.support.clock import FakeClock
from tests.support.fastyaml import parse_manifests

ROOT = Path(__file__).parents[2]
FINALIZER = LLDAP_USER.finalizer


@functools.cache
def _definition():
    for path in (ROOT / "deploy/crds").glob("*.yaml"):
        for document in parse_manifests(path.read_text()):
            if document["metadata"]["name"] == LLDAP_USER.crd_name:
                return document
    raise AssertionError("deploy/crds lacks the users")


class ApiServerBed:
    """A sandbox API server with the LldapUser CRD, and clients for an admin and the operator."""

    def __init__(self, on_status_write=None):
        self.clock = FakeClock()
        self.api = ApiServer(self.clock, random.Random(1))
        self.admin = RestClient(InProcessTransport(self.api, user="admin"), call_seconds=8.0)
        path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
        self.admin.post(path, _definition())
        self.clock.advance(5)
        self.api.step()
        self.namespace("team-a")
        self.transport = InProcessTransport(self.api, user="operator")
        self.kube = Kube(RestClient(self.transport, call_seconds=8.0))
        self.status = StatusWriter(self.kube, on_status_write)

    def namespace(self, name):
        body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
        self.admin.post("/api/v1/namespaces", body)

    def path(self, name):
        return f"/apis/{API_VERSION}/namespaces/team-a/{LLDAP_USER.plural}/{name}"

    def create(self, name="alice", **metadata):
        """Create an LldapUser, which has no status yet, and return it."""
        spec = {"username": name, "email": f"{name}@example.org", "passwordPolicy": "Ignore"}
        body = {
            "apiVersion": API_VERSION,
            "kind": "LldapUser",
            "metadata": {"name": name, "namespace": "team-a", **metadata},
            "spec": spec,
        }
        return Resource(self.admin.post(self.path(name).rpartition("/")[0], body))

    def get(self, name="alice"):
        return Resource(self.admin.get(self.path(name)))

    def exists(self, name="alice"):
        listed = self.admin.get(self.path(name).rpartition("/")[0])
        return any(item["metadata"]["name"] == name for item in listed["items"])

    def merge(self, change, name="alice"):
        """Apply a merge patch to the LldapUser as the admin, and return the updated object."""
        answer = self.admin.patch(
            self.path(name), change, content_type="application/merge-patch+json"
        )
        return Resource(answer)

    def delete(self, name="alice"):
        """Delete the LldapUser. Return the object if a finalizer keeps it, and None otherwise."""
        self.admin.delete(self.path(name))
        return self.get(name) if self.exists(name) else None

    def writes(self):
        """Return the operator's write requests, including the requests that failed."""
        return [a.call for a in self.transport.calls if a.call.method not in {"GET", "HEAD"}]

    def ready(self, name="alice"):
        conditions = self.get(name).recorded.get("conditions", [])
        return next((c for c in conditions if c["type"] == "Ready"), {})


def status_answer(code, reason, message="no", **details):
    """Return an error response with a Status body, as the API server sends it."""
    body = {
        "kind": "Status",
        "apiVersion": "v1",
        "status": "Failure",
        "code": code,
        "reason": reason,
        "message": message,
        "details": details,
    }
    return RawResponse(code, {"Content-Type": "application/json"}, orjson.dumps(body))


def raw_answer(code, body, **headers):
    return RawResponse(code, headers, body)


def on_write(answer, *, part="", times=10**6):
    """Return a transport hook that intercepts the first `times` writes to paths ending in `part`.

    The hook raises `answer` if it is an exception, and otherwise returns it as the response.
    """
    left = iter(range(times))

    def before(call):
        if call.method == "GET" or not call.path.endswith(part) or next(left, None) is None:
            return None
        if isinstance(answer, Exception):
            raise answer
        return answer

    return before


NO_CRD = {
    "1.37": raw_answer(404, b"404 page not found\n"),
    "1.38": status_answer(404, "NotFound", "404 page not found"),
}
"""The API server's response for a kind whose CRD is missing, by version of Kubernetes."""
