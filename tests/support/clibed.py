"""Provides `CliBed`, for tests of commands that work with a folder of manifests."""

import shlex
from pathlib import Path

from tests.support.commandline import run_on, settings_of
from tests.support.directory import Directory
from tests.support.docsetups import ONE_ADMIN
from tests.support.migration import apply_text
from tests.support.oneadmin import USER, wait


class CliBed:
    """Simulates an admin who runs commands and keeps manifests in the folder `./accounts`.

    The constructor creates the lldap admin alice, and the group "family" with the members in
    `family`. It then runs `adopt` to write their manifests. Call `apply` to apply the manifests.
    """

    def __init__(self, bed, family=("bob", "carol", "dave")):
        self.bed, self.web_ui, self.folder = bed, Directory(bed), Path("accounts").absolute()
        self.meanwhile, self.knows_lldap = bed.settle, True
        self.web_ui.make_group("family")
        self.web_ui.make_user("alice", "lldap_admin")
        for name in family:
            self.web_ui.make_user(name, "family")
        self.must("adopt --output accounts")

    def run(self, line, *more, **options):
        """Run a command line against the bed. `options` are passed to `run_on`."""
        environ = ONE_ADMIN | settings_of(self.bed) if self.knows_lldap else {}
        words = *shlex.split(line), *more
        return run_on(self.bed, *words, environ=environ, meanwhile=self.meanwhile, **options)

    def create(self, line, **options):
        return self.run(f"create {line} --output", self.folder, **options)

    def must(self, line, code=0):
        ran = self.run(line)
        assert ran.code == code, ran.said
        return ran.said

    def file(self, name):
        return Path(f"accounts/people/users/{name}.yaml")

    def apply(self):
        for path in sorted(self.folder.rglob("*.yaml")):
            apply_text(self.bed, path.read_text())
        wait(self.bed, 10)

    def delete(self, *names):
        for name in names:
            self.bed.delete(USER, name)
        wait(self.bed)

    def logs_in(self, name, said=None):
        """Return whether the user can log in to lldap.

        The password is the last line of the command output `said`. Without `said`, use the password
        that `Directory.make_user` set.
        """
        password = f"{name}'s own password" if said is None else said.splitlines()[-1]
        return self.bed.login(name, password) == 200

    def is_out(self, name):
        return not self.logs_in(name) and name not in self.web_ui.members("family")
