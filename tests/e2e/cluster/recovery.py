"""Cluster test steps that run the manual's recovery procedures one after another.

Each procedure can work alone and still fail after another one. For example, a changed password of
the operator can make a backup useless, and a restore can revive a stolen login. The steps use
kubectl alone. Each begins with an empty cluster, and empties the cluster again when it succeeds.
"""

import re
import shlex
import tempfile
from pathlib import Path

import requests
import yaml

from tests.docs.household import START
from tests.docs.readme import PASSWORD, edit_settings, follow_default_route
from tests.docs.recoveries import BackupPage, OlderLldapPage, StolenLoginPage
from tests.docs.sections import (
    CHECK_PASSWORD,
    CREATE_USER,
    INSTALLERS,
    ONE_ADMIN_ROUTE,
    PATCH_SECRET,
    QUICK_START,
    README,
    UPDATE_PODS,
    WITH_HELM,
)
from tests.e2e.cluster.installation import IMAGE, NAME, Installation
from tests.e2e.cluster.place import Lldap, OwnCluster, wait
from tests.e2e.cluster.population import PEOPLE, person, user
from tests.e2e.cluster.reader import Reader
from tests.support.docpages import ROOT
from tests.support.docshell import shows

OPERATOR = "kubernetes"
NEW_PASSWORD = "the operator's second password"
OWN = "what the person chose"
EVERY_WAY = {"password", "token", "refresh token"}


class Client:
    """A client of lldap that knows one password, and keeps the tokens of all its logins."""

    def __init__(self, place, username, password):
        self._place = place
        self._credentials = {"username": username, "password": password}
        self._logins = []

    def ways_in(self):
        """Try the password and each earlier token, and return the names of the ways that work."""
        with self._place.forwarded("lldap", "service/lldap", 17170) as url:
            responses = []
            for login in self._logins:
                bearer = {"authorization": f"Bearer {login['token']}"}
                query = {"query": "{apiVersion}"}
                used = requests.post(f"{url}/api/graphql", json=query, headers=bearer, timeout=30)
                refresh = {"refresh-token": login["refreshToken"]}
                renewed = requests.get(f"{url}/auth/refresh", headers=refresh, timeout=30)
                responses += [("token", used), ("refresh token", renewed)]
            logged_in = requests.post(
                f"{url}/auth/simple/login", json=self._credentials, timeout=30
            )
        responses.append(("password", logged_in))
        assert {each.status_code for _, each in responses} <= {200, 401}, responses
        if logged_in.ok:
            self._logins.append(logged_in.json())
        return {way for way, response in responses if response.ok}


class Terminal:
    """Runs the manual's blocks in a checkout, and compares their output with the page."""

    def __init__(self, place, home):
        self.reader = Reader(place, home).check_out()
        self.reader.replacements |= {"read -rs PASSWORD\nkubectl": "kubectl", "pipx install .": ""}

    def run(self, step):
        said = self.reader.type(step.commands)
        missing = shows(step.output, said)
        assert not missing, f"no line {missing!r} in: {said}"
        return said


class Drill:
    """One installation, which goes through all recovery procedures in a fixed order.

    dana's password is stolen, lee leaves, and uma is not involved. pat is disabled in the cluster
    but not in her manifest.
    """

    def __init__(self, place, home, *, is_for_one_admin):
        self._place = place
        self._is_for_one_admin = is_for_one_admin
        self._terminal = Terminal(place, home)
        self._reader = self._terminal.reader
        self._thief = Client(place, "dana", PASSWORD)
        self._first_password = ""
        self._lldap = Lldap(place, "")
        self._app_password = ""

    def run(self):
        self._install()
        self._add_people()
        assert self._thief.ways_in() == {"password"}
        older = self._back_up()
        # The older backup has the refresh token of the first login, and knows nothing of this one.
        assert self._thief.ways_in() == EVERY_WAY
        noticed = self._change_operators_password()
        self._end_stolen_login()
        self._disable_leaver()
        newer = self._back_up()
        self._destroy_cluster()
        self._restore_into_new_cluster(newer)
        self._check_lock_out_without_manifest()
        self._check_outcomes("after-newer")
        self._restore_older_backup(older)
        self._check_outcomes("after-older")
        empty(self._place)
        return (
            f"a typo is reported after {noticed:.0f} s, and stops no lock-out; after both restores "
            "the operator works, uma logs in, and the thief and the leaver stay out"
        )

    # --- before the loss ---------------------------------------------------------------------

    def _install(self):
        reader = self._reader
        reader.go(QUICK_START, stop="## 2. Install the operator")
        self._first_password = reader.type('printf %s "$PASSWORD"')
        self._lldap = Lldap(self._place, self._first_password, OPERATOR)
        if not self._is_for_one_admin:
            # The drill creates no human admin, so that no recovery can depend on one.
            follow_default_route(reader)
            return
        reader.go(START, stop=WITH_HELM)
        page, section = INSTALLERS["raw manifest"]
        reader.go(page, **section)
        reader.go(README, start=CREATE_USER, stop=ONE_ADMIN_ROUTE)

    def _add_people(self):
        policy = "GenerateOnce" if self._is_for_one_admin else "Ignore"
        for name in ("uma", "lee"):
            self._apply(name, user(name, passwordPolicy=policy, groups=["engineering"]))
            self._lldap.set_password(name, OWN)
        self._apply("pat", *person("pat"))
        if self._is_for_one_admin:
            self._apply("app", user("app", passwordPolicy="Generate"))
            self._app_password = self._stored("app")

    def _apply(self, name, *manifests):
        """Write the manifests of the user `name` into a file, apply it, and wait for the user."""
        (self._reader.folder / f"{name}.yaml").write_text(yaml.safe_dump_all(manifests))
        self._reader.type(f"kubectl apply --server-side -f {name}.yaml")
        self._wait_for(name, "Disabled" if manifests[-1]["spec"].get("disabled") else "Verified")

    def _wait_for(self, name, reason):
        path = '{.status.conditions[?(@.type=="Ready")].reason}'
        condition = f"--for=jsonpath={path}={reason}"
        self._place.kubectl("wait", "-n", PEOPLE, f"lldapuser/{name}", condition, "--timeout=120s")

    def _stored(self, secret):
        template = "--output=go-template={{.data.password | base64decode}}"
        return self._place.kubectl("get", "-n", PEOPLE, f"secret/{secret}", template)

    def _back_up(self):
        """Make a backup, and return the name of its folder."""
        return self._reader.type(f'{BackupPage.back_up}echo "$BACKUP"').split()[-1]

    def _change_operators_password(self):
        """Change the password, first with a typo. Return the seconds until the typo's Warning."""
        self._reader.type(f"exec <<< mistyped\n{PATCH_SECRET}")
        self._reader.type(UPDATE_PODS.partition("sleep")[0])
        noticed = wait(lambda: self._has_event("LoginRefused"), "the typo is reported", 30, 1.0)
        assert "WRONG" in self._reader.type(UPDATE_PODS + CHECK_PASSWORD, code=1)
        self._reader.type(StolenLoginPage.disable.commands.replace("dana", "pat"))
        assert not self._lldap.login("pat", "password of pat")
        self._reader.type(f"exec <<< {shlex.quote(NEW_PASSWORD)}\n{PATCH_SECRET}")
        self._reader.type(UPDATE_PODS)
        self._lldap.set_password(OPERATOR, NEW_PASSWORD)
        self._lldap = Lldap(self._place, NEW_PASSWORD, OPERATOR)
        self._reader.type(CHECK_PASSWORD)
        wait(lambda: self._has_event("LoginRenewed"), "the new password is confirmed", 30, 1.0)
        return noticed

    def _has_event(self, reason):
        return self._place.get("events", "-A", f"--field-selector=reason={reason}")["items"]

    def _end_stolen_login(self):
        self._terminal.run(StolenLoginPage.disable)
        assert self._thief.ways_in() == set()
        self._give_account_back()

    def _remove_logins(self):
        self._terminal.run(OlderLldapPage.write_statements)
        said = self._terminal.run(OlderLldapPage.in_postgresql)
        assert not said.startswith("DELETE 0"), "the database had no refresh token of the thief"

    def _give_account_back(self):
        former = self._stored("dana-password")
        self._terminal.run(StolenLoginPage.replace_password)
        manifest = self._reader.folder / "dana.yaml"
        new = self._stored("dana-password")
        manifest.write_text(manifest.read_text().replace(former, new))
        assert "uma" in self._terminal.run(StolenLoginPage.list_access)
        printed = self._terminal.run(StolenLoginPage.enable).splitlines()[-1]
        assert self._lldap.login("dana", printed), "dana's new password does not work"
        assert self._thief.ways_in() == set()

    def _disable_leaver(self):
        manifest = yaml.safe_load((self._reader.folder / "lee.yaml").read_text())
        manifest["spec"]["disabled"] = True
        assert self._lldap.login("lee", OWN)
        self._apply("lee", manifest)

    # --- the loss and the restores -----------------------------------------------------------

    def _destroy_cluster(self):
        if isinstance(self._place, OwnCluster):
            self._place.rebuild()
            self._place.free_volume()
        else:
            empty(self._place)
        self._reader.type("PASSWORD=")

    def _restore(self, backup, commands):
        return self._reader.type(f"BACKUP={backup}\n{commands}")

    def _restore_into_new_cluster(self, backup):
        page = BackupPage
        self._restore(backup, page.create_secrets)
        self._restore(backup, page.restore_database)
        self._restore(backup, page.start_lldap)
        self._restore(backup, page.restore_generated_secrets)
        if not self._is_for_one_admin:
            self._add_cluster_id(self._restore(backup, page.print_cluster_id))
        self._restore(backup, page.install_operator)
        names = [
            "engineering",
            "dana",
            "uma",
            "lee",
            "pat",
            *(["app"] if self._app_password else []),
        ]
        files = " ".join(f"-f {name}.yaml" for name in names)
        self._reader.type(f"kubectl apply --server-side {files}")

    def _add_cluster_id(self, line):
        edit_settings(self._reader.folder, **yaml.safe_load(line))

    def _check_lock_out_without_manifest(self):
        """Check that a lock-out that no manifest has outlasts the rebuild."""
        self._wait_for("pat", "Disabled")
        assert not self._lldap.login("pat", "password of pat")

    def _restore_older_backup(self, backup):
        self._restore(backup, BackupPage.revert_password)
        self._restore(backup, BackupPage.restore_database)
        self._terminal.run(StolenLoginPage.disable_without_waiting)
        self._remove_logins()
        self._restore(backup, BackupPage.start_lldap)
        self._lldap = Lldap(self._place, self._first_password, OPERATOR)
        assert self._thief.ways_in() == set()
        self._terminal.run(StolenLoginPage.disable_again)
        self._give_account_back()
        self._back_up()

    def _check_outcomes(self, newcomer):
        self._apply(newcomer, *person(newcomer))
        assert self._lldap.login(newcomer, f"password of {newcomer}"), "the operator does not work"
        for name, reason in (("uma", "Verified"), ("dana", "Verified"), ("lee", "Disabled")):
            self._wait_for(name, reason)
        said = self._reader.type(BackupPage.check)
        assert "WRONG" not in said, said
        assert self._lldap.login("uma", OWN), "uma has lost her own password"
        assert self._lldap.login("dana", self._stored("dana-password")), "dana cannot log in"
        assert self._thief.ways_in() == set()
        assert not self._lldap.login("lee", OWN), "the leaver can log in"
        accounts = self._lldap.content()
        groups = [accounts[name].groups for name in ("uma", "dana", "lee")]
        assert groups == [["engineering"], ["engineering"], []], groups
        if self._app_password:
            assert self._lldap.login("app", self._app_password), "the application has lost access"


def empty(place):
    Installation(place).uninstall_backwards()
    place.kubectl("delete", "--ignore-not-found", "namespace", NAME, PEOPLE, "lldap")
    place.free_volume()


class Recoveries:
    """The steps of the cluster test. Each returns a summary for the table of results."""

    def __init__(self, place):
        self._place = place

    def steps(self):
        """Return the name and the function of each step, in order."""
        return [
            ("recovery: the defaults", self.with_defaults),
            ("recovery: one admin", self.for_one_admin),
            ("recovery: SQLite", self.with_sqlite),
        ]

    def with_defaults(self):
        with tempfile.TemporaryDirectory() as home:
            return Drill(self._place, Path(home), is_for_one_admin=False).run()

    def for_one_admin(self):
        with tempfile.TemporaryDirectory() as home:
            return Drill(self._place, Path(home), is_for_one_admin=True).run()

    def with_sqlite(self):
        """End a stolen login in an lldap on SQLite, in a namespace that admits restricted Pods."""
        self._install_lldap_on_sqlite()
        lldap = Lldap(self._place, NEW_PASSWORD)
        lldap.add_user("dana", PASSWORD)
        lldap.add_user("uma", OWN)
        thief = Client(self._place, "dana", PASSWORD)
        thief.ways_in()
        assert thief.ways_in() == EVERY_WAY
        page = OlderLldapPage
        with tempfile.TemporaryDirectory() as home:
            terminal = Terminal(self._place, Path(home))
            # The cluster cannot pull images. The operator's image is built on the page's image.
            pod = re.sub(r"image: python:\S+", f"image: {IMAGE}", page.sqlite_pod)
            (terminal.reader.folder / "sqlite-pod.yaml").write_text(pod.replace("1000", "70"))
            terminal.reader.replacements["ACCOUNT=dana"] = "ACCOUNT=Dana"
            for step in (page.stop, page.write_statements, page.in_sqlite, page.start):
                said = terminal.run(step)
                assert "PodSecurity" not in said, said
        assert thief.ways_in() == set()
        assert lldap.login("uma", OWN)
        self._place.kubectl("delete", "namespace", "lldap")
        self._place.free_volume()
        return "a restricted Pod edits users.db; the thief is out, and uma logs in"

    def _install_lldap_on_sqlite(self):
        """Install the sample lldap with its database on a volume.

        lldap runs as the user 70, who owns the only volume of a cluster that the test has made.
        """
        deployment, service = yaml.safe_load_all((ROOT / "deploy/lldap/lldap.yaml").read_text())
        pod = deployment["spec"]["template"]["spec"]
        pod["securityContext"] |= {"runAsUser": 70, "runAsGroup": 70, "fsGroup": 70}
        pod["volumes"][-1] = {"name": "data", "persistentVolumeClaim": {"claimName": "lldap-data"}}
        database = {"name": "LLDAP_DATABASE_URL", "value": "sqlite:///data/users.db?mode=rwc"}
        pod["containers"][0]["env"][-1] = database
        claim = {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {"name": "lldap-data", "namespace": "lldap"},
            "spec": {
                "accessModes": ["ReadWriteOnce"],
                "resources": {"requests": {"storage": "1Gi"}},
            },
        }
        self._place.apply("-f", "deploy/lldap/namespace.yaml")
        server = Installation(self._place, "lldap", "lldap")
        keys = ("jwt-secret", "key-seed", "postgres-password")
        server.create_secret("admin-password", NEW_PASSWORD, *keys)
        self._place.apply("-f", "-", text=yaml.safe_dump_all([claim, deployment, service]))
        server.wait_rolled_out()
