"""Plays the steps of a history on the operator, and reads what came of them."""

import base64
import datetime
import random
from contextlib import suppress

import orjson

from controller.api import API_VERSION, KINDS, PAUSED_ANNOTATION
from controller.configuration.values import Adoption
from sandbox.lldap.faults import ConnectionLostError
from tests.sequences.access.histories import with_defaults
from tests.sequences.access.model import BUILT_IN, GROUPS, USERS, Model
from tests.support import backups
from tests.support.bed import NAMESPACES
from tests.support.directory import Directory
from tests.support.installed import InstalledBed
from tests.support.kubebed import status_answer

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
RESYNC_SECONDS = 20_000.0  # so rare that no resync makes up for an event that was missed
WAITS = (5, 61, 61, 61)  # for retries, the deletion delay and the minutes of grace
RETAINING = ("delete", "delete_all", "delete_namespace", "force_delete", "rest")
WRITES = ("create", "update", "delete", "add", "remove", "/auth/opaque/register/finish")


class Crash(BaseException):
    """The operator's process ends here."""


class _Bed(InstalledBed):
    has_policies = False  # they would take most of the time; tests/behaviour has them

    def start(self, **options):
        return super().start(resync_seconds=RESYNC_SECONDS, **options)


def kind_of(name):
    if name in USERS:
        return "LldapUser"
    return "LldapGroup" if name in GROUPS + BUILT_IN else "LldapMembership"


class Player:
    """`play` takes a step. `moments` has who was in which group after each write to lldap."""

    def __init__(self, settings):
        self._delay = settings["deletion_delay"]
        rules = {"deletion_delay_seconds": self._delay} if self._delay else {}
        self.bed = _Bed(seed=settings["seed"], adoption=Adoption(settings["adoption"]), **rules)
        self.directory = Directory(self.bed)
        self.moments = []
        self._home = Model(settings).home
        self._names = {name: f"default--{name.replace('_', '-')}" for name in BUILT_IN}
        self._denied = {}
        self._former, self._logins = {}, {}
        self._operator_down = self._lldap_down = self._needs_resync = False
        self._has_exact_members = self._has_retained = False
        self._crash_in = self._lose_in = 0  # writes
        pace = random.Random(settings["seed"]).choice([None, 1])
        self.bed.api.garbage_collector.writes_per_step = pace
        self.bed.lldap.hooks.append(self._on_lldap_call)
        self._hook_api()
        self.bed.settle()

    def play(self, step):
        verb, *arguments = with_defaults(step)
        getattr(self, verb)(*arguments)
        self._has_exact_members |= "exactMembers" in str(step)
        # Whom a deletion leaves behind in such a group is found by the next resync.
        self._has_retained = verb in RETAINING or (self._has_retained and verb != "settle")
        self._needs_resync |= self._has_exact_members and self._has_retained
        if self._operator_down:
            self.bed.api.step()
        elif self._lldap_down:
            self.bed.run(2, step=2)

    # --- what people do in Kubernetes ----------------------------------------------------------

    def _address(self, name):
        return kind_of(name), self._names[name], self._home(name)

    def create(self, name, spec):
        user, _, group = name.partition("-")
        identity = {
            "LldapUser": {"username": name, "email": f"{name}@example.org"},
            "LldapGroup": {"displayName": name},
            "LldapMembership": {"userName": user, "groupName": group},
        }
        self._names.setdefault(name, name.replace("_", "-"))
        kind, called, namespace = self._address(name)
        self.bed.apply(kind, called, identity[kind] | spec, namespace)

    def edit(self, name, change):
        kind, called, namespace = self._address(name)
        self.bed.merge(kind, called, {"spec": change}, namespace)

    def rest(self, name, annotation):
        kind, called, namespace = self._address(name)
        for each in ("paused", "dry-run"):
            self.bed.annotate(kind, called, each, "true" if each == annotation else None, namespace)

    def delete(self, name, cascade):
        self.bed.delete(*self._address(name), cascade=cascade)

    def delete_all(self, namespace, cascade):
        """`kubectl delete lldap --all`, but for the objects of built-in groups."""
        for kind in ("LldapGroup", "LldapMembership", "LldapUser"):
            for name in self.bed.names(kind, namespace):
                if not name.startswith("default--"):
                    self.bed.delete(kind, name, namespace, cascade=cascade)

    def delete_namespace(self, namespace):
        self.bed.delete_namespace(namespace)

    def force_delete(self, name):
        backups.force_delete(self.bed, *self._address(name))

    def rename_object(self, name, cascade):
        """With a deletion delay, the old object of an account or group is pruned well before."""
        old = self._address(name)
        spec = self.bed.get(*old)["spec"]
        self._names[name] += "x"
        origin = self.bed.get(*old)["status"].get("origin")
        fate = spec.get("deletionPolicy") or origin
        if self._delay and origin and fate in {"Delete", "Created"}:
            self.bed.delete(*old, cascade=cascade)
            self.bed.run(self._delay - 5, step=self._delay - 5)
            self.create(name, spec)
        else:
            self.create(name, spec)
            self.bed.settle()
            self.bed.delete(*old, cascade=cascade)

    def restore(self, keeps):
        self.stop_operator()
        backups.restore(
            self.bed,
            NAMESPACES,
            finalizers="finalizers" in keeps,
            wanted=lambda obj: "views" in keeps or not self._is_view(obj),
        )

    def _is_view(self, obj):
        """Whether it is a membership that the operator made."""
        written = obj["metadata"]["name"] in self._names.values()
        return obj.get("kind") == "LldapMembership" and not written

    def _views(self, user):
        found = self.bed.admin.get(self.bed.path("LldapMembership", self._home(user)))["items"]
        mine = [each for each in found if each["spec"]["userName"] == user]
        return [each["metadata"]["name"] for each in mine if self._is_view(each)]

    def delete_views(self, user, cascade):
        for name in self._views(user):
            self.bed.delete("LldapMembership", name, self._home(user), cascade=cascade)

    def edit_views(self, user, change):
        for name in self._views(user):
            self.bed.merge("LldapMembership", name, {"spec": change}, self._home(user))

    def delete_secret(self, name):
        if self.bed.exists("Secret", name, self._home(name)):
            self.bed.delete("Secret", name, self._home(name))

    def uninstall(self):
        """Delete the CRDs, and let the operator work. An lldap that is down stays so.

        Returns the objects that are left, but for paused ones.
        """
        bed = self.bed
        self._start()
        for kind in KINDS:
            bed.admin.delete(f"{CRDS}/{kind.crd_name}")
        bed.run(30, step=5)
        there = {each["metadata"]["name"] for each in bed.admin.get(CRDS)["items"]}
        return [
            each["metadata"]["name"]
            for kind in KINDS
            if kind.crd_name in there
            for each in bed.admin.get(f"/apis/{API_VERSION}/{kind.plural}")["items"]
            if PAUSED_ANNOTATION not in each["metadata"].get("annotations", {})
        ]

    def deny(self, group, code):
        """A webhook answers so to the operator's new memberships in the group; 0 admits them."""
        self._denied[group] = code
        self._needs_resync |= not code

    # --- what people do in lldap ---------------------------------------------------------------

    def make_by_hand(self, name):
        (self.directory.make_user if name in USERS else self.directory.make_group)(name)
        self._needs_resync = True

    def add_by_hand(self, user, group):
        if user not in self.directory.members(group):
            self.directory.add(user, group)
        self._needs_resync = True

    def erase_grants(self, user):
        with self.bed.lldap.database() as store:
            users = store.state.users
            there = {"kubernetes-grants"} & users.row(user).attributes.keys()
            store.update(users, user, columns={}, remove=list(there), insert={})
        self._needs_resync = True

    # --- time and trouble ----------------------------------------------------------------------

    def new_year(self):
        """The resync that is due comes before midnight."""
        clock = self.bed.clock
        midnight = datetime.datetime(clock.now().year + 1, 1, 1, tzinfo=datetime.UTC)
        clock.advance((midnight - clock.now()).total_seconds() - 100)
        if not self._operator_down:
            self.bed.run(10, step=10)
        clock.advance(100)

    def stop_operator(self):
        self._operator_down = True

    def stop_lldap(self):
        self._lldap_down = True

    def crash_at_write(self, count):
        """The operator dies when that write, to either server, has taken effect."""
        self._start()
        self._crash_in = count
        with suppress(Crash):
            self.bed.settle()
        self._crash_in, self._operator_down = 0, True

    def lose_lldap_at_write(self, count):
        """That write takes effect, its answer is lost, and lldap stays away."""
        self._start()
        self._lose_in = count
        self.bed.settle()
        self._lose_in, self._lldap_down = 0, True

    def reconcile(self, count):
        """The operator has time for so many objects."""
        self._start()
        for _ in range(count if self.bed.operator.gate.probed else 0):
            self.bed.operator.pool.try_step()

    def settle(self):
        """All is up again, and has time."""
        bed = self.bed
        self._start()
        self._lldap_down = False
        bed.settle()
        for seconds in WAITS + ((1.2 * RESYNC_SECONDS, *WAITS[:2]) if self._needs_resync else ()):
            bed.clock.advance(seconds)
            bed.settle()
        self._needs_resync = False
        for name in NAMESPACES:
            if bed.api.store.get("namespaces", name) is None:
                bed.admin.post("/api/v1/namespaces", {"metadata": {"name": name}})

    def _start(self):
        """The operator runs, and has heard of all that people did."""
        if self._operator_down:
            self._operator_down = False
            self.bed.start()
            self._hook_api()
        self.bed.has_looked = lambda: False
        self.bed.settle()
        del self.bed.has_looked

    def _hook_api(self):
        transport = self.bed.api_transport
        transport.before = self._admit
        transport.after = lambda call, _status: call.method == "GET" or self._count_write()

    def _admit(self, call):
        creates = call.method == "POST" and call.path.endswith("/lldapmemberships")
        if creates and (code := self._denied.get(orjson.loads(call.body)["spec"]["groupName"])):
            message = 'admission webhook "groups.example.org" denied the request'
            return status_answer(code, "Forbidden" if code == 403 else "", message)
        return None

    def _count_write(self):
        self._crash_in -= 1
        if not self._crash_in:
            raise Crash

    def _on_lldap_call(self, call, forward):
        if self._lldap_down:
            raise ConnectionLostError(sent=False)
        response = forward(call)
        if call.operation.startswith(WRITES):
            self.moments.append(self._directory_facts())
            self._count_write()
            self._lose_in -= 1
            if not self._lose_in:
                self._lldap_down = True
                raise ConnectionLostError(sent=True)
        return response

    # --- what came of it -----------------------------------------------------------------------

    def _directory_facts(self):
        with self.bed.lldap.database() as store:
            groups = {r.columns["display_name"]: r.links for r in store.state.groups.rows.values()}
            names = {*groups, *store.state.users.rows} & {*USERS, *GROUPS, *BUILT_IN}
            found = {f"{u} is in {g}" for g, links in groups.items() for u in links if u in USERS}
        return found | {f"{name} exists" for name in names}

    def facts(self):
        """See Model. The passwords that work now are the former ones at the next call."""
        secrets = {
            each["metadata"]["name"]: base64.b64decode(each["data"].get("password", "")).decode()
            for each in self.bed.admin.get("/api/v1/secrets")["items"]
        }
        found = self._directory_facts() | {f"Secret {name} exists" for name in secrets}
        for user in USERS:
            known = {f"Secret {k}": value for k, value in secrets.items() if k.startswith(user)}
            known["her own password"] = f"{user}'s own password"
            known["her former password"] = self._former.pop(user, "")
            for name, password in known.items():
                if self._logs_in(user, password):
                    found.add(f"{user} logs in with {name}")
                    self._former[user] = password
        return found

    def _logs_in(self, user, password):
        with self.bed.lldap.database() as store:
            key = (store.password(user), password)
        if all(key) and key not in self._logins:
            self._logins[key] = self.bed.login(user, password) == 200
        return self._logins.get(key, False)

    def objects(self):
        """Those that people wrote and that are still there."""
        return {name for name in self._names if self.bed.exists(*self._address(name))}
