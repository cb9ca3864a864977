"""docs/start.md as its reader follows it: in a copy of the checkout, on an lldap full of people."""

import os
import shlex
import tempfile
from pathlib import Path

from tests.cluster.installation import NAME, Installation
from tests.cluster.place import run, wait
from tests.support.docpages import DOCS, blocks
from tests.support.docshell import shows
from tests.tools import helm

PAGE = DOCS / "start.md"
HAND_MADE = {
    "kubernetes": ["lldap_admin"],
    "alice": ["family", "lldap_admin"],
    "bob": ["family"],
    "authelia": ["lldap_password_manager"],
}


def password_of(name):
    return f"password of {name}"


class Reader:
    def __init__(self, place, lldap):
        self._place, self._lldap = place, lldap
        self._output, self._last = "", None

    def make_people_by_hand(self):
        self._lldap.add_group("family")
        for name, groups in HAND_MADE.items():
            self._lldap.add_user(name, password_of(name))
            for group in groups:
                self._lldap.add_member(name, group)

    def follow_page(self):
        self.make_people_by_hand()
        self._place.kubectl("create", "namespace", "auth")
        before = self._lldap.content()
        with tempfile.TemporaryDirectory() as temporary:
            home = Path(temporary)
            (home / "checkout").mkdir()
            run("sh", "-ec", f"git ls-files | tar -c -T - | tar -x -C '{home}/checkout'")
            for block in blocks(PAGE):
                if "kubectl delete" in block.text:
                    self._check_new_accounts()
                self._follow(block, home)
                if "disable bob" in block.text:
                    before.pop("bob", None)
                if block.language == "sh":
                    self._check_nobody_lost_access(before, block)
        wait(lambda: not Installation(self._place).cluster_objects(), "the operator has gone")
        self._check_nobody_lost_access(before, "the end")
        return "adopted, added, disabled, backed out; the others log in after every command"

    def _follow(self, block, home):
        if block.not_run:
            return
        if block.file:
            path = home / "checkout" / block.file
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(block.text.replace(f"registry.example.org/{NAME}", NAME))
        elif block.language == "sh":
            self._run(block, home)
        elif block.language == "text" and shows(block.text, self._output):
            wait(lambda: not shows(block.text, self._run(self._last, home)), str(block), pause=2.0)

    def _run(self, block, home):
        path = [str(home / "bin"), str(Path(helm.find()).parent), os.environ["PATH"]]
        script = f"bash -ec {shlex.quote(block.text)}; test $? = {block.exit_code}"
        self._last = block
        self._output = run(
            *("bash", "-c", f"cd '{home}/checkout'; {{ {script}; }} 2>&1"),
            text=password_of("kubernetes") + "\n",
            KUBECONFIG=self._place.kubeconfig,
            PATH=os.pathsep.join(path),
            PIPX_HOME=str(home / "pipx"),
            PIPX_BIN_DIR=str(home / "bin"),
        )
        return self._output

    def _check_nobody_lost_access(self, before, when):
        assert self._lldap.content().items() >= before.items(), f"lldap changed at {when}"
        for name in HAND_MADE.keys() & before:
            assert self._lldap.login(name, password_of(name)), f"{name} is locked out at {when}"

    def _check_new_accounts(self):
        wanted = {"svc-authelia": ["lldap_password_manager"], "carol": ["family"], "bob": []}

        def groups():
            return {name: each.groups for name, each in self._lldap.content().items()}

        wait(lambda: groups().items() >= wanted.items(), str(wanted))
        wait(lambda: not self._lldap.login("bob", password_of("bob")), "bob is locked out")
        for namespace, name in (("auth", "svc-authelia"), ("people", "carol")):
            template = "--output=go-template={{.data.password | base64decode}}"
            secret = ("get", "-n", namespace, f"secret/{name}-password", template)
            assert self._lldap.login(name, self._place.kubectl(*secret)), f"{name} cannot log in"
