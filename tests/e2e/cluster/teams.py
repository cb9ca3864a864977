"""Cluster test steps in which two teams share the README's installation.

The steps follow the README, "Before production" and "Tenants" as printed. lldap already has the
hand-made account `sam` in the hand-made group `finance`. Each team has only `edit` and the editor
roles in its own namespace, and the platform engineer uses only kubectl. The first step needs an
empty cluster, and the last step empties the cluster again.
"""

import secrets
import tempfile
from pathlib import Path

import yaml

from tests.docs.readme import (
    PASSWORD,
    PRODUCTION,
    STEP_4,
    edit_settings,
    follow_default_route,
    follow_production_page,
)
from tests.e2e.cluster.installation import NAME, Installation, install_lldap
from tests.e2e.cluster.place import Lldap, wait
from tests.e2e.cluster.population import manifest
from tests.e2e.cluster.reader import Reader
from tests.e2e.cluster.start import password_of
from tests.support.docpages import DOCS, blocks

TEAMS = ("production", "preview", "trial")
STAFF = ("ann", "ben", "cleo")
RESTART, DOCTOR, DELETIONS, PURGE = (e.text for e in blocks(PRODUCTION) if e.language == "sh")
PREFIXES = (DOCS / "examples/tenants/name-prefixes.yaml").read_text()
READY = '{.status.conditions[?(@.type=="Ready")].reason}'


def account(name, **spec):
    """Return an LldapUser whose password is in the Secret `login`."""
    spec = {"username": name, "email": f"{name}@example.org", **spec}
    return manifest("LldapUser", name, passwordSecretRef={"name": "login"}, **spec)


# An application that keeps its account and group in lldap when it is uninstalled.
WIKI = (
    account("wiki", deletionPolicy="Retain"),
    manifest("LldapGroup", "editors", displayName="editors", deletionPolicy="Retain"),
    manifest(
        "LldapMembership", "wiki", userName="wiki", groupName="editors", deletionPolicy="Retain"
    ),
)


class Team:
    """A team that runs kubectl with `edit` and the editor roles in the namespace of its name."""

    def __init__(self, place, name):
        self._place = place
        self.name = name
        self.password = f"the password of {name}"

    def move_in(self):
        """Create the team's namespace as the platform engineer, and its Secret as the team."""
        self._place.kubectl("create", "namespace", self.name)
        self._bind("edit")
        wait(lambda: self._may("list", "lldapusers"), "the role edit")
        assert not self._may("create", "lldapusers"), "the role edit is enough to write"
        for kind in ("lldapuser", "lldapgroup", "lldapmembership"):
            self._bind(f"{NAME}-{kind}-editor")
        wait(lambda: self._may("create", "lldapmemberships"), "the editor roles")
        literal = f"--from-literal=password={self.password}"
        self.kubectl("create", "secret", "generic", "login", literal)

    def _bind(self, role):
        binding = (role, f"--clusterrole={role}", f"--user={self.name}")
        self._place.kubectl("-n", self.name, "create", "rolebinding", *binding)

    def _may(self, verb, resource):
        return self.kubectl("auth", "can-i", verb, resource, check=False).strip() == "yes"

    def kubectl(self, *arguments, **options):
        return self._place.kubectl(f"--as={self.name}", "-n", self.name, *arguments, **options)

    def _with_file(self, objects, *command):
        own = (each | {"metadata": {"name": each["metadata"]["name"]}} for each in objects)
        self.kubectl(*command, "-f", "-", text=yaml.safe_dump_all(own))

    def apply(self, *objects):
        self._with_file(objects, "apply", "--server-side")

    def delete(self, *objects):
        self._with_file(objects, "delete", "--timeout=120s")

    def wait_for(self, reason, *names):
        self.kubectl("wait", f"--for=jsonpath={READY}={reason}", "--timeout=120s", *names)


class TeamSteps:
    """The steps that share one installation. Each returns a summary for the table of results."""

    def __init__(self, place):
        self._place = place
        self._password = secrets.token_hex(16)
        self._lldap = Lldap(place, self._password)
        self._operator = Installation(place)
        self._home = tempfile.TemporaryDirectory()
        self._reader = Reader(place, Path(self._home.name), password_of("kubernetes"))
        self._production = Team(place, "production")
        self._preview = Team(place, "preview")

    def steps(self):
        """Return the name and the function of each step, in order."""
        return [
            ("teams: the README", self.readme),
            ("teams: step 4 can fail", self.refused_login),
            ("teams: the defaults", self.defaults),
            ("teams: production", self.production_page),
            ("teams: no takeover", self.no_takeover),
            ("teams: namespace lost", self.lost_namespace),
            ("teams: wrong settings", self.wrong_settings),
            ("teams: prefixes", self.prefixes),
            ("teams: held deletion", self.held_deletion),
            ("teams: uninstall", self.uninstall),
        ]

    def readme(self):
        install_lldap(self._place, self._password)
        self._lldap.add_group("finance")
        for name, group in {"kubernetes": "lldap_admin", "sam": "finance"}.items():
            self._lldap.add_user(name, password_of(name))
            self._lldap.add_member(name, group)
        follow_default_route(self._reader.check_out())
        assert self._lldap.login("dana", PASSWORD), "dana cannot log in"
        holder = self._operator.holder()
        leader = self._operator.leader()
        (standby,) = {pod["name"] for pod in self._operator.pods()} - {leader}
        self._operator.scale_down(leader)
        self._operator.holder(but=holder)
        assert self._operator.leader() == standby, "the standby did not acquire the Lease"
        self._operator.scale(2)
        self._edit(PASSWORD, password_of("dana"), "dana.yaml")
        self._reader.type("kubectl apply --server-side -f dana.yaml")
        wait(lambda: self._lldap.login("dana", password_of("dana")), "dana's new password works")
        self._operator.wait_rolled_out()
        return "dana logs in; the standby takes over, and sets her new password"

    def refused_login(self):
        """Repeat the README's step 4 while the operator cannot log in, for two causes."""
        self._lldap.set_password("kubernetes", "another password")
        said = self._reader.type(STEP_4, 1)
        assert "successfully rolled out" in said, said
        assert "WRONG" in said, said
        self._lldap.set_password("kubernetes", password_of("kubernetes"))
        self._reader.type(STEP_4)

        edit_settings(self._reader.folder, LLDAP_ADMIN_USERNAME="admin")
        self._reader.type(STEP_4, 1)
        self._reader.type(RESTART)
        said = self._reader.type(STEP_4, 1)
        assert "LLDAP_ADMIN_USERNAME" in said, said
        edit_settings(self._reader.folder, LLDAP_ADMIN_USERNAME="kubernetes")
        self._reader.type(RESTART)
        self._reader.type(STEP_4)
        return "with a changed password, and with the username admin before and after a restart"

    def defaults(self):
        """With only the README's settings, undo a mass deletion and delete a protected account."""
        team = Team(self._place, "trial")
        names = ("tia", "tom", "tess")
        people = [account(name, passwordPolicy="InitialOnly") for name in names]
        users = [f"lldapuser/{name}" for name in names]
        team.move_in()
        team.apply(*people)
        team.wait_for("Verified", *users)
        for name in names:
            self._lldap.set_password(name, password_of(name))
        before = self._lldap.content()
        self._place.kubectl("delete", "namespace", team.name, "--timeout=180s")
        said = self._reader.type(DELETIONS)
        assert all(f"user/{name}" in said for name in names), said
        team.move_in()
        team.apply(*people)
        team.wait_for("Verified", *users)
        assert self._lldap.content() == before
        for name in names:
            assert self._lldap.login(name, password_of(name)), f"{name} has lost the password"

        self._lldap.add_member("tia", "lldap_admin")
        team.kubectl("delete", "lldapuser/tia", "--wait=false")
        team.wait_for("ProtectedAccount", "lldapuser/tia")
        self._lldap.remove_member("tia", "lldap_admin")
        wait(lambda: "tia" not in self._lldap.content(), "tia is deleted for good", pause=2.0)
        return "a deleted namespace comes back with its passwords; an admin's deletion waits"

    def _edit(self, old, new, file):
        path = self._reader.folder / file
        text = path.read_text()
        assert text.count(old) == 1, old
        path.write_text(text.replace(old, new))

    def production_page(self):
        """Add the safeguards and a new cluster id to the running operator, and the first admin."""
        before = self._lldap.content()
        follow_production_page(self._reader)
        after = self._lldap.content()
        assert after.pop("grace").groups == ["lldap_admin"]
        assert after == before
        assert self._lldap.login("grace", password_of("kubernetes")), "grace cannot log in"
        assert self._lldap.login("dana", password_of("dana")), "dana cannot log in"
        self._edit("  username: dana\n", "  username: dana\n  disabled: true\n", "dana.yaml")
        self._reader.type("kubectl apply --server-side -f dana.yaml")
        wait(lambda: not self._lldap.login("dana", password_of("dana")), "dana's lock-out")
        return "dana's account is still managed under the new cluster id; grace is an admin"

    def no_takeover(self):
        production = self._production
        preview = self._preview
        before = self._lldap.content()["sam"]
        finance = manifest("LldapGroup", "finance", displayName="finance")
        takeover = (account("sam", email="team@example.org", groups=["finance"]), finance)
        for team in (production, preview):
            team.move_in()
            team.apply(*takeover)
            team.wait_for("NotAdopted", "lldapuser/sam", "lldapgroup/finance")
            team.delete(*takeover)
            assert not self._lldap.login("sam", team.password), f"{team.name} logs in as sam"
        assert self._lldap.content()["sam"] == before
        assert self._lldap.login("sam", password_of("sam")), "sam cannot log in"

        both = ("lldapuser/wiki", "lldapgroup/editors")
        production.apply(*WIKI)
        production.wait_for("Verified", *both, "lldapmembership/wiki")
        before = self._lldap.content()["wiki"]
        preview.apply(*WIKI)
        preview.wait_for("Conflict", *both)
        production.delete(*WIKI)
        preview.wait_for("NotAdopted", *both)
        assert not self._lldap.login("wiki", preview.password), "preview logs in as wiki"
        production.apply(*WIKI)
        production.wait_for("Verified", *both, "lldapmembership/wiki")
        assert self._lldap.content()["wiki"] == before
        assert self._lldap.login("wiki", production.password), "production cannot log in"
        assert not self._lldap.login("wiki", preview.password), "preview logs in as wiki"
        preview.delete(*WIKI)
        return "sam and finance are unchanged; production gets its retained account back"

    def lost_namespace(self):
        """Delete a namespace whose people have chosen their own passwords, and apply it again."""
        team = self._production
        people = (account(name, passwordPolicy="InitialOnly", groups=["staff"]) for name in STAFF)
        objects = (*WIKI, manifest("LldapGroup", "staff", displayName="staff"), *people)
        users = [f"lldapuser/{name}" for name in STAFF]
        in_groups = ("wait", "--for=condition=GroupsReady", "--timeout=120s", *users)
        team.apply(*objects)
        team.kubectl(*in_groups)
        for name in STAFF:
            self._lldap.set_password(name, password_of(name))
        before = self._lldap.content()
        self._place.kubectl("delete", "namespace", team.name, "--timeout=180s")
        said = self._reader.type(DELETIONS)
        assert all(name in said for name in STAFF), said
        team.move_in()
        team.apply(*objects)
        team.kubectl(*in_groups)
        team.wait_for("Verified", *users, "lldapuser/wiki", "lldapmembership/wiki")
        assert self._lldap.content() == before
        for name in STAFF:
            assert self._lldap.login(name, password_of(name)), f"{name} has lost the password"
        return f"{len(STAFF)} held deletions; the same uuids, groups and own passwords afterwards"

    def wrong_settings(self):
        """Forget the restart after a change, and then restart with a mistyped setting."""
        reader = self._reader
        apply, restart, _wait = RESTART.splitlines()
        plan = DOCTOR.replace("exec", "exec -i").replace("doctor --strict", "plan - < dana.yaml")
        reader.type(DOCTOR)
        edit_settings(reader.folder, LLDAP_ADOPTION="IfUnprivileged")
        reader.type(apply)
        for said in (reader.type(DOCTOR, 1), reader.type(f"{plan.strip()} || true")):
            assert "LLDAP_ADOPTION" in said, said
            assert "rollout restart" in said, said

        edit_settings(reader.folder, LLDAP_ADOPTION=None, LLDAP_ADOPTON="Never")
        reader.type(f"{apply}\n{restart}")
        restarts = ("get", "pods", "-o", "jsonpath={..restartCount}")
        wait(lambda: set(self._operator.kubectl(*restarts).split()) != {"0"}, "a crashing Pod")
        said = reader.type(DOCTOR, 1)
        assert "WRONG" in said, said
        assert "LLDAP_ADOPTON" in said, said

        edit_settings(reader.folder, LLDAP_ADOPTON=None)
        reader.type(RESTART)
        reader.type(DOCTOR)
        return "doctor and plan report a forgotten restart; doctor names the mistyped setting"

    def prefixes(self):
        """Apply the policy of "Tenants", then lock out and delete accounts that have no prefix."""
        team = self._production
        self._place.apply("-f", "-", text=PREFIXES)
        squatter = yaml.safe_dump(account("production.app") | {"metadata": {"name": "app"}})
        trial = ("create", "--dry-run=server", "-f", "-")
        wait(lambda: not self._preview.kubectl(*trial, text=squatter, check=False), "the policy")
        team.apply(account("production.app"))
        team.wait_for("Verified", "lldapuser/production.app")
        leaver = account("ann", passwordPolicy="InitialOnly", disabled=True)
        team.apply(leaver)
        team.wait_for("Disabled", "lldapuser/ann")
        assert not self._lldap.login("ann", password_of("ann")), "ann can still log in"
        team.delete(leaver, *WIKI)
        return "another team's prefix is denied; older objects can be disabled and deleted"

    def held_deletion(self):
        """Confirm a team's mass deletion and purge an account, both from the operator's Pod."""
        self._production.kubectl("delete", "lldapusers", "--all", "--timeout=120s")
        assert self._lldap.login("ben", password_of("ben")), "the deletion did not wait"
        self._reader.type(DELETIONS.replace("deletions", "deletions --confirm-all"))
        wait(lambda: not self._lldap.login("ben", password_of("ben")), "ben's lock-out", pause=2.0)
        self._reader.type(PURGE.replace("dana", "ben"))
        assert "ben" not in self._lldap.content()
        return "ben logs in until the deletion is confirmed; purge frees his username"

    def uninstall(self):
        self._place.kubectl("delete", "--ignore-not-found", "-f", "-", text=PREFIXES)
        self._operator.uninstall_backwards()
        self._place.kubectl("delete", "namespace", NAME, "people", "lldap", *TEAMS)
        self._place.free_volume()
        return "the cluster is empty again"

    def close(self, *, was_empty):
        """Remove the checkout, and the policy if the test has been working in an empty cluster."""
        self._home.cleanup()
        if was_empty:
            self._place.kubectl("delete", "--ignore-not-found", "-f", "-", text=PREFIXES)
