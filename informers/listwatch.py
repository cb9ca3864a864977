"""The list and watch requests for one kind of object, and the parsing of their responses."""

from collections import deque
from typing import Final, NamedTuple, Protocol

import orjson

from informers.errors import EndOfStream, GarbledStream, UnexpectedAnswer
from informers.objects import Object
from informers.rest import JSON, METADATA_LIST, METADATA_ONE, RestClient
from informers.transport import RawStream

MAX_LINE_BYTES: Final = 16 * 1024 * 1024
"""The size limit of one watch event. It is far above etcd's default object limit of 1.5 MiB."""

LIST_SECONDS: Final = 65.0
"""The timeout of a list request. It exceeds the API server's own default timeout of 60 seconds."""

WATCH_MARGIN_SECONDS: Final = 15.0
"""The seconds that are added to a watch's `timeoutSeconds` to get the client's read timeout.

The server should have ended the watch by then, so a longer silence means a dead connection.
"""


class WatchEvent(NamedTuple):
    """One event of a watch.

    `type` is ADDED, MODIFIED, DELETED, BOOKMARK or ERROR, unless a newer API server adds a type.
    """

    type: str
    object: Object


class ListPage(NamedTuple):
    """One page of a list response. `continue_token` is empty on the last page."""

    items: list[Object]
    resource_version: str
    continue_token: str


class WatchStream(Protocol):
    """The stream of events of one watch. Only `close` is thread-safe."""

    def next(self) -> WatchEvent | None:
        """Wait for the next event, and return it.

        A non-blocking stream returns None if no event is available yet. Raises EndOfStream,
        StreamClosed, GarbledStream, ConnectionFailed or DeadlineExceeded.
        """

    def close(self) -> None:
        """End the watch, and interrupt a `next` that is blocked in another thread."""


class ListerWatcher(Protocol):
    """A source that can list and watch the objects of one kind.

    It is not thread-safe. Its methods raise ApiFailure when a request fails.
    """

    def list(self, resource_version: str, limit: int, continue_token: str) -> ListPage:
        """Fetch one page of the list.

        A `resource_version` of "" requests the latest state, and "0" accepts any cached state. A
        `limit` of 0 turns pagination off. With a `continue_token`, `resource_version` is not sent,
        because the token already contains a version. The API server would reject a second version
        other than "0".
        """

    def watch(self, resource_version: str, timeout_seconds: int) -> WatchStream:
        """Watch for changes after `resource_version`, with bookmarks, for `timeout_seconds`."""


def decode_event(line: bytes) -> WatchEvent:
    """Parse one line of a watch response into an event.

    Raises GarbledStream if the line is invalid. The error does not quote the line, which could
    contain confidential data.
    """
    try:
        event = orjson.loads(line)
    except orjson.JSONDecodeError:
        event = None
    if isinstance(event, dict):
        kind = event.get("type")
        obj = event.get("object")
        if isinstance(kind, str) and isinstance(obj, dict):
            return WatchEvent(kind, obj)
    raise GarbledStream("the watch response contains a line that is not a valid event")


class RestWatchStream:
    """A WatchStream that parses events from an HTTP response. Only `close` is thread-safe."""

    def __init__(self, stream: RawStream, max_line: int = MAX_LINE_BYTES) -> None:
        self._stream = stream
        self._max_line = max_line
        self._lines: deque[bytes] = deque()
        # This buffers the start of a line whose newline has not arrived yet.
        self._begun = b""

    def next(self) -> WatchEvent | None:
        """Wait for the next event. The transport's `read_timeout` applies to each read."""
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
        """Close the connection. A `next` that is blocked in another thread raises StreamClosed."""
        self._stream.close()


class ListWatch:
    """A ListerWatcher for one API path, which covers one kind in one namespace or in all.

    With `metadata_only`, the API server sends PartialObjectMetadata instead of whole objects. That
    needs the same RBAC permissions.

    With `never_older`, a list for resourceVersion "0" (any cached state) requests the latest state
    instead. Otherwise an API server with a stale cache could show a restarted process objects that
    the process had already deleted.
    """

    def __init__(
        self,
        client: RestClient,
        path: str,
        *,
        metadata_only: bool = False,
        never_older: bool = False,
    ) -> None:
        self._client = client
        self._path = path
        self._never_older = never_older
        self._accept_list = METADATA_LIST if metadata_only else JSON
        self._accept_watch = METADATA_ONE if metadata_only else JSON

    def list(self, resource_version: str, limit: int, continue_token: str) -> ListPage:
        """Get one page of the list."""
        query: list[tuple[str, str]] = []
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
        # Go serializes an empty (nil) slice as null.
        items = []
    if not isinstance(metadata, dict) or not isinstance(items, list):
        raise UnexpectedAnswer(f"GET {path}: the response is not a list of objects")
    version = metadata.get("resourceVersion")
    token = metadata.get("continue")
    return ListPage(
        items,
        version if isinstance(version, str) else "",
        token if isinstance(token, str) else "",
    )
