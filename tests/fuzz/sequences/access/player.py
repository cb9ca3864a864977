"""Plays the steps of a history on the operator."""

import datetime
import random
from contextlib import suppress

import orjson

from controller.api import API_VERSION, GROUP, KINDS, PAUSED_ANNOTATION
from controller.api.names import (
    ARGO_CD_ANNOTATION,
    FLUX_LABEL,
    FORMER_OWNER_ATTRIBUTE,
    OWNER_ATTRIBUTE,
    SUCCESSOR_ANNOTATION,
)
from controller.configuration.values import Adoption, MassDeletionScope
from controller.kubernetes.cluster import KUBE_SYSTEM
from controller.ownership.recyclestate import recycle_state
from sandbox.lldap.faults import ConnectionLostError
from tests.fuzz.sequences.access.histories import with_defaults
from tests.fuzz.sequences.access.holds import THRESHOLD
from tests.fuzz.sequences.access.passwords import OWN
from tests.fuzz.sequences.access.state import (
    BUILT_IN,
    GROUPS,
    OUTSIDER,
    OWN_NAMESPACE,
    USERS,
    State,
    pair_of,
)
from tests.support import accounts, backups, beds
from tests.support.bed import NAMESPACES, Bed
from tests.support.commandline import operator_settings, run_on
from tests.support.directory import Directory
from tests.support.kubebed import status_answer

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
# Resyncs are rare, so that a resync does not hide an event that the operator missed.
RESYNC_SECONDS = 20_000.0
BIN_SECONDS = 30 * 86_400.0
RESET = f"{GROUP}/reset-password-at"
KEPT = {RESET, SUCCESSOR_ANNOTATION, ARGO_CD_ANNOTATION}
# The seconds to wait in turn at the end of a round. They cover retries, the deletion delay and the
# operator's one-minute grace periods.
WAITS = (5, 61, 61)
# With the shipped defaults, a mass deletion or a tool's prune takes effect after five minutes.
MASS_DELAY_SECONDS = 300
TOOLS = {
    None: {},
    "Argo CD": {"annotations": {ARGO_CD_ANNOTATION: "people:/LldapUser:people/any"}},
    "Flux": {"labels": {FLUX_LABEL: "people"}},
}
RETAINING = ("delete", "delete_all", "delete_namespace", "force_delete", "rest", "rename_group")
WRITES = ("create", "update", "delete", "add", "remove", "/auth/opaque/register/finish")


class Crash(BaseException):
    """Raised inside the operator to simulate a crash of its process."""


class HistoryBed(Bed):
    # Admission policies are off, because they would take most of the run time. tests/acceptance
    # covers them.
    has_policies = False
    # The value of LLDAP_CLUSTER_ID.
    chosen_id = None

    def start(self, **options):
        default = self.admin.get(KUBE_SYSTEM)["metadata"]["uid"]
        ids = {"cluster": self.chosen_id or default, "default_cluster": default}
        return super().start(resync_seconds=RESYNC_SECONDS, settings=ids, **options)


def kind_of(name):
    if name in USERS:
        return "LldapUser"
    return "LldapGroup" if name in GROUPS + BUILT_IN else "LldapMembership"


def attribute_of(name):
    return "phone" if name in USERS else "room"


def _group_in(membership):
    return orjson.loads(membership)["spec"]["groupName"].rstrip("x")


class Player:
    """Plays a history on the operator, with one method for each kind of step.

    The callback `on_write` runs after each of the operator's writes to lldap.
    """

    def __init__(self, settings):
        self._delay = settings["deletion_delay"]
        rules = {"deletion_delay_seconds": self._delay} if self._delay else {}
        rules |= {"whole_seconds": settings["dates"] == "seconds"}
        rules |= {"is_before_0_6_4": settings["older_lldap"] or settings["dates"] == "none"}
        if scope := settings["mass_deletion_scope"]:
            rules |= {"mass_deletion_threshold": THRESHOLD}
            rules |= {"mass_deletion_scope": MassDeletionScope(scope)}
        # Histories have no LldapAttributeSchemas, because test_schemas.py covers them.
        rules |= {"require_attribute_schema": False}
        self._has_defaults = settings["shipped"]
        self._tool = TOOLS[settings["tool"]]
        if not self._has_defaults:
            rules |= {
                "adoption": Adoption(settings["adoption"]),
                "recreate_deleted_accounts": True,
                "recycle_bin_seconds": BIN_SECONDS if settings["recycle_bin"] else 0,
                "deletion_delay_seconds": self._delay,
            }
        self.bed = HistoryBed(installed=True, seed=settings["seed"], **rules)
        self.directory = Directory(self.bed)
        self.directory.make_attribute("phone")
        self.directory.make_attribute("room", group=True)
        # The uuids of temporary groups that the model does not know.
        self.other_groups = set()
        self.on_write = self.after_retries = lambda: None
        # Each group's current name in lldap, by its name in the model.
        self.called = {name: name for name in GROUPS + BUILT_IN}
        self._places = State(settings)
        self._home = self._places.home
        self._second = self._backup = None
        # The number of server keys that lldap has had so far.
        self.keys = 1
        self.names = {name: f"default--{name.replace('_', '-')}" for name in BUILT_IN}
        self._denied = {}
        # The users and groups whose deletion was held in the last round.
        self.held = set()
        self.had_mass_deletion = False
        self._operator_down = self._lldap_down = self._needs_resync = False
        self._has_exact_members = self._has_retained = self._has_written = False
        # The number of writes that remain until the operator crashes or lldap goes down.
        self._crash_in = self._lose_in = 0
        pace = random.Random(settings["seed"]).choice([None, 1])
        self.bed.api.garbage_collector.writes_per_step = pace
        self.bed.lldap.hooks.append(self._on_lldap_call)
        if settings["dates"] == "none":
            self.bed.lldap.hooks.append(accounts.without_dates)
        self._hook_api()
        self.bed.settle()

    def play(self, step):
        verb, *arguments = with_defaults(step)
        getattr(self, verb)(*arguments)
        self._has_exact_members |= "exactMembers" in str(step)
        # If a deletion leaves a member behind in a group with `exactMembers`, the operator finds
        # that member only at the next resync.
        self._has_retained = verb in RETAINING or (self._has_retained and verb != "settle")
        self._needs_resync |= self._has_exact_members and self._has_retained
        if self._operator_down:
            self.bed.api.step()
        elif self._lldap_down:
            self.bed.run(2, step=2)

    # --- what people do in Kubernetes ----------------------------------------------------------

    def address(self, name):
        return kind_of(name), self.names[name], self._home(name)

    def _spelled(self, name, spec):
        """Convert a spec of the model into a real spec, with each group's current name in lldap."""
        lists = [key for key in ("groups", "includeGroups") if spec.get(key)]
        spec = spec | {key: [self.called[group] for group in spec[key]] for key in lists}
        if self._has_defaults and "disabled" in spec:
            # Only an explicit false ends the lock-out that an earlier LldapUser has asked for. The
            # model does not cover such a lock-out.
            spec["disabled"] = bool(spec["disabled"])
        if "attribute" in spec:
            value = spec.pop("attribute")
            spec["attributes"] = value and [{"name": attribute_of(name), "value": [value]}]
        return spec

    def create(self, name, spec):
        if name in USERS:
            identity = {"username": name, "email": f"{name}@example.org"}
            spec = {"disabled": False} | spec if self._has_defaults else spec
        elif name in GROUPS:
            identity = {"displayName": self.called[name]}
        else:
            user, group = pair_of(name)
            identity = {"userName": user, "groupName": self.called[group]}
        self.names.setdefault(name, name.replace("_", "-"))
        kind, called, namespace = self.address(name)
        if self._has_defaults and name in USERS + GROUPS:
            self._invite(name)
        self.bed.apply(kind, called, identity | self._spelled(name, spec), namespace, **self._tool)

    def _invite(self, name):
        """Invite the object to adopt an account or group that no object has ever owned."""
        ui, (_, called, namespace) = self.directory, self.address(name)
        if name in USERS:
            entry, has, read, write = name, ui.has_user, ui.user, ui.set_owner_attr
        else:
            entry, has, read = self.called[name], ui.has_group, ui.group
            write = ui.set_group_owner_attr
        traces = {OWNER_ATTRIBUTE, FORMER_OWNER_ATTRIBUTE}
        if has(entry) and not traces & read(entry).attributes.keys():
            write(entry, f"invite default {namespace}/{called}")

    def _manifest(self, name):
        """Capture the object's manifest, and return a function that applies it again.

        The function uses the name and namespace that the object has when the function is called.
        """
        obj = self.bed.get(*self.address(name))
        annotations = obj["metadata"].get("annotations", {})
        kept = {k: v for k, v in annotations.items() if k in KEPT}
        labels = self._tool.get("labels", {})

        def apply():
            kind, called, namespace = self.address(name)
            self.bed.apply(kind, called, obj["spec"], namespace, annotations=kept, labels=labels)

        return apply

    def edit(self, name, change):
        kind, called, namespace = self.address(name)
        self.bed.merge(kind, called, {"spec": self._spelled(name, change)}, namespace)

    def reset_password(self, user):
        kind, called, namespace = self.address(user)
        self.bed.annotate(kind, called, RESET, str(self._places.new_number()), namespace)

    def withdraw_reset(self, user):
        kind, called, namespace = self.address(user)
        self.bed.annotate(kind, called, RESET, None, namespace)

    def name_own_successor(self, name):
        """Give the object the annotation that a file still has after a move to its namespace."""
        kind, called, namespace = self.address(name)
        self.bed.annotate(kind, called, SUCCESSOR_ANNOTATION, f"{namespace}/{called}", namespace)

    def rest(self, name, annotation):
        """Set the annotation "paused" or "dry-run", or remove both if `annotation` is empty.

        Do nothing if the object is gone, because a deletion can finish during a dry-run.
        """
        kind, called, namespace = self.address(name)
        for each in ("paused", "dry-run") if self.bed.exists(kind, called, namespace) else ():
            self.bed.annotate(kind, called, each, "true" if each == annotation else None, namespace)

    def delete(self, name, cascade):
        self.bed.delete(*self.address(name), cascade=cascade)

    def delete_all(self, namespace, cascade):
        """Delete the namespace's users, groups and memberships, except for the built-in groups."""
        for kind in ("LldapGroup", "LldapMembership", "LldapUser"):
            for name in self.bed.names(kind, namespace):
                if not name.startswith("default--"):
                    self.bed.delete(kind, name, namespace, cascade=cascade)

    def delete_namespace(self, namespace):
        self.bed.delete_namespace(namespace)

    def force_delete(self, name):
        backups.force_delete(self.bed, *self.address(name))

    def rename_object(self, name, cascade):
        """Replace the object with a copy under a new name.

        If deleting the old object starts a deletion delay, apply the copy shortly before the delay
        ends. Otherwise apply the copy first.
        """
        old, apply = self.address(name), self._manifest(name)
        obj = self.bed.get(*old)
        self.names[name] += "x"
        origin = obj["status"].get("origin")
        fate = obj["spec"].get("deletionPolicy") or origin
        if self._delay and origin and fate in {"Delete", "Created"}:
            self.bed.delete(*old, cascade=cascade)
            self.bed.run(self._delay - 5, step=self._delay - 5)
            apply()
        else:
            apply()
            self.bed.settle()
            self.bed.delete(*old, cascade=cascade)

    def revert(self, name):
        """Delete the object, and apply its manifest again before the deletion delay is over."""
        apply = self._manifest(name)
        self.delete(name, "background")
        self.bed.run(self._delay - 5, step=self._delay - 5)
        apply()
        self.bed.settle()

    def move_file(self, name):
        """Let the tool delete the object, and apply the manifest again 90 seconds later."""
        apply = self._manifest(name)
        self.delete(name, "background")
        self.bed.run(90, step=15)
        apply()
        self.bed.settle()

    def rename_group(self, group, how):
        """Rename the group in lldap by editing `spec.displayName`.

        With "name reused", an LldapGroup in a third namespace then takes the old name for a while.
        """
        bed, old = self.bed, self.called[group]
        if how.startswith("onto"):
            self._delete_namesake(f"{old}x", self._home(group), is_gone=how.endswith("deleted"))
        self.called[group] += "x"
        self.edit(group, {"displayName": self.called[group]})
        if how == "name reused":
            (other,) = set(NAMESPACES) - set(self._places.settings["namespaces"])
            bed.settle()
            spec = {"displayName": old, "allowedNamespaces": ["*"]}
            bed.apply("LldapGroup", "newcomer", spec, other)
            bed.settle()
            bed.delete("LldapGroup", "newcomer", other)
            bed.run(self._delay + 5, step=self._delay + 5)

    def _delete_namesake(self, called, namespace, *, is_gone):
        """Create and delete another LldapGroup with the name that a group is about to take.

        With `is_gone`, wait until that deletion has finished.
        """
        self.bed.apply("LldapGroup", f"namesake-{called}", {"displayName": called}, namespace)
        self.bed.settle()
        self.other_groups.add(self.directory.group_uuid(called))
        self.bed.delete("LldapGroup", f"namesake-{called}", namespace)
        if is_gone:
            self.bed.run(self._delay + 5, step=self._delay + 5)

    def hand_over(self, name):
        """Move an object to the other namespace, as docs/guides/ownership.md says."""
        (kind, called, old), apply = self.address(name), self._manifest(name)
        self._places.moved ^= {name}
        self.bed.annotate(kind, called, "successor", f"{self._home(name)}/{called}", old)
        apply()
        self.bed.settle()
        self.bed.delete(kind, called, old)
        self.bed.settle()
        self._delete_secrets(name, old)

    def adopt_elsewhere(self, name, spec):
        self._delete_secrets(name, self._home(name))
        self._places.moved ^= {name}
        self.create(name, spec)

    def _delete_secrets(self, user, namespace):
        for name in self.bed.names("Secret", namespace):
            if name.startswith(user):
                self.bed.delete("Secret", name, namespace)

    def restore(self, keeps):
        self.stop_operator()
        backups.restore(
            self.bed,
            NAMESPACES,
            finalizers="finalizers" in keeps,
            wanted=lambda obj: "views" in keeps or not self._is_view(obj),
        )

    def _is_view(self, obj):
        """Return whether the object is an LldapMembership that the operator generated."""
        written = obj["metadata"]["name"] in self.names.values()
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

    def write_secret(self, name):
        self.bed.secret(name, f"password number {self._places.new_number()}", self._home(name))

    def delete_secret(self, name):
        if self.bed.exists("Secret", name, self._home(name)):
            self.bed.delete("Secret", name, self._home(name))

    def uninstall(self):
        """Delete the CRDs, let the operator run, and return the names of the remaining objects.

        Paused objects are not returned. If lldap is down, it stays down.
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
        """Make a simulated admission webhook reject new generated LldapMemberships for the group.

        `code` is the HTTP status of the rejection. With 0, the webhook admits them again.
        """
        self._denied[group] = code
        # The operator gets no event when an admission policy changes.
        self._needs_resync = True

    # --- what people do in a second cluster with the same lldap --------------------------------

    def _second_cluster(self):
        if self._second is None:
            own = {"api": Bed(seed=2), "options": {"resync_seconds": RESYNC_SECONDS}}
            # `claim_in_second_cluster` deletes its object without moving the clock.
            own["recycle_bin_seconds"] = 0
            self._second = beds.SecondOperatorBed(self.bed, "second", cluster="cluster-2", **own)
            self._second.settle()
        return self._second

    def join_in_second_cluster(self, groups):
        second = self._second_cluster()
        for name in BUILT_IN:
            spec = {"displayName": name, "allowedNamespaces": ["team-b"]}
            second.apply("LldapGroup", self.names[name], spec, OWN_NAMESPACE)
        second.user(OUTSIDER, "team-b", groups=groups)

    def claim_in_second_cluster(self, name):
        """Apply the same manifest in the second cluster, expect Conflict, and delete it again."""
        second, address = self._second_cluster(), self.address(name)
        kind, called, namespace = address
        spec = self.bed.get(*address)["spec"] | {"deletionPolicy": "Delete"}
        second.apply(kind, called, spec, namespace)
        second.settle()
        assert second.ready(*address) == ("False", "Conflict")
        second.delete(*address)
        second.settle()

    # --- what people do in lldap ---------------------------------------------------------------

    def make_by_hand(self, name):
        if name in USERS:
            self.directory.make_user(name)
            self.bed.lldap.set_password(name, OWN)
        else:
            self.directory.make_group(self.called[name])

    def add_by_hand(self, user, group):
        if user not in self.directory.members(self.called[group]):
            self.directory.add(user, self.called[group])

    def remove_by_hand(self, user, group):
        self.directory.remove(user, self.called[group])

    def set_by_hand(self, name):
        with self.bed.lldap.database() as store:
            table = store.state.users if name in USERS else store.state.groups
            key = name if name in USERS else int(table.keys[self.called[name]])
            store.update(
                table, key, columns={}, remove=[], insert={attribute_of(name): ["by hand"]}
            )

    def change_password(self, user):
        self.bed.lldap.set_password(user, OWN)
        self._needs_resync |= self._lacks_dates()

    def _lacks_dates(self):
        """Return whether lldap reports no dates, so that only a resync finds a changed password."""
        return accounts.without_dates in self.bed.lldap.hooks

    def change_key(self):
        self.bed.lldap.change_key()
        self.keys += 1
        # Polling lldap does not reveal a changed server key.
        self._needs_resync = True

    def upgrade_lldap(self):
        """Simulate an upgrade to lldap 0.6.3, which resets every account's dates to now."""
        self.bed.lldap.hooks.remove(accounts.without_dates)
        with self.bed.lldap.database() as store:
            dates = dict.fromkeys(("modified_date", "password_modified_date"), store.now())
            for row in store.state.users.rows.values():
                row.columns |= dates

    def back_up_lldap(self):
        self._backup = self.bed.lldap.snapshot()

    def restore_lldap(self):
        self.bed.lldap.restore(self._backup)
        self._needs_resync |= self._lacks_dates()

    def erase_grants(self, user):
        with self.bed.lldap.database() as store:
            users = store.state.users
            there = {"kubernetes-grants"} & users.row(user).attributes.keys()
            store.update(users, user, columns={}, remove=list(there), insert={})

    # --- time, outages and crashes -------------------------------------------------------------

    def new_year(self):
        """Advance the clock to the next year. A running operator resyncs before midnight."""
        clock = self.bed.clock
        midnight = datetime.datetime(clock.now().year + 1, 1, 1, tzinfo=datetime.UTC)
        clock.advance((midnight - clock.now()).total_seconds() - 100)
        if not self._operator_down:
            self.bed.run(10, step=10)
        clock.advance(100)

    def stop_operator(self):
        self._operator_down = True

    def add_cluster_id(self):
        """Set LLDAP_CLUSTER_ID and nothing else, which takes effect with a restart."""
        self.bed.chosen_id = "home"
        self.stop_operator()

    def stop_lldap(self):
        self._lldap_down = True

    def crash_at_write(self, count):
        """Crash the operator right after its next `count` writes to lldap or the API server."""
        self._start()
        self._crash_in = count
        with suppress(Crash):
            self.bed.settle()
        self._crash_in, self._operator_down = 0, True

    def lose_lldap_at_write(self, count):
        """Take lldap down at the operator's write number `count`, counted from now.

        That write takes effect, but its response is lost.
        """
        self._start()
        self._lose_in = count
        self.bed.settle()
        self._lose_in, self._lldap_down = 0, True

    def reconcile(self, count):
        """Let the operator reconcile at most `count` objects."""
        self._start()
        for _ in range(count if self.bed.operator.gate.probed else 0):
            self.bed.operator.pool.try_step()

    def settle(self):
        """End all outages, and give the operator time to finish its work."""
        bed = self.bed
        self._start()
        self._lldap_down = False
        operators = [bed, self._second] if self._second else [bed]
        beds.settle(*operators)
        self._advance(WAITS[0], operators)
        self.after_retries()
        self._wait(WAITS[1:], operators)
        pending = [each for each in self._in_bin() if self._has_defaults and not each.is_locked_out]
        self.had_mass_deletion = not all(each.is_brief(bed.operator.settings) for each in pending)
        if pending or any(each.is_brief(bed.operator.settings) for each in self._in_bin()):
            self._wait((MASS_DELAY_SECONDS, *WAITS), operators)
        self.held = set()
        while self.bed.operator.settings.mass_deletion_threshold and (held := self._confirm_held()):
            assert not held & self.held, f"a confirmed deletion is still held: {held}"
            self.held |= held
            self._wait(WAITS, operators)
        if self._needs_resync:
            self._wait((1.2 * RESYNC_SECONDS, *WAITS[:2]), operators)
        self._needs_resync = False
        for name in NAMESPACES:
            if bed.api.store.get("namespaces", name) is None:
                bed.admin.post("/api/v1/namespaces", {"metadata": {"name": name}})

    def _in_bin(self):
        entries = self.bed.operator.reconcilers.sweeper.bin.entries()
        return list(filter(None, map(recycle_state, entries)))

    def _confirm_held(self):
        """Confirm all held deletions as an admin would, and return their names in the model."""
        held = {each.name.rstrip("x") for each in self._in_bin() if each.held}
        if held:
            environ = operator_settings(self.bed)
            assert run_on(self.bed, "deletions", "--confirm-all", environ=environ).code == 0
        return held

    def _wait(self, waits, operators):
        """Advance the clock by each of `waits`, and wait longer if the operator wrote late.

        A late write may start another one-minute grace period. A group with `exactMembers` notices
        the write only one wait later.
        """
        wrote = [self._advance(seconds, operators) for seconds in waits]
        if wrote[-1] or (wrote[-2] and self._has_exact_members):
            for seconds in WAITS[-1 - (wrote[-1] and self._has_exact_members) :]:
                self._advance(seconds, operators)

    def _advance(self, seconds, operators):
        self._has_written = False
        self.bed.clock.advance(seconds)
        beds.settle(*operators)
        return self._has_written

    def _start(self):
        """Start the operator if it is down, and deliver pending events without reconciling."""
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
        if creates and (code := self._denied.get(_group_in(call.body))):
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
        if call.caller == self.bed.caller and call.operation.startswith(WRITES):
            self._has_written = True
            self.on_write()
            self._count_write()
            self._lose_in -= 1
            if not self._lose_in:
                self._lldap_down = True
                raise ConnectionLostError(sent=True)
        return response
