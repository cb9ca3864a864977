"""Cluster test steps for the `kubectl lldap` plugin, installed from the built wheel.

The plugin runs outside the checkout, and a kubeconfig is its only configuration.
"""

import json
import subprocess
import sys
import tempfile
from contextlib import contextmanager
from pathlib import Path

import yaml

from controller.version import VERSION
from tests.e2e.cluster.installation import NAME, check_doctor
from tests.e2e.cluster.place import run, wait
from tests.e2e.cluster.population import manifest
from tests.support.docpages import DOCS, blocks
from tests.support.kustomize import KUBECTL, ROOT

TEAM = "plugin"
_, FIRST_STEPS, _, BIND_ROLES, BIND_HELP_DESK, IN_THE_POD, *_ = (
    block.text for block in blocks(DOCS / "run/plugin.md") if block.language == "sh"
)


def person(name, **spec):
    spec |= {"username": name, "email": f"{name}@example.org", "passwordPolicy": "Ignore"}
    return manifest("LldapUser", name, TEAM, deletionPolicy="Delete", **spec)


class Laptop:
    """A temporary home folder with the plugin and kubectl, like an admin's own computer.

    Its kubeconfig has the context `admin`, and the contexts `ann` and `hal`, which impersonate
    users who start without permissions.
    """

    def __init__(self, place):
        self._place = place
        self._temporary = None

    @property
    def folder(self):
        if self._temporary is None:
            self._temporary = tempfile.TemporaryDirectory()
            self._set_up(Path(self._temporary.name))
        return Path(self._temporary.name)

    def _set_up(self, folder):
        run(sys.executable, "-m", "venv", str(folder / "venv"))
        install = (str(folder / "venv/bin/pip"), "install", "--quiet", "--no-compile", "--no-deps")
        run(*install, "--require-hashes", "-r", "requirements/run.lock")
        run(*install, *map(str, (ROOT / "dist").glob("*.whl")))
        (folder / "venv/bin/kubectl").symlink_to(KUBECTL)
        view = ("config", "view", "--raw", "--minify", "--flatten")
        config = yaml.safe_load(self._place.kubectl(*view))
        user, cluster = config["users"][0]["user"], config["clusters"][0]["name"]
        users = {"admin": user, "ann": {**user, "as": "ann"}, "hal": {**user, "as": "hal"}}
        config["users"] = [{"name": name, "user": each} for name, each in users.items()]
        config["contexts"] = [
            {"name": name, "context": {"cluster": cluster, "user": name, "namespace": TEAM}}
            for name in users
        ]
        (folder / ".kube").mkdir()
        (folder / ".kube/config").write_text(yaml.safe_dump(config | {"current-context": "admin"}))

    def run(self, line, code=0):
        """Run a shell command, assert that it exits with `code`, and return stdout and stderr."""
        ran = subprocess.run(
            ["/bin/bash", "-ec", line],
            cwd=self.folder,
            env={"HOME": str(self.folder), "PATH": str(self.folder / "venv/bin")},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=300,
            check=False,
        )
        assert ran.returncode == code, f"{line}: {ran.returncode}: {ran.stdout}{ran.stderr}"
        return ran.stdout, ran.stderr

    def expect(self, words, code=0, *, out="", err=""):
        """Run `kubectl lldap WORDS`, and return its stdout.

        The command must exit with `code`, its stdout must contain `out`, and its stderr must
        contain `err`.
        """
        said, complained = self.run(f"kubectl lldap {words}", code)
        assert out in said and err in complained, f"{words}: {said}{complained}"  # noqa: PT018
        return said

    def close(self):
        if self._temporary is not None:
            self._temporary.cleanup()


class PluginCases:
    """Checks of the plugin's commands, its RBAC permissions and its discovery of the operator.

    Each public method returns a summary for the cluster test's table of results.
    """

    def __init__(self, place, lldap, people, operator):
        self.laptop = Laptop(place)
        self._place = place
        self._lldap = lldap
        self._people = people
        self._operator = operator

    def every_command(self):
        laptop = self.laptop
        laptop.expect("version", out=VERSION)
        laptop.expect("help purge", out="kubectl lldap purge --user")
        laptop.expect("completion zsh", out="compdef")
        assert "access" in laptop.run("kubectl __complete lldap ac")[0].split()
        (users := laptop.folder / "bootstrap/user-configs").mkdir(parents=True)
        (users / "ida.json").write_text(json.dumps({"id": "ida", "email": "ida@example.org"}))
        offline = f"-n {TEAM} --lldap-virtual-group-namespace {NAME}"
        laptop.expect(f"import-bootstrap bootstrap {offline}", out="username: ida")
        with self._team():
            check_doctor(laptop.run(FIRST_STEPS)[0])
            check_doctor(laptop.run(IN_THE_POD)[0])
            laptop.expect("access --user pia", out=f"spec.groups of {TEAM}/pia")
            laptop.expect("export --user pia --output exported")
            laptop.expect("validate --allow-external exported", out="0 mistakes")
            self._plan()
            self._purge()
            self._release()
        return "each command, with the operator's recycle bin; release with the operator stopped"

    @contextmanager
    def _team(self):
        """Enable the recycle bin, and create a group and the users pia and paul for the block."""
        operator = self._operator
        self._place.kubectl("create", "namespace", TEAM)
        period, delay = "LLDAP_RECYCLE_BIN_SECONDS", "LLDAP_DELETION_DELAY_SECONDS"
        operator.kubectl("set", "env", operator.deployment, f"{period}=7d", f"{delay}=0")
        operator.wait_rolled_out()
        group = manifest("LldapGroup", TEAM, TEAM, displayName=TEAM)
        self._people.declare(group, person("pia", groups=[TEAM]), person("paul"))
        for each in (kept := [group, person("pia", groups=[TEAM])]):
            # The plugin must take the namespace from the kubeconfig's context.
            del each["metadata"]["namespace"]
        (self.laptop.folder / "team.yaml").write_text(yaml.safe_dump_all(kept))
        yield
        self._place.kubectl("delete", "namespace", TEAM, "--timeout=120s")
        # Delete the released group, because a later LldapGroup would not adopt it.
        self._lldap.delete_group(TEAM)
        operator.kubectl("set", "env", operator.deployment, f"{period}-", f"{delay}-")
        operator.scale(2)
        operator.wait_rolled_out()

    def _plan(self):
        # `plan` exits with 0 if nothing would change, and with 1 if something would.
        self.laptop.expect("plan -f team.yaml")
        said = self.laptop.expect("plan team.yaml --prune", 1, out="- paul")
        assert "recycle bin" in said, said

    def _purge(self):
        self._place.kubectl("delete", "-n", TEAM, "lldapuser", "paul", "--timeout=120s")
        self.laptop.expect("purge --user paul --dry-run", out="would be deleted")
        assert "paul" in self._lldap.content()
        self.laptop.expect("purge --user paul", err="working on context admin, Deployment")
        assert "paul" not in self._lldap.content()

    def _release(self, options=""):
        self._operator.scale(0)
        wait(lambda: not self._operator.pods(), "the operator is stopped")
        self.laptop.expect("doctor", 1, out="is scaled to 0")
        self.laptop.expect(
            f"release -n {TEAM} {options}", out="user pia in lldap is no longer owned"
        )
        assert self._lldap.content()["pia"].groups == [TEAM]

    def permissions(self):
        """Check that the plugin names missing permissions, and works with the manual's roles."""
        laptop, as_ann = self.laptop, "--context ann"
        (laptop.folder / "new.yaml").write_text(yaml.safe_dump(person("new")))
        reading = ("doctor", "access", "plan new.yaml", "export")
        with self._people.access_stays():
            for words in (*reading, "purge --user pia", "release --all"):
                said = laptop.expect(f"{words} {as_ann}", 2, err="may not list clusterrolebindings")
                assert not said, said
        apply, *bindings = BIND_ROLES.replace("\\\n", "").splitlines()
        try:
            self._place.shell(apply)
            lacking = ("list clusterrolebindings", "list deployments", "create pods/portforward")
            for binding, right in zip(bindings, lacking, strict=True):
                laptop.expect(f"access {as_ann}", 2, err=right)
                self._place.shell(binding)
            check_doctor(laptop.expect(f"doctor {as_ann}"))
            laptop.expect(f"access {as_ann}", out="lldap_admin")
            laptop.expect(f"plan new.yaml {as_ann}", 1, out="+ new")
            laptop.expect(f"export --user pia {as_ann}", out="username: pia")
            # The last `release` has left pia without an owner, and a new LldapUser adopts nothing.
            self._lldap.delete_user("pia")
            with self._team():
                may_write = ("ann", "--user=ann", f"--clusterrole={NAME}")
                self._place.kubectl("create", "rolebinding", "-n", TEAM, *may_write)
                self._release(as_ann)
        finally:
            undo = (each.partition(" --user")[0].replace("create", "delete") for each in bindings)
            self._place.shell("\n".join([*undo, apply.replace("apply", "delete")]), check=False)
        return "each missing permission is named; the roles of the manual are enough"

    def look_alike(self):
        """Check that the plugin ignores a copy of the operator's Deployment in `default`."""
        copy = self._place.get("-n", self._operator.namespace, self._operator.deployment)
        copy["metadata"] = {"name": NAME, "labels": copy["metadata"]["labels"]}
        copy["spec"]["replicas"] = 0
        self._place.kubectl("create", "-n", "default", "-f", "-", text=json.dumps(copy))
        try:
            self.laptop.expect("doctor", out=f"Deployment {self._operator.namespace}/")
        finally:
            self._place.kubectl("delete", "-n", "default", "deployment", NAME)
        return "ignored"

    def several_operators(self, instance):
        """Check that the plugin needs --lldap-instance when two operators are installed.

        The caller has installed two Helm releases, and the second release serves `instance`.
        """
        self.laptop.expect("access", 2, err=f"instance {instance}: Deployment")
        check_doctor(self.laptop.expect(f"doctor --lldap-instance {instance}"))
        return "the plugin lists both, and works with the chosen one"
