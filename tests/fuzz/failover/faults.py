"""The faults that make a leader lose or release its Lease, and the functions that end them."""

import signal
import time
from collections.abc import Callable
from dataclasses import dataclass

from sandbox.apiserver.http import url_with_token
from tests.fuzz.failover.bed import LEASE, RETRY, FailoverBed
from tests.support.envtest import wait_until
from tests.support.proxy import Way

LEASES = "/apis/coordination.k8s.io/"
WORST_PAUSE = 2.2 * RETRY
# The seconds by which a wall clock jumps.
STEP = 3600


class DisturbedError(Exception):
    """The machine stalled for so long that a replica lost the Lease without an injected fault.

    This can happen on a busy machine, because the Lease lasts only 3 seconds. The failover is then
    repeated. Writes from the disturbed attempt are still checked against the Lease's holders.
    """


@dataclass(frozen=True)
class Fault:
    """One way to make the leader lose or release its Lease.

    `strike` applies the fault, and returns the time from which the takeover is measured. The other
    replica must hold the Lease `within` seconds later. `end` lifts the fault, so that the old
    leader can exit with `exit_code`.
    """

    name: str
    strike: Callable[[FailoverBed, str], float]
    within: float
    end: Callable[[FailoverBed, str], None]
    exit_code: int


def _kill(bed, leader):
    bed.replicas[leader].send_signal(signal.SIGKILL)
    return time.monotonic()


def _stop(bed, leader):
    bed.replicas[leader].send_signal(signal.SIGSTOP)
    return time.monotonic()


def _continue(bed, leader):
    # The Lease has already expired. Keep the old leader frozen for a random time beyond that.
    time.sleep(bed.rng.uniform(0.0, LEASE))
    bed.replicas[leader].send_signal(signal.SIGCONT)


def _cut(bed, leader):
    bed.proxies[leader].turn(Way.CUT)
    return time.monotonic()


def _hang(bed, leader):
    renewals = f"PUT {url_with_token('', leader)}{LEASES}"
    bed.proxies[leader].turn(Way.HANGS, only=renewals.encode())
    return time.monotonic()


def _open(bed, leader):
    bed.proxies[leader].turn(Way.OPEN)


def _step_clocks_and_kill(bed, leader):
    """Make both wall clocks jump, assert that the leader keeps the Lease, and then kill it."""
    for name in bed.replicas:
        bed.step_clock(name, bed.rng.choice((-STEP, STEP)))
    time.sleep(bed.rng.uniform(LEASE, LEASE + 1.0))
    if not bed.replicas[leader].running:
        raise DisturbedError
    assert bed.holder == leader, "a jump of a wall clock moved the Lease"
    return _kill(bed, leader)


def _end_cleanly(bed, leader):
    asked = time.monotonic()
    bed.replicas[leader].send_signal(signal.SIGTERM)
    replica = bed.replicas[leader]
    wait_until(lambda: bool(_releases(bed, asked)) or not replica.running, "an end")
    # The leader exited without releasing the Lease, because its calls outlasted the grace period.
    if not _releases(bed, asked):
        raise DisturbedError
    return _releases(bed, asked)[0]


def _releases(bed, since):
    return [each.at for each in bed.holders if each.at >= since and not each.replica]


def _nothing(_bed, _leader):
    """Do nothing, because the old leader exits without further help."""


AFTER_LEASE = LEASE + WORST_PAUSE
KILLED = -signal.SIGKILL
FAULTS = [
    Fault("SIGKILL", _kill, AFTER_LEASE, _nothing, KILLED),
    Fault("SIGSTOP", _stop, AFTER_LEASE, _continue, 1),
    Fault("API server cut off", _cut, AFTER_LEASE, _open, 1),
    Fault("renewal hangs", _hang, AFTER_LEASE, _open, 1),
    Fault("clean stop", _end_cleanly, WORST_PAUSE, _nothing, 0),
]
CLOCK_STEPS = Fault("clock steps", _step_clocks_and_kill, AFTER_LEASE, _nothing, KILLED)
"""A fault that needs a bed created with `steppable=True`."""
NO_FAKETIME = "needs libfaketime (make tools)"
