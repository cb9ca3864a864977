"""What the model in test_stateful.py does not show: threads, times, memory and names."""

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


def test_G01_the_delay_doubles_up_to_the_cap_and_stays_there():
    limiter = ItemExponential()
    delays = [limiter.when("a") for _ in range(1_100)]
    assert delays[:16] == pytest.approx([0.005 * 2**n for n in range(16)])
    assert set(delays[16:]) == {300.0}
    assert limiter.num_requeues("a") == 1_000  # it counts no further


def test_G02_forget_starts_over_and_leaves_nothing():
    limiter = ItemExponential(base=1)
    assert [limiter.when(key) for key in ("a", "a", "b")] == [1, 2, 1]
    for key in ("a", "b", "never failed"):
        limiter.forget(key)
    assert limiter._failures == {}
    assert limiter.when("a") == 1


@pytest.mark.parametrize(("base", "cap"), [(0, 1), (-1, 1), (2, 1), (1, math.inf), (math.nan, 1)])
def test_a_back_off_without_sense_is_refused(base, cap):
    with pytest.raises(ValueError, match="0 < base <= cap"):
        ItemExponential(base, cap)


# --- what is told ----------------------------------------------------------------------------


class Told:
    """A provider that notes what it is told, for one queue."""

    def __init__(self):
        self.queued, self.worked = [], []

    def register(self, name, stats):
        assert (name, stats()) == ("users", QueueStats({}, 0, 0, 0.0, 0.0))  # a scrape at once
        self.stats = stats
        return self

    def queue_duration(self, seconds):
        self.stats()  # would hang under the lock
        self.queued.append(seconds)

    def work_duration(self, seconds):
        self.stats()
        self.worked.append(seconds)


@pytest.fixture
def clock():
    return FakeClock()


def new_queue(clock, **options):
    return RateLimitingQueue(clock=clock, limiter=ItemExponential(base=0.5, cap=4.0), **options)


def test_durations_have_the_meaning_that_client_go_gives_them(clock):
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
    queue.add("late")  # due since 4 s, but nobody has looked yet
    assert [queue.try_get().key, queue.try_get().key] == ["late", "later"]
    assert told.queued == [3, 4, 4, 4]
    assert told.worked == [4]


def test_done_without_a_get_names_queue_and_key(clock):
    with pytest.raises(NotProcessing, match=r"'users'.*'team/alice'.*exactly once"):
        new_queue(clock, name="users").done("team/alice")


@pytest.mark.parametrize("seconds", [-math.inf, math.nan, 0])
def test_no_delay_means_now_and_an_endless_one_can_be_waited_for(clock, seconds):
    queue = new_queue(clock)
    queue.add_after("a", seconds, 3)
    assert queue.try_get() == Item("a", 3)
    queue.add_after("b", math.inf)
    assert 1e8 < queue.next_due() < threading.TIMEOUT_MAX


def test_a_key_that_comes_back_with_a_lower_priority_waits_for_higher_ones(clock):
    queue = new_queue(clock)
    queue.add("a", 7)
    queue.done(queue.try_get().key)
    queue.add("b", 0)
    queue.add("a", -100)
    assert [queue.try_get().key, queue.try_get().key] == ["b", "a"]


# --- memory ----------------------------------------------------------------------------------


class Key:
    """A key whose end can be seen."""


def test_G05_keys_that_are_done_do_not_pile_up(clock):
    queue = new_queue(clock)
    queue.add_after("first", 0.5)  # delays that were replaced stand behind it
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
    """Run something in a thread; the interpreter switches between them as often as it can."""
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


def test_a_blocked_get_ends_with_an_add_a_done_a_due_time_its_own_time_or_the_queue(clock, start):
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


def test_a_key_that_comes_between_the_look_and_the_wait_is_not_slept_over(clock, monkeypatch):
    queue = new_queue(clock)

    def looks_too_early():
        monkeypatch.undo()
        queue.add("a")

    monkeypatch.setattr(queue, "try_get", looks_too_early)
    assert queue.get(0) == Item("a", 0)


def test_a_delay_reaches_a_getter_though_another_one_gives_up_before(start):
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


def test_G03_no_key_is_with_two_workers_and_the_last_add_gets_its_run(start):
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
            wanted[key] = time.perf_counter()  # only grows, whichever thread writes last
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


def test_G04_a_shutdown_at_any_instant_lets_all_threads_go(start):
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


@pytest.mark.parametrize("end", ["done", "timeout", "shut_down"])
def test_a_drain_waits_for_queued_keys_and_those_of_workers(clock, start, end):
    queue = new_queue(clock)
    queue.add("a")
    queue.try_get()
    queue.add("a")
    queue.add_after("delayed", 1)
    assert not queue.shutting_down
    drain = start(queue.shut_down_with_drain, 30)
    eventually(lambda: clock.waiters == 1)
    assert queue.shutting_down
    queue.add("late")
    if end == "done":
        queue.done("a")
        assert queue.try_get().key == "a"
        assert not drain.done()
        queue.done("a")
    elif end == "timeout":
        clock.advance(30)
    else:
        queue.shut_down()
    assert drain.result(SECONDS) is (end == "done")


@pytest.mark.parametrize(("on_rise", "expected"), [(True, 2), (False, 1)])
def test_whether_a_rising_priority_wakes_is_a_choice(clock, on_rise, expected):
    wakes = []
    queue = new_queue(clock, wake=lambda: wakes.append(1), wake_on_rise=on_rise)
    queue.add("a")
    queue.add("a", 5)
    assert (len(wakes), queue.head()) == (expected, 5)
