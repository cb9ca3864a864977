"""Tests the work queue's back-off, metrics, memory use and behaviour with several threads."""

import gc
import math
import random
import sys
import threading
import time
import weakref
from concurrent.futures import Future

import pytest

from tests.support.clock import FakeClock
from workqueue import Item, ItemExponential, NotProcessing, QueueStats, RateLimitingQueue, ShutDown

SECONDS = 10.0


# --- the back-off ----------------------------------------------------------------------------


def test_back_off_delay_doubles_after_each_failure_up_to_cap():
    limiter = ItemExponential()
    delays = [limiter.when("a") for _ in range(1_100)]
    assert delays[:16] == pytest.approx([0.005 * 2**n for n in range(16)])
    assert set(delays[16:]) == {300.0}
    # The failure count stops at 1,000, so that the exponent cannot overflow a float.
    assert limiter.num_requeues("a") == 1_000


def test_forget_resets_back_off_and_removes_failure_count():
    limiter = ItemExponential(base=1)
    assert [limiter.when(key) for key in ("a", "a", "b")] == [1, 2, 1]
    for key in ("a", "b", "never failed"):
        limiter.forget(key)
    assert limiter._failures == {}
    assert limiter.when("a") == 1


@pytest.mark.parametrize(("base", "cap"), [(0, 1), (-1, 1), (2, 1), (1, math.inf), (math.nan, 1)])
def test_back_off_rejects_invalid_base_or_cap(base, cap):
    with pytest.raises(ValueError, match="0 < base <= cap"):
        ItemExponential(base, cap)


# --- metrics, errors and priorities ----------------------------------------------------------


class Told:
    """A metrics provider that records the durations reported by one queue."""

    def __init__(self):
        self.queued, self.worked = [], []

    def register(self, name, stats):
        # A metrics scrape may call `stats` as soon as the queue is registered.
        assert (name, stats()) == ("users", QueueStats({}, 0, 0, 0.0, 0.0))
        self.stats = stats
        return self

    def queue_duration(self, seconds):
        # This call would deadlock if the queue held its lock while reporting the duration.
        self.stats()
        self.queued.append(seconds)

    def work_duration(self, seconds):
        self.stats()
        self.worked.append(seconds)


@pytest.fixture
def clock():
    return FakeClock()


def new_queue(clock, **options):
    return RateLimitingQueue(clock=clock, limiter=ItemExponential(base=0.5, cap=4.0), **options)


def test_queue_and_work_duration_metrics_are_measured_as_in_client_go(clock):
    told = Told()
    queue = new_queue(clock, name="users", metrics=told)
    queue.add("a")
    clock.advance(2)
    queue.add("a", 9)
    clock.advance(1)
    queue.try_get()
    queue.add("a")
    clock.advance(4)
    stats = queue.stats()
    assert (stats.unfinished_seconds, stats.longest_running_seconds) == (4, 4)
    queue.done("a")
    queue.try_get()
    queue.add_after("late", 10)
    queue.add_after("later", 10)
    clock.advance(14)
    # "late" became due 4 s ago. Its queue duration must count from then, not from this add.
    queue.add("late")
    assert [queue.try_get().key, queue.try_get().key] == ["late", "later"]
    assert told.queued == [3, 4, 4, 4]
    assert told.worked == [4]


def test_done_without_get_raises_error_naming_queue_and_key(clock):
    with pytest.raises(NotProcessing, match=r"'users'.*'team/alice'.*exactly once"):
        new_queue(clock, name="users").done("team/alice")


@pytest.mark.parametrize("seconds", [-math.inf, math.nan, 0])
def test_add_after_adds_immediately_without_positive_delay_and_caps_infinite_delay(clock, seconds):
    queue = new_queue(clock)
    queue.add_after("a", seconds, 3)
    assert queue.try_get() == Item("a", 3)
    queue.add_after("b", math.inf)
    assert 1e8 < queue.next_due() < threading.TIMEOUT_MAX


def test_finished_key_does_not_keep_old_priority_when_added_again(clock):
    queue = new_queue(clock)
    queue.add("a", 7)
    queue.done(queue.try_get().key)
    queue.add("b", 0)
    queue.add("a", -100)
    assert [queue.try_get().key, queue.try_get().key] == ["b", "a"]


# --- memory ----------------------------------------------------------------------------------


class Key:
    """A key that supports weak references, so a test can see when it is garbage-collected."""


def test_queue_keeps_no_reference_to_finished_keys(clock):
    queue = new_queue(clock)
    # This key stays first in line, so the replaced delays of other keys never reach the front.
    queue.add_after("first", 0.5)
    gone = []
    for number in range(1000):
        key = Key()
        gone.append(weakref.ref(key))
        queue.add_after(key, 300)
        queue.add_after(key, 200 - number % 7, number % 5)
        queue.add_rate_limited(key)
        queue.add(key, number % 4)
        assert queue.try_get().key is key
        queue.forget(key)
        queue.done(key)
        del key
    gc.collect()
    assert sum(ref() is not None for ref in gone) == 0


# --- threads ---------------------------------------------------------------------------------


class SystemClock:
    monotonic = staticmethod(time.monotonic)

    def wait(self, condition, timeout):
        condition.wait(timeout)


def eventually(holds):
    end = time.monotonic() + SECONDS
    while not holds():
        assert time.monotonic() < end, "did not come true in time"
        time.sleep(0.0005)


@pytest.fixture
def start():
    """Provide a function that starts a thread, and switch threads very often to expose races."""
    before = sys.getswitchinterval()
    sys.setswitchinterval(1e-6)
    yield _start
    sys.setswitchinterval(before)


def _start(work, *arguments):
    result = Future()

    def run():
        try:
            result.set_result(work(*arguments))
        except BaseException as error:  # noqa: BLE001 - raised again by result()
            result.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return result


def test_blocked_get_returns_when_key_is_ready_or_on_timeout_or_shutdown(clock, start):
    queue = new_queue(clock)

    def blocked(timeout=None):
        got = start(queue.get, timeout)
        eventually(lambda: clock.waiters == 1)
        return got

    got = blocked()
    queue.add("a")
    assert got.result(SECONDS) == Item("a", 0)
    queue.add("a", 4)
    got = blocked()
    queue.done("a")
    assert got.result(SECONDS) == Item("a", 4)
    queue.add_after("b", 5)
    got = blocked(60)
    clock.advance(5)
    assert got.result(SECONDS) == Item("b", 0)
    got = blocked(2)
    clock.advance(2)
    assert got.result(SECONDS) is None
    got = blocked()
    queue.shut_down()
    with pytest.raises(ShutDown):
        got.result(SECONDS)


def test_get_returns_key_added_between_empty_check_and_wait(clock, monkeypatch):
    queue = new_queue(clock)

    def looks_too_early():
        monkeypatch.undo()
        queue.add("a")

    monkeypatch.setattr(queue, "try_get", looks_too_early)
    assert queue.get(0) == Item("a", 0)


def test_delayed_key_reaches_second_blocked_get_after_first_get_times_out(start):
    queue = new_queue(SystemClock())
    got = []
    for waiting, timeout in enumerate((0.2, None)):
        got.append(start(queue.get, timeout))
        eventually(lambda n=waiting: len(queue._condition._waiters) > n)
    queue.add_after("a", 0.3)
    assert got[0].result(SECONDS) is None
    assert got[1].result(SECONDS) == Item("a", 0)


def work(queue, run):
    while True:
        try:
            item = queue.get()
        except ShutDown:
            return
        run(item.key)
        queue.forget(item.key)
        queue.done(item.key)


def test_concurrent_workers_never_share_a_key_or_miss_its_last_add(start):
    queue = new_queue(SystemClock())
    wanted, seen, busy = [0] * 20, [0] * 20, [threading.Lock() for _ in range(20)]

    def run(key):
        assert busy[key].acquire(blocking=False), "two workers"
        seen[key] = wanted[key]
        time.sleep(0.0001)
        busy[key].release()

    def produce(seed):
        rng = random.Random(seed)
        for _ in range(100):
            key = rng.randrange(20)
            # The timestamp identifies this add. A worker must later see the last value written.
            wanted[key] = time.perf_counter()
            add = rng.choice(
                [queue.add, queue.add_rate_limited, lambda k: queue.add_after(k, 0.01)]
            )
            add(key)

    workers = [start(work, queue, run) for _ in range(30)]
    for producer in [start(produce, seed) for seed in range(30)]:
        producer.result(60)
    eventually(queue.idle)
    queue.shut_down()
    for worker in workers:
        worker.result(SECONDS)
    assert seen == wanted


def test_shutdown_at_any_moment_lets_all_workers_and_producers_finish(start):
    def produce(queue):
        for key in range(200):
            queue.add(key % 17)
            queue.add_after(1000 + key, 3600)

    for number in range(100):
        queue = new_queue(SystemClock())
        running = [start(work, queue, lambda _: None) for _ in range(8)]
        running.append(start(produce, queue))
        time.sleep(number * 0.00005)
        queue.shut_down()
        for each in running:
            each.result(SECONDS)
        assert queue.idle()


@pytest.mark.parametrize(("on_rise", "expected"), [(True, 2), (False, 1)])
def test_raising_priority_calls_wake_callback_only_with_wake_on_rise(clock, on_rise, expected):
    wakes = []
    queue = new_queue(clock, wake=lambda: wakes.append(1), wake_on_rise=on_rise)
    queue.add("a")
    queue.add("a", 5)
    assert (len(wakes), queue.head()) == (expected, 5)
