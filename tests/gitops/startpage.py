"""An admin follows docs/start.md with Helm and kubectl, and then lets Argo CD take over."""

import shutil
import time

import yaml

from lldap.opaque import Argon2
from tests.docs.household import accounts_of
from tests.gitops.argocd import Application, wait
from tests.gitops.cases import AFTER_THE_DELAY
from tests.gitops.guide import run_block
from tests.gitops.team import EXAMPLE
from tests.reallldap.bed import LldapAdmin
from tests.reallldap.startpage import APPLY, HOME, VALUES, line_of_page
from tests.support.docsetups import ONE_ADMIN, make_family, own_password
from tests.support.docshell import Shell
from tests.support.lldap_session import ADMIN_PASSWORD, simple_login
from tests.tools.argocd import PROGRAMS

SECRET = "svc-authelia-password"


class Admin:
    """Each of `steps` builds on the one before, and returns what it saw."""

    def __init__(self, api, lldap, url, folder, kubeconfig):
        self.lldap, self._kubeconfig = lldap, kubeconfig
        pod = {"LLDAP_URL": url, "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD, **ONE_ADMIN}
        self._shell = Shell(folder, {"KUBECONFIG": str(kubeconfig)}, pod, url)
        self._shell.replacements["helm "] = f"{PROGRAMS}/helm "
        self._app = Application(api, folder / "people", "people")
        self._accounts = self._app.folder / "accounts"
        self._web_ui = LldapAdmin(self)
        self._passwords = {user: own_password(user) for user in ("alice", "bob")}
        self._expected = None

    def type(self, *lines):
        code, said = self._shell.run("\n".join(lines), lambda: None)
        assert code == 0, said
        return said.strip()

    def install(self):
        make_family(self.lldap, Argon2(permits=1))
        (self._shell.folder / "values.yaml").write_text(VALUES)
        self.type(*(f"kubectl create namespace {name}" for name in (HOME, "people", "auth")))
        self.type(line_of_page("read "), line_of_page("create secret"))
        self.type(line_of_page("helm upgrade").removesuffix(" --wait"))  # No Pod runs.

    def move_in(self):
        wait(lambda: self.type("kubectl -n people get lldapgroups").count("BuiltIn"), 3)
        self.type(*map(line_of_page, ("export", "create application", "create user")), APPLY)
        self.type("kubectl wait --for=condition=GroupsReady lldapusers --all -A")
        for user in ("carol", "svc-authelia"):
            self._passwords[user] = self.type(f"kubectl lldap password {user}").splitlines()[-1]
        self._expected = accounts_of(self._web_ui)

    def steps(self):
        return self.continue_the_start_page, self.prune_all_people, self.rename_an_application

    def continue_the_start_page(self):
        shutil.copytree(self._shell.folder / "accounts", self._accounts)
        shutil.copy(EXAMPLE / "people/namespace.yaml", self._accounts / "people")
        self._sync()
        self._assert_nothing_lost()
        self._edit("people/users/carol", groups=["lldap_strict_readonly"])
        self._sync(sync="OutOfSync")
        wait(lambda: self._groups("carol"), {"family", "lldap_strict_readonly"})
        run_block(self._kubeconfig, "argocd-controller", folder=self._app.folder)
        wait(lambda: self._groups("carol"), {"lldap_strict_readonly"})
        self._app.wait_synced()
        self._revert()
        return "nothing changes; a group that is removed in Git goes only after the hand-over"

    def prune_all_people(self):
        shutil.rmtree(self._accounts / "people")
        self._sync(sync="OutOfSync")
        assert not self.type("kubectl -n people get lldapusers -o name")
        time.sleep(AFTER_THE_DELAY)
        self._assert_nothing_lost()
        self._revert()
        return "after the delay, all passwords and groups are there, Authelia's too"

    def rename_an_application(self):
        self._edit("auth/users/svc-authelia", "sso", passwordSecretRef={"name": SECRET})
        self._sync()
        self._assert_nothing_lost()
        assert self.type("kubectl -n auth get secrets -o name") == f"secret/{SECRET}"
        return "with passwordSecretRef, the Secret and the password stay"

    def _edit(self, file, name="", **spec):
        path = self._accounts / f"{file}.yaml"
        manifest = yaml.safe_load(path.read_text())
        manifest["metadata"] |= {"name": name} if name else {}
        manifest["spec"] |= spec
        path.write_text(yaml.safe_dump(manifest))

    def _sync(self, **expected):
        self._app.commit()
        self._app.wait_synced(**expected)

    def _revert(self):
        self._app.revert()
        self._app.wait_synced()
        self._assert_nothing_lost()

    def _groups(self, user):
        return accounts_of(self._web_ui)[user][2]

    def _assert_nothing_lost(self):
        wait(lambda: accounts_of(self._web_ui), self._expected, 10)
        for user, password in self._passwords.items():
            assert simple_login(self.lldap, user, password).status == 200, user
