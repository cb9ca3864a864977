"""Runs two replicas as processes, against HTTP servers that record each write and its time."""

import random
import threading
import time
from contextlib import ExitStack, contextmanager

import orjson

from controller.api import GROUP
from controller.process.clock import SystemClock
from hack.tools.cache import faketime
from sandbox.apiserver.app import ApiServer
from sandbox.lldap.opaque import cheap_stretching
from sandbox.lldap.server import Lldap
from tests.fuzz.failover.history import Holder, Write
from tests.support.live import ADMIN_PASSWORD, LiveLldap, Replica
from tests.support.proxy import Proxy
from tests.support.sandboxed import Sandbox

LEASE, RENEW, RETRY, CALL = 3.0, 2.0, 0.5, 1.0
NAMES = ("a", "b")
PEOPLE = 8
# The seconds between two edits of the background load.
EVERY = 0.1
# The longest delay, in seconds, that is added to an update in lldap. It is below the timeout CALL.
SLOWEST = 0.6
MUTATIONS = ("create", "update", "delete", "add", "remove")
FAKETIME = faketime()


class NotedApi(ApiServer):
    """An API server that records the replicas' writes and the Lease's holders, from any thread."""

    def __init__(self, authenticator):
        super().__init__(SystemClock(), random.Random(1), authenticator=authenticator)
        self.holders = []
        self.writes = []

    def request(self, request):
        began = time.monotonic()
        replica = request.headers.get("authorization", "").removeprefix("Bearer ")
        if request.method != "GET" and replica in NAMES and f"/{GROUP}/" in request.path:
            self.writes.append(Write(began, replica, f"{request.method} {request.path}"))
        response = super().request(request)
        if request.method != "GET" and "/leases" in request.path and response.status < 300:
            holder = orjson.loads(request.body)["spec"].get("holderIdentity", "")
            self.holders.append(Holder(time.monotonic(), holder.partition("_")[0]))
        return response


class FailoverBed:
    """A context manager that provides the servers, two replicas and a steady load of edits.

    Each replica reaches the API server through its own proxy in `proxies`. With `steppable`, the
    replicas' wall clocks can be changed, provided that libfaketime is installed.
    """

    def __init__(self, folder, rng, *, steppable):
        self.rng = rng
        self._steppable = steppable and FAKETIME is not None
        self.noted: NotedApi
        self.sandbox = Sandbox(self._note)
        self.lldap = LiveLldap(
            Lldap(SystemClock(), admin_password=ADMIN_PASSWORD, stretch=cheap_stretching)
        )
        self.lldap.lldap.hooks.append(self._slowly)
        self.replicas = {}
        self.proxies = {}
        self._folder = folder
        self._stack = ExitStack()
        self._stopping = threading.Event()
        self._load = threading.Thread(target=self._change_objects, name="load")

    def _note(self, authenticator):
        self.noted = NotedApi(authenticator)
        return self.noted

    def __enter__(self):
        with ExitStack() as stack:
            server = stack.enter_context(self.sandbox.served())
            for name in NAMES:
                self._add(stack, server, name)
            self._stack = stack.pop_all()
        self._load.start()
        return self

    def __exit__(self, *_):
        self._stopping.set()
        self._load.join()
        for replica in self.replicas.values():
            replica.kill()
        self._stack.close()

    def _add(self, stack, server, name):
        self.sandbox.let_in(name, name)
        proxy = stack.enter_context(Proxy(server.url))
        folder = self._folder / name
        folder.mkdir()
        server.kubeconfig(folder / "kubeconfig", token=name)
        text = (folder / "kubeconfig").read_text()
        (folder / "kubeconfig").write_text(text.replace(server.url, proxy.url))
        (folder / "clock").write_text("+0\n")
        environ = {
            "KUBECONFIG": str(folder / "kubeconfig"),
            "LLDAP_URL": stack.enter_context(self.lldap.door(name)),
            "LEASE_SECONDS": f"{LEASE:g}",
            "RENEW_SECONDS": f"{RENEW:g}",
            "RETRY_SECONDS": f"{RETRY:g}",
            "CALL_SECONDS": f"{CALL:g}",
            "WORKERS": "4",
            "LOG_LEVEL": "info",
            **self._steppable_clock(folder),
        }
        self.proxies[name] = proxy
        self.replicas[name] = Replica(name, folder, environ)

    def _steppable_clock(self, folder):
        if not self._steppable:
            return {}
        return {
            "LD_PRELOAD": str(FAKETIME),
            "FAKETIME_TIMESTAMP_FILE": str(folder / "clock"),
            "FAKETIME_NO_CACHE": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "DONT_FAKE_MONOTONIC": "1",
        }

    # --- background load -----------------------------------------------------------------------

    def _slowly(self, call, forward):
        """Delay about half of lldap's updates, so that faults tend to interrupt a reconcile."""
        if call.operation.startswith("update") and self.rng.random() < 0.5:
            time.sleep(self.rng.uniform(0.0, SLOWEST))
        return forward(call)

    def _change_objects(self):
        number = 0
        while not self._stopping.wait(EVERY):
            number += 1
            self.sandbox.user(f"person-{number % PEOPLE}", lastName=str(number))

    # --- recorded writes and Lease holders -----------------------------------------------------

    @property
    def holders(self):
        return list(self.noted.holders)

    @property
    def holder(self):
        """The name of the replica that holds the Lease now, or "" if the Lease is free."""
        holders = self.noted.holders
        return holders[-1].replica if holders else ""

    @property
    def writes(self):
        """The replicas' writes to lldap and to the API server, ordered by time."""
        mutations = [
            Write(seen.at, seen.caller, seen.operation)
            for seen in list(self.lldap.seen)
            if seen.operation.startswith(MUTATIONS)
        ]
        return sorted([*mutations, *self.noted.writes])

    def step_clock(self, name, seconds):
        """Set a replica's wall clock to the real time plus `seconds`, which may be negative."""
        (self._folder / name / "clock").write_text(f"{seconds:+d}\n")


@contextmanager
def failover_bed(folder, rng, *, steppable=False):
    """Yield a `FailoverBed` with both replicas started, without waiting for a leader."""
    with FailoverBed(folder, rng, steppable=steppable) as bed:
        for replica in bed.replicas.values():
            replica.start()
        yield bed
