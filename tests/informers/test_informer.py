"""Tests of how SharedInformer fills its cache and notifies its event handlers."""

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


def test_on_add_gets_initial_true_only_for_objects_of_the_first_list():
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


def test_handler_has_synced_only_after_all_initial_adds_are_delivered():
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


def test_transform_runs_before_an_object_is_stored():
    secret = obj("a", 5)
    secret["metadata"] |= {"annotations": {"x": "y"}, "managedFields": [], "labels": {"l": "m"}}
    drop = drop_metadata("annotations", "managedFields")
    rig = Rig(ScriptedListWatch([page(7, secret)]), transform=drop)
    rig.step()
    (stored,) = rig.store.list()
    assert set(stored["metadata"]) == {"name", "namespace", "uid", "resourceVersion", "labels"}


def test_on_pending_callback_runs_when_a_notification_is_queued():
    rig = Rig(ScriptedListWatch([page(7, obj("a", 5))], [[added(obj("b", 8)), None]]))
    woken = []
    rig.registration.on_pending(lambda: woken.append(rig.registration.pending))
    rig.step()
    assert woken[-1] > 0
    rig.deliver()
    woken.clear()
    rig.step(2)
    assert woken == [1]


def test_on_pending_callback_does_not_deadlock_with_thread_calling_has_synced():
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


def test_stopped_informer_delivers_no_notifications_and_rejects_new_handlers():
    rig = Rig(ScriptedListWatch([page(7, obj("a", 5))]))
    rig.settle()
    rig.informer.stop()
    assert rig.told == []
    with pytest.raises(RuntimeError, match="users has been stopped"):
        rig.informer.add_handler(Recorder())


def test_handler_stopped_during_initial_list_receives_no_further_notifications():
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


def test_informer_has_synced_only_after_every_namespace_is_listed():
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
def test_by_namespace_rejects_empty_list_and_empty_namespace_name(namespaces):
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


def test_informer_reports_lists_events_and_failures_to_metrics():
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


def test_informer_logs_and_reprs_do_not_contain_object_data(caplog):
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


def test_handlers_added_during_concurrent_delivery_receive_every_object_once():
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
    """A dict that supports weak references, so that a test can see when it is freed."""


def test_list_page_is_freed_before_the_next_page_is_requested():
    """Otherwise a relist would hold a second copy of every cached object in memory."""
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


def test_last_error_keeps_no_traceback_after_list_fails_midway():
    """The informer keeps `last_error` for as long as the API server is unreachable.

    A traceback would keep the objects of the incomplete list in memory for all that time.
    """
    broken = ConnectionFailed("reset", sent=True)
    rig = Rig(ScriptedListWatch([page(7, obj("a", 5), token="t"), broken]))
    rig.step()
    assert rig.informer.last_error is broken
    assert broken.__traceback__ is None
