"""Gives each case its own copy of docs/examples/gitops/people, and checks lldap."""

import re
import secrets
import subprocess

import yaml

from controller.api import API_VERSION
from lldap.opaque import Argon2, Version
from tests.e2e.gitops.repository import wait
from tests.e2e.reallldap.bed import LldapAdmin
from tests.support.docpages import DOCS
from tests.support.kustomize import KUBECTL
from tests.support.lldap_session import simple_login
from tests.support.people import People

EXAMPLE = DOCS / "examples" / "gitops"
GROUPS = "query($u: String!) {user(userId: $u) {groups {displayName}}}"


class Team:
    """The namespace, Git repository and lldap accounts of a single case.

    All cases share an lldap server, so usernames and group names in lldap are prefixed with the
    name of the namespace. Methods take the example's names without that prefix, such as alice and
    developers.
    """

    def __init__(self, new_app, folder, lldap, kubeconfig):
        self._new_app, app = new_app, new_app(folder)
        self.app, self.name = app, app.name
        self.api, self.lldap, self.kubeconfig = app.api, lldap, kubeconfig
        self.by_hand = LldapAdmin(self)
        self.objects = People(self.api, self.name)
        self.app.copy(EXAMPLE / "people", "accounts")
        self.folder = app.folder / "accounts"
        (self.folder / "groups/default--lldap-password-manager.yaml").unlink()
        (self.folder / ".gitkeep").touch()
        self._password = secrets.token_hex(12)
        for file in self.folder.rglob("*.yaml"):
            text = re.sub(
                r"(name(space)?): people$",
                rf"\1: {self.name}",
                file.read_text(),
                flags=re.MULTILINE,
            )
            names = r"(username: |email: |displayName: |groups: \[)(alice|bob|developers)"
            file.write_text(re.sub(names, rf"\1{self.name}-\2", text))

    def full(self, name):
        return f"{self.name}-{name}"

    def another_app(self):
        """Return a second Application or Kustomization, with one group of its own, and sync it."""
        other = self._new_app(self.app.folder.with_name(f"{self.name}-other"))
        self.add_group("others")
        (other.folder / "accounts").mkdir()
        (self.folder / "groups/others.yaml").rename(other.folder / "accounts/others.yaml")
        other.commit()
        other.wait_synced()
        return other

    def kubectl(self, *arguments):
        command = [KUBECTL, f"--kubeconfig={self.kubeconfig}", *arguments]
        environ = {"HOME": str(self.app.folder.parent)}
        return subprocess.check_output(command, env=environ, text=True)

    def read(self, file):
        return yaml.safe_load((self.folder / f"{file}.yaml").read_text())

    def write(self, file, manifest):
        (self.folder / f"{file}.yaml").write_text(yaml.safe_dump(manifest))

    def edit(self, file, metadata=None, **spec):
        manifest = self.read(file)
        manifest["metadata"] |= metadata or {}
        manifest["spec"] |= spec
        self.write(file, manifest)

    def add_user(self, name, metadata=None, **spec):
        account = {"username": self.full(name), "email": f"{self.full(name)}@example.org"}
        self._add("LldapUser", name, metadata, account | {"passwordPolicy": "Ignore"} | spec)

    def add_group(self, name, metadata=None, **spec):
        self._add("LldapGroup", name, metadata, {"displayName": self.full(name)} | spec)

    def _add(self, kind, name, metadata, spec):
        folder = "users" if kind == "LldapUser" else "groups"
        head = {"apiVersion": API_VERSION, "kind": kind}
        metadata = {"name": name, "namespace": self.name} | (metadata or {})
        self.write(f"{folder}/{name}", head | {"metadata": metadata, "spec": spec})

    def remove(self, *files):
        for file in files:
            (self.folder / f"{file}.yaml").unlink()

    def sync(self, **expected):
        self.app.commit()
        self.app.wait_synced(**expected)

    def start(self):
        """Sync for the first time, set bob's password, and return the team's uuids in lldap."""
        self.sync()
        session = self.by_hand.session
        answers = session.register(
            self.full("bob"), self._password, Version.V0_7, Argon2(permits=1)
        )
        assert answers == (200, 200)
        assert self.bob_logs_in()
        return self.uuids()

    def uuids(self):
        """Return the uuids of this team's accounts and groups, by their names in lldap."""
        prefixes = (self.full(""), f"group {self.full('')}")
        found = self.by_hand.identities().items()
        return {name: uuid for name, uuid in found if name.startswith(prefixes)}

    def groups(self, user):
        found = self.by_hand.ask(GROUPS, u=self.full(user))["user"]["groups"]
        return {group["displayName"].removeprefix(self.full("")) for group in found}

    def bob_logs_in(self):
        return simple_login(self.lldap, self.full("bob"), self._password).status == 200

    def wait_until_bob_is_locked_out(self):
        wait(lambda: self.groups("bob"), set())
        wait(self.bob_logs_in, expected=False)

    def assert_nothing_lost(self, uuids):
        """Assert that alice and bob are in `developers`, and that no uuid has changed."""
        wait(lambda: all("developers" in self.groups(user) for user in ("alice", "bob")))
        found = self.uuids()
        assert found == uuids, f"lldap had {uuids}, and now has {found}"
