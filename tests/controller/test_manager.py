"""Tests the manager's startup and shutdown order, health probes and handling of crashed threads."""

import threading
import time
import urllib.error
import urllib.request
from contextlib import contextmanager

import pytest

from controller.api.reasons import Reason
from controller.configuration.config import ConfigError
from controller.configuration.values import Address
from controller.harness import fail
from controller.kubernetes.cluster import ClusterId
from controller.manager import Manager, Process
from controller.process.election import NoElection
from controller.process.httpserver import HTTPServer, probe
from controller.runtime.runner import Stop
from controller.telemetry.events import EventRecorder
from informers import RestClient
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, on
from tests.support.bed import CALL_SECONDS, Bed
from tests.support.kubebed import NO_CRD, status_answer
from tests.support.realbed import ShiftedClock


class Election(NoElection):
    """A fake leader election that wins once `lead` is true and records the Lease's release."""

    lead, released_at, answer = True, None, None

    def check(self):
        return self.answer

    def step(self):
        return super().step() if self.lead else 0.05

    def release(self):
        self.released_at = time.monotonic()


class ManagerBed(Bed):
    """A test bed whose operator is run by a `Manager` in real threads."""

    new_clock = ShiftedClock

    def __init__(self, *, leads=True):
        super().__init__()
        self.election = Election(self.clock)
        self.election.lead = leads
        self.end = Stop()
        self.operator = None
        self.closed = []
        self.change = lambda _operator: None
        self.servers = ()
        self.code = self.raised = None

    def operators_transport(self):
        """Return one shared transport, so that a test can add hooks before the operator starts."""
        return getattr(self, "api_transport", None) or super().operators_transport()

    def manager(self):
        rest = RestClient(self.api_transport, call_seconds=CALL_SECONDS)
        recorder = EventRecorder(
            rest, clock=self.clock, rng=self.random, instance="pod-1", count=lambda _: None
        )

        def make_operator(cluster):
            self.change(self.start(settings={"cluster": cluster}, events=recorder))
            return self.operator

        process = Process(
            cluster=ClusterId(None, rest),
            make_operator=make_operator,
            elector=self.election,
            recorder=recorder,
            serve=self._serve,
            clock=self.clock,
            close_lldap=lambda: self.closed.append("lldap"),
            close_api=lambda: self.closed.append("api"),
        )
        return Manager(process, self.end)

    def _serve(self, liveness, readiness):
        routes = {"/healthz": probe(liveness), "/readyz": probe(readiness)}
        self.servers = [HTTPServer(Address("127.0.0.1", 0), routes)]
        return self.servers

    @contextmanager
    def running(self):
        """Run the manager in a thread, and stop it when the `with` block ends."""
        manager = self.manager()
        thread = threading.Thread(target=self._run, args=[manager], name="main of the manager")
        thread.start()
        try:
            yield manager
        finally:
            self.end.request()
            thread.join(15.0)
            assert not thread.is_alive(), "the manager does not end"

    def _run(self, manager):
        try:
            self.code = manager.run()
        except ConfigError as error:
            self.raised = error


def until(what, condition, seconds=10.0):
    """Wait until `condition` returns a truthy value, and return that value."""
    deadline = time.monotonic() + seconds
    while not (found := condition()):
        assert time.monotonic() < deadline, f"not within {seconds:g} s: {what}"
        time.sleep(0.01)
    return found


def names():
    """Return the names of all running threads."""
    return {thread.name for thread in threading.enumerate()}


WORKERS = {"worker-0", "worker-1", "worker-2"}
INFORMERS = {
    f"reflector {plural}"
    for plural in (
        "lldapusers",
        "lldapgroups",
        "lldapmemberships",
        "lldapattributeschemas",
        "secrets",
    )
}


def ask(bed, path):
    (server,) = until("it serves", lambda: bed.servers)
    url = f"http://127.0.0.1:{server.server_port}{path}"
    try:
        with urllib.request.urlopen(url, timeout=5.0) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode()


def test_manager_names_every_thread_and_leaves_none_running_after_shutdown():
    before = set(threading.enumerate())
    bed = ManagerBed()
    with bed.running():
        until("it works", lambda: names() >= WORKERS)
        expected = {"events", "cluster-id", "gate", "election"}
        assert names() >= expected | INFORMERS | WORKERS
        unnamed = {t.name for t in threading.enumerate() if t.name.startswith("Thread-")}
        assert not unnamed
    assert bed.code == 0
    assert set(threading.enumerate()) == before


def test_standby_replica_is_ready_but_starts_no_workers_and_never_calls_lldap():
    bed = ManagerBed(leads=False)
    with bed.running():
        until("it tries to lead", lambda: "election" in names())
        assert ask(bed, "/readyz")[0] == 200
        time.sleep(0.2)
        assert not names() & (WORKERS | {"gate"})
        assert bed.lldap.log == []
        bed.election.lead = True
        until("it works", lambda: names() >= WORKERS)
    assert bed.code == 0
    assert bed.election.released_at is not None


def test_workers_start_only_after_first_lldap_login_returns():
    bed = ManagerBed()
    asked, go = threading.Event(), threading.Event()

    def hold(call, forward):
        asked.set()
        go.wait(10.0)
        return forward(call)

    bed.lldap.hooks.append(on("/auth/simple/login", hold))
    with bed.running():
        assert asked.wait(10.0)
        time.sleep(0.2)
        assert not names() & WORKERS
        go.set()
        until("it works", lambda: names() >= WORKERS)


def test_circuit_breaker_resumes_work_promptly_after_one_broken_lldap_connection():
    bed = ManagerBed()
    with bed.running():
        until("it works", lambda: names() >= WORKERS)
        gate = bed.operator.gate
        bed.clock.advance(10.0)
        gate.close(fail(Reason.LLDAP_UNAVAILABLE, "the connection broke"))
        until("it goes on", lambda: gate.is_open, seconds=2.0)


def test_shutdown_ends_the_wait_for_lldaps_rate_limit_and_releases_the_lease():
    bed = ManagerBed()
    with bed.running():
        until("it works", lambda: names() >= WORKERS)
        refusal = Response(429, [("retry-after", "60")], b"Too Many Requests")
        bed.lldap.hooks.append(on("createUser", answer(refusal)))
        bed.user("alice")
        until("it is refused", lambda: any(each.status == 429 for each in bed.lldap.log))
        assert ask(bed, "/healthz")[0] == 200
    assert (bed.code, names() & WORKERS) == (0, set())
    assert bed.election.released_at is not None
    assert bed.operator.gate.is_open


def test_manager_raises_config_error_when_reading_cluster_id_is_forbidden():
    bed = ManagerBed()
    bed.api_transport.before = lambda call: (
        status_answer(403, "Forbidden") if call.path.endswith("/kube-system") else None
    )
    with bed.running():
        until("it ends", lambda: bed.raised)
    assert isinstance(bed.raised, ConfigError)
    assert bed.raised.mistakes[0].variable == "LLDAP_CLUSTER_ID"
    assert bed.operator is None


def break_worker(operator):
    def step():
        raise RuntimeError("a fault of the operator itself")

    operator.pool.step = step


def break_reflector(operator):
    reflector = operator.informers["LldapGroup"].reflectors[0]

    def step():
        raise RuntimeError("a fault of the operator itself")

    reflector.step = step


def break_gate(operator):
    def step():
        raise SystemExit(0)

    operator.gate.step = step


@pytest.mark.parametrize(
    ("break_it", "name"),
    [(break_worker, "worker-0"), (break_reflector, "reflector lldapgroups"), (break_gate, "gate")],
)
def test_crashed_thread_makes_manager_exit_1_and_release_lease(break_it, name, caplog):
    bed = ManagerBed()
    bed.change = break_it
    with bed.running() as manager:
        until("it ends", lambda: bed.code is not None)
        assert name in str(manager.liveness()["threads"]())
    assert bed.code == 1
    assert bed.election.released_at is not None
    assert f"{name} ended by an error" in caplog.text


def test_healthz_returns_503_when_leader_lease_has_expired():
    bed = ManagerBed()
    with bed.running():
        until("it serves", lambda: ask(bed, "/healthz")[0] == 200)
        bed.election.answer = "the Lease is over and has not been renewed"
        assert ask(bed, "/healthz") == (
            503,
            "[-] leader: the Lease is over and has not been renewed\nfailed\n",
        )


def test_lease_is_released_only_after_last_worker_has_stopped():
    bed = ManagerBed()
    inside, ended = threading.Event(), []

    def slow(operator):
        original = operator.pool.step

        def step():
            if threading.current_thread().name != "worker-1":
                return original()
            inside.set()
            until("the end is near", lambda: bed.end.wanted)
            time.sleep(0.3)
            ended.append(time.monotonic())
            return 0.0

        operator.pool.step = step

    bed.change = slow
    with bed.running():
        assert inside.wait(10.0)
    assert bed.code == 0
    assert bed.election.released_at > ended[-1]
    assert bed.closed[-1] == "api"


def test_shutdown_releases_lease_while_an_event_request_hangs():
    bed = ManagerBed()
    sending, over = threading.Event(), threading.Event()

    def hold(call):
        if call.path.endswith("/events"):
            sending.set()
            over.wait(15.0)

    bed.api_transport.before = hold
    bed.user("alice")
    with bed.running():
        assert sending.wait(10.0)
        until("alice is Ready", lambda: bed.ready("LldapUser", "alice")[0] == "True")
        bed.end.request()
        until("the Lease is given back", lambda: bed.election.released_at, seconds=2.0)
        over.set()


def test_manager_exits_1_promptly_without_releasing_lease_after_losing_leadership():
    bed = ManagerBed()
    with bed.running():
        until("it works", lambda: names() >= WORKERS)
        began = time.monotonic()
        bed.end.lose("somebody else holds it")
        until("it ends", lambda: bed.code is not None)
        assert time.monotonic() - began < 2.0
    assert bed.code == 1
    assert bed.election.released_at is None


def test_forbidden_watched_namespace_keeps_replica_ready_also_during_a_later_outage(caplog):
    bed, answer = ManagerBed(), [status_answer(503, "ServiceUnavailable")]
    bed._settings["namespaces"] = frozenset({"lldap-system", "team-a", "team-b"})
    bed.api_transport.before = lambda call: answer[0] if "/team-b/" in call.path else None
    bed.user("alice")

    def all_fail_with(code):
        bed.clock.advance(5.0)
        return all(each.last_error.code == code for each in bed.operator.all_informers)

    with bed.running():
        until("it has asked", lambda: ask(bed, "/readyz")[1].count("cannot be listed") == 5)
        answer[0] = status_answer(403, "Forbidden")
        until("the lists are refused", lambda: all_fail_with(403))
        assert ask(bed, "/readyz")[0] == 200
        until("the log names it", lambda: "the namespace team-b cannot be listed" in caplog.text)
        until("alice is Ready", lambda: bed.ready("LldapUser", "alice")[0] == "True")
        answer[0] = status_answer(503, "ServiceUnavailable")
        until("the outage is seen", lambda: all_fail_with(503))
        assert ask(bed, "/readyz")[0] == 200
    assert "there is no object in team-b" not in caplog.text


@pytest.mark.parametrize(
    "refusal",
    [status_answer(403, "Forbidden", "cannot list"), *NO_CRD.values()],
    ids=["no right", *(f"no CRD on {each}" for each in NO_CRD)],
)
def test_unlistable_kind_fails_readyz_but_other_kinds_are_still_reconciled(refusal):
    bed, missing = ManagerBed(), [True]
    bed.api_transport.before = lambda call: (
        refusal if missing and call.path.endswith("/lldapgroups") else None
    )
    bed.user("alice")
    with bed.running():
        until("it has asked", lambda: "cannot be listed" in ask(bed, "/readyz")[1])
        # Skip the time for which the manager waits for the missing kind before it starts working.
        bed.clock.advance(5.0)
        until("alice is Ready", lambda: bed.ready("LldapUser", "alice")[0] == "True")
        code, said = ask(bed, "/readyz?verbose")
        assert code == 503
        assert "[-] lldapgroups: cannot be listed: GET /apis" in said
        assert "[+] lldapusers" in said
        assert ask(bed, "/healthz")[0] == 200
        missing.clear()
        until("groups are listed", lambda: ask(bed, "/readyz")[0] == 200, 30.0)
        bed.group("team")
        until("team is Ready", lambda: bed.ready("LldapGroup", "team")[0] == "True")
