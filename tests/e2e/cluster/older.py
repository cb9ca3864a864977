"""Cluster test steps that begin with the sample lldap 0.6.3, and upgrade it as the manual says.

Each step installs the operator 0.14.0, whose sample is lldap 0.6.3, and upgrades the operator
first. The steps use kubectl alone. Each begins with an empty cluster, and empties the cluster again
when it succeeds.
"""

import shutil
import tempfile
from functools import partial
from pathlib import Path

from tests.compat.released.commits import COMMITS
from tests.docs.recoveries import OlderLldapPage, StolenLoginPage, UpgradePage
from tests.e2e.cluster.installation import NAME, Installation
from tests.e2e.cluster.place import wait
from tests.e2e.cluster.recovery import EVERY_WAY, OWN, Client, Drill, empty
from tests.support.docpages import ROOT

OLDER_OPERATOR = "0.14.0"
DOCTOR = UpgradePage.apply_raw_manifest.splitlines()[-1]


class UpgradeDrill(Drill):
    """One installation, in which lldap goes from 0.6.3 to the sample's version, and back.

    Before the upgrade, dana's password is stolen and lee leaves. uma stays logged in during it.
    """

    def run(self):
        older = self._install_older_release()
        self._add_people()
        uma, lee = (Client(self._place, name, OWN) for name in ("uma", "lee"))
        for client in (self._thief, uma, lee):
            assert client.ways_in() == {"password"}
        self._upgrade_operator()
        operators = self._operators_containers()
        self._end_stolen_login()
        self._disable_leaver()
        assert lee.ways_in() == {"refresh token"}
        before = self._entries_but_lee()

        self._back_up()
        self._reader.type(UpgradePage.change_lldaps_image)
        assert lee.ways_in() == {"refresh token"}, "the page says that the upgrade ends no login"
        self._reader.type(UpgradePage.end_logins_of_leavers)
        taken = wait(lambda: not lee.ways_in(), "lee's refresh token has ended", pause=2.0)
        self._check_outcomes("after-upgrade")
        self._reader.type(DOCTOR)
        assert self._entries_but_lee().items() >= before.items(), "the upgrade has changed lldap"
        assert uma.ways_in() == EVERY_WAY, "the upgrade has ended a login of uma"

        self._use_manifests(older)
        self._reader.type(OlderLldapPage.replace_jwt_secret + UpgradePage.change_lldaps_image)
        self._check_outcomes("after-rollback")
        self._check_doctor_advises_upgrade()
        assert self._entries_but_lee().items() >= before.items(), "the rollback has changed lldap"
        assert not lee.ways_in()
        assert self._operators_containers() == operators, "the operator has restarted"
        empty(self._place)
        return (
            f"{len(before)} accounts and groups as they were, also after the way back; "
            f"the leaver's refresh token ends {taken:.0f} s after the annotation"
        )

    def _install_older_release(self):
        """Follow today's pages with the older release's manifests, and return their folder."""
        commit, older = COMMITS[OLDER_OPERATOR], self._reader.folder / "older-deploy"
        with self._place.checkout(commit) as source:
            self._place.provide_lldap(source)
            shutil.copytree(source / "deploy", older)
        for manifest in older.glob("install*.yaml"):
            text = manifest.read_text()
            manifest.write_text(text.replace(f"{NAME}:{OLDER_OPERATOR}", f"{NAME}:{commit}"))
        self._use_manifests(older)
        self._install()
        return older

    def _use_manifests(self, folder):
        """Put `folder` in the place of the checkout's `deploy`, as `git checkout` would."""
        shutil.rmtree(self._reader.folder / "deploy")
        shutil.copytree(folder, self._reader.folder / "deploy")

    def _upgrade_operator(self):
        self._use_manifests(ROOT / "deploy")
        commands = UpgradePage.apply_raw_manifest.replace(DOCTOR, "")
        if self._is_for_one_admin:
            commands = commands.replace("deploy/install.yaml", "deploy/install-one-admin.yaml")
        self._reader.type(commands)
        Installation(self._place).wait_rolled_out()
        self._check_doctor_advises_upgrade()

    def _check_doctor_advises_upgrade(self):
        said = self._reader.type(DOCTOR, code=1)
        (action,) = (line for line in said.splitlines() if line.startswith(("ACTION", "WRONG")))
        assert "0.6.4" in action, said

    def _end_stolen_login(self):
        self._terminal.run(StolenLoginPage.disable)
        assert self._thief.ways_in() == {"refresh token"}, "on lldap 0.6.3, the refresh token stays"
        self._terminal.run(OlderLldapPage.stop)
        self._remove_logins()
        self._terminal.run(OlderLldapPage.start)
        self._give_account_back()

    def _entries_but_lee(self):
        """Return lldap's entries, including the dates of their last change and of their password.

        The leaver is left out, because the upgrade's third step replaces his password.
        """
        return {name: values for name, values in self._lldap.entries().items() if name != "lee"}

    def _operators_containers(self):
        pods = self._place.get("-n", NAME, "pods")["items"]
        return {each["containerID"] for pod in pods for each in pod["status"]["containerStatuses"]}


def steps(place):
    """Return the name and the function of each step, in order."""

    def upgrade(*, is_for_one_admin):
        with tempfile.TemporaryDirectory() as home:
            return UpgradeDrill(place, Path(home), is_for_one_admin=is_for_one_admin).run()

    return [
        ("older lldap: defaults", partial(upgrade, is_for_one_admin=False)),
        ("older lldap: one admin", partial(upgrade, is_for_one_admin=True)),
    ]
