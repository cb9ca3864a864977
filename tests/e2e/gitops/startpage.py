"""Test steps in which an admin follows docs/start.md, then lets Argo CD or Flux apply the files."""

import json
import re
import shutil
import time

import yaml

from controller.commands.appliers.applied import applies_disabled
from controller.commands.people.users import reason_of
from controller.harness import Resource
from hack.tools.argocd import PROGRAMS
from lldap.opaque import Argon2
from tests.docs.household import accounts_of
from tests.e2e.gitops.cases import AFTER_THE_DELAY
from tests.e2e.gitops.guide import run_block
from tests.e2e.gitops.repository import wait
from tests.e2e.gitops.team import EXAMPLE
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.startpage import APPLY, HOME, VALUES, line_of_page
from tests.support.docsetups import ONE_ADMIN, make_family, own_password
from tests.support.docshell import Shell
from tests.support.lldap_session import ADMIN_PASSWORD, simple_login
from tests.support.people import People

SECRET = "svc-authelia-password"
PLAN = "kubectl lldap plan accounts || test $? = 1"
BOTH_GROUPS = ["family", "lldap_strict_readonly"]


class GitOpsHandoverBed:
    """A simulated admin who moves the account manifests to Git and goes on using the plugin.

    `steps_with_argo_cd` and `steps_with_flux` list the steps. Each step builds on the previous
    step, and returns a summary for the table of results.
    """

    def __init__(self, app, lldap, url, folder, kubeconfig):
        self.lldap, self._kubeconfig = lldap, kubeconfig
        pod = {"LLDAP_URL": url, "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD, **ONE_ADMIN}
        pod["LLDAP_CLUSTER_ID"] = yaml.safe_load(VALUES)["clusterId"]
        self._shell = Shell(folder, {"KUBECONFIG": str(kubeconfig)}, pod, url)
        self._shell.replacements["helm "] = f"{PROGRAMS}/helm "
        self._app = app
        self._accounts = self._app.folder / "accounts"
        self._web_ui = LldapAdmin(self)
        self._passwords = {user: own_password(user) for user in ("alice", "bob")}
        self._expected = None

    def type(self, *lines, code=0):
        ended, said = self._shell.run("\n".join(lines), lambda: None)
        assert ended == code, said
        return said.strip()

    def install(self):
        make_family(self.lldap, Argon2(permits=1))
        (self._shell.folder / "values.yaml").write_text(VALUES)
        self.type(*(f"kubectl create namespace {name}" for name in (HOME, "people", "auth")))
        self.type(line_of_page("read "), line_of_page("create secret"))
        # Leave out --wait, because no Pods run here and Helm would wait until its timeout.
        self.type(line_of_page("helm upgrade").removesuffix(" --wait"))

    def move_in(self):
        wait(lambda: self.type("kubectl -n people get lldapgroups").count("BuiltIn"), 3)
        self.type(*map(line_of_page, ("lldap adopt", "create application", "create user")), APPLY)
        self.type("kubectl wait --for=condition=GroupsReady lldapusers --all -A")
        for user in ("carol", "svc-authelia"):
            self._passwords[user] = self.type(f"kubectl lldap password {user}").splitlines()[-1]
        self._expected = accounts_of(self._web_ui)

    def steps_with_argo_cd(self):
        return self.hand_over_to_argo_cd, self.patch_a_group_under_argo_cd, *self._chores()

    def steps_with_flux(self):
        return self.hand_over_to_flux, self.patch_a_group_under_flux, *self._chores()

    def _chores(self):
        return (
            self.join_and_reset,
            self.disable_and_enable,
            self.enable_after_a_commit_by_hand,
            self.disable_an_account_without_an_object,
            self.prune_all_people,
            self.rename_an_application,
        )

    def _move_to_git(self):
        folder = self._shell.folder / "accounts"
        folder.rename(self._accounts)
        folder.symlink_to(self._accounts)
        shutil.copy(EXAMPLE / "people/namespace.yaml", self._accounts / "people")
        self._sync()
        self._assert_nothing_lost()

    def hand_over_to_flux(self):
        self._move_to_git()
        self._edit("people/users/carol", groups=["lldap_strict_readonly"])
        self._sync()
        wait(lambda: self._groups("carol"), {"lldap_strict_readonly"})
        self._revert()
        return "nothing changes; a group that is removed in Git goes"

    def hand_over_to_argo_cd(self):
        self._move_to_git()
        self._edit("people/users/carol", groups=["lldap_strict_readonly"])
        self._sync(sync="OutOfSync")
        wait(lambda: self._groups("carol"), {"family", "lldap_strict_readonly"})
        run_block(self._kubeconfig, "argocd-controller", folder=self._app.folder)
        wait(lambda: self._groups("carol"), {"lldap_strict_readonly"})
        self._app.wait_synced()
        self._revert()
        return "nothing changes; a group that is removed in Git goes only after the hand-over"

    def join_and_reset(self):
        for user in ("dave", "erin"):
            self._in_folder(f"create user {user} --email {user}@example.org --group family")
        self._sync()
        first = self._take_password("password", "dave")
        self._take_password("reset-password", "dave")
        self._expected = accounts_of(self._web_ui)
        self._sync()
        self._assert_nothing_lost()
        assert (self._logs_in("dave", first), self._groups("dave")) == (False, {"family"})
        return "the first password works, and a reset outlasts a sync"

    def patch_a_group_under_flux(self):
        self._add_group_with_kubectl()
        self._edit("people/users/carol", groups=BOTH_GROUPS)
        self._sync()
        assert self._commands_that_warn() == ["doctor"], "Flux skips an unchanged object"
        self._commit_and_remove_group()
        return "plan and doctor name the group; once Flux has applied it, Git can remove it"

    def patch_a_group_under_argo_cd(self):
        self._add_group_with_kubectl(sync="OutOfSync")
        self._commit_and_remove_group()
        return "plan and doctor name the group; once Argo CD has applied it, Git can remove it"

    def _add_group_with_kubectl(self, **expected):
        patch = json.dumps({"spec": {"groups": BOTH_GROUPS}})
        self.type(
            "kubectl -n people patch lldapuser carol --field-manager=flux-client-side-apply "
            f"--type=merge --patch='{patch}'"
        )
        self._sync(**expected)
        wait(lambda: self._groups("carol"), set(BOTH_GROUPS))
        assert self._commands_that_warn() == ["plan accounts", "doctor"]

    def _commit_and_remove_group(self):
        """Add the group to Git as `doctor` advises, and then take the group out of Git again."""
        self._edit("people/users/carol", {"annotations": {"note": "any"}}, groups=BOTH_GROUPS)
        self._sync()
        assert self._commands_that_warn() == []
        self._edit("people/users/carol", groups=["family"])
        wait(lambda: "leaves lldap_strict_readonly" in self.type(PLAN))
        self._sync()
        self._assert_nothing_lost()

    def disable_and_enable(self):
        self._in_folder("disable dave")
        self._assert_out("dave")
        assert not self._applies_disabled("dave")
        self._sync()
        assert self._applies_disabled("dave")
        for is_in_git in (False, True):
            self._app.revert()
            self._app.wait_synced()
            self._assert_out("dave")
            assert self._applies_disabled("dave") == is_in_git
        self.type("kubectl lldap enable dave", code=1)
        self._enable_through_git("dave")
        self._assert_nothing_lost()
        return "out before the push and after its revert; enable waits for the push"

    def enable_after_a_commit_by_hand(self):
        self.type("kubectl lldap disable dave")
        self._sync()
        self._assert_out("dave")
        self._edit("people/users/dave", disabled=True)
        self._sync()
        assert not self._applies_disabled("dave"), "the tool skips an object that equals its file"
        self._enable_through_git("dave")
        self._assert_nothing_lost()
        return "the lock-out outlasts a sync; enable waits for the push"

    def disable_an_account_without_an_object(self):
        self._web_ui.make_user("walt")
        family = self.type("kubectl -n people get lldapgroup family -o jsonpath={.status.groupId}")
        self._web_ui.add("walt", int(family))
        self._in_folder("disable walt")
        self._sync()
        self._enable_through_git("walt")
        assert self._groups("walt") == {"family"}
        self._edit("people/users/walt", groups=[])
        self._sync()
        wait(lambda: self._groups("walt"), set())
        self._expected = accounts_of(self._web_ui)
        return "the tool takes the object over: a group that is removed in Git goes"

    def prune_all_people(self):
        """Check that pruning and restoring everyone's LldapUser changes no account.

        Beforehand, dave is disabled with the plugin and erin is deleted in lldap. Git records
        neither change, but both must stay without access until the admin runs `enable`.
        """
        self.type("kubectl lldap disable dave")
        del self._passwords["dave"]
        self._web_ui.ask('mutation {deleteUser(userId: "erin") {ok}}')
        wait(lambda: self._reason("erin"), "DeletedInLldap")
        self._expected = accounts_of(self._web_ui)
        shutil.rmtree(self._accounts / "people")
        self._sync(sync="OutOfSync")
        wait(lambda: self.type("kubectl -n people get lldapusers -o name"), "")
        time.sleep(AFTER_THE_DELAY)
        self._assert_nothing_lost()
        self._app.revert()
        reasons = {"bob": "Verified", "dave": "Disabled", "erin": "DeletedInLldap"}
        wait(lambda: {user: self._reason(user) for user in reasons}, reasons)
        self._assert_nothing_lost()
        for user in ("dave", "erin"):
            self._take_password("enable", user)
        self._sync()
        assert self._groups("dave") == self._groups("erin") == {"family"}
        self._expected = accounts_of(self._web_ui)
        self._assert_nothing_lost()
        return "all keep passwords and groups; after the revert, two leavers are out until enable"

    def rename_an_application(self):
        self._edit("auth/users/svc-authelia", {"name": "sso"}, passwordSecretRef={"name": SECRET})
        self._sync()
        self._assert_nothing_lost()
        assert self.type("kubectl -n auth get secrets -o name") == f"secret/{SECRET}"
        return "with passwordSecretRef, the Secret and the password stay"

    def _in_folder(self, command, code=0):
        return self.type(f"kubectl lldap {command} --output accounts", code=code)

    def _take_password(self, command, user):
        said = self.type(f"kubectl lldap {command} {user} > printed", "cat printed")
        self._passwords[user] = password = said.splitlines()[-1]
        assert self._logs_in(user, password), said
        return password

    def _enable_through_git(self, user):
        for _ in range(2):
            assert "Push the edit" in self._in_folder(f"enable {user}", code=1)
        self._assert_out(user)
        self._sync()
        self._take_password("enable --output accounts", user)
        self._sync()

    def _user(self, name):
        return People(self._app.api, "people").get("LldapUser", name)

    def _reason(self, name):
        return reason_of(Resource(user)) if (user := self._user(name)) else ""

    def _applies_disabled(self, name):
        return applies_disabled(Resource(self._user(name)))

    def _logs_in(self, user, password):
        return simple_login(self.lldap, user, password).status == 200

    def _assert_out(self, user):
        assert (self._reason(user), self._groups(user)) == ("Disabled", set())
        assert user not in self._passwords or not self._logs_in(user, self._passwords[user])

    def _commands_that_warn(self):
        """Return the commands that report a list entry or a membership that stays."""
        said = {
            command: self.type(f"kubectl lldap {command} || test $? = 1")
            for command in ("plan accounts", "doctor")
        }
        return [each for each in said if re.search("will not remove| stays in ", said[each])]

    def _edit(self, file, metadata=None, **spec):
        path = self._accounts / f"{file}.yaml"
        manifest = yaml.safe_load(path.read_text())
        manifest["metadata"] |= metadata or {}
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
            assert self._logs_in(user, password), user
        assert self._commands_that_warn() == []
