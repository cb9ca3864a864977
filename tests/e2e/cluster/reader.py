"""Follows a page of the manual on a real cluster, by running its code blocks in order."""

import os
import re
import shlex
import sys
import tempfile
from pathlib import Path

import yaml

from hack.tools import helm
from tests.e2e.cluster.installation import NAME
from tests.e2e.cluster.place import run, wait
from tests.support.docpages import blocks
from tests.support.docshell import shows

# This script runs a command in a pseudo-terminal, because `kubectl lldap disable` asks for
# confirmation only on a terminal.
ON_A_TERMINAL = "import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))"


class Reader:
    """A simulated reader of the manual, who works in a new folder below `home`.

    pipx installs the plugin into `home`. When a command prompts for the password of the operator's
    lldap account, the reader enters `password`.
    """

    def __init__(self, place, home, password=""):
        self._place, self._home, self._password = place, home, password
        self.folder = Path(tempfile.mkdtemp(dir=home))
        self.replacements = {f"registry.example.org/{NAME}": NAME}
        self._output = self._last = ""

    def check_out(self):
        run("sh", "-ec", f"git ls-files | tar -c -T - | tar -x -C '{self.folder}'")
        return self

    def go(self, page, *, start="", stop="", check=lambda _block: None):
        """Run the page's blocks from heading `start` to heading `stop`; return the last output."""
        lines = page.read_text().splitlines()
        first, last = lines.index(start) if start else 0, lines.index(stop) if stop else len(lines)
        for block in blocks(page):
            if first <= block.line <= last and not block.not_run:
                self._follow(block)
                check(block)
        return self._output

    def _follow(self, block):
        if block.file:
            path = self.folder / block.file
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(self._fill_in(block.text))
        elif block.edited_file:
            path = self.folder / block.edited_file
            manifest = yaml.safe_load(path.read_text())
            manifest["spec"] |= yaml.safe_load(block.text)["spec"]
            path.write_text(yaml.safe_dump(manifest))
        elif block.language == "sh":
            self.type(block.text, block.exit_code)
        elif block.language == "text" and shows(block.text, self._output):
            assert " get " in self._last, f"{block} is not what was printed: {self._output}"
            wait(lambda: not shows(block.text, self.type(self._last)), str(block), pause=2.0)

    def _fill_in(self, text):
        for written, meant in self.replacements.items():
            text = text.replace(written, meant)
        return text

    def type(self, text, code=0):
        """Run shell commands that must exit with `code`, and return their output.

        Prompts for a password or a confirmation are answered. The shell variable PASSWORD keeps its
        value for the next call, as it would in a terminal.
        """
        self._last = text
        confirm = f"echo y | {sys.executable} -c {shlex.quote(ON_A_TERMINAL)} "
        text = re.sub("(?m)^(?=kubectl lldap disable)", confirm, self._fill_in(text))
        script = f"[ ! -f .state ] || . ./.state\n{text}\ndeclare -p PASSWORD > .state"
        script = f"bash -ec {shlex.quote(script)}; test $? = {code}"
        path = [str(self._home / "bin"), str(Path(helm.find()).parent), os.environ["PATH"]]
        self._output = run(
            *("bash", "-c", f"cd '{self.folder}'; {{ {script}; }} 2>&1"),
            text=f"{self._password}\n",
            PASSWORD="",
            KUBECONFIG=self._place.kubeconfig,
            PATH=os.pathsep.join(path),
            PIPX_HOME=str(self._home / "pipx"),
            PIPX_BIN_DIR=str(self._home / "bin"),
        )
        return self._output
