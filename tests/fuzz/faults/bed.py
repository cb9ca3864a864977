"""The deterministic bed: the shipped operator over two embedded stores, faults at every call."""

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
GONE_SECONDS = 1500.0  # how long people wait at most for a deletion
RESTART_SECONDS = 1.0  # until a crashed operator is there again
GROUP_SUFFIX = ".lldap-operator.lukidoescode.com"
OLD, NEW = "generated before", "generated anew"

# Time is let pass in small steps while things happen fast, in large ones later.
PACE = ((15.0, 1.0), (60.0, 5.0), (float("inf"), 30.0))
QUIET_PACE = ((float("inf"), 60.0),)


class FaultBed(Bed):
    """A Bed whose operator meets the faults of a plan once the run is armed. One thread.

    What is not safe ends up in `safety.violations`.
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
        """Whatever of the operator is carried out is looked at."""
        ours = call.caller == self.caller
        return self.safety.judge_call(call, forward) if ours else forward(call)

    def operators_transport(self):
        """See Bed."""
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
        self.safety.judge_write(call, status)  # it is made after the first operator

    def start(self, **options):
        """See Bed."""
        self.injector.crashing = False
        self._patience = self.clock.monotonic() + PATIENCE_SECONDS
        operator = super().start(new_password=self._new_password, **options)
        if hasattr(self, "safety"):
            self.safety.follow(operator)
        return operator

    def _new_password(self):
        """Each is another. An end state leaves the number out: a lost one does no harm."""
        self._generated += 1
        return f"{NEW if self.injector.points.armed else OLD} #{self._generated}"

    def log_in(self, user):
        """The person opens a session, with whichever password works."""
        self.settle()
        self.sessions[user] = log_in(self.lldap, user, self.safety.stores.password_of(user))

    def expect(self, user, **facts):
        """What is so in the end, by the manual; the names are those of endstate.access."""
        self.expected[user] = facts

    def told(self):
        """All objects as the operator's informers have them."""
        return [
            {**obj, "kind": kind.kind}
            for kind in KINDS
            for obj in self.operator.informers[kind.kind].lister.list()
        ]

    @property
    def watches_are_behind(self):
        """Whether events have not come, or come late."""
        return any(fault.do in _UNTOLD and fault.late for fault in self.injector.hit)

    def is_untold(self, kind, obj):
        """Whether the one event that told of it was dropped, and no list has come since.

        What a watch holds back comes in its order: who is told of a deletion knows all that is
        older. So this is about a watch that leaves an event out, as no API server does.
        """
        event = f"event {kind.plural} ADDED {key_of(obj)}#"
        dropped = any(f.do == "drop" and f.at.startswith(event) for f in self.injector.hit)
        lister = self.operator.informers[kind.kind].lister
        return dropped and lister.get(*key_of(obj).split("/")) is None

    # --- work ------------------------------------------------------------------------------

    def step(self):
        """See Bed; a crash is survived, and what was late lands."""
        self._land()
        try:
            return super().step()
        except Crash:
            self.crashes += 1
            self.clock.advance(RESTART_SECONDS)
            self.start()
            return True

    def has_looked(self):
        """As the manager does: a kind that cannot be had does not hold up the others for long."""
        if self._only_watching:
            return False
        if self.operator.has_synced():
            return True
        reflectors = [r for informer in self.operator.all_informers for r in informer.reflectors]
        return self.clock.monotonic() >= self._patience and all(
            reflector.has_listed or lacks_crd_or_permission(reflector) for reflector in reflectors
        )

    def deliver_events(self):
        """Let the watches catch up before the next pass: a round reads one event of each."""
        self._only_watching = True
        self.settle()
        self._only_watching = False

    def work(self, seconds, until=lambda: False, pace=PACE):
        """Let time pass until it is so; how long that took."""
        begun = self.clock.monotonic()
        self.settle()
        while not until() and (passed := self.clock.monotonic() - begun) < seconds:
            step = next(step for limit, step in pace if passed < limit)
            self.clock.advance(min(step, seconds - passed))
            self.settle()
        return self.clock.monotonic() - begun

    def apply(self, kind, name, spec, namespace="", **metadata):
        """See Bed; people who make something anew wait until the old one is gone."""
        self.wait_until_gone(kind, name, namespace)
        return super().apply(kind, name, spec, namespace, **metadata)

    def wait_until_gone(self, kind, name, namespace=""):
        """Let time pass while the object is being deleted."""
        key = f"{namespace or self.home}/{name}"

        def is_free():
            found = self.safety.stores.object(kind, key)
            return found is None or not deleting(found)

        if not is_free():
            self.work(GONE_SECONDS, until=is_free)

    def wait_until_ready(self, kind, name):
        """Let time pass until it is Ready. An object that is deleted unseen leaves no trace."""
        self.work(GONE_SECONDS, until=lambda: self.current(kind, name)[0] == "True")

    # --- what a fault may need beside the call ---------------------------------------------

    def advance(self, seconds):
        self.clock.advance(seconds)

    def later(self, seconds, work):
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
        """How many calls are still on their way."""
        return len(self._landings)

    def _revision_before(self, path, back):
        """The revision that the resource had before its last `back` changes."""
        plural = path.rpartition("/")[2]
        storage = plural if plural == "secrets" else plural + GROUP_SUFFIX
        changes = self.api.store.changes(storage, 0)[0]
        return changes[-back].revision - 1 if back <= len(changes) else self.api.store.revision
