"""A test client that calls the sandbox's API server in process, without sockets."""

import random
from pathlib import Path
from urllib.parse import parse_qsl, unquote, urlsplit

import orjson

from sandbox.apiserver.app import ApiServer
from sandbox.apiserver.messages import Request
from tests.support.clock import FakeClock
from tests.support.fastyaml import parse_manifests

ROOT = Path(__file__).parent.parent.parent
GROUP = "lldap-operator.lukidoescode.com"
LABEL = f"{GROUP}/lldap-instance"
KINDS = f"/apis/{GROUP}/v1alpha1"
USERS = f"{KINDS}/namespaces/default/lldapusers"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MERGE = "application/merge-patch+json"
JSON_PATCH = "application/json-patch+json"
APPLY = "application/apply-patch+yaml"


class Client:
    """A client that creates its own sandbox API server, which runs on a fake clock."""

    def __init__(self, **options):
        self.clock = FakeClock()
        self.server = ApiServer(self.clock, random.Random(5), **options)

    def install(self):
        """Create the operator's CRDs from deploy/crds."""
        for file in sorted((ROOT / "deploy" / "crds").glob("*.yaml")):
            for document in parse_manifests(file.read_text()):
                self.ok("POST", CRDS, document)

    def call(self, method, target, body=None, **headers):
        parts = urlsplit(target)
        query = dict(parse_qsl(parts.query, keep_blank_values=True))
        sent = {name.replace("_", "-"): value for name, value in headers.items()}
        raw = b"" if body is None else orjson.dumps(body)
        return self.server.request(Request(method, unquote(parts.path), query, sent, raw))

    def ok(self, method, target, body=None, **headers):
        answer = self.call(method, target, body, **headers)
        assert answer.status in {200, 201}, answer.body
        return orjson.loads(answer.body)

    def refused(self, status, method, target, body=None, **more):
        """Assert that the request fails with `status`, and return the error message."""
        answer = self.call(method, target, body, **more)
        assert answer.status == status, (answer.status, answer.body)
        return orjson.loads(answer.body)["message"]

    def patch(self, target, body):
        return self.ok("PATCH", target, body, content_type=MERGE)

    def watch(self, target, **headers):
        """Open a watch, and return a function that reads the pending events.

        That function returns None after the watch has ended.
        """
        answer = self.call("GET", target, **headers)
        assert answer.stream is not None, answer.body
        stream = answer.stream

        def read():
            piece = stream.read()
            if piece == b"":
                return None
            return [orjson.loads(line) for line in (piece or b"").splitlines()]

        return read


def user(name, *, labels=None, **spec):
    return {
        "apiVersion": f"{GROUP}/v1alpha1",
        "kind": "LldapUser",
        "metadata": {"name": name, "labels": {LABEL: "default", **(labels or {})}},
        "spec": {
            "username": name,
            "email": f"{name}@example.org",
            "passwordPolicy": "Ignore",
            **spec,
        },
    }
