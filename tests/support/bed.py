"""Provides `Bed`, which runs the whole operator in one thread against in-memory servers.

The operator is the real code. The API server and lldap are imitations from the `sandbox` package,
and the clock is fake. Nothing runs in the background, so a test makes a change, lets the operator
work, and then checks the result:

    bed = Bed()
    bed.user("alice")  # Apply an LldapUser.
    bed.settle()  # Reconcile until the operator is idle.
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert "createUser" in bed.mutations()

`settle` does not move the clock. Use `run` or `until` if the result depends on a retry, a timer or
a resync. With the shipped defaults, the deletion of an LldapUser or LldapGroup has such a timer, so
call `settle_deletions` after it. The methods that apply and read objects are inherited from
`Kubectl` in kubectl.py.
"""

import functools
import os
import random
from pathlib import Path

from controller.api import KINDS
from controller.configuration.config import DELAY_IN_BIN_SECONDS
from controller.configuration.settings import Settings
from controller.operator import Dependencies, Operator
from controller.telemetry.events import EventRecorder
from controller.telemetry.metrics import Metrics
from informers import RestClient
from lldap import Credentials, Session
from lldap.opaque import ClientV07, ClientV40
from lldap.passwords import OwnCredentials, Passwords
from sandbox.apiserver.app import ApiServer
from sandbox.apiserver.transport import InProcessTransport as ApiTransport
from sandbox.lldap.opaque import cheap_stretching
from sandbox.lldap.server import Lldap
from sandbox.lldap.transport import InProcessTransport as LldapTransport
from tests.support.clock import FakeClock, SleepingClock
from tests.support.fastyaml import parse_manifests
from tests.support.kubectl import Kubectl
from tests.support.lldap_session import ADMIN_PASSWORD, simple_login
from tests.support.permissions import policies, roles, sandbox_access

ROOT = Path(__file__).parents[2]
HASH_KEY_FILE = ROOT / "tests/data/hash-key"
HASH_KEY = HASH_KEY_FILE.read_bytes()
CALL_SECONDS = 8.0
# A lone deletion waits this long for further deletions in its namespace.
DELETION_SECONDS = 3
CLUSTER = "cluster-1"
NAMESPACES = ("lldap-system", "team-a", "team-b")
# These are the lldap operations that the operator's periodic health check sends.
CHECK = ("user", "group")


@functools.cache
def definitions():
    """Return the CRDs in deploy/crds. The result is cached, so callers must not modify it."""
    documents = [
        document
        for path in sorted((ROOT / "deploy/crds").glob("*.yaml"))
        for document in parse_manifests(path.read_text())
    ]
    return [each for each in documents if each["kind"] == "CustomResourceDefinition"]


class RecordedEvents(EventRecorder):
    """An event recorder that collects the operator's events instead of sending them.

    `seen` has one tuple of (object, event type, reason, message) for each event. The object is a
    string such as "LldapUser alice".
    """

    def __init__(self, clock):
        unsent = None
        super().__init__(
            unsent, clock=clock, rng=random.Random(1), instance="test", count=lambda _: None
        )
        self.seen = []

    def record(self, resource, kind, reason, note):
        self.seen.append((f"{resource.kind} {resource.name}", kind, reason, note))
        super().record(resource, kind, reason, note)

    def reasons(self):
        return [reason for _, _, reason, _ in self.seen]


class Bed(Kubectl):
    """A test bed: an in-memory API server with the CRDs, an in-memory lldap, and an operator.

    Tests mostly use these attributes:

    - `api` and `lldap` are the two servers, and `clock` is the fake clock.
    - `admin` is the test's own client for the API server.
    - `api_transport` is the operator's connection to the API server. It logs requests, and has
      hooks for injecting faults. The hooks for lldap are in `lldap.hooks`.
    - `operator`, `events` and `metrics` belong to the operator that was started last.

    With `installed=True`, the operator has only the permissions of its shipped Roles, and the API
    server enforces the shipped admission policies. With `whole_seconds=True`, lldap stores
    timestamps without fractions of a second. With `is_before_0_6_4=True`, lldap ends no
    sessions by itself. `seed` seeds the random number generators. Other keyword arguments
    set fields of the operator's `Settings`. The rest have the shipped defaults.
    """

    # The operator's requests appear under this name in lldap's log.
    caller = "operator"
    new_clock = FakeClock
    installed = False
    has_policies = True  # Only applies if the bed is `installed`.

    def __init__(
        self, *, seed=1, whole_seconds=False, is_before_0_6_4=False, installed=False, **settings
    ):
        self.installed = installed
        self.clock = self.new_clock()
        self.random = random.Random(seed)
        self.stretch = cheap_stretching
        self.api = self.new_api(seed)
        self.lldap = Lldap(
            self.clock,
            admin_password=ADMIN_PASSWORD,
            whole_seconds=whole_seconds,
            is_before_0_6_4=is_before_0_6_4,
            rng=random.Random(seed),
            stretch=self.stretch,
        )
        self.admin = RestClient(ApiTransport(self.api, user="admin"), call_seconds=CALL_SECONDS)
        self._settings = settings
        self._install()
        self.start()

    def new_api(self, seed):
        access = sandbox_access(roles()) if self.installed else {}
        return ApiServer(self.clock, random.Random(seed), **access)

    def install_definitions(self):
        """Install the CRDs, and advance the clock until the API server serves them."""
        for document in definitions():
            self.admin.post("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", document)
        self.clock.advance(5)
        self.api.step()

    def _install(self):
        self.install_definitions()
        for name in NAMESPACES:
            body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
            self.admin.post("/api/v1/namespaces", body)
        if self.installed and self.has_policies:
            for path, document in policies():
                self.admin.post(path, document)

    # --- the operator ----------------------------------------------------------------------

    def start(self, **options):
        """Start a new operator and return it.

        The previous operator is never stepped again, which simulates a crash and a restart.
        `events`, `metrics` and `api_transport` are replaced too, so hooks on the old transport no
        longer apply.

        `options` override fields of `Dependencies`. The option `settings` is a dict that overrides
        single fields of `Settings`, for this operator only.
        """
        self.api_transport = self.operators_transport()
        self.lldap_transport = LldapTransport(self.lldap, caller=self.caller)
        self.events = RecordedEvents(self.clock)
        self.metrics = Metrics(kinds=[kind.kind for kind in KINDS])
        own = OwnCredentials(lambda: Credentials("admin", ADMIN_PASSWORD))
        clock = SleepingClock(self.clock)
        session = Session(self.lldap_transport, own, clock=clock, call_seconds=CALL_SECONDS)
        clients = [ClientV07(random=os.urandom, stretch=self.stretch), ClientV40()]
        named = self._settings | options.pop("settings", {})
        settings = Settings(
            **{
                "instance": "default",
                "cluster": CLUSTER,
                "own_user": "admin",
                "virtual_group_namespace": "lldap-system",
                # `Config` derives this default, and a bed has no `Config`.
                "deletion_delay_seconds": (
                    DELAY_IN_BIN_SECONDS if named.get("recycle_bin_seconds") else 0.0
                ),
                **named,
            }
        )
        parts = {
            "settings": settings,
            "rest": RestClient(
                self.api_transport, call_seconds=CALL_SECONDS, monotonic=self.clock.monotonic
            ),
            "session": session,
            "passwords": Passwords(session, own, clients),
            "hash_key": HASH_KEY,
            "events": self.events,
            "metrics": self.metrics,
            "clock": self.clock,
            "rng": self.random,
            "own_namespace": "lldap-system",
            "max_deletions_per_minute": 60,
            "resync_seconds": 600.0,
            "workers": 3,
            **options,
        }
        self.operator = Operator(Dependencies(**parts))
        return self.operator

    def configure(self, **settings):
        """Restart the operator with these fields of `Settings`, which later restarts keep too."""
        self._settings = self._settings | settings
        self.start()

    def operators_transport(self):
        """Return a new API server transport for the operator, with its own log and hooks."""
        if self.installed:
            return ApiTransport(self.api, token="operator", user="operator")
        return ApiTransport(self.api, user="operator")

    def step(self):
        """Give each component one turn, and return whether any work was done.

        The API server's garbage collector goes first, followed by the informers and the gate (the
        circuit breaker for lldap). Then the workers reconcile the queued objects that are due.
        """
        operator, busy, revision = self.operator, False, self.api.store.revision
        self.api.step()
        for informer in operator.all_informers:
            for reflector in informer.reflectors:
                busy |= reflector.step() == 0.0
            for registration in informer.registrations:
                busy |= registration.pending > 0
                registration.step()
        if self.has_looked():
            self._step_gate()
            if operator.gate.probed:
                while operator.pool.try_step():
                    busy = True
        return busy or self.api.store.revision != revision

    def _step_gate(self):
        """Step the gate (the circuit breaker for lldap), and hide its routine requests.

        While lldap is healthy, the gate periodically checks the connection and polls for changes.
        Remove these checks and polls from lldap's log, because they would disturb tests that count
        the operator's requests. A full refresh of the mirror of lldap stays in the log.
        """
        gate, mirror, log = self.operator.gate, self.operator.mirror, self.lldap.log
        idle, before, generation, age = gate.is_open, len(log), mirror.generation, mirror.age
        gate.step()
        if idle and gate.is_open:
            has_polled = mirror.generation == generation and mirror.age < age
            kept = [each for each in log[before:] if each.call.operation not in CHECK]
            log[before:] = [] if has_polled else kept

    def has_looked(self):
        """Return whether the informers have synced, so that the workers may start to reconcile."""
        return self.operator.has_synced()

    def settle(self, rounds=60):
        """Step the operator until it is idle, without advancing the clock."""
        for _ in range(rounds * 20):
            if not self.step():
                return
        raise AssertionError("the operator does not come to rest")

    def run(self, seconds, step=1.0):
        """Advance the clock by `seconds` in increments of `step`, and settle after each."""
        self.settle()
        passed = 0.0
        while passed < seconds:
            self.clock.advance(step)
            passed += step
            self.settle()

    def settle_deletions(self):
        """Settle, and run for as long as a deletion waits for further deletions."""
        self.run(DELETION_SECONDS, step=DELETION_SECONDS)

    def until(self, condition, seconds=60.0):
        """Run the operator and advance the clock until `condition()` is true.

        Raise AssertionError if the condition is still false after `seconds` on the fake clock.
        """
        self.settle()
        passed = 0.0
        while not condition():
            assert passed < seconds, "it did not come to that in time"
            self.clock.advance(1.0)
            passed += 1.0
            self.settle()

    def stop(self):
        """Mark the point at which the operator crashes. Call `start` before stepping again.

        This method does nothing, because the operator only runs while the test steps it.
        `RealApiServerBed` overrides the method to stop its watch threads.
        """

    def until_collected(self, condition):
        """Step the API server's garbage collector, but not the operator, until `condition()`."""
        revision = None
        while not condition():
            assert revision != self.api.store.revision, "the garbage collector has nothing to do"
            revision = self.api.store.revision
            self.api.step()

    # --- inspecting the results ------------------------------------------------------------

    def operations(self):
        """Return the names of the operator's requests to lldap, such as "createUser", in order."""
        log = self.lldap.log
        return [entry.call.operation for entry in log if entry.call.caller == self.caller]

    def mutations(self):
        """Return the names of the operator's writes to lldap, including password changes."""
        prefixes = ("create", "update", "delete", "add", "remove")
        return [
            op
            for op in self.operations()
            if op.startswith(prefixes) or op.endswith("register/finish")
        ]

    def api_writes(self):
        """Return the method and path of each write request from the operator to the API server."""
        return [
            (answered.call.method, answered.call.path)
            for answered in self.api_transport.calls
            if answered.call.method not in {"GET", "HEAD"}
        ]

    def clear_logs(self):
        self.lldap.log.clear()
        self.api_transport.calls.clear()

    def login(self, user, password):
        """Try to log in to lldap, and return the HTTP status code (200 on success)."""
        return simple_login(self.lldap, user, password).status
