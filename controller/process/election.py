"""Leader election on a Lease, by client-go's contract: of several replicas one may write.

A replica compares no times with its own clock: another one is alive as long as its record in the
Lease changes. A leader leaves the last 1/15 of its lease unused, since clocks may run at different
rates. See docs/adr/0001-leader-election.md.
"""

import logging
import random
import uuid
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Final, Protocol
from urllib.parse import quote

from controller.configuration.config import Config
from controller.configuration.contradictions import LEASE_MARGIN
from controller.process.clock import Clock, micro_time
from controller.process.errors import NotLeader as NotLeader  # noqa: PLC0414 - exported
from controller.process.loop import FOREVER
from informers import ApiFailure, Object, RestClient, StatusError, StatusKind, UnexpectedAnswer
from informers.objects import resource_version_of

_logger = logging.getLogger(__name__)

_JITTER: Final = 1.2  # candidates wait RETRY * [1, 2.2): they must not come all at once


@dataclass(frozen=True, slots=True)
class Times:
    """The four numbers of an election, in seconds; their rules are those of the configuration."""

    lease: int
    renew: float
    retry: float
    call: float

    @classmethod
    def of(cls, config: Config) -> "Times":
        """As configured."""
        return cls(
            config.lease_seconds, config.renew_seconds, config.retry_seconds, config.call_seconds
        )

    @property
    def usable(self) -> float:
        """How long after a renewal was sent the leader may still be at work."""
        return self.lease - self.lease / LEASE_MARGIN

    @property
    def request(self) -> float:
        """Deadline of a request of the election: after one that hangs there is time for another."""
        return max(1.0, self.renew / 2)


@dataclass(frozen=True, slots=True)
class Term:
    """Being leader. Both moments are of the monotonic clock.

    may_work_at: from when on the leader may write; before that it reads.
    renewed_at: when the last renewal that succeeded was SENT; the server saw it later.
    """

    may_work_at: float
    renewed_at: float


class Metrics(Protocol):
    """Told what the election does. Must not block."""

    def leading(self, lease: str, *, leader: bool) -> None:
        """leader_election_master_status."""

    def slow_path(self, lease: str) -> None:
        """leader_election_slowpath_total: the leader had to read the Lease before renewing it."""


RELEASED_SECONDS: Final = 1
"""Duration in a released Lease, as client-go writes it: the server does not take 0."""


@dataclass(frozen=True, slots=True)
class LeaseRecord:
    """What a Lease says. Times are text: they are never compared with a clock, only for change."""

    holder: str
    duration: int
    acquire_time: str
    renew_time: str
    transitions: int

    @property
    def released(self) -> bool:
        """Whether a holder gave it back; an empty holder alone may be anybody's edit."""
        return not self.holder and self.duration == RELEASED_SECONDS

    def spec(self) -> Object:
        """The record as it goes into `spec`."""
        return {
            "holderIdentity": self.holder,
            "leaseDurationSeconds": self.duration,
            "acquireTime": self.acquire_time,
            "renewTime": self.renew_time,
            "leaseTransitions": self.transitions,
        }


@dataclass(frozen=True, slots=True)
class Lease:
    """A Lease as the server gave it, and its record."""

    raw: Object
    record: LeaseRecord


class LeaseLock:
    """One named Lease. One thread at a time.

    Every update carries the resourceVersion of the Lease that it is computed from, so that of two
    candidates one is refused. All methods raise ApiFailure; an answer that does not show what was
    written is UnexpectedAnswer.
    """

    def __init__(self, client: RestClient, namespace: str, name: str) -> None:
        self.namespace = namespace
        self.name = name
        self._client = client
        self._collection = f"/apis/coordination.k8s.io/v1/namespaces/{quote(namespace)}/leases"
        self._path = f"{self._collection}/{quote(name)}"

    def __str__(self) -> str:
        return f"Lease {self.namespace}/{self.name}"

    def get(self, timeout: float) -> Lease | None:
        """The Lease now; None if there is none."""
        try:
            return _lease_of(self._client.get(self._path, timeout=timeout))
        except StatusError as error:
            if error.kind is StatusKind.NOT_FOUND:
                return None
            raise

    def write(self, old: Lease | None, record: LeaseRecord, timeout: float) -> Lease:
        """Put `record` in the place of `old`, or into a new Lease if there is none."""
        if old is None:
            body = {
                "apiVersion": "coordination.k8s.io/v1",
                "kind": "Lease",
                "metadata": {"namespace": self.namespace, "name": self.name},
                "spec": record.spec(),
            }
            answer = self._client.post(self._collection, body, timeout=timeout)
        else:
            # What others put into the Lease stays.
            body = {**old.raw, "spec": {**(old.raw.get("spec") or {}), **record.spec()}}
            answer = self._client.put(self._path, body, timeout=timeout)
        lease = _lease_of(answer)
        if lease.record != record:
            msg = f"{self}: the answer to a write does not show what was written"
            raise UnexpectedAnswer(msg)
        return lease


def _lease_of(raw: Object) -> Lease:
    if not resource_version_of(raw):
        msg = "a Lease without a resourceVersion"
        raise UnexpectedAnswer(msg)
    spec = raw.get("spec") or {}
    return Lease(
        raw,
        LeaseRecord(
            holder=spec.get("holderIdentity") or "",
            duration=spec.get("leaseDurationSeconds") or 0,
            acquire_time=spec.get("acquireTime") or "",
            renew_time=spec.get("renewTime") or "",
            transitions=spec.get("leaseTransitions") or 0,
        ),
    )


class NoElection:
    """LEADER_ELECT=false: this process leads from its first step on and nobody looks.

    Whoever switches the election off promises that there is one replica.
    """

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self.term: Term | None = None

    def check_lease(self, timeout: float) -> None:  # noqa: ARG002 -- as LeaderElector has it
        """Raise NotLeader before the first step."""
        if self.term is None:
            msg = "this process has not begun to work"
            raise NotLeader(msg)

    def check(self) -> str | None:
        """All is well."""
        return None

    def step(self) -> float:
        """Begin to lead."""
        now = self._clock.monotonic()
        self.term = Term(now, now)
        return FOREVER

    def release(self) -> None:
        """Nobody waits."""


def new_identity(host_name: str) -> str:
    """Who this process is in the Lease: never the same twice, also not in a restarted Pod."""
    return f"{host_name}_{uuid.uuid4()}"


class LeaderElector:
    """Takes the Lease, renews it, and says at every moment whether this process may write.

    `on_lost` is told once and why: a leader that lost the Lease never leads again, its process
    ends and begins anew. While a request hangs the leader does not notice that; `check_lease`
    refuses its writes all the same.
    """

    def __init__(
        self,
        lock: LeaseLock,
        identity: str,
        times: Times,
        *,
        clock: Clock,
        rng: random.Random,
        metrics: Metrics,
        on_lost: Callable[[str], None],
        is_first: Callable[[], bool] = lambda: False,
    ) -> None:
        """`is_first`: whether it is certain that no other replica has ever worked."""
        self.identity = identity
        self.term: Term | None = None
        self._lock = lock
        self._times = times
        self._clock = clock
        self._rng = rng
        self._metrics = metrics
        self._on_lost = on_lost
        self._is_first = is_first
        self._over = False  # lost or released: no request is sent any more
        self._lease: Lease | None = None  # of the last good answer; None: read it before renewing
        self._other: LeaseRecord | None = None  # the last record of another holder
        self._free_at = 0.0  # when that is over, if it does not change
        self._reported = ""
        metrics.leading(lock.name, leader=False)

    def check_lease(self, timeout: float) -> None:
        """Raise NotLeader unless a write that takes up to `timeout` seconds may begin now.

        To be called right before each write, with the deadline of the call itself.
        """
        term = self.term
        if term is None:
            msg = f"this process does not hold the {self._lock}"
            raise NotLeader(msg)
        now = self._clock.monotonic()
        if now < term.may_work_at:
            msg = "calls of the leader before this one may still be under way"
            raise NotLeader(msg)
        if now + timeout > term.renewed_at + self._times.usable:
            msg = f"the {self._lock} may be over before this call is"
            raise NotLeader(msg)

    def check(self) -> str | None:
        """Liveness: a leader whose lease is over and who has not even noticed is broken."""
        term = self.term
        if term is None or self._clock.monotonic() <= term.renewed_at + self._times.lease:
            return None
        return f"the {self._lock} is over and has not been renewed"

    def step(self) -> float:
        """One try to take or to renew the Lease; returns the seconds until the next."""
        try:
            if self._over:
                return FOREVER
            if self.term is None:
                self._try_to_lead()
            elif self._seconds_left(self.term) > 0:
                self._renew(self.term)
        except ApiFailure as error:
            self._report(logging.WARNING, f"{self._lock} cannot be acquired or renewed: {error}")
        if self.term is None:
            return FOREVER if self._over else self._pause_of_candidate()
        left = self._seconds_left(self.term)
        if left <= 0:
            self._lose(f"it could not be renewed for {self._times.renew:g} s")
            return FOREVER
        return min(self._times.retry, left)

    def release(self) -> None:
        """Give the Lease back, so that the next leader starts at once. Raises nothing.

        `check_lease` refuses every write from the first line on. A Lease that was lost is left
        alone: calls of this process may still be under way.
        """
        lost = self._over
        self.term, self._over = None, True
        if lost:
            return
        self._metrics.leading(self._lock.name, leader=False)
        try:
            lease = self._lock.get(self._times.request)
            if lease is None or lease.record.holder != self.identity:
                return
            now = self._now()
            record = LeaseRecord("", RELEASED_SECONDS, now, now, lease.record.transitions)
            self._lock.write(lease, record, self._times.request)
        except ApiFailure as error:
            _logger.warning(
                "%s was not released, the next leader waits %s s: %s",
                self._lock,
                self._times.lease,
                error,
            )
        else:
            _logger.info("%s is given back", self._lock)

    # --- taking it -------------------------------------------------------------------------

    def _try_to_lead(self) -> None:
        lease = self._lock.get(self._times.request)
        record = lease.record if lease else None
        if not self._is_free(record):
            return
        # Unless it is certain that nobody is at work, the calls of a leader before may still be
        # under way: they run out first.
        alone = record.released if record else self._other is None and self._is_first()
        sent_at = self._clock.monotonic()
        self._write(lease, self._times.request)
        now = self._clock.monotonic()
        self.term = Term(now if alone else now + self._times.call, sent_at)
        self._metrics.leading(self._lock.name, leader=True)
        _logger.info("%s is ours (%s): this replica leads", self._lock, self.identity)

    def _is_free(self, record: LeaseRecord | None) -> bool:
        """Whether the Lease may be taken now; remembers since when it has not changed."""
        now = self._clock.monotonic()
        if record is not None and record.holder == self.identity:
            return True  # a request of ours whose answer was lost
        if record is not None and record.released:
            self._other, self._free_at = None, now
            return True
        if record is not None and record.holder:
            if record != self._other:
                self._other, self._free_at = record, now + (record.duration or self._times.lease)
            self._report(logging.INFO, f"{self._lock} is held by {record.holder}")
        # A Lease that was deleted or emptied says nothing about who was seen to hold it before.
        return self._other is None or now >= self._free_at

    def _pause_of_candidate(self) -> float:
        """Jittered, but not past the moment from which the Lease may be taken.

        So a leader that is killed has a successor LEASE + 2.2 RETRY later at the latest: its last
        renewal is seen within 2.2 RETRY.
        """
        pause = self._times.retry * (1.0 + _JITTER * self._rng.random())
        left = self._free_at - self._clock.monotonic()
        return min(pause, left) if self._other is not None and left > 0 else pause

    # --- keeping it ------------------------------------------------------------------------

    def _seconds_left(self, term: Term) -> float:
        return term.renewed_at + self._times.renew - self._clock.monotonic()

    def _renew(self, term: Term) -> None:
        """Replace the Lease as this process left it; after a failure it is read first."""
        lease, self._lease = self._lease, None
        if lease is None:
            self._metrics.slow_path(self._lock.name)
            lease = self._lock.get(self._timeout(term))
            if lease is not None and lease.record.holder not in {"", self.identity}:
                self._lose(f"{lease.record.holder} holds it")
                return
        sent_at = self._clock.monotonic()
        self._write(lease, self._timeout(term))
        self.term = replace(term, renewed_at=sent_at)

    def _timeout(self, term: Term) -> float:
        """For one request; some time even at the deadline: no write depends on it."""
        return min(self._times.request, max(self._seconds_left(term), 0.1))

    def _write(self, lease: Lease | None, timeout: float) -> None:
        """Write that this process holds the Lease now."""
        old, now = lease.record if lease else None, self._now()
        if old is not None and old.holder == self.identity:
            record = replace(old, renew_time=now, duration=self._times.lease)
        else:
            transitions = old.transitions + 1 if old else 0
            record = LeaseRecord(self.identity, self._times.lease, now, now, transitions)
        self._lease = self._lock.write(lease, record, timeout)
        self._reported = ""

    def _now(self) -> str:
        return micro_time(self._clock.now())

    def _lose(self, why: str) -> None:
        self.term, self._over = None, True
        self._metrics.leading(self._lock.name, leader=False)
        _logger.error("%s is lost: %s", self._lock, why)
        self._on_lost(why)

    def _report(self, level: int, text: str) -> None:
        """Log what has changed since the last report, not each try."""
        if text != self._reported:
            self._reported = text
            _logger.log(level, "%s", text)


Election = LeaderElector | NoElection
