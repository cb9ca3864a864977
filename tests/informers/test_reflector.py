"""What a reflector asks for after each answer, event and error, and how long it waits before."""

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


# The error, what comes next, and after which wait.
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
def test_after_a_failed_list(name):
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
def test_after_a_watch_that_was_not_opened(name):
    error, then, wait = OPENING[name]
    source = ScriptedListWatch([page(7, A5), page(8, A5)], [error])
    rig = Rig(source)
    rig.settle(seconds=5)
    assert source.versions[:3] == [FIRST, WATCH, then]
    assert wait[0] <= waits(source)[1] <= wait[1]
    assert rig.told == [("add", "a/a", "5", True)]
    assert rig.informer.last_error is None


@pytest.mark.parametrize("name", STREAMS)
def test_after_a_watch_that_ended(name, caplog):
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


def test_events_and_bookmarks_move_the_version():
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
def test_an_event_that_is_not_understood_neither_ends_the_watch_nor_becomes_a_version(strange):
    source = ScriptedListWatch([page(7, A5)], [[strange, added(obj("b", 8)), strange, END]])
    rig = Rig(source)
    rig.settle(seconds=1)
    assert source.versions == [FIRST, WATCH, ("WATCH", "8")]
    assert rig.told == [("add", "a/a", "5", True), ("add", "a/b", "8", False)]


# --- lists -----------------------------------------------------------------------------------


def test_a_list_after_a_410_is_of_the_latest_version_and_in_pages():
    """`limit` beside a version means exactly that one: the state of before, for ever."""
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
def test_a_list_that_fails_in_the_middle_starts_again_and_replaces_nothing(error, limit, wait):
    source = ScriptedListWatch(
        [page(7, A5, obj("b", 6)), page(8, A5, token="t"), error, page(8, A5, obj("b", 6))],
        [EXPIRED],
    )
    rig = Rig(source)
    rig.settle(seconds=5)
    assert source.calls[3:5] == [("LIST", "", 500, "t"), ("LIST", "", limit, "")]
    assert wait[0] <= waits(source)[3] <= wait[1]
    assert [told[0] for told in rig.told] == ["add", "add"]


def test_a_server_that_gives_pages_though_nobody_asked_for_them_is_not_hurried():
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
    """Always at the same place of a range: 0 is its beginning, 0.5 its middle."""

    def __init__(self, place):
        super().__init__()
        self.random = lambda: place


@pytest.mark.parametrize(("place", "first", "second"), [(0.5, 450, 150), (0, 300, 240)])
def test_an_event_that_never_came_is_made_up_for_by_a_list_when_it_is_due(place, first, second):
    source = ScriptedListWatch(
        [page(7, A5, obj("b", 6)), page(9, obj("a", 8))], [[first, END], [second, END]]
    )
    rig = Rig(source, rng=Always(place), relist_seconds=600)
    rig.settle()
    assert source.calls[:4] == [
        ("LIST", "0", 500, ""),
        ("WATCH", "7", first),
        ("WATCH", "7", second),  # no longer than until the list is due
        ("LIST", "", 500, ""),
    ]
    assert rig.told[2:] == [("delete", "a/b", "6", True), ("update", "a/a", "5", "8")]


def test_a_list_that_is_due_soon_still_leaves_a_watch_a_second():
    source = ScriptedListWatch([page(7)], [[2, END]])
    Rig(source, relist_seconds=0.5).settle()
    assert [call[2] for call in source.calls if call[0] == "WATCH"] == [1, 1]


def test_a_watch_lasts_between_five_and_ten_minutes():
    source = ScriptedListWatch([page(7)], [[60, END]] * 200)
    Rig(source).settle()
    seconds = [call[2] for call in source.calls if call[0] == "WATCH"]
    assert all(300 <= s < 600 and isinstance(s, int) for s in seconds)
    assert max(seconds) - min(seconds) > 200


def test_a_restored_etcd_is_noticed_before_the_next_watch():
    """A watch from a version that is yet to come is taken, and says nothing."""
    source = ScriptedListWatch([page(700, A5), page(70, obj("a", 60))])
    source.current = 70
    rig = Rig(source)
    rig.settle(seconds=2)
    assert source.versions == [FIRST, LIST, ("WATCH", "70")]
    assert rig.told[1:] == [("update", "a/a", "5", "60")]


# --- waits -----------------------------------------------------------------------------------


def test_each_failure_waits_longer_also_with_good_lists_between():
    source = ScriptedListWatch([page(n) for n in range(1, 20)], [FORBIDDEN] * 8)
    Rig(source).settle(seconds=100)
    found = [wait for wait in waits(source) if wait][:8]
    nominal = [0.8, 1.6, 3.2, 6.4, 10, 10, 10, 10]
    assert all(n <= wait < 2 * n for n, wait in zip(nominal, found, strict=True))
    assert len({round(wait / n, 3) for n, wait in zip(nominal, found, strict=True)}) > 6


def test_two_quiet_minutes_start_the_backoff_over():
    ends = [[quiet, error_event(500, "InternalError")] for quiet in (1, 1, 119, 121, 1)]
    source = ScriptedListWatch([page(n) for n in range(1, 20)], ends)
    Rig(source).settle(seconds=400)
    found = [wait - end[0] for wait, end in zip(waits(source)[1::2], ends, strict=False)]
    assert [next(n for n in (0.8, 1.6, 3.2) if n <= w < 2 * n) for w in found] == [
        *(0.8, 1.6, 3.2),
        *(0.8, 1.6),
    ]


def test_watches_that_a_proxy_cuts_are_no_failures():
    ends = [*[[error_event(500, "InternalError")]] * 5, *[[60, END]] * 3, [EXPIRED]]
    source = ScriptedListWatch([page(n) for n in range(1, 20)], ends)
    Rig(source).settle(seconds=400)
    assert waits(source)[9] > 10
    assert BACKOFF[0] <= waits(source)[-2] < BACKOFF[1]


def test_what_an_outage_built_up_does_not_hold_up_a_server_that_answers():
    source = ScriptedListWatch([page(7), *[REFUSED] * 8, EXPIRED, page(9)], [REFUSED])
    Rig(source).settle(seconds=200)
    assert source.versions[-2:] == [LIST, ("WATCH", "9")]
    assert waits(source)[-3] > 10
    assert BACKOFF[0] <= waits(source)[-2] < BACKOFF[1]


def test_once_somebody_got_an_answer_it_tries_at_once_and_the_backoff_starts_over():
    answered = [0.0]
    source = ScriptedListWatch([*[REFUSED] * 4, EXPIRED])
    rig = Rig(source, last_answer=lambda: answered[0])
    while len(source.calls) < 4:
        rig.clock.advance(rig.step())
    assert rig.step() <= 1.0  # it looks again soon, whenever its own next try is due
    assert len(source.calls) == 4
    answered[0] = rig.clock.monotonic()
    assert BACKOFF[0] <= rig.step() < BACKOFF[1]
    assert len(source.calls) == 5


def test_who_was_answered_is_not_hurried():
    source = ScriptedListWatch([THROTTLED])
    rig = Rig(source, last_answer=lambda: float("inf"))
    assert rig.step() == 3.0
    rig.clock.advance(1.0)
    assert rig.step() == pytest.approx(2.0)
    assert len(source.calls) == 1


def test_a_pause_of_days_is_cut_to_ten_minutes():
    assert Rig(ScriptedListWatch([StatusError(429, retry_after=86400.0)])).step() == 600.0


# --- the end ---------------------------------------------------------------------------------


def test_stop_ends_the_stream_and_all_steps():
    source = ScriptedListWatch([page(7)])
    rig = Rig(source)
    rig.settle()
    rig.informer.stop()
    assert source.streams[0].closed
    assert rig.step() == float("inf")
    assert rig.step() == float("inf")
    assert rig.reflector.state.name == "STOPPED"


def test_stop_while_a_watch_is_being_opened_closes_it():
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
