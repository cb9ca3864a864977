"""One failover after the other, and what is to hold in each."""

import signal
import subprocess
import time
from dataclasses import dataclass

from tests.fuzz.failover.bed import NAMES
from tests.fuzz.failover.faults import KILLED, DisturbedError
from tests.fuzz.failover.history import violations
from tests.support.envtest import START_SECONDS, wait_until
from tests.support.proxy import Way

# Beside what the election itself may take: the requests, and a machine with two cores.
REQUESTS = 0.5
SECONDS = 30.0
MOST_DISTURBED = 20


@dataclass(frozen=True)
class Outcome:
    """One failover. `taken` is after how many seconds the other replica had the Lease."""

    fault: str
    taken: float
    within: float
    worked: float
    """After how many seconds it wrote."""

    def __str__(self):
        return (
            f"{self.fault:20} taken after {self.taken:.2f} s of {self.within:.2f} s, "
            f"first write after {self.worked:.2f} s"
        )


class Drill:
    """`disturbed` has the beginning and the end of each round that had to be repeated."""

    def __init__(self, bed):
        self._bed = bed
        self.disturbed = []

    def run(self, fault):
        """Strike the leader; AssertionError if something does not hold."""
        while True:
            began = time.monotonic()
            try:
                outcome = self._round(fault)
            except DisturbedError:
                assert len(self.disturbed) < MOST_DISTURBED, "too busy a machine for a 3 s lease"
                self._put_right()
                self.disturbed.append((began, time.monotonic()))
            else:
                return outcome
            finally:
                found = violations(self._bed.holders, self._bed.writes)
                assert found == [], found

    def _round(self, fault):
        bed = self._bed
        leader = self._ready()
        other = next(name for name in NAMES if name != leader)
        struck = fault.strike(bed, leader)
        self._until(lambda: bed.holder == other, f"{other} takes over from {leader}", other)
        taken = next(each.at for each in bed.holders if each.at > struck and each.replica == other)
        self._until(lambda: self._has_written(other, taken), f"a write of {other}", other)
        worked = next(w.at for w in bed.writes if w.replica == other and w.at >= taken)
        fault.end(bed, leader)
        self._comes_back(leader, fault)
        outcome = Outcome(fault.name, taken - struck, fault.within, worked - struck)
        assert outcome.taken <= fault.within + REQUESTS, outcome
        return outcome

    def _ready(self):
        """Until there is a leader that has written, and another replica that waits."""
        bed = self._bed

        def have_started():
            return all(each.probe("/readyz") == 200 for each in bed.replicas.values())

        self._until(have_started, "both replicas have started", *NAMES, seconds=START_SECONDS)
        now = time.monotonic()
        self._until(lambda: self._works(bed.holder, now), "a leader that works", *NAMES)
        return bed.holder

    def _works(self, holder, after):
        """Whether the replica took or renewed the Lease after that time, and has written since.

        The Lease names a process for a while that has ended, and that process's last renewal may
        arrive when its replica has started again.
        """
        if holder not in NAMES:
            return False
        since = max(each.at for each in self._bed.holders if each.replica == holder)
        return since > after and self._has_written(holder, since)

    def _until(self, condition, what, *alive, seconds=SECONDS):
        """Wait for a condition, in which these replicas are to stay alive."""

        def decided():
            if not all(self._bed.replicas[name].running for name in alive):
                raise DisturbedError
            return condition()

        try:
            wait_until(decided, what, seconds)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self._last_words()}") from None

    def _last_words(self):
        """What the replicas logged last, and what each of their threads does."""
        words = []
        for name, replica in self._bed.replicas.items():
            if replica.running:
                replica.send_signal(signal.SIGCONT)
                replica.send_signal(signal.SIGABRT)  # faulthandler writes what every thread does
                replica.wait(SECONDS)
            words.append(f"--- {name}:\n{replica.text()[-20_000:]}")
        return "\n".join(words)

    def _has_written(self, replica, since):
        return any(w.replica == replica and w.at >= since for w in reversed(self._bed.writes))

    def _comes_back(self, leader, fault):
        """The old process ends by itself; a kubelet starts a new one."""
        replica = self._bed.replicas[leader]
        try:
            code = replica.wait(SECONDS)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{leader} does not end:\n{self._last_words()}") from None
        assert code == fault.exit_code, f"{leader} ended with {code}: {replica.text()[-2000:]}"
        self._bed.step_clock(leader, 0)
        replica.start()

    def _put_right(self):
        """All faults end, and what lost its Lease is started anew."""
        for name, replica in self._bed.replicas.items():
            self._bed.proxies[name].turn(Way.OPEN)
            if replica.running:
                replica.send_signal(signal.SIGCONT)
            else:
                assert replica.wait() in {1, KILLED}, replica.text()[-2000:]
                replica.start()
