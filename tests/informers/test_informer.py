"""What a store and its handlers see of what a server says."""

import logging
import threading
import weakref

import pytest

from informers import ConnectionFailed, ListPage, by_namespace, drop_metadata
from tests.informers.scripted import (
    EXPIRED,
    Recorder,
    Rig,
    ScriptedListWatch,
    added,
    deleted,
    modified,
    obj,
    page,
)


def test_the_first_list_is_told_as_initial_and_what_follows_is_not():
    source = ScriptedListWatch(
        [page(7, obj("a", 5))],
        [[added(obj("b", 8)), modified(obj("a", 9)), deleted(obj("b", 10))]],
    )
    rig = Rig(source)
    rig.settle()
    assert rig.told == [
        ("add", "a/a", "5", True),
        ("add", "a/b", "8", False),
        ("update", "a/a", "5", "9"),
        ("delete", "a/b", "10", False),
    ]
    assert rig.store.keys() == ["a/a"]


def test_synced_of_a_handler_is_after_its_last_initial_add():
    synced = []

    class Asking(Recorder):
        def on_add(self, obj, initial):
            synced.append(registration.has_synced())

    rig = Rig(ScriptedListWatch([page(7, obj("a", 5), obj("b", 6))]))
    registration = rig.informer.add_handler(Asking())
    rig.settle()
    assert rig.informer.has_synced()
    assert not registration.has_synced()
    rig.deliver()
    assert registration.has_synced()
    assert synced == [False, False]


def test_the_transform_runs_before_an_object_is_stored():
    secret = obj("a", 5)
    secret["metadata"] |= {"annotations": {"x": "y"}, "managedFields": [], "labels": {"l": "m"}}
    drop = drop_metadata("annotations", "managedFields")
    rig = Rig(ScriptedListWatch([page(7, secret)]), transform=drop)
    rig.step()
    (stored,) = rig.store.list()
    assert set(stored["metadata"]) == {"name", "namespace", "uid", "resourceVersion", "labels"}


def test_whoever_steps_a_handler_is_woken_when_there_is_something():
    rig = Rig(ScriptedListWatch([page(7, obj("a", 5))], [[added(obj("b", 8)), None]]))
    woken = []
    rig.registration.on_pending(lambda: woken.append(rig.registration.pending))
    rig.step()
    assert woken[-1] > 0
    rig.deliver()
    woken.clear()
    rig.step(2)
    assert woken == [1]


def test_whoever_is_woken_may_wait_for_a_thread_that_asks_the_informer():
    events = [added(obj("b", 8)), deleted(obj("b", 9))]
    rig = Rig(ScriptedListWatch([page(7, obj("a", 5))], [events]))
    synced = []

    def wake():
        asks = threading.Thread(target=lambda: synced.append(rig.informer.has_synced()))
        asks.start()
        asks.join(5)
        assert synced

    rig.registration.on_pending(wake)
    rig.settle()
    assert synced == [False, True, True, True]


def test_after_stop_nothing_is_told_and_no_handler_joins():
    rig = Rig(ScriptedListWatch([page(7, obj("a", 5))]))
    rig.settle()
    rig.informer.stop()
    assert rig.told == []
    with pytest.raises(RuntimeError, match="users has been stopped"):
        rig.informer.add_handler(Recorder())


def test_a_handler_that_is_stopped_in_the_middle_of_a_long_list_hears_no_more():
    class Stopping(Recorder):
        def on_add(self, obj, initial):
            super().on_add(obj, initial)
            registration.stop()

    rig = Rig(ScriptedListWatch([page(7, obj("a", 5), obj("b", 6))]))
    stopping = Stopping()
    registration = rig.informer.add_handler(stopping)
    rig.settle()
    registration.step()
    assert len(stopping.told) == 1


def test_several_namespaces_are_synced_when_all_have_been_listed():
    a = ScriptedListWatch([page(7, obj("x", 5))])
    b = ScriptedListWatch([page(7, obj("y", 6, namespace="b"))])
    rig = Rig(by_namespace(["a", "b"], {"a": a, "b": b}.get))
    first, second = rig.informer.reflectors
    first.step()
    rig.deliver()
    assert not rig.informer.has_synced()
    assert not rig.registration.has_synced()
    assert rig.informer.last_contact is None
    rig.clock.advance(1)
    second.step()
    assert rig.informer.last_contact == first.last_contact < second.last_contact
    assert rig.informer.has_synced()
    assert not rig.registration.has_synced()
    assert rig.told == [("add", "a/x", "5", True), ("add", "b/y", "6", True)]
    assert rig.registration.has_synced()


@pytest.mark.parametrize("namespaces", [[], ["a", ""]])
def test_no_namespace_at_all_is_refused(namespaces):
    with pytest.raises(ValueError, match="namespaces"):
        by_namespace(namespaces, lambda _: ScriptedListWatch([]))


class Counts:
    def __init__(self):
        self.told = []

    def listed(self, name, seconds, objects):
        self.told.append(("listed", name, objects))

    def event(self, name, event_type):
        self.told.append((event_type, name))

    def failed(self, name, error):
        self.told.append(("failed", name, error))

    def handler_failed(self, name):
        self.told.append(("handler_failed", name))


def test_metrics_are_told_of_lists_events_and_failures():
    class Raiser(Recorder):
        def on_add(self, obj, initial):
            raise ValueError

    counts = Counts()
    source = ScriptedListWatch([page(7, obj("a", 5)), page(8)], [EXPIRED, [added(obj("b", 9))]])
    rig = Rig(source, metrics=counts)
    rig.informer.add_handler(Raiser(), name="raiser")
    rig.settle(seconds=2)
    rig.deliver()
    assert counts.told == [
        ("listed", "users", 1),
        ("failed", "users", "EXPIRED"),
        ("listed", "users", 0),
        ("ADDED", "users"),
        ("handler_failed", "raiser"),
        ("handler_failed", "raiser"),
    ]


def test_nothing_logged_holds_an_object(caplog):
    class Raiser(Recorder):
        def on_add(self, obj, initial):
            raise ValueError(obj)

    caplog.set_level(logging.DEBUG)
    secret = obj("a", 5, data={"password": "hunter2"})
    strange = {"kind": "Odd", "data": "hunter2"}
    source = ScriptedListWatch([page(7, secret)], [[added(strange), modified(secret)]])
    rig = Rig(source, logger=logging.getLogger("mine"))
    rig.informer.add_handler(Raiser())
    rig.settle()
    rig.deliver()
    line = Raiser.on_add.__code__.co_firstlineno + 1
    assert f"handler raised ValueError for a/a at {__file__}:{line}," in caplog.text
    assert "an invalid object (type ADDED, kind Odd)" in caplog.text
    assert {record.name for record in caplog.records} == {"mine"}
    assert "hunter2" not in caplog.text
    assert "hunter2" not in repr([rig.informer, rig.registration, rig.reflector])


def test_threads_that_reflect_deliver_and_add_handlers_together_lose_nothing():
    count = 2000
    events = [added(obj(f"o{n}", n)) for n in range(1, count + 1)]
    rig = Rig(ScriptedListWatch([page(1)], [events]))
    recorders = [Recorder() for _ in range(10)]
    done = threading.Event()

    def deliver():
        while not done.is_set():
            rig.deliver()

    threads = [threading.Thread(target=deliver, name="deliver")]
    threads.append(threading.Thread(target=rig.settle, name="reflect"))
    for thread in threads:
        thread.start()
    for recorder in recorders:
        rig.informer.add_handler(recorder)
    threads[1].join(30)
    done.set()
    threads[0].join(30)
    rig.deliver()
    for recorder in recorders:
        assert sorted(told[1] for told in recorder.told) == sorted(
            f"a/o{n}" for n in range(1, count + 1)
        )


class Tracked(dict):
    """An object of a list, whose end can be seen."""


def test_a_page_is_let_go_before_the_next_one_is_asked_for():
    """Else a list that comes again is in memory twice."""
    parsed, left = [], []

    class Source(ScriptedListWatch):
        def list(self, resource_version, limit, continue_token):
            left.append(sum(end() is not None for end in parsed))
            number = int(continue_token or 0)
            items = [Tracked(obj(f"o{number}{n}", 5)) for n in range(10)]
            parsed.extend(map(weakref.ref, items))
            return ListPage(items, "9", str(number + 1) if number < 3 else "")

    rig = Rig(Source(watches=[EXPIRED]), relist_seconds=1)
    rig.settle(seconds=3)
    assert len(rig.store) == 40
    assert left[:8] == [0] * 8


def test_of_a_list_that_broke_off_nothing_is_kept():
    """The error is, for as long as the server is away, and its traceback leads to the objects."""
    broken = ConnectionFailed("reset", sent=True)
    rig = Rig(ScriptedListWatch([page(7, obj("a", 5), token="t"), broken]))
    rig.step()
    assert rig.informer.last_error is broken
    assert broken.__traceback__ is None
