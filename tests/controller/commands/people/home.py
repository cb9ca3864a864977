"""An admin whose commands can read lldap, with the folder `accounts` in the current directory."""

import shlex
from pathlib import Path

from tests.support.directory import Directory
from tests.support.migration import apply_text
from tests.support.oneadmin import USER, command, wait


class Home:
    """Has adopted the admin alice, and bob, carol and dave of `family`."""

    def __init__(self, bed):
        self.bed, self.web_ui = bed, Directory(bed)
        self.web_ui.make_group("family")
        self.web_ui.make_user("alice", "lldap_admin")
        for name in ("bob", "carol", "dave"):
            self.web_ui.make_user(name, "family")
        self.must("adopt --output accounts")

    def run(self, line):
        return command(self.bed, *shlex.split(line))

    def must(self, line, code=0):
        ended, said = self.run(line)
        assert ended == code, said
        return said

    def file(self, name):
        return Path(f"accounts/people/users/{name}.yaml")

    def apply(self):
        for path in sorted(Path("accounts").rglob("*.yaml")):
            apply_text(self.bed, path.read_text())
        wait(self.bed, 10)

    def delete(self, *names):
        for name in names:
            self.bed.delete(USER, name)
        wait(self.bed)

    def logs_in(self, name, said=None):
        """Try the last line that a command said, or else the person's own password."""
        password = said.splitlines()[-1] if said else f"{name}'s own password"
        return self.bed.login(name, password) == 200

    def is_out(self, name):
        return not self.logs_in(name) and name not in self.web_ui.members("family")
