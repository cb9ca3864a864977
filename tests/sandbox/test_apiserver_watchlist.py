"""Tests that the sandbox and a real API server handle `sendInitialEvents` in the same way."""

import orjson
import pytest

from controller.api import LLDAP_USER
from tests.support.envtest import CALL_SECONDS, Key, collection, manifest
from tests.support.installed import PROBE

AS_KUBECTL = {
    "watch": "true",
    "sendInitialEvents": "true",
    "resourceVersionMatch": "NotOlderThan",
    "allowWatchBookmarks": "true",
}


@pytest.fixture
def watch(crds, admin, namespace):
    """Create the LldapUser ann, and return a function that runs a watch.

    The function opens the watch, creates bob, and returns all events up to and including bob's.
    """

    def create(name):
        assert admin.create(LLDAP_USER, manifest(LLDAP_USER, Key(namespace, name), PROBE)).ok

    def events(accept="application/json", **options):
        url, seen = crds.url + collection(LLDAP_USER, namespace), []
        request = {"params": AS_KUBECTL | options, "headers": {"Accept": accept}}
        with (
            crds.session(crds.admin) as session,
            session.get(url, stream=True, timeout=CALL_SECONDS, **request) as answer,
        ):
            create("bob")
            for line in answer.iter_lines():
                seen.append(orjson.loads(line))
                if b'"bob"' in line:
                    break
        return seen

    create("ann")
    # This list blocks until the real API server's watch cache contains ann.
    assert admin.call("GET", collection(LLDAP_USER, namespace)).ok
    return events


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({}, ["ann", "BOOKMARK", "bob"]),
        ({"resourceVersion": "1"}, ["ann", "BOOKMARK", "bob"]),
        ({"fieldSelector": "metadata.name=bob"}, ["BOOKMARK", "bob"]),
        ({"allowWatchBookmarks": None}, ["ann", "bob"]),
        ({"sendInitialEvents": "false"}, ["bob"]),
        ({"resourceVersion": "999999999"}, ["ERROR"]),
    ],
    ids=str,
)
def test_watch_sends_bookmark_between_initial_events_and_later_changes(watch, options, expected):
    events = watch(**options)
    assert [each["object"]["metadata"].get("name", each["type"]) for each in events] == expected


@pytest.mark.parametrize("form", ["", ";as=PartialObjectMetadata;v=v1;g=meta.k8s.io"])
def test_bookmark_has_initial_events_end_annotation_and_kind_of_watched_objects(watch, form):
    ann, end, bob = (each["object"] for each in watch(f"application/json{form}"))
    assert end["metadata"]["annotations"] == {"k8s.io/initial-events-end": "true"}
    assert (end["apiVersion"], end["kind"]) == (ann["apiVersion"], ann["kind"])
    first, between, last = (int(each["metadata"]["resourceVersion"]) for each in (ann, end, bob))
    assert first <= between < last


@pytest.mark.parametrize("left_out", ["sendInitialEvents", "resourceVersionMatch"])
def test_send_initial_events_and_resource_version_match_require_each_other(watch, left_out):
    (status,) = watch(**{left_out: None})
    (cause,) = status["details"]["causes"]
    assert (status["code"], cause["field"]) == (422, "resourceVersionMatch")
