"""The sandbox's API server keeps what it is given, for many at once, and lets go of it in order."""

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


# --- many at once ----------------------------------------------------------------------------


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
def test_of_many_calls_at_once_one_wins_where_only_one_can(client, call, expected):
    def send(number):
        method, path, body, content_type = call(number)
        return client.call(method, path, body, content_type=content_type).status

    with ThreadPoolExecutor(8) as threads:
        assert Counter(threads.map(send, range(16))) == expected
    if call == annotation:
        assert len(client.ok("GET", ANN)["metadata"]["annotations"]) == 16


# --- ends ------------------------------------------------------------------------------------


def test_a_crd_ends_with_its_objects_and_comes_again_without_them(client):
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


def test_pages_show_one_state_though_objects_come_and_go(client):
    for name in "bcd":
        client.ok("POST", USERS, user(name))
    page = client.ok("GET", f"{USERS}?limit=2")
    client.ok("DELETE", f"{USERS}/c")
    client.ok("POST", USERS, user("bb"))
    rest = client.ok("GET", f"{USERS}?limit=5&continue={page['metadata']['continue']}")
    names = [obj["metadata"]["name"] for obj in (*page["items"], *rest["items"])]
    assert names == ["ann", "b", "c", "d"]


def test_a_deletion_is_told_with_the_last_state_and_a_version_of_its_own(client):
    read = client.watch(f"{USERS}?watch=1")
    (added,) = read()
    client.ok("DELETE", ANN)
    (gone,) = read()
    assert gone["type"] == "DELETED"
    assert gone["object"]["spec"] == added["object"]["spec"]
    versions = [int(event["object"]["metadata"]["resourceVersion"]) for event in (added, gone)]
    assert versions[0] < versions[1]


def test_leaving_a_selection_is_a_deletion_and_entering_it_an_addition(client):
    client.ok("PATCH", ANN, {"metadata": {"labels": {"team": "a"}}}, content_type=MERGE)
    read = client.watch(f"{USERS}?watch=1&labelSelector=team=a")
    assert [event["type"] for event in read()] == ["ADDED"]
    client.patch(ANN, {"metadata": {"labels": {"team": "b"}}})
    client.patch(ANN, {"metadata": {"labels": {"team": "a"}}})
    left, entered = read()
    assert (left["type"], entered["type"]) == ("DELETED", "ADDED")
    assert left["object"]["metadata"]["labels"]["team"] == "a"


def test_a_bookmark_comes_before_the_end_if_anything_happened(client):
    read = client.watch(f"{USERS}?watch=1&timeoutSeconds=30&allowWatchBookmarks=1")
    read()
    client.ok("POST", "/api/v1/namespaces", {"metadata": {"name": "other"}})
    client.clock.advance(28)
    (bookmark,) = read()
    version = client.ok("GET", USERS)["metadata"]["resourceVersion"]
    assert bookmark["object"]["metadata"] == {"resourceVersion": version}
    client.clock.advance(2)
    assert read() is None


# --- languages -------------------------------------------------------------------------------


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
def test_label_selectors(selector, selected):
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
def test_patterns_are_those_of_go(pattern, text, found):
    assert (go_pattern(pattern).search(text) is not None) == found
