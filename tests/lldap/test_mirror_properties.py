"""Tests `Mirror`, the cache of lldap, with random changes to lldap before and during refreshes.

A refresh without concurrent changes must make the cache equal to lldap. A refresh must never undo
a change that the operator made after that refresh began.
"""

from dataclasses import dataclass, replace

from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule

from lldap import (
    AttributeSchema,
    AttributeType,
    Directory,
    GroupWithMembers,
    Mirror,
    Schema,
    Target,
    User,
)
from lldap.models import single
from tests.lldap.mirror_bed import alone
from tests.support.clock import FakeClock

USERS = ("al", "bo")
GROUPS = (7, 8)
NOTE = AttributeSchema("note", AttributeType.STRING)
ADMINS = GroupWithMembers(1, "lldap_admin", "server", "", {}, frozenset({"admin"}))


class Lldap:
    """A model of lldap's data: users, groups with members, and one optional user attribute."""

    def __init__(self):
        self.users = {}
        self.groups = {}
        self.has_note = True
        self.version = 0

    def schema(self):
        return Schema({"note": NOTE} if self.has_note else {}, {})

    def set_user(self, name):
        self.version += 1
        note = {"note": (f"note {self.version}",)} if self.has_note else {}
        email = f"{name}{self.version % 2}@b.c"
        self.users[name] = User(name, email, str(self.version), "", "", "", "", note)

    def drop_user(self, name):
        self.users.pop(name, None)
        for number in self.groups:
            self.set_edge(name, number, there=False)

    def set_group(self, number):
        self.version += 1
        before = self.groups.get(number)
        members = before.members if before else frozenset()
        self.groups[number] = GroupWithMembers(number, f"group {self.version}", "", "", {}, members)

    def drop_group(self, number):
        self.groups.pop(number, None)

    def set_edge(self, name, number, *, there):
        group = self.groups[number]
        members = group.members | {name} if there else group.members - {name}
        self.groups[number] = replace(group, members=members)

    def set_note(self, *, there):
        self.has_note = there
        if not there:
            self.users = {name: replace(user, attributes={}) for name, user in self.users.items()}


@dataclass(frozen=True)
class Step:
    """One change to lldap. If `own` is true, the operator made it and also updates its cache."""

    kind: str
    name: str
    number: int
    own: bool


steps = st.builds(
    Step,
    st.sampled_from(
        [
            "set user",
            "drop user",
            "set group",
            "drop group",
            "add edge",
            "remove edge",
            "add note",
            "drop note",
        ]
    ),
    st.sampled_from(USERS),
    st.sampled_from(GROUPS),
    st.booleans(),
)
scripts = st.lists(steps, max_size=4)


class Interleavings(RuleBasedStateMachine):
    """A state machine that changes the model of lldap and compares the `Mirror` with it.

    The `own_*` fields hold the operator's latest changes since the current refresh began.
    """

    def __init__(self):
        super().__init__()
        self.lldap = Lldap()
        self.mirror = Mirror("admin", lambda found: single(found, "note"), clock=FakeClock())
        self.own_users = {}
        self.own_groups = {}
        self.own_edges = {}
        self.script = ([], [], [])

    @initialize()
    def first_read(self):
        """Create all users, groups and memberships, so that even a first removal has an effect."""
        for name in USERS:
            self.lldap.set_user(name)
        for number in GROUPS:
            self.lldap.set_group(number)
            for name in USERS:
                self.lldap.set_edge(name, number, there=True)
        self.mirror.refresh(self)

    # `Mirror.refresh` calls `read_directory`. lldap does not read users and groups atomically, so
    # changes run before, between and after the two lists.

    def read_directory(self, known=()):
        script, self.script = self.script, ([], [], [])
        before, between, after = script
        self.run(before)
        users = list(self.lldap.users.values())
        members = {number: group.members for number, group in self.lldap.groups.items()}
        self.run(between)
        groups = [
            replace(group, members=members.get(number, frozenset()))
            for number, group in self.lldap.groups.items()
        ]
        schema = self.lldap.schema()
        self.run(after)
        return Directory(users, [ADMINS, *groups], schema)

    def run(self, script):
        for step in script:
            self.change(step)

    # Changes

    @rule(step=steps)
    def change(self, step):
        getattr(self, step.kind.replace(" ", "_"))(step)

    def set_user(self, step):
        self.lldap.set_user(step.name)
        if step.own:
            self.mirror.put_user(self.lldap.users[step.name])
            self.own_users[step.name] = self.lldap.users[step.name]

    def drop_user(self, step):
        self.lldap.drop_user(step.name)
        if step.own:
            self.mirror.drop_user(step.name)
            self.own_users[step.name] = None
            self.own_edges.update({(step.name, number): False for number in GROUPS})

    def set_group(self, step):
        self.lldap.set_group(step.number)
        if step.own:
            group = self.lldap.groups[step.number]
            self.mirror.put_group(group)
            self.own_groups[step.number] = group
            self.own_edges.update({(name, step.number): name in group.members for name in USERS})

    def drop_group(self, step):
        self.lldap.drop_group(step.number)
        if step.own:
            self.mirror.drop_group(step.number)
            self.own_groups[step.number] = None
            self.own_edges.update({(name, step.number): False for name in USERS})

    def add_edge(self, step):
        if step.name not in self.lldap.users or step.number not in self.lldap.groups:
            return
        self.lldap.set_edge(step.name, step.number, there=True)
        if step.own:
            self.mirror.add_edge(step.name, step.number)
            self.own_edges[step.name, step.number] = True

    def remove_edge(self, step):
        if step.number not in self.lldap.groups:
            return
        self.lldap.set_edge(step.name, step.number, there=False)
        if step.own:
            self.mirror.remove_edge(step.name, step.number)
            self.own_edges[step.name, step.number] = False

    def add_note(self, step):
        self.lldap.set_note(there=True)
        if step.own:
            self.mirror.put_attribute(Target.USER, NOTE)

    def drop_note(self, step):
        self.lldap.set_note(there=False)
        if step.own:
            self.mirror.drop_attribute(Target.USER, "note")
            self.own_users = {
                name: user and replace(user, attributes={}) for name, user in self.own_users.items()
            }

    # Reads

    def begin_read(self):
        """Forget the operator's earlier changes, which the next refresh may rightly overwrite."""
        self.own_users, self.own_groups, self.own_edges = {}, {}, {}

    @rule(before=scripts, between=scripts, after=scripts)
    def refresh_while_things_change(self, before, between, after):
        self.begin_read()
        self.script = (before, between, after)
        self.mirror.refresh(self)
        for name, user in self.own_users.items():
            assert self.mirror.user(name) == user
        for number, group in self.own_groups.items():
            found = self.mirror.group(number)
            assert (found and found.display_name) == (group and group.display_name)
        for (name, number), there in self.own_edges.items():
            if self.mirror.group(number) is not None:
                assert self.mirror.member(name, number) == there

    @rule()
    def refresh_while_nothing_changes(self):
        self.mirror.refresh(self)
        lldap, mirror = self.lldap, self.mirror
        assert {user.id: user for user in mirror.users()} == lldap.users
        groups = {**lldap.groups, 1: ADMINS}
        assert {group.id: group for group in mirror.groups()} == {
            number: alone(group) for number, group in groups.items()
        }
        for number, group in groups.items():
            assert {n for n in (*USERS, "admin") if mirror.member(n, number)} == group.members
            assert mirror.has_members(number) == bool(group.members)
        assert mirror.schema() == lldap.schema()

    # The cache's indexes must agree with its users and groups after every step.

    @invariant()
    def indexes_and_accounts_agree(self):
        mirror = self.mirror
        for user in mirror.users():
            assert mirror.user(user.id) == user
            note = single(user.attributes, "note")
            assert note is None or user in mirror.users_by_index(note)
        for group in mirror.groups():
            assert mirror.group_by_name(group.display_name) is not None
        for name in USERS:
            shown = [group.id for group in mirror.groups()]
            member_of = {number for number in shown if mirror.member(name, number)}
            assert mirror.groups_of(name) == member_of


TestInterleavings = Interleavings.TestCase
TestInterleavings.settings = settings(max_examples=200, stateful_step_count=12, deadline=None)
