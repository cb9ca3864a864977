"""A test bed that runs the operator against a real API server and the sandbox's lldap.

Each watch has its own thread, because reading a watch blocks. The reconciles run in the test's
thread. Enter the bed with `with RealApiServerBed(plane) as bed:`, and then use it like a `Bed`.
"""

import datetime
import random
import threading
import time
from contextlib import ExitStack

from controller.api import KINDS
from informers import ApiClientTransport, RestClient
from informers.transport import NO_HEADERS
from sandbox.apiserver.transport import Answered, Call
from sandbox.lldap.opaque import cheap_stretching
from sandbox.lldap.server import Lldap
from tests.support.bed import ADMIN_PASSWORD, CALL_SECONDS, NAMESPACES, ROOT, Bed
from tests.support.envtest import end_namespace, wait_until
from tests.support.permissions import roles

# The operator counts as idle after this long without work. Watch events take only milliseconds.
QUIET_SECONDS = 0.3
DEADLINE_SECONDS = 30.0
CRDS = ROOT / "deploy/crds"
POLL_SECONDS = 0.01
IDLE_STEPS = 5


class ShiftedClock:
    """The real time plus an offset that a test can advance. Any thread may use this clock."""

    def __init__(self):
        self._shift = 0.0

    def monotonic(self):
        return time.monotonic() + self._shift

    def now(self):
        return datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=self._shift)

    def wait(self, condition, timeout):
        condition.wait(timeout)

    def advance(self, seconds):
        self._shift += seconds


class RecordingTransport:
    """Adds a request log and `before` and `after` hooks to the operator's real transport.

    The log and the hooks work like those of the sandbox's transport. Any thread may send requests.
    """

    def __init__(self, transport, user):
        self._transport = transport
        self._user = user
        self.calls = []
        self.before = lambda _call: None
        self.after = lambda _call, _status: None

    def request(
        self, method, path, *, query=(), headers=NO_HEADERS, body=None, timeout, before_send=None
    ):
        call = Call(method, path, dict(query), dict(headers), body or b"", self._user)
        status = 0
        try:
            answer = self.before(call)
            if answer is None:
                answer = self._transport.request(
                    method,
                    path,
                    query=query,
                    headers=headers,
                    body=body,
                    timeout=timeout,
                    before_send=before_send,
                )
            status = answer.status
            self.after(call, status)
            return answer
        finally:
            self.calls.append(Answered(call, status))

    def stream(self, path, **options):
        return self._transport.stream(path, **options)

    def close(self):
        self._transport.close()


class _ReflectorThread:
    """A thread that runs one reflector until `stop` is called."""

    def __init__(self, reflector):
        self._reflector = reflector
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, name=f"reflector {reflector.name}")
        self._thread.start()

    def _run(self):
        while not self._stopping.is_set():
            seconds = self._reflector.step()
            if seconds > 0:
                self._stopping.wait(min(seconds, POLL_SECONDS))

    def stop(self):
        self._stopping.set()
        self._reflector.stop()

    def join(self):
        self._thread.join(DEADLINE_SECONDS)
        assert not self._thread.is_alive()


class RealApiServerBed(Bed):
    """A Bed on a real API server that already has the CRDs. Use it from one thread only.

    `settle`, `run` and `until` wait in real time for watch events. The clock follows the real time,
    and `clock.advance` moves it further. The bed creates its namespaces when the `with` block
    begins, and deletes them when the block ends.
    """

    def __init__(self, plane, *, installed=False, **settings):
        """By default, the operator is an administrator of the API server.

        With `installed=True`, it has only the permissions of its shipped Roles. `plane` must then
        be an InstalledPlane.
        """
        self.installed = installed
        self._plane = plane
        self._user = plane.operator if installed else plane.admin
        self._settings = settings
        self._stack = ExitStack()
        self._threads = []
        # The bed's time of the last deletion, and the start of the real second after it.
        self._deleted_at = self._next_second = 0.0
        self.clock = ShiftedClock()
        self.random = random.Random(1)
        self.stretch = cheap_stretching
        self.lldap = Lldap(
            self.clock,
            admin_password=ADMIN_PASSWORD,
            rng=random.Random(1),
            stretch=self.stretch,
        )

    def __enter__(self):
        transport = self._transport(self._plane.admin)
        self.admin = RestClient(transport, call_seconds=CALL_SECONDS)
        try:
            self._install()
            self.start()
        except BaseException:
            self.__exit__(None, None, None)
            raise
        return self

    def __exit__(self, kind, error, traceback):
        self.stop()
        self._stack.close()

    def _install(self):
        for name in NAMESPACES:
            self._stack.callback(end_namespace, self._plane, name)
            body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
            self.admin.post("/api/v1/namespaces", body)
        if self.installed:
            for role in roles():
                self._plane.grant(role)

    def _transport(self, user):
        api = self._stack.enter_context(self._plane.client(user))
        transport = RecordingTransport(ApiClientTransport(api, user_agent="bed"), user.name)
        self._stack.callback(transport.close)
        return transport

    # --- the operator ----------------------------------------------------------------------

    def start(self, **options):
        """Stop any running operator without a graceful shutdown, and start a new operator."""
        self.stop()
        operator = super().start(**options)
        reflectors = [r for informer in operator.all_informers for r in informer.reflectors]
        self._threads = [_ReflectorThread(reflector) for reflector in reflectors]
        return operator

    def operators_transport(self):
        """Return a new transport with the operator's credentials and its own log and hooks."""
        return self._transport(self._user)

    def stop(self):
        """Stop the threads that read the operator's watches."""
        for thread in self._threads:
            thread.stop()
        for thread in self._threads:
            thread.join()
        self._threads = []

    def step(self):
        """Deliver pending events and run due reconciles. Return whether there was any work."""
        operator, busy = self.operator, False
        for informer in operator.all_informers:
            for registration in informer.registrations:
                busy |= registration.pending > 0
                registration.step()
        if operator.has_synced():
            operator.gate.step()
            if operator.gate.probed:
                while operator.pool.try_step():
                    busy = True
        return busy

    def settle(self, rounds=60):
        """Run the operator until it has synced and has been idle for `QUIET_SECONDS`."""
        del rounds
        deadline = time.monotonic() + DEADLINE_SECONDS
        quiet_since = time.monotonic()
        while time.monotonic() - quiet_since < QUIET_SECONDS or not self.operator.has_synced():
            if self.step():
                quiet_since = time.monotonic()
            assert time.monotonic() < deadline, "the operator does not come to rest"
            time.sleep(POLL_SECONDS)

    def until(self, condition, seconds=DEADLINE_SECONDS):
        """Run the operator until `condition()` is true. Fail after `seconds` of real time.

        While the operator is idle, the clock is advanced so that its timers fire sooner.
        """
        deadline = time.monotonic() + seconds
        while not condition():
            # The condition usually sends a request, so check it less often while nothing happens.
            for _ in range(IDLE_STEPS):
                is_busy = self.step()
                time.sleep(POLL_SECONDS)
                if is_busy:
                    break
                self.clock.advance(10 * POLL_SECONDS)
            assert time.monotonic() < deadline, "it did not come to that in time"

    def until_collected(self, condition):
        """Wait for the garbage collector to make `condition()` true, without running reconciles."""
        wait_until(condition, "the garbage collector's work")

    def install_definitions(self):
        """Install the operator's CRDs on the real API server."""
        if self.installed:
            self._plane.install_definitions()
        else:
            self._plane.install(CRDS)

    # --- Admin actions ---------------------------------------------------------------------

    def apply(self, kind, name, spec, namespace="", **metadata):
        """Apply the object, but not within the real second of a deletion that seems long ago.

        The API server's timestamps have whole seconds and ignore `clock.advance`. Objects that
        lived one after another could otherwise seem to have lived together, as a mass deletion.
        """
        if self.clock.monotonic() > self._deleted_at + 1:
            time.sleep(max(0.0, self._next_second - time.time()))
        return super().apply(kind, name, spec, namespace, **metadata)

    def delete(self, kind, name, namespace="", **options):
        super().delete(kind, name, namespace, **options)
        self._deleted_at, self._next_second = self.clock.monotonic(), int(time.time()) + 1

    def delete_namespace(self, name):
        """Delete a namespace, and the operator's objects and the Secrets in it.

        The contents are deleted explicitly because the namespace controller is not running.
        """
        super().delete_namespace(name)
        for kind in KINDS:
            self.admin.delete(self.path(kind.kind, name))
        self.admin.delete(f"/api/v1/namespaces/{name}/secrets")
