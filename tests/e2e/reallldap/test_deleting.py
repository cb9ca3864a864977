"""Tests that by default a mass deletion can be undone, and that no deletion hides a working admin.

The operator runs as a process with the default settings, on a real API server and a real lldap.
The tests share this installation, and each test has its own namespace and names in lldap.
"""

import itertools
import subprocess
from contextlib import ExitStack

import pytest
import yaml

from controller.api import API_VERSION
from tests.e2e.reallldap.installation import SECONDS, Installation
from tests.e2e.reallldap.people import FIRST, GROUP, OWN, USER, login
from tests.e2e.reallldap.recyclebin import recycled_names
from tests.e2e.reallldap.servers import VERSIONS, needs_servers
from tests.support.envtest import end_namespace, wait_until
from tests.support.household import ADMINS
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.tuning import TUNING

pytestmark = [
    needs_servers,
    pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL),
    pytest.mark.envtest,
    pytest.mark.slow,
]

# `Installation` turns off polls and resyncs.
DEFAULTS = {"RESYNC_SECONDS": "600"}
REMOVE = "mutation($u: String!, $g: Int!) {removeUserFromGroup(userId: $u, groupId: $g) {ok}}"
_numbers = itertools.count(1)


class Team:
    """A namespace, and a folder with the manifests of its people and their group."""

    def __init__(self, site, plane, folder):
        self.site = site
        self.name = site.home = f"crew{next(_numbers)}"
        self.group = f"{self.name}-staff"
        self.people = []
        self.folder = folder / "accounts"
        self.folder.mkdir()
        self._environ = {
            "HOME": str(folder),
            "KUBECONFIG": str(plane.write_kubeconfig(plane.admin)),
            **TUNING,
        }
        self.create_namespace()

    def create_namespace(self):
        self.site.admin.post("/api/v1/namespaces", {"metadata": {"name": self.name}})

    def kubectl(self, *words):
        command = [KUBECTL, f"--namespace={self.name}", *words]
        subprocess.run(command, env=self._environ, check=True, timeout=SECONDS)

    def write(self, kind, name, **content):
        version = "v1" if kind == "Secret" else API_VERSION
        manifest = {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **content}
        (self.folder / f"{kind}-{name}.yaml").write_text(yaml.safe_dump(manifest))

    def write_person(self, username, **spec):
        account = {"username": username, "email": f"{username}@example.org"}
        spec = account | {"groups": [self.group], "passwordPolicy": "Ignore"} | spec
        self.write(USER, username, spec=spec)

    def start(self, size):
        """Apply `size` people. Return the name of the first one, who has chosen a password."""
        self.people = [f"{self.name}-person{number:02}" for number in range(size)]
        self.write(GROUP, self.group, spec={"displayName": self.group})
        for name in self.people:
            self.write_person(name)
        self.apply()
        self.site.set_password(self.people[0], OWN)
        return self.people[0]

    def apply(self):
        self.kubectl("apply", "--server-side", "-f", self.folder)
        self.site.wait(GROUP, self.group)
        for name in self.site.names(USER, self.name):
            self.site.wait(USER, name)
        wait_until(lambda: self.site.ldap.members(self.group) >= {*self.people}, "all have joined")

    def wait_until_empty(self):
        wait_until(
            lambda: not any(self.site.names(kind, self.name) for kind in (USER, GROUP)),
            f"the objects of {self.name} are gone",
            SECONDS,
        )

    def delete_namespace(self):
        self.kubectl("delete", "namespace", self.name)

    def entries(self):
        """Return the uuid and the groups of each account, and the uuid of each group, by name."""
        found = self.site.by_hand.ask("{users {id groups {displayName}}}")["users"]
        groups = {each["id"]: {group["displayName"] for group in each["groups"]} for each in found}
        return {
            name: (uuid, groups.get(name))
            for name, uuid in self.site.by_hand.identities().items()
            if f"{self.name}-" in name
        }

    def recycled(self):
        return recycled_names(self.site.by_hand, f"{self.name}-")


@pytest.fixture(scope="module")
def site(installed_plane, tmp_path_factory):
    with ExitStack() as stack:
        folder = tmp_path_factory.mktemp("site")
        site = Installation(stack, installed_plane, VERSIONS[-1], folder, **DEFAULTS)
        with installed_plane.namespace_controller():
            yield site


@pytest.fixture
def team(site, installed_plane, tmp_path):
    team = Team(site, installed_plane, tmp_path)
    yield team
    end_namespace(installed_plane, team.name)


# --- mass deletions ----------------------------------------------------------------------------


@pytest.mark.parametrize("what", ["folder", "namespace"])
def test_deleted_people_come_back_with_uuids_memberships_and_chosen_passwords(site, team, what):
    chooser = team.start(4)
    newcomer = f"{team.name}-newcomer"
    team.write("Secret", newcomer, stringData={"password": FIRST})
    team.write_person(newcomer, **login(newcomer, "InitialOnly"))
    team.apply()
    site.set_password(newcomer, OWN)
    site.by_hand.make_group(f"{team.name}-club", chooser)
    site.by_hand.make_user(guest := f"{team.name}-guest")
    site.by_hand.add(guest, site.get(GROUP, team.group)["status"]["groupId"])
    before = team.entries()

    if what == "folder":
        team.kubectl("delete", "-f", team.folder)
        wait_until(lambda: site.notes(chooser, "Recycled"), "the event")
        assert "as part of a mass deletion" in site.notes(chooser, "Recycled")[0]
    else:
        team.delete_namespace()
        team.create_namespace()
    assert team.recycled() == {*team.people, newcomer, team.group}

    team.apply()
    assert (team.entries(), team.recycled()) == (before, set())
    assert site.binds(chooser, OWN)
    assert site.binds(newcomer, OWN)


def test_loop_of_kubectl_delete_loses_only_the_people_before_it_becomes_a_mass_deletion(team):
    """Each kubectl waits for its object to go, so the third deletion is the first one of many."""
    team.start(7)
    before = team.entries()
    for name in team.people:
        team.kubectl("delete", "lldapuser", name)
    lost, saved = team.people[:2], team.people[2:]
    assert team.recycled() == {*saved}
    assert before.keys() - team.entries().keys() == {*lost}

    team.apply()
    after = team.entries()
    assert [name for name in before if after[name] != before[name]] == lost


def test_mass_deletion_stays_one_after_operator_is_killed_in_the_middle_of_it(site, team):
    """The new process sees only the last two deletions, which alone would be final."""
    team.start(8)
    site.set_password(team.people[-1], OWN)
    before = team.entries()
    team.kubectl("delete", "lldapusers", *team.people[:-2])
    site.operator.kill()
    team.kubectl("delete", "lldapusers", "--wait=false", *team.people[-2:])
    site.operator = site.start("after the first deletions")
    wait_until(lambda: not site.names(USER, team.name), "the last two objects go", SECONDS)
    assert team.recycled() == {*team.people}

    team.apply()
    assert team.entries() == before
    assert site.binds(team.people[-1], OWN)


def test_mass_deletion_is_recycled_after_operator_is_killed_before_it_has_decided(site, team):
    chooser = team.start(4)
    before = team.entries()
    team.kubectl("delete", "--wait=false", "-f", team.folder)
    site.operator.kill()
    site.operator = site.start("before the decision")
    team.wait_until_empty()
    assert team.recycled() == {*team.people, team.group}

    team.apply()
    assert team.entries() == before
    assert site.binds(chooser, OWN)


# --- other deletions ---------------------------------------------------------------------------


def test_accounts_of_four_leavers_among_24_people_are_deleted(site, team):
    chooser = team.start(24)
    before = team.entries()
    leavers = team.people[:4]
    team.kubectl("delete", "lldapusers", *leavers)
    assert team.entries() == {name: each for name, each in before.items() if name not in leavers}
    assert not site.binds(chooser, OWN)


def test_renamed_object_keeps_its_account_if_the_old_object_is_deleted_first(site, team):
    chooser = team.start(2)
    before = team.entries()
    spec = site.get(USER, chooser)["spec"]
    site.delete(USER, chooser)
    # Do not use kubectl, which can take longer to start on a busy machine than the deletion waits.
    site.apply(USER, "renamed", spec)
    site.wait(USER, "renamed")
    wait_until(lambda: not site.exists(USER, chooser), "the old object goes")
    assert (team.entries(), team.recycled()) == (before, set())
    assert site.binds(chooser, OWN)


# --- accounts that a built-in group protects ---------------------------------------------------


def delete_admin(site, team):
    """Make a person an admin in lldap, and delete their LldapUser. Return the username."""
    name = team.start(1)
    site.by_hand.add(name, ADMINS)
    team.kubectl("delete", "lldapuser", "--wait=false", name)
    wait_until(lambda: site.ready(USER, name)[1] == "ProtectedAccount", "the wait", SECONDS)
    assert "deletionTimestamp" in site.get(USER, name)["metadata"]
    assert site.binds(name, OWN)
    return name


def test_deletion_of_admin_waits_until_person_is_removed_from_the_built_in_group(site, team):
    name = delete_admin(site, team)
    assert "set disabled: true" in site.message(USER, name)
    site.by_hand.ask(REMOVE, u=name, g=ADMINS)
    wait_until(lambda: not site.exists(USER, name), "the object goes", SECONDS)
    assert name not in team.entries()


def test_deletion_of_admin_waits_until_deletion_policy_is_retain(site, team):
    name = delete_admin(site, team)
    assert "set deletionPolicy: Retain" in site.message(USER, name)
    site.merge(USER, name, {"spec": {"deletionPolicy": "Retain"}})
    wait_until(lambda: not site.exists(USER, name), "the object goes", SECONDS)
    assert name in site.ldap.members("lldap_admin")
    assert site.binds(name, OWN)


def test_deletion_of_namespace_does_not_wait_for_protected_account(site, team):
    name = delete_admin(site, team)
    team.delete_namespace()
    assert name in site.ldap.members("lldap_admin")
    assert site.binds(name, OWN)
