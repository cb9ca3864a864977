"""Compares the work queue with a simple reference model under random sequences of calls."""

from dataclasses import dataclass, field

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule

from tests.support.clock import FakeClock
from workqueue import Item, ItemExponential, NotProcessing, RateLimitingQueue, ShutDown

KEYS = st.sampled_from("abcd")
PRIORITIES = st.sampled_from([-100, 0, 0, 7])
# These floats add up without rounding, so the model and the queue compute the same due times.
SECONDS = st.sampled_from([-1.0, 0.0, 0.5, 1.0, 2.0, 64.0])


@dataclass
class Model:
    """A reference implementation of the queue that uses plain lists and linear search."""

    now: float = 0.0
    # The items that a worker can take, in the order in which they became ready.
    ready: list[Item[str]] = field(default_factory=list)
    # The delayed items with their due times, in the order in which they were scheduled.
    delayed: list[tuple[float, Item[str]]] = field(default_factory=list)
    # The priority of each key that was added again while a worker was processing it.
    readded: dict[str, int] = field(default_factory=dict)
    processing: set[str] = field(default_factory=set)
    closed: bool = False
    wakes: int = 0
    adds: int = 0
    retries: int = 0

    def add(self, key, priority, *, overtake=True):
        wanted = key in self.readded or any(item.key == key for item in self.ready)
        if self.closed or (wanted and not overtake):
            return
        self.adds += not wanted
        for due, item in self.delayed:
            if item.key == key:
                priority = max(priority, item.priority)
                self.delayed.remove((due, item))
                break
        waiting = [item for item in self.ready if item.key == key]
        if key in self.processing:
            self.readded[key] = max(priority, self.readded.get(key, priority))
        elif not waiting:
            self.ready.append(Item(key, priority))
            self.wakes += 1
        elif waiting[0].priority < priority:
            self.ready.remove(waiting[0])
            self.ready.append(Item(key, priority))
            self.wakes += 1

    def add_after(self, key, seconds, priority):
        wanted = key in self.readded or any(item.key == key for item in self.ready)
        self.retries += not self.closed
        if self.closed or seconds <= 0 or wanted:
            self.add(key, priority)
            return
        due = self.now + seconds
        self.wakes += all(due < other for other, _ in self.delayed)
        for other in self.delayed:
            if other[1].key == key:
                priority = max(priority, other[1].priority)
                place = self.delayed.index(other)
                if other[0] <= due:
                    self.delayed[place] = other[0], Item(key, priority)
                    return
                self.delayed.remove(other)
                break
        self.delayed.append((due, Item(key, priority)))

    def look(self):
        due = [entry for entry in self.delayed if entry[0] <= self.now]
        for entry in sorted(due, key=lambda entry: entry[0]):
            self.add(entry[1].key, entry[1].priority)

    def take(self):
        if not self.ready:
            return None
        # Among items of equal priority, `max` returns the item that became ready first.
        item = max(self.ready, key=lambda item: item.priority)
        self.ready.remove(item)
        self.processing.add(item.key)
        return item

    def done(self, key):
        self.processing.remove(key)
        if key in self.readded:
            self.ready.append(Item(key, self.readded.pop(key)))
            self.wakes += 1

    def shut_down(self):
        self.closed = True
        self.delayed = []

    def idle(self):
        return not (self.ready or self.delayed or self.readded or self.processing)


class QueueMachine(RuleBasedStateMachine):
    """Checks the invariants of a rate-limiting queue under random sequences of calls.

    - Two workers never process the same key at the same time.
    - After each add, the key is processed again. It becomes ready at the latest when the requested
      delay has passed. Only a shutdown drops delayed keys.
    - If a key is delayed several times, the earliest due time applies. No delay ends early.
    - Keys are returned by priority, and first in, first out within a priority.
    - The depth metric matches the model.
    - Keys that are added after the shutdown are ignored.
    - `wake` is called when a key becomes ready, when a ready key's priority rises, and when the
      next due time becomes earlier.
    """

    def __init__(self):
        super().__init__()
        self.clock = FakeClock(start=0.0)
        self.wakes = 0
        limiter = ItemExponential(base=0.5, cap=4.0)
        self.queue = RateLimitingQueue(clock=self.clock, limiter=limiter, wake=self.woken)
        self.model = Model()
        self.failures = {}
        self.held = set()
        # This maps each key that must still be processed to the time by which it must be ready.
        self.owed = {}

    def woken(self):
        self.wakes += 1
        assert self.queue.idle() is False

    def owe(self, key, seconds):
        if not self.model.closed:
            latest = self.clock.monotonic() + max(seconds, 0.0)
            self.owed[key] = min(latest, self.owed.get(key, latest))

    @rule(key=KEYS, priority=PRIORITIES, overtake=st.booleans())
    def add(self, key, priority, overtake):
        self.queue.add(key, priority, overtake=overtake)
        self.model.add(key, priority, overtake=overtake)
        self.owe(key, 0)

    @rule(key=KEYS, seconds=SECONDS, priority=PRIORITIES)
    def add_after(self, key, seconds, priority):
        self.queue.add_after(key, seconds, priority)
        self.model.add_after(key, seconds, priority)
        self.owe(key, seconds)

    @rule(key=KEYS, priority=PRIORITIES)
    def add_rate_limited(self, key, priority):
        failures = self.failures.get(key, 0)
        self.failures[key] = failures + 1
        seconds = min(0.5 * 2**failures, 4.0)
        self.queue.add_rate_limited(key, priority)
        self.model.add_after(key, seconds, priority)
        self.owe(key, seconds)

    @rule(key=KEYS)
    def forget(self, key):
        self.queue.forget(key)
        self.failures.pop(key, None)

    @rule(blocking=st.booleans())
    def take(self, blocking):
        self.model.look()
        expected = self.model.take()
        if blocking and expected is None and self.model.closed:
            with pytest.raises(ShutDown):
                self.queue.get(timeout=0)
            return
        item = self.queue.get(timeout=0) if blocking else self.queue.try_get()
        assert item == expected
        if item is not None:
            assert item.key not in self.held
            self.held.add(item.key)
            del self.owed[item.key]

    @rule(data=st.data())
    @precondition(lambda self: self.held)
    def done(self, data):
        key = data.draw(st.sampled_from(sorted(self.held)))
        self.held.remove(key)
        self.queue.done(key)
        self.model.done(key)

    @rule(key=KEYS)
    def done_without_get(self, key):
        if key not in self.held:
            with pytest.raises(NotProcessing):
                self.queue.done(key)

    @rule(seconds=SECONDS.filter(lambda seconds: seconds > 0))
    def advance(self, seconds):
        self.clock.advance(seconds)
        self.model.now += seconds

    @rule()
    @precondition(lambda self: self.clock.monotonic() > 8)
    def shut_down(self):
        delayed = {item.key for _, item in self.model.delayed}
        self.model.shut_down()
        for key in delayed:
            del self.owed[key]
        self.queue.shut_down()

    @rule()
    def look(self):
        self.model.look()
        head = max((item.priority for item in self.model.ready), default=None)
        assert self.queue.head() == head
        assert len(self.queue) == len(self.model.ready)

    @rule()
    def scrape(self):
        self.model.look()
        depth = {}
        waiting = [item.priority for item in self.model.ready]
        for priority in (*waiting, *self.model.readded.values()):
            depth[priority] = depth.get(priority, 0) + 1
        stats = self.queue.stats()
        assert stats.depth == depth
        assert (stats.adds, stats.retries) == (self.model.adds, self.model.retries)
        assert stats.unfinished_seconds >= stats.longest_running_seconds >= 0

    @invariant()
    def the_quiet_questions_agree(self):
        due = min((due for due, _ in self.model.delayed), default=None)
        wait = None if due is None else max(0.0, due - self.model.now)
        assert self.queue.next_due() == wait
        assert self.queue.idle() == self.model.idle()
        assert self.wakes == self.model.wakes
        for key in "abcd":
            assert self.queue.num_requeues(key) == self.failures.get(key, 0)

    @invariant()
    def whoever_is_owed_a_run_is_queued_or_delayed_for_it(self):
        waiting = {item.key: 0.0 for item in self.model.ready}
        waiting |= dict.fromkeys(self.model.readded, 0.0)
        waiting |= {item.key: due for due, item in self.model.delayed}
        assert waiting.keys() == self.owed.keys()
        assert all(waiting[key] <= latest for key, latest in self.owed.items())

    def teardown(self):
        """Drain the queue, and check that every added key was processed and the queue is idle."""
        for key in sorted(self.held):
            self.held.remove(key)
            self.queue.done(key)
            self.model.done(key)
        while (due := self.queue.next_due()) is not None or len(self.queue):
            self.advance(due or 0.0)
            self.take(blocking=True)
            for key in sorted(self.held):
                self.held.remove(key)
                self.queue.done(key)
                self.model.done(key)
        assert self.owed == {}
        assert self.queue.idle()
        self.queue.shut_down()
        self.queue.add("a")
        assert self.queue.try_get() is None


TestQueueMachine = QueueMachine.TestCase
TestQueueMachine.settings = settings(max_examples=150, stateful_step_count=40)
