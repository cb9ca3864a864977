"""Streams the changes to a resource's objects as watch events."""

from __future__ import annotations

from collections.abc import Callable, Iterator

import orjson

from controller.process.clock import Clock
from sandbox.apiserver import errors
from sandbox.apiserver.forms import View
from sandbox.apiserver.messages import Request
from sandbox.apiserver.objects import Object, with_metadata
from sandbox.apiserver.reading import Selection, parse_number
from sandbox.apiserver.store import Change, Store, TooOldError

BOOKMARK_SECONDS = 60.0
# The last bookmark is sent this many seconds before the watch times out.
BEFORE_END_SECONDS = 2.0
INITIAL_EVENTS_END = "k8s.io/initial-events-end"


class Watch:
    """The event stream of one watch request. One thread may read it, and any may close it.

    The watch ends when `is_current` returns False, which means that the resource's CRD was changed
    or removed.
    """

    def __init__(
        self,
        store: Store,
        selection: Selection,
        view: View,
        request: Request,
        *,
        clock: Clock,
        is_current: Callable[[], bool],
    ) -> None:
        """Start the watch. Raise StatusError for a malformed number or incompatible options."""
        self._store = store
        self._selection = selection
        self._view = view
        self._clock = clock
        self._is_current = is_current
        self._bookmarks = request.flag("allowWatchBookmarks")
        self._pending: list[bytes] = []
        self._ended = False
        timeout = parse_number(request.query, "timeoutSeconds")
        self._end = clock.monotonic() + timeout if timeout else float("inf")
        self._next_bookmark = self._bookmark_after(clock.monotonic())
        self._revision = parse_number(request.query, "resourceVersion")
        _check_version_match(request)
        if request.flag("sendInitialEvents"):
            self._stream_list()
        elif "sendInitialEvents" in request.query:
            self._revision = self._revision or store.revision
        elif not self._revision:
            self._tell_present_state()
        self._told = self._revision

    def _stream_list(self) -> None:
        """Queue an ADDED event for each existing object, then a bookmark if those are allowed.

        kubectl 1.35 and later requests this instead of a list, and waits for the bookmark.
        """
        if self._revision > self._store.revision:
            self._fail(errors.version_too_large(self._revision, self._store.revision))
            return
        self._tell_present_state()
        if self._bookmarks:
            end = with_metadata(self._bookmark(), annotations={INITIAL_EVENTS_END: "true"})
            self._pending.append(_line("BOOKMARK", self._view.one(end)))

    def _tell_present_state(self) -> None:
        stored, self._revision = self._store.snapshot(self._selection.resource.storage)
        self._tell("ADDED", *filter(self._selection.contains, stored))

    def _fail(self, error: errors.StatusError) -> None:
        self._pending.append(_line("ERROR", error.status()))
        self._ended = True

    def read(self) -> bytes | None:
        """Return pending events as JSON lines, None if there are none yet, or b"" at the end."""
        self._ended = self._ended or not self._is_current()
        if not self._ended:
            self._collect()
        told = b"".join(self._pending)
        self._pending.clear()
        return told or (b"" if self._ended else None)

    def close(self) -> None:
        """End the watch."""
        self._ended = True

    def _collect(self) -> None:
        storage = self._selection.resource.storage
        try:
            changes, self._revision = self._store.changes(storage, self._revision)
        except TooOldError as error:
            message = f"too old resource version: {self._revision} ({error.oldest})"
            self._fail(errors.expired(message))
            return
        for change in changes:
            for kind, stored in self._events(change):
                self._tell(kind, stored)
        self._tick()

    def _tell(self, kind: str, *stored: Object) -> None:
        self._pending += [
            _line(kind, self._view.one(self._selection.load(each))) for each in stored
        ]

    def _events(self, change: Change) -> Iterator[tuple[str, Object]]:
        """Yield the watch event for a change. An object that stops matching is sent as DELETED."""
        was = change.old is not None and self._selection.contains(change.old)
        if change.new is not None and self._selection.contains(change.new):
            yield ("MODIFIED" if was else "ADDED"), change.new
        elif was and change.old is not None:
            # Send the object's previous state, with the resourceVersion of this change.
            yield "DELETED", with_metadata(change.old, resourceVersion=str(change.revision))

    def _tick(self) -> None:
        """Queue a bookmark if it is due, and end the watch if it has timed out."""
        now = self._clock.monotonic()
        if now >= self._next_bookmark:
            if self._bookmarks and self._revision > self._told:
                self._pending.append(_line("BOOKMARK", self._bookmark()))
            self._next_bookmark = self._bookmark_after(now)
        self._ended = now >= self._end

    def _bookmark_after(self, now: float) -> float:
        last = self._end - BEFORE_END_SECONDS
        return min(now + BOOKMARK_SECONDS, last) if now < last else float("inf")

    def _bookmark(self) -> Object:
        resource = self._selection.resource
        metadata = {"resourceVersion": str(self._revision)}
        return {"kind": resource.kind, "apiVersion": resource.api_version, "metadata": metadata}


def _check_version_match(request: Request) -> None:
    match = request.query.get("resourceVersionMatch", "")
    if "sendInitialEvents" in request.query:
        wanted = "NotOlderThan"
        message = f"sendInitialEvents requires setting resourceVersionMatch to {wanted}"
    else:
        wanted = ""
        message = "resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided"
    if match != wanted:
        cause = errors.forbidden_value("resourceVersionMatch", message)
        raise errors.invalid(kind="ListOptions", group="meta.k8s.io", name="", causes=[cause])


def _line(kind: str, obj: Object) -> bytes:
    return orjson.dumps({"type": kind, "object": obj}, option=orjson.OPT_APPEND_NEWLINE)
