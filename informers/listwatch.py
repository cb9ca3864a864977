"""How one kind is listed and watched."""

from collections import deque
from typing import Final, NamedTuple, Protocol

import orjson

from informers.errors import EndOfStream, GarbledStream, UnexpectedAnswer
from informers.objects import Object
from informers.rest import JSON, METADATA_LIST, METADATA_ONE, RestClient
from informers.transport import RawStream

MAX_LINE_BYTES: Final = 16 * 1024 * 1024
"""Far above the largest event: etcd limits objects to 1.5 MiB."""

LIST_SECONDS: Final = 65.0
"""Longer than the server's own limit of 60 seconds."""

WATCH_MARGIN_SECONDS: Final = 15.0
"""How late the server may end a watch before the connection counts as dead."""


class WatchEvent(NamedTuple):
    """Holds one event. `type` is ADDED, MODIFIED, DELETED, BOOKMARK, ERROR or a future one."""

    type: str
    object: Object


class ListPage(NamedTuple):
    """Holds one page of a list; `continue_token` is "" on the last one."""

    items: list[Object]
    resource_version: str
    continue_token: str


class WatchStream(Protocol):
    """Yields the events of one watch. Only `close` is thread-safe."""

    def next(self) -> WatchEvent | None:
        """Wait for the next event. None: there is none now, from a source that cannot block.

        Raises EndOfStream, StreamClosed, GarbledStream, ConnectionFailed, DeadlineExceeded.
        """

    def close(self) -> None:
        """End the watch, also a `next` that waits in another thread."""


class ListerWatcher(Protocol):
    """Lists and watches objects. It is not thread-safe, and its methods raise ApiFailure."""

    def list(self, resource_version: str, limit: int, continue_token: str) -> ListPage:
        """Get one page. `resource_version`: "" is the latest, "0" any. `limit` 0: no pages.

        A `continue_token` contains the version; the server refuses another one beside it.
        """

    def watch(self, resource_version: str, timeout_seconds: int) -> WatchStream:
        """Get the changes after `resource_version`, and bookmarks, for `timeout_seconds`."""


def decode_event(line: bytes) -> WatchEvent:
    """Parse an event. Raises GarbledStream without quoting the line."""
    try:
        event = orjson.loads(line)
    except orjson.JSONDecodeError:
        event = None
    if isinstance(event, dict):
        kind, obj = event.get("type"), event.get("object")
        if isinstance(kind, str) and isinstance(obj, dict):
            return WatchEvent(kind, obj)
    raise GarbledStream("a line of the watch is no event")


class RestWatchStream:
    """Reads the events of one watch from an HTTP answer. Only `close` is thread-safe."""

    def __init__(self, stream: RawStream, max_line: int = MAX_LINE_BYTES) -> None:
        self._stream = stream
        self._max_line = max_line
        self._lines: deque[bytes] = deque()
        self._begun = b""  # a line whose end has not come yet

    def next(self) -> WatchEvent | None:
        """Wait for the next event, up to the transport's `read_timeout`."""
        while not self._lines:
            piece = self._stream.read()
            if piece is None:
                return None
            if not piece:
                raise EndOfStream("the server ended the watch")
            *lines, self._begun = (self._begun + piece).split(b"\n")
            if max(map(len, [*lines, self._begun])) > self._max_line:
                raise GarbledStream(f"a line of the watch is longer than {self._max_line} bytes")
            self._lines.extend(line for line in lines if line.strip())
        return decode_event(self._lines.popleft())

    def close(self) -> None:
        """Close the connection; a waiting `next` raises StreamClosed."""
        self._stream.close()


class ListWatch:
    """Lists and watches the objects at a path: one kind, in one namespace or in all.

    With `metadata_only` the server sends PartialObjectMetadata, which needs the same rights.
    With `never_older` a list is always of the latest version. Otherwise an API server with an old
    cache could show a restarted process objects that it had deleted before.
    """

    def __init__(
        self,
        client: RestClient,
        path: str,
        *,
        metadata_only: bool = False,
        never_older: bool = False,
        label_selector: str = "",
        field_selector: str = "",
    ) -> None:
        self._client = client
        self._path = path
        self._never_older = never_older
        self._accept_list = METADATA_LIST if metadata_only else JSON
        self._accept_watch = METADATA_ONE if metadata_only else JSON
        selectors = [("labelSelector", label_selector), ("fieldSelector", field_selector)]
        self._selectors = [(name, value) for name, value in selectors if value]

    def list(self, resource_version: str, limit: int, continue_token: str) -> ListPage:
        """Get one page of the list."""
        query = [*self._selectors]
        if limit:
            query.append(("limit", str(limit)))
        if continue_token:
            query.append(("continue", continue_token))
        elif resource_version and not (self._never_older and resource_version == "0"):
            query.append(("resourceVersion", resource_version))
        answer = self._client.get(
            self._path, query=query, accept=self._accept_list, timeout=LIST_SECONDS
        )
        return _page(answer, self._path)

    def watch(self, resource_version: str, timeout_seconds: int) -> RestWatchStream:
        """Open a watch of the changes after `resource_version`."""
        query = [
            *self._selectors,
            ("watch", "true"),
            ("resourceVersion", resource_version),
            ("allowWatchBookmarks", "true"),
            ("timeoutSeconds", str(timeout_seconds)),
        ]
        read_timeout = timeout_seconds + WATCH_MARGIN_SECONDS
        return RestWatchStream(
            self._client.stream(
                self._path, query=query, accept=self._accept_watch, read_timeout=read_timeout
            )
        )


def _page(answer: Object, path: str) -> ListPage:
    metadata = answer.get("metadata")
    items = answer.get("items")
    if items is None and "items" in answer and str(answer.get("kind")).endswith("List"):
        items = []  # Go writes an empty list as null
    if not isinstance(metadata, dict) or not isinstance(items, list):
        raise UnexpectedAnswer(f"GET {path}: the answer is no list")
    version = metadata.get("resourceVersion")
    token = metadata.get("continue")
    return ListPage(
        items,
        version if isinstance(version, str) else "",
        token if isinstance(token, str) else "",
    )
