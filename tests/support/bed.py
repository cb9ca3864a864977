"""The whole operator in one thread, over the sandbox's two stores, with a clock that is stepped."""

import functools
import os
import random
from pathlib import Path

import yaml

from controller.api import KINDS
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
from tests.support.clock import FakeClock
from tests.support.kubectl import Kubectl
from tests.support.lldap_session import ADMIN_PASSWORD, simple_login
from tests.support.permissions import policies, roles, sandbox_access

ROOT = Path(__file__).parents[2]
HASH_KEY_FILE = ROOT / "tests/data/hash-key"
HASH_KEY = HASH_KEY_FILE.read_bytes()
CALL_SECONDS = 8.0
CLUSTER = "cluster-1"
NAMESPACES = ("lldap-system", "team-a", "team-b")
CHECK = ("user", "group")  # what the gate asks now and then


@functools.cache
def _definitions():
    """The CRDs: read once, and never changed."""
    documents = [
        document
        for path in sorted((ROOT / "deploy/crds").glob("*.yaml"))
        for document in yaml.load_all(path.read_text(), Loader=yaml.CSafeLoader)
    ]
    return [each for each in documents if each and each["kind"] == "CustomResourceDefinition"]


class RecordedEvents(EventRecorder):
    """Keeps all that is told; nothing is sent."""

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
    """An API server with our CRDs, an lldap, and any number of operators one after the other.

    With `installed=True`, the operator has only the permissions of its shipped Roles, and the API
    server enforces the shipped admission policies.
    """

    caller = "operator"  # its name in lldap's log
    new_clock = FakeClock
    installed = False
    has_policies = True  # Only applies if the bed is `installed`.

    def __init__(self, *, seed=1, whole_seconds=False, installed=False, **settings):
        self.installed = installed
        self.clock = self.new_clock()
        self.random = random.Random(seed)
        self.stretch = cheap_stretching
        self.api = self.new_api(seed)
        self.lldap = Lldap(
            self.clock,
            admin_password=ADMIN_PASSWORD,
            whole_seconds=whole_seconds,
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
        """Install our CRDs; they are served then."""
        for document in _definitions():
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
        """Start an operator; one that ran before is simply no longer stepped (a crash)."""
        self.api_transport = self.operators_transport()
        self.lldap_transport = LldapTransport(self.lldap, caller=self.caller)
        self.events = RecordedEvents(self.clock)
        self.metrics = Metrics(kinds=[kind.kind for kind in KINDS])
        own = OwnCredentials(lambda: Credentials("admin", ADMIN_PASSWORD))
        session = Session(self.lldap_transport, own, clock=self.clock, call_seconds=CALL_SECONDS)
        clients = [ClientV07(random=os.urandom, stretch=self.stretch), ClientV40()]
        settings = Settings(
            **{
                "instance": "default",
                "cluster": CLUSTER,
                "own_user": "admin",
                "virtual_group_namespace": "lldap-system",
                **self._settings,
                **options.pop("settings", {}),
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

    def operators_transport(self):
        """A new way to the API server for the operator, with a log and hooks of its own."""
        if self.installed:
            return ApiTransport(self.api, token="operator", user="operator")
        return ApiTransport(self.api, user="operator")

    def step(self):
        """One round over everything; whether anything was done."""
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
        """Its checks and polls of an lldap that is well are none of the calls that tests count."""
        gate, mirror, log = self.operator.gate, self.operator.mirror, self.lldap.log
        idle, before, generation, age = gate.is_open, len(log), mirror.generation, mirror.age
        gate.step()
        if idle and gate.is_open:
            has_polled = mirror.generation == generation and mirror.age < age
            kept = [each for each in log[before:] if each.call.operation not in CHECK]
            log[before:] = [] if has_polled else kept

    def has_looked(self):
        """Whether the workers may begin."""
        return self.operator.has_synced()

    def settle(self, rounds=60):
        """Work until nothing is left to do now; time does not move."""
        for _ in range(rounds * 20):
            if not self.step():
                return
        raise AssertionError("the operator does not come to rest")

    def run(self, seconds, step=1.0):
        """Let time pass, working as it does."""
        self.settle()
        passed = 0.0
        while passed < seconds:
            self.clock.advance(step)
            passed += step
            self.settle()

    def until(self, condition, seconds=60.0):
        """Let time pass until it is so; AssertionError after `seconds`."""
        self.settle()
        passed = 0.0
        while not condition():
            assert passed < seconds, "it did not come to that in time"
            self.clock.advance(1.0)
            passed += 1.0
            self.settle()

    def stop(self):
        """Stop the operator as in a crash: it is not stepped until `start`."""

    def until_collected(self, condition):
        """Let the garbage collector work, and not the operator, until it is so."""
        revision = None
        while not condition():
            assert revision != self.api.store.revision, "the garbage collector has nothing to do"
            revision = self.api.store.revision
            self.api.step()

    # --- what was done ---------------------------------------------------------------------

    def operations(self):
        """The operator's calls to lldap, by name."""
        log = self.lldap.log
        return [entry.call.operation for entry in log if entry.call.caller == self.caller]

    def mutations(self):
        """Those that change something."""
        prefixes = ("create", "update", "delete", "add", "remove")
        return [
            op
            for op in self.operations()
            if op.startswith(prefixes) or op.endswith("register/finish")
        ]

    def api_writes(self):
        """The operator's writes to the API server."""
        return [
            (answered.call.method, answered.call.path)
            for answered in self.api_transport.calls
            if answered.call.method not in {"GET", "HEAD"}
        ]

    def clear_logs(self):
        self.lldap.log.clear()
        self.api_transport.calls.clear()

    def login(self, user, password):
        """The status that lldap answers to a login of that user."""
        return simple_login(self.lldap, user, password).status
