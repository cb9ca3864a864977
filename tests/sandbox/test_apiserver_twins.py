"""Tests that send the same requests to the sandbox and a real API server and compare responses."""

import datetime
import random
import re
from email.utils import parsedate_to_datetime
from itertools import islice
from typing import Any, NamedTuple

import orjson
import pytest

from sandbox.apiserver.messages import response_headers
from tests.sandbox.apiserver_client import (
    APPLY,
    GROUP,
    JSON_PATCH,
    KINDS,
    LABEL,
    MERGE,
    Client,
    user,
)

STEPS = 300
STAMP = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ")
UID = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}")
PATCHED_OBJECT = re.compile(r'Invalid value: "\{(?:[^"\\]|\\.)*"', re.DOTALL)

pytestmark = [pytest.mark.envtest, pytest.mark.slow]


class Step(NamedTuple):
    """A request that is sent to both API servers.

    The path and body may contain placeholders. For example, `<uid ann>` is replaced by the uid
    that each server gave the object ann. The name `list`, as in `<continue list>`, refers to the
    metadata of the last list response.
    """

    method: str
    path: str
    body: Any = None
    content_type: str = "application/json"


class Twin:
    """A client for one of the two compared servers, which remembers each object's last metadata."""

    def __init__(self):
        self.seen = {}
        # Maps each uid and resourceVersion to a name that is numbered by first appearance.
        self.names = {}

    def send(self, step):
        path, body = (self._fill(part) for part in (step.path, orjson.dumps(step.body).decode()))
        body = None if step.body is None else orjson.loads(body)
        headers = {"Content-Type": step.content_type, "Accept": "application/json"}
        headers["User-Agent"] = "twin/1"
        status, text, warning = self.call(step.method, path, body, headers)
        parsed = orjson.loads(text) if text.startswith(b"{") else text.decode()
        self._remember(parsed)
        # A real API server also writes objects of its own, which advance a list's
        # resourceVersion. Compare only whether the list has the version that was requested.
        if "items" in parsed:
            listed = parsed["metadata"]
            asked = path.endswith(f"resourceVersion={listed['resourceVersion']}")
            listed["resourceVersion"] = "as asked" if asked else "the latest"
        return [status, warning, self._plain(parsed)]

    def _fill(self, text):
        def fill(found):
            unknown = "" if found[1] == "continue" else "0"
            return str(self.seen.get(found[2], {}).get(found[1], unknown))

        return re.sub(r"<(\w+) ([\w.-]+)>", fill, text)

    def _remember(self, parsed):
        if not isinstance(parsed, dict) or not isinstance(parsed.get("metadata"), dict):
            return
        if "items" in parsed:
            self.seen["list"] = dict(parsed["metadata"])
        elif "uid" in parsed["metadata"]:
            self.seen[parsed["metadata"]["name"]] = parsed["metadata"]
        for each in parsed.get("items") or ():
            self._remember(each)

    def _plain(self, value, key=""):
        """Normalize values that differ between servers, such as times, uids and versions."""
        if isinstance(value, dict):
            return {name: self._plain(each, name) for name, each in value.items()}
        if isinstance(value, list):
            plain = [self._plain(each, key) for each in value]
            # The real API server returns managedFields and causes in no fixed order.
            return sorted(plain, key=_text) if key in {"managedFields", "causes"} else plain
        if not isinstance(value, str):
            return value
        if key == "resourceVersion":
            return self._name(value, "rv")
        if key == "continue":
            return "a token"
        if key == "message":
            value = re.sub(r"got .*", "got VALUE", PATCHED_OBJECT.sub("{object}", value))
            value = re.sub(r"(in record|in the precondition) \(\d+\)", r"\1 (rv)", value)
        value = UID.sub(lambda found: self._name(found[0], "uid"), STAMP.sub("TIME", value))
        return sorted(re.split(r"[\s\[\],]+", value)) if key == "message" else value

    def _name(self, value, kind):
        known = self.names.setdefault(kind, {})
        return known.setdefault(value, f"{kind}-{len(known)}")


def _text(value):
    return orjson.dumps(value, option=orjson.OPT_SORT_KEYS)


class RealTwin(Twin):
    """A client for the real API server."""

    def __init__(self, url, session):
        super().__init__()
        self._url = url
        self._session = session

    def call(self, method, path, body, headers):
        raw = None if body is None else orjson.dumps(body)
        answer = self._session.request(
            method, self._url + path, data=raw, headers=headers, timeout=10
        )
        self.time = parsedate_to_datetime(answer.headers["Date"])
        return answer.status_code, answer.content, answer.headers.get("Warning", "")


class SandboxTwin(Twin):
    """A client for an in-process sandbox API server whose clock follows the real server's."""

    def __init__(self, real):
        super().__init__()
        self.client = Client()
        self.client.install()
        self.client.clock.now = lambda: real.time

    def call(self, method, path, body, headers):
        answer = self.client.call(method, path, body, **{k.lower(): v for k, v in headers.items()})
        return answer.status, answer.body, response_headers(answer).get("Warning", "")


class Steps:
    """An endless sequence of random valid and invalid requests for three LldapUsers."""

    def __init__(self, source, namespace):
        self._random = source
        self._users = f"{KINDS}/namespaces/{namespace}/lldapusers"
        self._makers = (self._create, self._put, self._merge, self._json, self._apply, self._status)

    def __iter__(self):
        yield Step("GET", self._users)
        while True:
            chance = self._random.random()
            if chance < 0.75:
                yield self._random.choice(self._makers)()
            elif chance < 0.9:
                yield self._delete()
            elif chance < 0.94:
                yield Step("GET", self._path())
            else:
                yield self._list()

    def _one(self, *choices):
        return self._random.choice(choices)

    def _maybe(self, chance=0.5):
        return self._random.random() < chance

    def _path(self, name="", query="", subresource=""):
        return f"{self._users}/{name or self._name()}{subresource}{query}"

    def _name(self):
        return str(self._one("ann", "bob", "cid"))

    def _options(self, *, apply=False):
        options = []
        if apply or self._maybe(0.3):
            options.append(f"fieldManager={self._one('one', 'two', 'three')}")
        if apply and self._maybe():
            options.append("force=true")
        if self._maybe(0.1):
            options.append("dryRun=All")
        if self._maybe(0.2):
            options.append(f"fieldValidation={self._one('Strict', 'Warn', 'Ignore')}")
        return "?" + "&".join(options) if options else ""

    def _spec(self, *, whole, wrong=(1,)):
        spec = {}
        if whole or self._maybe():
            spec["username"] = self._one("ann", "ann", "ann", "..", "a b", None)
        if whole or self._maybe():
            spec["email"] = self._one("a@b.c", "a@b.cd", "nope", *wrong)
        if whole or self._maybe():
            spec["passwordPolicy"] = self._one("Ignore", "Ignore", "Ignore", "Manage", "X", None)
        for key, values in {
            "displayName": ("A", "B", "", None, "x" * 300),
            "firstName": ("F", None),
            "bogus": (1, {"a": [1]}),
            "deletionPolicy": ("Delete", "Retain", None),
            "passwordSecretRef": ({"name": "s", "key": "k"}, {"name": "s"}, None),
            "attributes": (self._attributes(), self._attributes(), [], None),
        }.items():
            if self._maybe(0.05 if key == "bogus" else 0.3):
                spec[key] = self._one(*values)
        return spec

    def _attributes(self):
        names = self._random.sample(
            ["dept", "loc", "Dept", "mail", "x" * 70, "y"], k=self._one(1, 2, 3)
        )
        return [{"name": name, "value": self._one([], ["a"], ["a", "b"])} for name in names]

    def _metadata(self, name, *, whole):
        metadata = {"name": name}
        if whole:
            metadata["labels"] = {LABEL: "default"}
        if self._maybe(0.3):
            label = {self._one("a", "b/c", "b d"): self._one("1", "2", "", "u v")}
            metadata["labels"] = {**metadata.get("labels", {}), **label}
        if self._maybe(0.2):
            metadata["annotations"] = self._one({"a": "1"}, {"b": "2", "c": "3"}, {}, None)
        if self._maybe(0.3):
            metadata["finalizers"] = self._one(["x.y/a"], ["x.y/b", "x.y/a"], ["plain"], [], None)
        if self._maybe(0.15):
            metadata["resourceVersion"] = self._one(
                f"<resourceVersion {name}>", f"<resourceVersion {name}>", "1"
            )
        if self._maybe(0.1):
            metadata["uid"] = self._one(f"<uid {name}>", "11111111-1111-1111-1111-111111111111")
        return metadata

    def _object(self, name, **parts):
        return {"apiVersion": f"{GROUP}/v1alpha1", "kind": "LldapUser", **parts}

    def _create(self):
        name = self._name()
        metadata = self._metadata(name, whole=True)
        body = self._object(name, metadata=metadata, spec=self._spec(whole=True))
        path = f"{self._users}{self._options()}"
        return Step("POST", path, body)

    def _put(self):
        name = self._name()
        metadata = self._metadata(name, whole=True)
        if self._maybe(0.8):
            metadata["resourceVersion"] = f"<resourceVersion {name}>"
        subresource = self._one("", "", "", "/status")
        # The real API server does not track field ownership for a body with wrongly typed values.
        # So put such values only in the part that this request writes, where they are rejected.
        spec = self._spec(whole=True, wrong=() if subresource else (1,))
        body = self._object(name, metadata=metadata, spec=spec)
        if self._maybe(0.3):
            body["status"] = self._status_body(wrong=("1",) if subresource else ())
        return Step("PUT", self._path(name, self._options(), subresource), body)

    def _merge(self):
        name = self._name()
        body = {}
        if self._maybe():
            body["metadata"] = self._metadata(name, whole=False)
        subresource = self._one("", "", "/status")
        if self._maybe(0.7):
            body["spec"] = self._spec(whole=False, wrong=() if subresource else (1,))
        if subresource:
            body["status"] = self._one(self._status_body(), self._status_body(), None, {})
        path = self._path(name, self._options(), subresource)
        return Step("PATCH", path, body, MERGE)

    def _json(self):
        name = self._name()
        operations = [
            self._one(
                {"op": "add", "path": "/spec/displayName", "value": self._one("J", "K", 1)},
                {"op": "remove", "path": "/spec/displayName"},
                {"op": "test", "path": "/metadata/uid", "value": f"<uid {name}>"},
                {"op": "test", "path": "/spec/deletionPolicy", "value": "Delete"},
                {"op": "add", "path": "/metadata/finalizers", "value": ["x.y/j"]},
                {"op": "add", "path": "/metadata/finalizers/-", "value": "x.y/k"},
                {"op": "remove", "path": "/metadata/finalizers/0"},
                {"op": "replace", "path": "/metadata/labels/a", "value": "z"},
                {"op": "copy", "from": "/spec/email", "path": "/spec/lastName"},
                {"op": "move", "from": "/spec/lastName", "path": "/spec/firstName"},
                {"op": "add", "path": "/spec/attributes/0", "value": {"name": "j", "value": []}},
            )
            for _ in range(self._one(1, 1, 2))
        ]
        return Step("PATCH", self._path(name, self._options()), operations, JSON_PATCH)

    def _applied_metadata(self, name, *, whole):
        """Return random metadata for a server-side apply, without null or empty values.

        On a real API server, such values leave state behind that no response shows.
        """
        metadata = self._metadata(name, whole=whole)
        return {key: value for key, value in metadata.items() if value not in (None, {}, [])}

    def _apply(self):
        name = self._name()
        metadata = self._applied_metadata(name, whole=self._maybe(0.7))
        body = self._object(name, metadata=metadata)
        if self._maybe(0.9):
            # Send no wrongly typed email. If a body has two type errors, the real API server
            # reports one or both at random.
            body["spec"] = self._spec(whole=self._maybe(0.7), wrong=())
        path = self._path(name, self._options(apply=True))
        return Step("PATCH", path, body, APPLY)

    def _status(self):
        name = self._name()
        body = self._object(name, metadata=self._applied_metadata(name, whole=False))
        if self._maybe(0.9):
            body["status"] = self._status_body()
        path = self._path(name, self._options(apply=True), "/status")
        return Step("PATCH", path, body, APPLY)

    def _status_body(self, *, wrong=("1",)):
        status = {}
        for key, values in {
            "userId": ("ann", "bob", None),
            "observedGeneration": (1, 2, 1.0, 1.5, *wrong),
            "managed": (["email"], ["a", "b"], ["b", "c"], ["a", "a"], []),
            "conditions": (self._conditions(), self._conditions(), [], None),
        }.items():
            if self._maybe(0.4):
                status[key] = self._one(*values)
        return {"nosuch": 1} if self._maybe(0.03) else status

    def _conditions(self):
        kinds = self._random.sample(["Ready", "Backup", "Stalled"], k=self._one(1, 2, 3))
        return [
            {
                "type": kind,
                "status": self._one("True", "False", "False", "Maybe"),
                "reason": "R",
                "message": self._one("", "m"),
                "lastTransitionTime": self._one("2026-01-01T00:00:00Z", "2026-01-02T00:00:00Z"),
            }
            for kind in kinds
        ]

    def _list(self):
        query = self._one(
            "",
            "?labelSelector=a%3D1",
            "?labelSelector=a+in+(1,2),!b/c",
            "?fieldSelector=metadata.name%3Dann",
            "?labelSelector=!a",
            "?limit=1",
            "?limit=2&continue=<continue list>",
            "?limit=2&resourceVersion=<resourceVersion list>",
        )
        return Step("GET", f"{self._users}{query}")

    def _delete(self):
        name = self._name()
        body = None
        if self._maybe(0.3):
            wanted = self._one(
                {"uid": f"<uid {name}>"}, {"resourceVersion": f"<resourceVersion {name}>"}
            )
            wrong = {"uid": "11111111-1111-1111-1111-111111111111"}
            body = {"preconditions": self._one(wanted, wrong)}
        elif self._maybe():
            policy = self._one("Background", "Background", "Foreground", "Orphan", "orphan")
            if self._maybe(0.3):
                return Step("DELETE", self._path(name, f"?propagationPolicy={policy}"))
            body = {"propagationPolicy": policy}
            return Step("DELETE", self._path(name), body)
        return Step("DELETE", self._path(name, "?dryRun=All" if self._maybe(0.1) else ""), body)


@pytest.fixture
def compare(crds, namespace):
    """Yield a function that sends requests to both servers and returns the status codes.

    The function asserts that both servers give the same response to each request.
    """
    with crds.session(crds.admin) as session:
        real = RealTwin(crds.url, session)
        real.time = datetime.datetime.now(datetime.UTC)
        sandbox = SandboxTwin(real)
        sandbox.client.ok("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})

        def send(step):
            expected, found = real.send(step), sandbox.send(step)
            assert found == expected, step
            return found[0]

        yield lambda steps: [send(step) for step in steps]


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.sampled(every=4, ci=4)
def test_sandbox_responds_like_real_api_server_to_random_requests(seed, compare, namespace):
    assert {200, 201, 422} <= set(compare(islice(Steps(random.Random(seed), namespace), STEPS)))


def test_api_group_discovery_matches_real_api_server(compare):
    assert compare([Step("GET", f"/apis/{name}") for name in (GROUP, "no.such")]) == [200, 404]


def test_second_delete_replaces_propagation_policy_of_first_delete(compare, namespace):
    users = f"{KINDS}/namespaces/{namespace}/lldapusers"
    policies = ("Foreground", None, "Orphan", "Orphan", "Background", None)
    deletions = [Step("DELETE", f"{users}/ann", {"propagationPolicy": each}) for each in policies]
    assert compare([Step("POST", users, user("ann")), *deletions]) == [201, *[200] * 5, 404]


EXPIRIES = ("2030-06-30", "2030-02-30", "2030-06-30T17:00:00+02:00", "2030-06-30T17:00", "", None)
MAPS = (
    {"a": "1", "b.c/d": ""},
    {"a": "2"},
    {"a": "u v"},
    {"a": None},
    {"a": "x" * 64},
    {f"k{number}": "" for number in range(65)},
)
SPECS = {
    "LldapUser": [
        *(user("ann", expiresAt=each, disabled=True)["spec"] for each in EXPIRIES),
        *(user("ann", secretTemplate={"labels": each})["spec"] for each in MAPS),
        *(user("ann", secretTemplate={"annotations": each})["spec"] for each in MAPS),
    ],
    "LldapGroup": [
        {"displayName": name, field: value}
        for name in ("staff", "LLDAP_admin", "lldap_strict_readonly")
        for field in ("allowedNamespaces", "includeGroups")
        for value in (["*"], ["a", "b"], ["B"], [], None)
    ],
    "LldapMembership": [{"userName": "a", "groupName": "b", "expiresAt": at} for at in EXPIRIES],
    "LldapAttributeSchema": [
        {"attributeName": name, "attributeType": "String", "target": "User"}
        for name in ("Kubernetes-Grants", "grants", "grants")
    ],
}


@pytest.mark.parametrize("kind", SPECS)
def test_sandbox_validates_spec_of_each_kind_like_real_api_server(kind, compare, namespace):
    path = f"{KINDS}/namespaces/{namespace}/{kind.lower()}s"
    steps = []
    for number, spec in enumerate(SPECS[kind]):
        body = {"apiVersion": f"{GROUP}/v1alpha1", "kind": kind, "spec": spec}
        created, applied = ({**body, "metadata": {"name": name}} for name in (f"n{number}", "ann"))
        steps.append(Step("POST", path, created))
        steps.append(Step("PATCH", f"{path}/ann?fieldManager=one", applied, APPLY))
    assert set(compare(steps)) == {200, 201, 422}
