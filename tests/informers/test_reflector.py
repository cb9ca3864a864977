"""Tests of which request a reflector sends after each event or error, and after what delay."""

import itertools
import logging
import random

import pytest

from informers import (
    ConnectionFailed,
    DeadlineExceeded,
    GarbledStream,
    StatusError,
    StreamClosed,
    UnexpectedAnswer,
)
from tests.informers.scripted import (
    BROKEN,
    END,
    EXPIRED,
    FORBIDDEN,
    MISSING,
    REFUSED,
    THROTTLED,
    Rig,
    ScriptedListWatch,
    added,
    bookmark,
    deleted,
    error_event,
    modified,
    obj,
    page,
)

A5 = obj("a", 5)
LATE = DeadlineExceeded("late", sent=True)
RESET = ConnectionFailed("reset", sent=True)

BACKOFF = (0.8, 1.6)
AS_ASKED = (3.0, 3.0)
FIRST = ("LIST", "0")
LIST = ("LIST", "")
WATCH = ("WATCH", "7")


def waits(source):
    return [after - before for before, after in itertools.pairwise(source.times)]


# Each case in the next three tables starts with the scripted failure or stream, and ends with the
# expected range of seconds until the next request. OPENING and STREAMS also give that request.
LISTING = {
    "refused connection": (REFUSED, BACKOFF),
    "deadline": (LATE, BACKOFF),
    "429 with Retry-After": (THROTTLED, AS_ASKED),
    "404, the CRD is missing": (MISSING, BACKOFF),
    "not understood": (UnexpectedAnswer("html"), BACKOFF),
    "no version": (page(""), BACKOFF),
    "version 0": (page("0"), BACKOFF),
    "a Status in an object's place": (
        page(7, {"kind": "Status", "metadata": {"name": "x"}}),
        BACKOFF,
    ),
}
OPENING = {
    "refused: etcd may be restored meanwhile": (REFUSED, LIST, BACKOFF),
    "reset": (RESET, LIST, BACKOFF),
    "deadline": (LATE, LIST, BACKOFF),
    "429 with Retry-After": (THROTTLED, WATCH, AS_ASKED),
    "403": (FORBIDDEN, LIST, BACKOFF),
    "410": (EXPIRED, LIST, BACKOFF),
}
PAUSE = {"details": {"retryAfterSeconds": 3}}
STREAMS = {
    "clean end": ([60, END], WATCH, (60, 60)),
    "one a second": ([bookmark(7), 0.4, END], WATCH, (1, 1)),
    "closed at once, and it brought nothing": ([0.5, END], LIST, (1.3, 2.1)),
    "reset at once, and it brought nothing": ([0.5, RESET], LIST, (1.3, 2.1)),
    "silent for too long": ([300, LATE], LIST, (300.8, 301.6)),
    "reset by a load balancer": ([300, RESET], WATCH, (300, 300)),
    "garbage": ([bookmark(7), GarbledStream("x")], LIST, BACKOFF),
    "closed by somebody else": ([bookmark(7), StreamClosed("x")], LIST, BACKOFF),
    "410": ([error_event(410, "Expired")], LIST, BACKOFF),
    "429": ([error_event(429, "TooManyRequests")], WATCH, BACKOFF),
    "429 with a pause": ([error_event(429, "TooManyRequests", **PAUSE)], WATCH, AS_ASKED),
    "an error that is no Status": (
        [error_event(0, "")._replace(object={"a": None})],
        LIST,
        BACKOFF,
    ),
}


@pytest.mark.parametrize("name", LISTING)
def test_reflector_waits_and_retries_after_failed_list(name):
    error, wait = LISTING[name]
    source = ScriptedListWatch([error, page(7, A5)])
    rig = Rig(source)
    rig.step()
    assert rig.informer.last_error is not None
    rig.settle(seconds=5)
    assert source.versions == [FIRST, FIRST, WATCH]
    assert wait[0] <= waits(source)[0] <= wait[1]
    assert rig.informer.last_error is None


@pytest.mark.parametrize("name", OPENING)
def test_reflector_relists_after_failed_watch_request_unless_throttled(name):
    error, then, wait = OPENING[name]
    source = ScriptedListWatch([page(7, A5), page(8, A5)], [error])
    rig = Rig(source)
    rig.settle(seconds=5)
    assert source.versions[:3] == [FIRST, WATCH, then]
    assert wait[0] <= waits(source)[1] <= wait[1]
    assert rig.told == [("add", "a/a", "5", True)]
    assert rig.informer.last_error is None


@pytest.mark.parametrize("name", STREAMS)
def test_reflector_resumes_watch_or_relists_depending_on_how_the_watch_ended(name, caplog):
    caplog.set_level(logging.INFO)
    steps, then, wait = STREAMS[name]
    source = ScriptedListWatch([page(7, A5), page(8, A5)], [steps])
    rig = Rig(source)
    rig.settle(seconds=400)
    assert source.versions[:3] == [FIRST, WATCH, then]
    assert wait[0] <= round(waits(source)[1], 6) <= wait[1]
    assert source.streams[0].closed
    assert rig.told == [("add", "a/a", "5", True)]
    assert ("the watch broke" in caplog.text) is (name == "reset by a load balancer")


def test_watch_resumes_from_resource_version_of_last_event_or_bookmark():
    events = [added(obj("b", 8)), modified(obj("a", 9)), deleted(obj("b", 10)), 2]
    source = ScriptedListWatch([page(7, A5)], [[*events, END], [bookmark(20), 2, END]])
    rig = Rig(source)
    rig.settle()
    assert source.versions == [FIRST, WATCH, ("WATCH", "10"), ("WATCH", "20")]
    assert rig.reflector.last_sync_rv == "20"


def without(item, *path):
    *parents, last = path
    inner = item
    for parent in parents:
        inner = inner[parent]
    del inner[last]
    return item


@pytest.mark.parametrize(
    "strange",
    [
        added(without(obj("x", 1), "metadata")),
        added(without(obj("x", 1), "metadata", "name")),
        added(obj("x", 1) | {"kind": "Status"}),
        added({"metadata": {"name": None, "resourceVersion": "99"}}),
        added({"metadata": {"name": "x", "namespace": 3, "resourceVersion": "99"}}),
        modified({"metadata": []}),
        deleted({}),
        bookmark("0"),
        bookmark(99)._replace(object={}),
        bookmark(99)._replace(object={"metadata": {"resourceVersion": None}}),
        bookmark(99)._replace(object={"metadata": {"resourceVersion": 99}}),
        bookmark(99)._replace(type="NEWS"),
    ],
)
def test_malformed_event_neither_ends_watch_nor_changes_resource_version(strange):
    source = ScriptedListWatch([page(7, A5)], [[strange, added(obj("b", 8)), strange, END]])
    rig = Rig(source)
    rig.settle(seconds=1)
    assert source.versions == [FIRST, WATCH, ("WATCH", "8")]
    assert rig.told == [("add", "a/a", "5", True), ("add", "a/b", "8", False)]


# --- lists -----------------------------------------------------------------------------------


def test_relist_after_410_requests_latest_resource_version_in_pages():
    """The relist must not send the last resourceVersion.

    Together with `limit`, the API server would return exactly that old version every time.
    """
    source = ScriptedListWatch([page(7, A5, token="t"), page(7), page(9, obj("a", 8))], [EXPIRED])
    rig = Rig(source)
    rig.settle(seconds=3)
    assert [call for call in source.calls if call[0] == "LIST"] == [
        ("LIST", "0", 500, ""),
        ("LIST", "0", 500, "t"),
        ("LIST", "", 500, ""),
    ]
    assert rig.told[1:] == [("update", "a/a", "5", "8")]


@pytest.mark.parametrize(
    ("error", "limit", "wait"), [(EXPIRED, 0, (0, 0)), (BROKEN, 500, (1.6, 3.2))]
)
def test_list_restarts_without_changing_the_cache_when_a_later_page_fails(error, limit, wait):
    source = ScriptedListWatch(
        [page(7, A5, obj("b", 6)), page(8, A5, token="t"), error, page(8, A5, obj("b", 6))],
        [EXPIRED],
    )
    rig = Rig(source)
    rig.settle(seconds=5)
    assert source.calls[3:5] == [("LIST", "", 500, "t"), ("LIST", "", limit, "")]
    assert wait[0] <= waits(source)[3] <= wait[1]
    assert [told[0] for told in rig.told] == ["add", "add"]


def test_reflector_backs_off_when_continue_token_of_list_without_limit_expires():
    source = ScriptedListWatch([page(7, token="t"), EXPIRED] * 2)
    Rig(source).settle(seconds=2)
    assert [call[2:] for call in source.calls[:5]] == [
        (500, ""),
        (500, "t"),
        (0, ""),
        (0, "t"),
        (500, ""),
    ]
    assert BACKOFF[0] <= waits(source)[3] < BACKOFF[1]


class Always(random.Random):
    """A Random that always picks the same point of a range (0 is the start, 0.5 the middle)."""

    def __init__(self, place):
        super().__init__()
        self.random = lambda: place


@pytest.mark.parametrize(("place", "first", "second"), [(0.5, 450, 150), (0, 300, 240)])
def test_periodic_relist_delivers_changes_that_the_watch_missed(place, first, second):
    source = ScriptedListWatch(
        [page(7, A5, obj("b", 6)), page(9, obj("a", 8))], [[first, END], [second, END]]
    )
    rig = Rig(source, rng=Always(place), relist_seconds=600)
    rig.settle()
    assert source.calls[:4] == [
        ("LIST", "0", 500, ""),
        ("WATCH", "7", first),
        # The second watch is shortened so that it ends when the relist is due.
        ("WATCH", "7", second),
        ("LIST", "", 500, ""),
    ]
    assert rig.told[2:] == [("delete", "a/b", "6", True), ("update", "a/a", "5", "8")]


def test_watch_timeout_is_at_least_one_second():
    source = ScriptedListWatch([page(7)], [[2, END]])
    Rig(source, relist_seconds=0.5).settle()
    assert [call[2] for call in source.calls if call[0] == "WATCH"] == [1, 1]


def test_watch_timeout_is_random_between_five_and_ten_minutes():
    source = ScriptedListWatch([page(7)], [[60, END]] * 200)
    Rig(source).settle()
    seconds = [call[2] for call in source.calls if call[0] == "WATCH"]
    assert all(300 <= s < 600 and isinstance(s, int) for s in seconds)
    assert max(seconds) - min(seconds) > 200


def test_reflector_relists_when_etcd_restore_lowers_the_resource_version():
    """The API server would accept a watch from a future resourceVersion, and send no events."""
    source = ScriptedListWatch([page(700, A5), page(70, obj("a", 60))])
    source.current = 70
    rig = Rig(source)
    rig.settle(seconds=2)
    assert source.versions == [FIRST, LIST, ("WATCH", "70")]
    assert rig.told[1:] == [("update", "a/a", "5", "60")]


# --- waits -----------------------------------------------------------------------------------


def test_backoff_grows_with_each_watch_failure_despite_successful_lists():
    source = ScriptedListWatch([page(n) for n in range(1, 20)], [FORBIDDEN] * 8)
    Rig(source).settle(seconds=100)
    found = [wait for wait in waits(source) if wait][:8]
    nominal = [0.8, 1.6, 3.2, 6.4, 10, 10, 10, 10]
    assert all(n <= wait < 2 * n for n, wait in zip(nominal, found, strict=True))
    assert len({round(wait / n, 3) for n, wait in zip(nominal, found, strict=True)}) > 6


def test_backoff_resets_after_two_minutes_without_failure():
    ends = [[quiet, error_event(500, "InternalError")] for quiet in (1, 1, 119, 121, 1)]
    source = ScriptedListWatch([page(n) for n in range(1, 20)], ends)
    Rig(source).settle(seconds=400)
    found = [wait - end[0] for wait, end in zip(waits(source)[1::2], ends, strict=False)]
    assert [next(n for n in (0.8, 1.6, 3.2) if n <= w < 2 * n) for w in found] == [
        *(0.8, 1.6, 3.2),
        *(0.8, 1.6),
    ]


def test_watches_closed_every_minute_do_not_prevent_backoff_reset():
    ends = [*[[error_event(500, "InternalError")]] * 5, *[[60, END]] * 3, [EXPIRED]]
    source = ScriptedListWatch([page(n) for n in range(1, 20)], ends)
    Rig(source).settle(seconds=400)
    assert waits(source)[9] > 10
    assert BACKOFF[0] <= waits(source)[-2] < BACKOFF[1]


def test_backoff_resets_when_server_responds_after_an_outage():
    source = ScriptedListWatch([page(7), *[REFUSED] * 8, EXPIRED, page(9)], [REFUSED])
    Rig(source).settle(seconds=200)
    assert source.versions[-2:] == [LIST, ("WATCH", "9")]
    assert waits(source)[-3] > 10
    assert BACKOFF[0] <= waits(source)[-2] < BACKOFF[1]


def test_reflector_retries_immediately_when_another_client_reaches_the_server():
    answered = [0.0]
    source = ScriptedListWatch([*[REFUSED] * 4, EXPIRED])
    rig = Rig(source, last_answer=lambda: answered[0])
    while len(source.calls) < 4:
        rig.clock.advance(rig.step())
    # During a long backoff, the reflector still checks `last_answer` at least once a second.
    assert rig.step() <= 1.0
    assert len(source.calls) == 4
    answered[0] = rig.clock.monotonic()
    assert BACKOFF[0] <= rig.step() < BACKOFF[1]
    assert len(source.calls) == 5


def test_reflector_honors_retry_after_even_when_other_clients_reach_the_server():
    source = ScriptedListWatch([THROTTLED])
    rig = Rig(source, last_answer=lambda: float("inf"))
    assert rig.step() == 3.0
    rig.clock.advance(1.0)
    assert rig.step() == pytest.approx(2.0)
    assert len(source.calls) == 1


def test_retry_after_is_capped_at_ten_minutes():
    assert Rig(ScriptedListWatch([StatusError(429, retry_after=86400.0)])).step() == 600.0


# --- stopping --------------------------------------------------------------------------------


def test_stopping_informer_closes_watch_stream_and_stops_reflector():
    source = ScriptedListWatch([page(7)])
    rig = Rig(source)
    rig.settle()
    rig.informer.stop()
    assert source.streams[0].closed
    assert rig.step() == float("inf")
    assert rig.step() == float("inf")
    assert rig.reflector.state.name == "STOPPED"


def test_watch_stream_is_closed_when_informer_stops_during_the_watch_request():
    source = ScriptedListWatch([page(7)])
    rig = Rig(source)
    rig.step()
    opened = source.watch

    def stopping(*call):
        rig.informer.stop()
        return opened(*call)

    source.watch = stopping
    rig.step()
    assert source.streams[0].closed
    assert rig.step() == float("inf")
