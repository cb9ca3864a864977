"""A deterministic test bed that can inject a fault into any call of the real operator."""

from contextlib import suppress

from controller.api import KINDS
from controller.manager import PATIENCE_SECONDS, lacks_crd_or_permission
from tests.fuzz.faults.injector import Crash, Injector
from tests.fuzz.faults.safety import Safety
from tests.fuzz.faults.stores import deleting, key_of
from tests.fuzz.faults.transports import FaultyApiTransport, lldap_hook
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.lldap_session import log_in

_UNTOLD = frozenset({"drop", "hold", "stale"})
# The longest time that a workload waits for a change, such as the end of a deletion.
GONE_SECONDS = 1500.0
# The time between a crash of the operator and its restart.
RESTART_SECONDS = 1.0
GROUP_SUFFIX = ".lldap-operator.lukidoescode.com"
OLD, NEW = "generated before", "generated anew"

# Each pair is (limit, step) in seconds. `work` advances the clock by `step` until `limit` has
# elapsed. The first steps are small, because most of the operator's work happens early.
PACE = ((15.0, 1.0), (60.0, 5.0), (float("inf"), 30.0))
QUIET_PACE = ((float("inf"), 60.0),)


class FaultBed(Bed):
    """A single-threaded `Bed` that injects faults after `injector.arm` has been called.

    The bed also checks the operator's writes, and lists unsafe writes in `safety.violations`.
    """

    def __init__(self, *, whole_seconds=False, **rules):
        self.injector = Injector(self)
        self.crashes = 0
        self.sessions = {}
        self.expected = {}
        self._generated = 0
        self._only_watching = False
        self._landings = []
        super().__init__(whole_seconds=whole_seconds, **rules)
        self.directory = Directory(self)
        self.safety = Safety(self)
        self.safety.follow(self.operator)
        self.lldap.hooks.append(lldap_hook(self.caller, self.injector))
        self.lldap.hooks.append(self._watched)

    def _watched(self, call, forward):
        """Forward a call to lldap, and run the safety checks if the operator made the call."""
        ours = call.caller == self.caller
        return self.safety.judge_call(call, forward) if ours else forward(call)

    def operators_transport(self):
        """Return a transport to the API server that injects faults and checks writes."""
        transport = FaultyApiTransport(
            self.api,
            self.injector,
            user="operator",
            stale=self._revision_before,
            now=self.clock.monotonic,
        )
        transport.after = self._judge_write
        return transport

    def _judge_write(self, call, status):
        # Look up `self.safety` at each call, because it is created after the first transport.
        self.safety.judge_write(call, status)

    def start(self, **options):
        """Start a new operator, and attach the safety checks to its reconcilers."""
        self.injector.crashing = False
        self._patience = self.clock.monotonic() + PATIENCE_SECONDS
        operator = super().start(new_password=self._new_password, **options)
        if hasattr(self, "safety"):
            self.safety.follow(operator)
        return operator

    def _new_password(self):
        """Return a unique password that shows whether it was generated before `injector.arm`.

        End states are compared without the serial number, because a fault may make the operator
        discard a password and generate another, which does no harm.
        """
        self._generated += 1
        return f"{NEW if self.injector.points.armed else OLD} #{self._generated}"

    def log_in(self, user):
        """Open an lldap session for `user` with the account's current password."""
        self.settle()
        self.sessions[user] = log_in(self.lldap, user, self.safety.stores.password_of(user))

    def expect(self, user, **facts):
        """Record the access that `user` must have at the end of the run without faults.

        `facts` uses the keys that `endstate.access` returns. Take the values from the manual.
        """
        self.expected[user] = facts

    def told(self):
        """Return all objects in the operator's informer caches, which may be out of date."""
        return [
            {**obj, "kind": kind.kind}
            for kind in KINDS
            for obj in self.operator.informers[kind.kind].lister.list()
        ]

    @property
    def watches_are_behind(self):
        """Whether an injected fault has dropped or delayed a watch event in this run."""
        return any(fault.do in _UNTOLD and fault.late for fault in self.injector.hit)

    def is_untold(self, kind, obj):
        """Return whether the operator has not seen `obj` because its ADDED event was dropped.

        A delayed event does not count. A watch delivers events in order, so an operator that has
        seen a deletion has also seen all older events of that watch. A dropped event breaks this
        guarantee, which a real API server never does.
        """
        event = f"event {kind.plural} ADDED {key_of(obj)}#"
        dropped = any(f.do == "drop" and f.at.startswith(event) for f in self.injector.hit)
        lister = self.operator.informers[kind.kind].lister
        return dropped and lister.get(*key_of(obj).split("/")) is None

    # --- Running the operator --------------------------------------------------------------

    def step(self):
        """Carry out the delayed calls that are due, then run one round of the operator.

        If an injected crash ends the operator, start a new operator.
        """
        self._land()
        try:
            return super().step()
        except Crash:
            self.crashes += 1
            self.clock.advance(RESTART_SECONDS)
            self.start()
            return True

    def has_looked(self):
        """Return whether the workers may start to reconcile.

        Like the real manager, wait at most PATIENCE_SECONDS for a kind whose CRD or RBAC permission
        is missing.
        """
        if self._only_watching:
            return False
        if self.operator.has_synced():
            return True
        reflectors = [r for informer in self.operator.all_informers for r in informer.reflectors]
        return self.clock.monotonic() >= self._patience and all(
            reflector.has_listed or lacks_crd_or_permission(reflector) for reflector in reflectors
        )

    def deliver_events(self):
        """Deliver the pending watch events without running any reconcile.

        A normal `step` reads only one event from each watch before it reconciles.
        """
        self._only_watching = True
        self.settle()
        self._only_watching = False

    def work(self, seconds, until=lambda: False, pace=PACE):
        """Run the operator for `seconds`, or until `until()` is true, and return the time taken."""
        begun = self.clock.monotonic()
        self.settle()
        while not until() and (passed := self.clock.monotonic() - begun) < seconds:
            step = next(step for limit, step in pace if passed < limit)
            self.clock.advance(min(step, seconds - passed))
            self.settle()
        return self.clock.monotonic() - begun

    def apply(self, kind, name, spec, namespace="", **metadata):
        """Apply an object, after waiting for a pending deletion of the same name to finish."""
        self.wait_until_gone(kind, name, namespace)
        return super().apply(kind, name, spec, namespace, **metadata)

    def wait_until_gone(self, kind, name, namespace=""):
        """Run the operator while the object is being deleted, for at most GONE_SECONDS."""
        key = f"{namespace or self.home}/{name}"

        def is_free():
            found = self.safety.stores.object(kind, key)
            return found is None or not deleting(found)

        if not is_free():
            self.work(GONE_SECONDS, until=is_free)

    def wait_until_ready(self, kind, name):
        """Run the operator until the object is Ready, for at most GONE_SECONDS.

        Workloads call this before a deletion. Otherwise a fault could make the operator miss the
        object entirely, and the run would reach a different end state.
        """
        self.work(GONE_SECONDS, until=lambda: self.current(kind, name)[0] == "True")

    # --- Timeouts, delayed calls and stale lists for injected faults -----------------------

    def advance(self, seconds):
        self.clock.advance(seconds)

    def later(self, seconds, work):
        """Schedule the call `work` to reach its server after `seconds`."""
        self._landings.append((self.clock.monotonic() + seconds, work))

    def _land(self):
        now = self.clock.monotonic()
        due = [work for when, work in self._landings if when <= now]
        self._landings = [each for each in self._landings if each[0] > now]
        for work in due:
            with self.safety.disturbed(), suppress(Exception):
                work()

    @property
    def landings_left(self):
        """The number of delayed calls that have not reached their server yet."""
        return len(self._landings)

    def _revision_before(self, path, back):
        """Return the revision of the resource at `path` from before its last `back` changes."""
        plural = path.rpartition("/")[2]
        storage = plural if plural == "secrets" else plural + GROUP_SUFFIX
        changes = self.api.store.changes(storage, 0)[0]
        return changes[-back].revision - 1 if back <= len(changes) else self.api.store.revision
