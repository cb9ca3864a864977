"""Forces one failover after another, and checks the timing and the writes of each."""

import signal
import subprocess
import time
from dataclasses import dataclass

from tests.fuzz.failover.bed import NAMES
from tests.fuzz.failover.faults import KILLED, DisturbedError
from tests.fuzz.failover.history import violations
from tests.support.envtest import START_SECONDS, wait_until
from tests.support.proxy import Way

# The extra seconds that a takeover may take, to allow for HTTP requests and a slow machine.
REQUESTS = 0.5
SECONDS = 30.0
MOST_DISTURBED = 20


@dataclass(frozen=True)
class Outcome:
    """The timing of one failover, in seconds since the fault.

    `taken` is when the other replica acquired the Lease, and `within` is the limit for that.
    """

    fault: str
    taken: float
    within: float
    worked: float
    """The seconds from the fault to the new leader's first write."""

    def __str__(self):
        return (
            f"{self.fault:20} taken after {self.taken:.2f} s of {self.within:.2f} s, "
            f"first write after {self.worked:.2f} s"
        )


class Drill:
    """Runs failovers on a `FailoverBed`.

    A failover is repeated if a stall of the machine disturbed it. `disturbed` lists the start and
    end time of each such attempt.
    """

    def __init__(self, bed):
        self._bed = bed
        self.disturbed = []

    def run(self, fault):
        """Apply the fault to the leader, check the failover, and return its `Outcome`."""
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
        """Wait until both replicas are ready and the leader has written. Return its name."""
        bed = self._bed

        def have_started():
            return all(each.probe("/readyz") == 200 for each in bed.replicas.values())

        self._until(have_started, "both replicas have started", *NAMES, seconds=START_SECONDS)
        now = time.monotonic()
        self._until(lambda: self._works(bed.holder, now), "a leader that works", *NAMES)
        return bed.holder

    def _works(self, holder, after):
        """Return whether the replica took or renewed the Lease after `after`, and then wrote.

        Being named in the Lease is not enough, because the Lease names a dead process until it
        expires. The dead process's last renewal may even arrive after the replica has restarted.
        """
        if holder not in NAMES:
            return False
        since = max(each.at for each in self._bed.holders if each.replica == holder)
        return since > after and self._has_written(holder, since)

    def _until(self, condition, what, *alive, seconds=SECONDS):
        """Wait for `condition`, and raise DisturbedError if a replica in `alive` exits first."""

        def decided():
            if not all(self._bed.replicas[name].running for name in alive):
                raise DisturbedError
            return condition()

        try:
            wait_until(decided, what, seconds)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self._last_words()}") from None

    def _last_words(self):
        """Abort the running replicas, and return the end of each log with its stack traces."""
        words = []
        for name, replica in self._bed.replicas.items():
            if replica.running:
                replica.send_signal(signal.SIGCONT)
                # On SIGABRT, faulthandler prints the stack of every thread.
                replica.send_signal(signal.SIGABRT)
                replica.wait(SECONDS)
            words.append(f"--- {name}:\n{replica.text()[-20_000:]}")
        return "\n".join(words)

    def _has_written(self, replica, since):
        return any(w.replica == replica and w.at >= since for w in reversed(self._bed.writes))

    def _comes_back(self, leader, fault):
        """Wait for the old leader to exit, check its exit code, and restart the replica."""
        replica = self._bed.replicas[leader]
        try:
            code = replica.wait(SECONDS)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{leader} does not end:\n{self._last_words()}") from None
        assert code == fault.exit_code, f"{leader} ended with {code}: {replica.text()[-2000:]}"
        self._bed.step_clock(leader, 0)
        replica.start()

    def _put_right(self):
        """End all faults, and restart the replicas that have exited."""
        for name, replica in self._bed.replicas.items():
            self._bed.proxies[name].turn(Way.OPEN)
            if replica.running:
                replica.send_signal(signal.SIGCONT)
            else:
                assert replica.wait() in {1, KILLED}, replica.text()[-2000:]
                replica.start()
