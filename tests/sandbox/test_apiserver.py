"""Tests of the sandbox's API server: concurrent writes, deletion, lists, watches and selectors."""

from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest

from sandbox.apiserver.errors import StatusError
from sandbox.apiserver.reading import parse_labels
from sandbox.apiserver.schema import go_pattern
from tests.sandbox.apiserver_client import (
    CRDS,
    GROUP,
    JSON_PATCH,
    KINDS,
    MERGE,
    USERS,
    Client,
    user,
)

NAMESPACE = "/api/v1/namespaces/team"
TEAM_USERS = f"{KINDS}/namespaces/team/lldapusers"
CRD = f"{CRDS}/lldapusers.{GROUP}"
ANN = f"{USERS}/ann"


@pytest.fixture
def client():
    client = Client()
    client.install()
    client.ok("POST", "/api/v1/namespaces", {"metadata": {"name": "team"}})
    client.ok("POST", USERS, user("ann", displayName="A"))
    return client


# --- concurrent writes -----------------------------------------------------------------------


def removal(_):
    tested = {"op": "test", "path": "/spec/displayName", "value": "A"}
    return "PATCH", ANN, [tested, {"op": "remove", "path": "/spec/displayName"}], JSON_PATCH


def annotation(number):
    return "PATCH", ANN, {"metadata": {"annotations": {f"a{number}": "x"}}}, MERGE


@pytest.mark.parametrize(
    ("call", "expected"),
    [
        (lambda _: ("POST", USERS, user("bob"), ""), {201: 1, 409: 15}),
        (lambda _: ("DELETE", ANN, None, ""), {200: 1, 404: 15}),
        (removal, {200: 1, 422: 15}),
        (annotation, {200: 16}),
    ],
    ids=["create", "delete", "remove what was tested", "annotate"],
)
def test_concurrent_writes_succeed_exactly_once_unless_they_are_independent(client, call, expected):
    def send(number):
        method, path, body, content_type = call(number)
        return client.call(method, path, body, content_type=content_type).status

    with ThreadPoolExecutor(8) as threads:
        assert Counter(threads.map(send, range(16))) == expected
    if call == annotation:
        assert len(client.ok("GET", ANN)["metadata"]["annotations"]) == 16


# --- deletion --------------------------------------------------------------------------------


def test_deleting_crd_waits_for_its_objects_and_recreated_crd_is_empty(client):
    client.patch(ANN, {"metadata": {"finalizers": ["a.b/c"]}})
    crd = client.ok("GET", CRD)
    client.ok("DELETE", CRD)
    client.server.step()
    assert client.ok("GET", ANN)["metadata"]["deletionTimestamp"]
    assert "terminating" in client.refused(403, "POST", USERS, user("bob"))
    client.patch(ANN, {"metadata": {"finalizers": None}})
    client.server.step()
    assert client.call("GET", USERS).status == 404
    fresh = {key: crd[key] for key in ("apiVersion", "kind", "spec")}
    client.ok("POST", CRDS, {**fresh, "metadata": {"name": crd["metadata"]["name"]}})
    assert client.ok("GET", USERS)["items"] == []


# --- lists and watches -----------------------------------------------------------------------


def test_paginated_list_is_a_consistent_snapshot_despite_writes_between_pages(client):
    for name in "bcd":
        client.ok("POST", USERS, user(name))
    page = client.ok("GET", f"{USERS}?limit=2")
    client.ok("DELETE", f"{USERS}/c")
    client.ok("POST", USERS, user("bb"))
    rest = client.ok("GET", f"{USERS}?limit=5&continue={page['metadata']['continue']}")
    names = [obj["metadata"]["name"] for obj in (*page["items"], *rest["items"])]
    assert names == ["ann", "b", "c", "d"]


def test_deleted_event_has_last_object_state_and_new_resource_version(client):
    read = client.watch(f"{USERS}?watch=1")
    (added,) = read()
    client.ok("DELETE", ANN)
    (gone,) = read()
    assert gone["type"] == "DELETED"
    assert gone["object"]["spec"] == added["object"]["spec"]
    versions = [int(event["object"]["metadata"]["resourceVersion"]) for event in (added, gone)]
    assert versions[0] < versions[1]


def test_watch_sends_deleted_and_added_when_object_leaves_and_enters_label_selector(client):
    client.ok("PATCH", ANN, {"metadata": {"labels": {"team": "a"}}}, content_type=MERGE)
    read = client.watch(f"{USERS}?watch=1&labelSelector=team=a")
    assert [event["type"] for event in read()] == ["ADDED"]
    client.patch(ANN, {"metadata": {"labels": {"team": "b"}}})
    client.patch(ANN, {"metadata": {"labels": {"team": "a"}}})
    left, entered = read()
    assert (left["type"], entered["type"]) == ("DELETED", "ADDED")
    assert left["object"]["metadata"]["labels"]["team"] == "a"


def test_watch_sends_bookmark_before_timeout_when_resource_version_advanced(client):
    read = client.watch(f"{USERS}?watch=1&timeoutSeconds=30&allowWatchBookmarks=1")
    read()
    client.ok("POST", "/api/v1/namespaces", {"metadata": {"name": "other"}})
    client.clock.advance(28)
    (bookmark,) = read()
    version = client.ok("GET", USERS)["metadata"]["resourceVersion"]
    assert bookmark["object"]["metadata"] == {"resourceVersion": version}
    client.clock.advance(2)
    assert read() is None


# --- selectors and patterns ------------------------------------------------------------------


@pytest.mark.parametrize(
    ("selector", "selected"),
    [
        ("", True),
        ("a,!b", True),
        ("!a", False),
        ("a==1,x/y=z", True),
        ("a!=1", False),
        ("b!=1", True),
        ("a in (1, 2)", True),
        ("a notin (1,2)", False),
        ("b notin (1)", True),
        ("b=", False),
        *((wrong, None) for wrong in ("a in b", "a in (b", "a,,b=", "a>x", "=a", "a ~ b")),
    ],
)
def test_label_selector_matches_labels_and_rejects_invalid_syntax(selector, selected):
    if selected is None:
        with pytest.raises(StatusError):
            parse_labels(selector)
    else:
        labels = {"a": "1", "x/y": "z"}
        assert all(matches(labels) for matches in parse_labels(selector)) == selected


@pytest.mark.parametrize(
    ("pattern", "text", "found"),
    [
        ("^a$", "a\n", False),
        (r"^\w+$", "\u00f6", False),
        (r"^[^@\s]+$", "a\u00a0b", True),
        (r"^\$$", "$", True),
        ("^[]$]+$", "]$", True),
    ],
)
def test_schema_patterns_follow_go_regexp_semantics(pattern, text, found):
    assert (go_pattern(pattern).search(text) is not None) == found


@pytest.mark.parametrize("pattern", ["(", "a{99999999999999999999}"])
def test_crd_with_invalid_pattern_is_refused(client, pattern):
    crd = client.ok("GET", CRD)
    schema = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    schema["properties"]["spec"]["properties"]["username"]["pattern"] = pattern
    assert "must be a valid regular expression" in client.refused(422, "PUT", CRD, crd)
