"""Tests of the requests that ListWatch sends, and of how it validates list responses."""

import pytest

from informers import (
    ListWatch,
    UnexpectedAnswer,
)
from tests.informers.faketransport import FakeTransport, client, line


def test_list_sends_resource_version_or_continue_token_but_never_both():
    transport = FakeTransport(
        body=b'{"metadata": {"resourceVersion": "7", "continue": ""}, "items": []}'
    )
    source = ListWatch(client(transport), "/users")
    assert source.list("0", 500, "") == ([], "7", "")
    assert transport.asked["query"] == [("limit", "500"), ("resourceVersion", "0")]
    source.list("0", 500, "token")
    assert transport.asked["query"] == [("limit", "500"), ("continue", "token")]
    source.list("", 0, "")
    assert transport.asked["query"] == []
    assert transport.asked["timeout"] == 65.0


def test_list_omits_resource_version_zero_when_never_older_is_set():
    transport = FakeTransport(body=b'{"metadata": {"resourceVersion": "7"}, "items": []}')
    source = ListWatch(client(transport), "/users", never_older=True)
    source.list("0", 500, "")
    assert transport.asked["query"] == [("limit", "500")]
    source.list("7", 0, "")
    assert transport.asked["query"] == [("resourceVersion", "7")]


def test_watch_request_asks_for_bookmarks_and_sets_timeout_seconds():
    transport = FakeTransport(body=line("ADDED", {"a": 1}))
    stream = ListWatch(client(transport), "/users").watch("7", 300)
    assert stream.next() == ("ADDED", {"a": 1})
    assert transport.asked["query"] == [
        ("watch", "true"),
        ("resourceVersion", "7"),
        ("allowWatchBookmarks", "true"),
        ("timeoutSeconds", "300"),
    ]
    assert transport.asked["headers"] == {"Accept": "application/json"}
    assert (transport.asked["timeout"], transport.asked["read_timeout"]) == (10.0, 315.0)


def test_metadata_only_requests_partial_object_metadata_for_list_and_watch():
    transport = FakeTransport(body=b'{"metadata": {}, "items": []}')
    source = ListWatch(client(transport), "/secrets", metadata_only=True)
    source.list("", 0, "")
    assert transport.asked["headers"]["Accept"] == (
        "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io"
    )
    source.watch("7", 300)
    assert transport.asked["headers"]["Accept"] == (
        "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io"
    )


@pytest.mark.parametrize(
    ("body", "page"),
    [
        (b'{"kind": "XList", "metadata": {"resourceVersion": "7"}, "items": null}', ([], "7", "")),
        (b'{"metadata": {"resourceVersion": null, "continue": 3}, "items": [1]}', ([1], "", "")),
    ],
)
def test_list_treats_null_items_and_non_string_metadata_values_as_empty(body, page):
    assert ListWatch(client(FakeTransport(body=body)), "/users").list("", 0, "") == page


@pytest.mark.parametrize(
    "body",
    [
        b"{}",
        b'{"items": []}',
        b'{"metadata": {}, "items": {}}',
        b'{"kind": "XList", "metadata": {"resourceVersion": "7"}}',
        b'{"kind": "Table", "metadata": {"resourceVersion": "7"}, "rows": [], "items": null}',
    ],
)
def test_list_raises_when_response_is_not_a_list_of_objects(body):
    with pytest.raises(UnexpectedAnswer, match="GET /users: the response is not a list of objects"):
        ListWatch(client(FakeTransport(body=body)), "/users").list("", 0, "")
