"""Cluster test steps which check that no ordinary later step takes a protection away.

A platform engineer follows the README and "Before production" as printed, adds generated passwords,
restricts the operator to three namespaces, and upgrades it. The same protections are checked after
each of those steps. Before the upgrade, a team deletes its watched namespace. A last step upgrades
an installation of 0.9.0, whose settings are in an edited copy of install.yaml.

The first step needs an empty cluster, and the last step empties the cluster again.
"""

import re
import secrets
import tempfile
import time
from pathlib import Path

import yaml

from controller.api.names import OWNER_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE
from tests.compat.released.commits import COMMITS
from tests.docs.readme import (
    APPLY_SETTINGS,
    PASSWORD,
    SAFEGUARDS,
    SETTINGS,
    SETTINGS_FILE,
    STEP_4,
    edit_settings,
    follow_default_route,
    follow_production_page,
    restrict_namespaces,
)
from tests.docs.sections import MAINTENANCE
from tests.e2e.cluster.installation import IMAGE, NAME, Installation, install_lldap
from tests.e2e.cluster.place import Lldap, wait
from tests.e2e.cluster.population import Population, group, person, program, user
from tests.e2e.cluster.reader import Reader
from tests.e2e.cluster.start import POLL_SECONDS, password_of
from tests.e2e.cluster.teams import Team, account
from tests.support.docpages import DOCS, blocks

WATCHED_TEAMS = ("team-a", "team-b")
EDITED_RELEASE = COMMITS["0.9.0"]
AS_OPERATOR = f"--as=system:serviceaccount:{NAME}:{NAME}"
DOCTOR = f"kubectl -n {NAME} exec deployment/{NAME} -- {NAME} doctor"
SKIP_BINDINGS = "-l '!lldap-operator.lukidoescode.com/all-namespaces'"


def printed(page, words):
    """Return the only code block of a page in docs/run that contains these words."""
    (text,) = (block.text for block in blocks(DOCS / "run" / page) if words in block.text)
    return text


ALLOW_SECRETS = printed("install.md", "-f deploy/generated-passwords.yaml")
UPGRADE = printed("upgrade.md", "deploy/install.yaml > install.yaml")
MOVE_SETTINGS = printed("upgrade.md", f"> {SETTINGS_FILE}")


class ProtectionSteps:
    """The steps that share one installation. Each returns a summary for the table of results."""

    def __init__(self, place):
        self._place = place
        self._password = secrets.token_hex(16)
        self._lldap = Lldap(place, self._password)
        self._operator = Installation(place)
        self._people = Population(place, self._lldap)
        self._home = tempfile.TemporaryDirectory()
        self._reader = Reader(place, Path(self._home.name), password_of("kubernetes"))
        self._team = Team(place, WATCHED_TEAMS[0])

    def steps(self):
        """Return the name and the function of each step, in order."""
        return [
            ("protected: README", self.readme),
            ("protected: production", self.production),
            ("protected: maintenance", self.maintenance),
            ("protected: passwords", self.generated_passwords),
            ("protected: restricted", self.restricted),
            ("namespace deleted", self.deleted_namespace),
            ("protected: upgraded", self.upgraded),
            ("edited install.yaml", self.edited_manifest),
        ]

    def close(self):
        self._home.cleanup()

    def readme(self):
        install_lldap(self._place, self._password)
        for name in ("kubernetes", "sam"):
            self._lldap.add_user(name, password_of(name))
        self._lldap.add_member("kubernetes", "lldap_admin")
        follow_default_route(self._reader.check_out())
        assert self._lldap.login("dana", PASSWORD), "dana cannot log in"
        self._team.move_in()
        self._place.kubectl("create", "namespace", WATCHED_TEAMS[1])
        # With the README's settings, a single deletion is final, and there is no cluster id yet.
        self._check_no_adoption()
        count = self._check_no_secret_writes()

        self._operator.kubectl("delete", "configmap", f"{NAME}-settings")
        said = self._reader.type(STEP_4.replace(f"-f {SETTINGS_FILE} ", ""), 1)
        assert f"{NAME}-settings does not exist" in said, said
        self._reader.type(f"kubectl apply --server-side -f {SETTINGS_FILE}")
        return f"no adoption, no Secret in {count} namespaces; step 4 fails without the settings"

    def production(self):
        follow_production_page(self._reader)
        return self._check_protections("production")

    def maintenance(self):
        """Stop and start the operator, and give it another address of the same lldap."""
        edit_settings(self._reader.folder, LLDAP_URL="http://lldap.lldap.svc.cluster.local:17170")
        self._reader.go(MAINTENANCE)
        return self._check_protections("moved")

    def generated_passwords(self):
        self._reader.type(ALLOW_SECRETS)
        self._check_generated_password("allowed")
        return self._check_protections("allowed")

    def restricted(self):
        restrict_namespaces(self._reader, self._reader.folder)
        self._check_restriction()
        self._check_generated_password("restricted")
        return self._check_protections("restricted")

    def deleted_namespace(self):
        """Delete a watched namespace, roll the operator out, and follow the advice of `doctor`."""
        lost = WATCHED_TEAMS[1]
        self._people.declare(program("lost", lost, groups=[]), *person("lee"))
        # The namespace controller deletes the kinds in random order. This is the order that hangs.
        self._place.kubectl("delete", "-n", lost, "-f", "deploy/watched-namespace.yaml")
        self._place.kubectl("delete", "namespace", lost, "--wait=false")
        started = time.monotonic()
        self._operator.kubectl("rollout", "restart", self._operator.deployment)
        self._operator.wait_rolled_out()
        taken = time.monotonic() - started
        assert self._lldap.login("lee", "password of lee"), "lee cannot log in"
        self._place.apply("-f", "-", text=yaml.safe_dump(user("lee", disabled=True)))
        wait(lambda: not self._lldap.login("lee", "password of lee"), "a lock-out", pause=2.0)
        assert self._place.get("namespace", lost)["status"]["phase"] == "Terminating"

        said = self._reader.type(DOCTOR, 1)
        assert re.findall("(?m)^WRONG +(.*?):", said) == [f"namespace {lost}"], said
        self._reader.type(re.search("If it is Terminating, .*?`(.*?)`", said)[1])
        left = self._place.kubectl("get", "namespaces,clusterrolebindings", "-o", "name")
        assert lost not in left, left
        assert RECYCLE_BIN_ATTRIBUTE in self._lldap.entries()["lost"]
        assert "Once it is gone, remove it from WATCH_NAMESPACES" in said, said
        edit_settings(self._reader.folder, WATCH_NAMESPACES=f"{NAME},people,{self._team.name}")
        self._reader.type(APPLY_SETTINGS)
        self._operator.wait_rolled_out()
        self._reader.type(f"{DOCTOR} --strict")
        self._check_restriction()
        return f"rolled out in {taken:.0f} s; a lock-out; doctor's advice ends the namespace"

    def upgraded(self):
        """Apply the manifests again, at first without the selector for a restricted operator."""
        both = "-f install.yaml -f deploy/generated-passwords.yaml"
        said = self._reader.type(UPGRADE.replace("-f install.yaml", both), 1)
        assert SKIP_BINDINGS in said, said
        self._check_restriction()
        self._reader.type(UPGRADE.replace("-f install.yaml", f"{both} {SKIP_BINDINGS}"))
        # A real upgrade has a new image, and so replaces the Pods.
        self._operator.kubectl("rollout", "restart", self._operator.deployment)
        self._operator.wait_rolled_out()
        self._check_restriction()
        self._check_generated_password("upgraded")
        seen = self._check_protections("upgraded")
        self._empty_cluster()
        return seen

    def _check_protections(self, name):
        self._check_no_adoption()
        self._check_recycle_bin(f"{name}-leaver")
        count = self._check_no_secret_writes()
        return f"no adoption; the recycle bin and the cluster id; no Secret in {count} namespaces"

    def _check_no_adoption(self):
        before = self._lldap.entries()["sam"]
        self._team.apply(account("sam"))
        self._team.wait_for("NotAdopted", "lldapuser/sam")
        self._team.delete(account("sam"))
        assert self._lldap.entries()["sam"] == before
        assert self._lldap.login("sam", password_of("sam")), "sam cannot log in"

    def _check_recycle_bin(self, name):
        """Create an account under the chosen cluster id, delete its object, and restore it."""
        self._team.apply(account(name))
        self._team.wait_for("Verified", f"lldapuser/{name}")
        created = self._lldap.entries()[name]
        assert created[OWNER_ATTRIBUTE][0].split()[1] == SAFEGUARDS["LLDAP_CLUSTER_ID"], created
        self._team.delete(account(name))
        assert RECYCLE_BIN_ATTRIBUTE in self._lldap.entries().get(name, {}), f"{name} is gone"
        self._team.apply(account(name))
        self._team.wait_for("Verified", f"lldapuser/{name}")
        assert self._lldap.entries()[name]["uuid"] == created["uuid"]

    def _check_no_secret_writes(self):
        """Try each write of an ordinary Secret as the operator. Return the number of namespaces."""
        names = [each["metadata"]["name"] for each in self._place.get("namespaces")["items"]]
        writes = (
            "create secret generic another",
            """patch secret ordinary --patch '{"stringData": {"a": "b"}}'""",
            "delete secret ordinary",
        )
        for name in names:
            self._place.kubectl("-n", name, "create", "secret", "generic", "ordinary")
            for write in writes:
                command = f"kubectl -n {name} {AS_OPERATOR} {write} --dry-run=server"
                said = self._reader.type(command, 1)
                assert "forbidden" in said, said
            self._place.kubectl("-n", name, "delete", "secret", "ordinary")
        return len(names)

    def _check_generated_password(self, name):
        self._people.declare(program(name, self._team.name, groups=[]))
        assert self._lldap.login(name, self._people.generated_passwords()[name])

    def _check_restriction(self):
        for namespace, expected in {"people": "yes", "lldap": "no", "kube-system": "no"}.items():
            for verb in ("get", "create"):
                question = ("auth", "can-i", verb, "secrets", AS_OPERATOR, "-n", namespace)
                said = self._place.kubectl(*question, check=False).strip()
                assert said == expected, f"may the operator {verb} Secrets in {namespace}? {said}"

    def edited_manifest(self):
        """Upgrade from 0.9.0 with the safeguards in install.yaml."""
        install_lldap(self._place, self._password)
        self._lldap.add_user("kubernetes", password_of("kubernetes"))
        self._lldap.add_member("kubernetes", "lldap_admin")
        for name in (NAME, "people", *WATCHED_TEAMS):
            self._place.kubectl("create", "namespace", name)
        self._operator.create_secret("password", password_of("kubernetes"), "hash-key")
        with self._place.checkout(EDITED_RELEASE) as source:
            edited = _edit((source / "deploy/install.yaml").read_text())
        self._apply_and_wait(edited)
        self._people.declare(group("staff"), *person("ann", groups=["staff"]), *person("cleo"))
        self._place.kubectl("delete", "-n", "people", "lldapuser/cleo")
        # Start with a finished deletion, because a deletion that waits changes lldap by itself.
        wait(lambda: not self._lldap.login("cleo", password_of("cleo")), "a lock-out", pause=2.0)
        time.sleep(POLL_SECONDS)
        before = self._lldap.entries()
        assert RECYCLE_BIN_ATTRIBUTE in before["cleo"]

        self._reader.type(MOVE_SETTINGS)
        self._reader.type(UPGRADE)
        self._check_unchanged(before)
        self._empty_cluster()
        return f"the upgrade leaves all values of {len(before)} entries as they were"

    def _apply_and_wait(self, manifest):
        self._place.apply("-f", "-", text=manifest)
        self._operator.wait_rolled_out()

    def _check_unchanged(self, before):
        self._operator.wait_rolled_out()
        assert self._operator.kubectl("get", "pods", "-o", "jsonpath={..spec..image}") == (
            f"{IMAGE} {IMAGE}"
        )
        wait(lambda: self._operator.leader() in str(self._operator.pods()), "a new leader")
        time.sleep(POLL_SECONDS)
        self._operator.execute(NAME, "doctor", "--strict")
        after = self._lldap.entries()
        assert after == before, {name: after.get(name) for name in before | after}
        assert self._lldap.login("ann", password_of("ann")), "ann cannot log in"

    def _empty_cluster(self):
        self._operator.uninstall_backwards()
        names = (NAME, "people", "lldap", *WATCHED_TEAMS)
        self._place.kubectl("delete", "--ignore-not-found", "namespace", *names)
        self._place.free_volume()


def _edit(manifest):
    """Edit install.yaml of 0.9.0 as its README and "Before production" say, with a short delay."""
    manifest = re.sub(r'(?m)^  # (?=LLDAP_\w+: ")', "  ", manifest)
    values = SETTINGS | {"LLDAP_DELETION_DELAY_SECONDS": "5s", "image": f"{NAME}:{EDITED_RELEASE}"}
    for key, value in values.items():
        manifest, count = re.subn(rf"(?m)^( +{key}): .*", rf"\1: {value}", manifest)
        assert count == 1, key
    return manifest
