"""Simulates leader election among replicas with skewed clocks and random faults, in one thread.

These invariants must hold for every sequence of faults:
1. No two replicas write at the same time. A write lasts from the Lease check until its timeout.
2. After the faults end, some replica writes again.
3. A replica is notified only once that it lost the Lease, and does not lead afterwards.
"""

import datetime
from dataclasses import dataclass, field

from hypothesis import given, settings
from hypothesis import strategies as st

from controller.process.loop import FOREVER
from informers import ConnectionFailed, DeadlineExceeded
from tests.controller.process.candidates import TIMES, Candidate, LeaseServer
from tests.support.clock import FakeClock

TICK = 0.25
REPLICAS = 3


def _unreachable(do, timeout):
    raise ConnectionFailed("no route", sent=False)


def _answer_lost(do, timeout):
    assert callable(do)
    do()
    raise DeadlineExceeded("no answer", sent=True)


@dataclass
class OtherClock:
    """A clock that runs `rate` times as fast as `base`. `start` offsets both of its readings."""

    base: FakeClock
    rate: float
    start: float

    def monotonic(self):
        return self.start + self.base.monotonic() * self.rate

    def now(self):
        return self.base.now() + datetime.timedelta(hours=self.start)


@dataclass
class Replica:
    """A simulated operator process, with the times when its next step, faults and write are due."""

    candidate: Candidate
    rate: float
    step_due: float = 0.0
    paused_until: float = 0.0
    faulty_until: float = 0.0
    stopping: bool = False
    busy_until: float = 0.0


@dataclass
class Cluster:
    """All replicas, the Lease server, and the reference clock that drives the simulation."""

    rates: list[float]
    starts: list[float]
    clock: FakeClock = field(default_factory=FakeClock)
    server: LeaseServer = field(default_factory=LeaseServer)
    writes: int = 0
    born: int = 0

    def __post_init__(self):
        self.replicas = [self._new(i) for i in range(REPLICAS)]

    def _new(self, place):
        self.born += 1
        clock = OtherClock(self.clock, self.rates[place], self.starts[place])
        return Replica(Candidate(self.server, clock, f"r{self.born}"), self.rates[place])

    def happen(self, kind, place, seconds):
        replica = self.replicas[place]
        now = self.clock.monotonic()
        if kind == "pause":
            replica.paused_until = now + seconds
        elif kind == "kill":
            self.replicas[place] = self._new(place)
        elif kind == "stop":
            replica.stopping = True
        elif kind == "relabel":
            if self.server.lease is not None:
                self.server.edit()
        else:
            replica.faulty_until = now + seconds
            faults = {"partition": _unreachable, "lose": _answer_lost}
            replica.candidate.broken = faults[kind]

    def run(self, seconds):
        end = self.clock.monotonic() + seconds
        while self.clock.monotonic() < end:
            for place, replica in enumerate(self.replicas):
                if replica.paused_until <= self.clock.monotonic():
                    self._tick(place, replica)
            self.clock.advance(TICK)

    def _tick(self, place, replica):
        now, elector = self.clock.monotonic(), replica.candidate.elector
        if replica.faulty_until <= now:
            replica.candidate.broken = None
        if replica.stopping and replica.busy_until <= now:
            elector.release()
            self.replicas[place] = self._new(place)
            return
        if replica.step_due <= now and not replica.stopping:
            replica.step_due = now + elector.step() / replica.rate
        if replica.candidate.lost:
            assert len(replica.candidate.lost) == 1
            assert not replica.candidate.may_write()
            assert elector.step() == FOREVER
            self.replicas[place] = self._new(place)
        elif not replica.stopping and replica.candidate.may_write():
            self._write(replica)

    def _write(self, replica):
        now = self.clock.monotonic()
        for other in self.everybody:
            assert other is replica or other.busy_until <= now, "two write at once"
        replica.busy_until = now + TIMES.call / replica.rate
        if replica not in self.everybody:
            self.everybody.append(replica)
        self.writes += 1

    everybody: list[Replica] = field(default_factory=list)


events = st.lists(
    st.tuples(
        st.sampled_from(["pause", "kill", "stop", "relabel", "partition", "lose"]),
        st.integers(0, REPLICAS - 1),
        st.floats(0.5, 40.0),
        st.floats(0.0, 20.0),
    ),
    max_size=12,
)


@settings(max_examples=150)
@given(
    # The fastest clock runs at most 1.56 times as fast as the slowest. The election tolerates a
    # ratio of (lease duration + call timeout) / usable lease duration, which is 1.64.
    rates=st.lists(st.floats(0.8, 1.25), min_size=REPLICAS, max_size=REPLICAS),
    starts=st.lists(st.floats(-500.0, 500.0), min_size=REPLICAS, max_size=REPLICAS),
    history=events,
)
def test_no_two_replicas_ever_write_at_once(rates, starts, history):
    cluster = Cluster(rates, starts)
    cluster.run(15.0)
    for kind, place, seconds, then in history:
        cluster.happen(kind, place, seconds)
        cluster.run(then)
    cluster.run(40.0)
    before = cluster.writes

    cluster.run(60.0)

    assert cluster.writes > before, "nobody works"
