"""Runs the shell blocks of a page of the manual in order, as a reader would type them."""

import os
import re
import subprocess
import sys
import time
from contextlib import contextmanager

from tests.support.bed import ADMIN_PASSWORD
from tests.support.docpages import ROOT
from tests.support.helm import HELM
from tests.support.kustomize import KUBECTL
from tests.support.tuning import TUNING

# The timeout for one shell block is generous, so that a busy machine does not reach it.
SECONDS = 300.0
FORWARDED = "http://localhost:17170"
# This file holds the environment variables that the operator's Pod gets from its ConfigMap.
POD_SETTINGS = "pod-settings"
# While this file exists, the operator's commands run only in the Pod or in the image.
NO_PLUGIN = "no-plugin"
_REFUSE_WITHOUT_PLUGIN = f"""if [ -e ~/{NO_PLUGIN} ] && [ -z "$IN_THE_IMAGE" ]; then
  echo 'the page does not say that it needs the plugin' >&2
  exit 127
fi"""

# These commands can ask for confirmation. The last is the script of "Follow a list of people".
_ASKING = r"(?:lldap disable |lldap reset-password |\./update-staff\.sh)(?!.*--yes)"

# These scripts stand in for the programs that the manual uses. There is no container runtime, so
# `kubectl exec` and `docker run` run the operator's program locally, and `kubectl logs` reads the
# log file of a local process.
STAND_INS = {
    "kubectl": """#!/bin/bash
for word in "$@"; do
  case "$word" in
    exec)
      while [ "$1" != -- ]; do shift; done
      shift
      exec env IN_THE_IMAGE=1 $POD_ENVIRONMENT $(cat ~/pod-settings) "$@" ;;
    logs)  # kubectl chooses the Pods, and the test has a file with the log of each
      chosen=()
      for each in "$@"; do
        case "$each" in
          logs) chosen+=(get pods -o name) ;;
          deploy*/*) chosen+=(-l "app.kubernetes.io/name=${each#*/}") ;;
          --tail=*|--prefix|-p) ;;
          *) chosen+=("$each") ;;
        esac
      done
      pods=$(exec KUBECTL "${chosen[@]}") && [ -n "$pods" ] || exit 1
      for pod in $pods; do cat ~/"${pod#pod/}/log" || exit 1; done
      exit 0 ;;
    port-forward) echo 'Forwarding from 127.0.0.1:17170 -> 17170'; exit 0 ;;
  esac
done
exec KUBECTL "$@"
""",
    "lldap-operator": f"""#!/bin/bash
{_REFUSE_WITHOUT_PLUGIN}
exec PYTHON -m controller "$@"
""",
    "kubectl-lldap": f"""#!/bin/bash
{_REFUSE_WITHOUT_PLUGIN}
[ -n "$LLDAP_URL" ] || export $POD_ENVIRONMENT $(cat ~/pod-settings)
exec PYTHON -c 'from controller.__main__ import plugin; raise SystemExit(plugin())' "$@"
""",
    "docker": """#!/bin/bash
case "$1" in
  build) [ "${@: -1}" = - ] || [ -f "${@: -1}/Dockerfile" ] && echo "$3" >> ~/images; exit ;;
  push) exec grep -qxF "$2" ~/images ;;
esac
# The manual builds the image only under a name that begins with a registry.
while [[ "$1" != */lldap-operator:* ]]; do shift || exit; done
shift
IN_THE_IMAGE=1 exec lldap-operator "$@"
""",
    "helm": """#!/bin/bash
exec HELM "$@"
""",
    "kind": """#!/bin/bash
[ "$1" != load ] || grep -qxF "$3" ~/images
""",
    "pipx": """#!/bin/bash
[ "$*" = "install ." ]
""",
    "openssl": """#!/bin/bash
exec PYTHON -c 'import secrets, sys; print(secrets.token_hex(int(sys.argv[1])))' "${@: -1}"
""",
}


class Shell:
    """Runs shell blocks in one folder, and carries exported variables over to the next block."""

    def __init__(self, folder, environment, pod, lldap):
        """Create the working folder and the stand-in programs.

        `pod` is the environment of the operator's Pod. `lldap` is the URL of the test's lldap,
        which replaces the port-forward URL (FORWARDED) in the manual's commands.
        """
        # Each key is replaced with its value in a block's text before the block runs.
        self.replacements = {FORWARDED: lldap}
        # Commands that prompt for input, such as a password, read this text.
        self.typed = ADMIN_PASSWORD
        self.folder = folder / "work"
        self.folder.mkdir()
        (self.folder / "deploy").symlink_to(ROOT / "deploy")
        (self.folder / "Dockerfile").symlink_to(ROOT / "Dockerfile")
        (self.folder / "docs").symlink_to(ROOT / "docs")
        (folder / POD_SETTINGS).touch()
        self._state = folder / "state"
        self._output = folder / "output"
        self._environment = {
            "PATH": f"{self._stand_ins(folder / 'bin')}:{os.environ['PATH']}",
            "PYTHONPATH": str(ROOT),
            "HOME": str(folder),
            "LANG": "C.UTF-8",
            "POD_ENVIRONMENT": " ".join(f"{name}={value}" for name, value in pod.items()),
            **TUNING,
            **environment,
        }

    @staticmethod
    def _stand_ins(folder):
        folder.mkdir()
        programs = {"HELM": HELM, "KUBECTL": KUBECTL, "PYTHON": sys.executable}
        for name, script in STAND_INS.items():
            text = re.sub("exec ([A-Z]{4,})", lambda found: f"exec {programs[found[1]]}", script)
            path = folder / name
            path.write_text(text)
            path.chmod(0o755)
        return folder

    @contextmanager
    def _keyboard(self, text):
        """Yield the standard input for a shell block.

        If the block has commands that ask for confirmation, yield a terminal with one "y" for each.
        Otherwise yield a file that contains `self.typed`.
        """
        if questions := re.findall(_ASKING, text):
            keys, terminal = os.openpty()
            with os.fdopen(keys, "wb", buffering=0) as typing, os.fdopen(terminal) as typed:
                typing.write(b"y\n" * len(questions))
                yield typed
        else:
            keyboard = self._state.with_name("keyboard")
            keyboard.write_text(f"{self.typed}\n")
            with keyboard.open() as typed:
                yield typed

    def run(self, text, meanwhile):
        """Run a shell block, and return its exit code and its combined stdout and stderr.

        `meanwhile` is called repeatedly while the block is running.
        """
        state = self._state
        for written, meant in self.replacements.items():
            text = text.replace(written, meant)
        script = (
            f"[ -f {state} ] && . {state}\n"
            f"trap '{{ export -p; declare -f; }} > {state}' EXIT\nset -euo pipefail\n"
            f"{text}"
        )
        with self._output.open("w") as output, self._keyboard(text) as typed:
            process = subprocess.Popen(
                ["/bin/bash", "-c", script],
                cwd=self.folder,
                env=self._environment,
                stdin=typed,
                stdout=output,
                stderr=subprocess.STDOUT,
            )
            deadline = time.monotonic() + SECONDS
            try:
                while process.poll() is None:
                    assert time.monotonic() < deadline, f"does not end: {text}"
                    meanwhile()
                    time.sleep(0.01)
            finally:
                process.kill()
                process.wait()
        # Insert the "y" and the newline that a real terminal would echo after each prompt.
        return process.returncode, self._output.read_text().replace("[y/N] ", "[y/N] y\n")


def shows(expected, output):
    """Return the first line of `expected` that is missing from `output`, or "" if none is missing.

    A run of whitespace counts as one space, and "…" in `expected` matches any text within a line.
    """
    lines = [" ".join(line.split()) for line in output.splitlines()]
    for line in filter(None, (" ".join(line.split()) for line in expected.splitlines())):
        pattern = re.compile(".*".join(re.escape(part) for part in line.split("…")))
        if not any(pattern.fullmatch(each) for each in lines):
            return line
    return ""
