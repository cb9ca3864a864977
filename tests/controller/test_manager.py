"""The order in which things start and end, whose threads they are, and what a dead one means."""

import threading
import time
import urllib.error
import urllib.request
from contextlib import contextmanager

import pytest

from controller.api.reasons import Reason
from controller.configuration.config import ConfigError
from controller.configuration.values import Address
from controller.harness.handler import fail
from controller.kubernetes.cluster import ClusterId
from controller.manager import Manager, Process, Stop
from controller.process.election import NoElection
from controller.process.httpserver import HTTPServer, probe
from controller.telemetry.events import EventRecorder
from informers import RestClient
from sandbox.lldap.faults import on
from tests.support.bed import CALL_SECONDS, Bed
from tests.support.kubebed import raw_answer, status_answer
from tests.support.realbed import ShiftedClock


class Election(NoElection):
    """Leads as soon as `lead` is set, and notes when it gives the Lease back."""

    lead, released_at, answer = True, None, None

    def check(self):
        return self.answer

    def step(self):
        return super().step() if self.lead else 0.05

    def release(self):
        self.released_at = time.monotonic()


class ManagerBed(Bed):
    """A bed whose operator is run by a manager, in its real threads."""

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
        """The same for all: a test hooks into it before there is an operator."""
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
        """Run the manager; at the end it is told to stop if it still runs."""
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
    """Wait until `condition` gives something true, and return it."""
    deadline = time.monotonic() + seconds
    while not (found := condition()):
        assert time.monotonic() < deadline, f"not within {seconds:g} s: {what}"
        time.sleep(0.01)
    return found


def names():
    """Names of the threads that live."""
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


def test_every_thread_has_a_name_and_none_is_left_at_the_end():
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


def test_a_replica_that_does_not_lead_has_warm_informers_and_leaves_lldap_alone():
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


def test_workers_wait_for_the_first_word_about_lldap():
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


def test_a_single_broken_connection_to_lldap_holds_nobody_up():
    bed = ManagerBed()
    with bed.running():
        until("it works", lambda: names() >= WORKERS)
        gate = bed.operator.gate
        bed.clock.advance(10.0)
        gate.close(fail(Reason.LLDAP_UNAVAILABLE, "the connection broke"))
        until("it goes on", lambda: gate.is_open, seconds=2.0)


def test_a_cluster_id_that_is_refused_ends_the_process_as_a_mistake():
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
def test_a_thread_that_dies_ends_the_process_and_gives_the_lease_back(break_it, name, caplog):
    bed = ManagerBed()
    bed.change = break_it
    with bed.running() as manager:
        until("it ends", lambda: bed.code is not None)
        assert name in str(manager.liveness()["threads"]())
    assert bed.code == 1
    assert bed.election.released_at is not None
    assert f"{name} ended by an error" in caplog.text


def test_liveness_names_a_leader_whose_lease_is_over():
    bed = ManagerBed()
    with bed.running():
        until("it serves", lambda: ask(bed, "/healthz")[0] == 200)
        bed.election.answer = "the Lease is over and has not been renewed"
        assert ask(bed, "/healthz") == (
            503,
            "[-] leader: the Lease is over and has not been renewed\nfailed\n",
        )


def test_the_lease_is_given_back_when_the_last_worker_has_ended_and_not_before():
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


def test_an_event_that_is_not_answered_does_not_keep_the_lease():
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


def test_a_lost_lease_ends_it_at_once_with_1_and_is_not_given_back():
    bed = ManagerBed()
    with bed.running():
        until("it works", lambda: names() >= WORKERS)
        began = time.monotonic()
        bed.end.lose("somebody else holds it")
        until("it ends", lambda: bed.code is not None)
        assert time.monotonic() - began < 2.0
    assert bed.code == 1
    assert bed.election.released_at is None


@pytest.mark.parametrize(
    "refusal",
    [status_answer(403, "Forbidden", "cannot list"), raw_answer(404, b"404 page not found\n")],
    ids=["no right", "no CRD"],
)
def test_a_kind_that_cannot_be_had_is_named_and_holds_up_no_other(refusal):
    bed, missing = ManagerBed(), [True]
    bed.api_transport.before = lambda call: (
        refusal if missing and call.path.endswith("/lldapgroups") else None
    )
    bed.user("alice")
    with bed.running():
        until("it has asked", lambda: "cannot be listed" in ask(bed, "/readyz")[1])
        bed.clock.advance(5.0)  # so long it waits for a kind that may come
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
