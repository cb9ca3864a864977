"""Tests of `make demo`: its output, its cleanup after any kind of exit, and its error report."""

import os
import re
import signal
import subprocess
import sys
import time
from contextlib import contextmanager
from pathlib import Path

import pytest
import requests

from sandbox.demo.person import Person
from sandbox.demo.progress import table
from tests.support.envtest import wait_until
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.system import running_commands

ROOT = Path(__file__).parents[2]
SECONDS = 110.0


class Running:
    """A running demo process whose output is written to a file."""

    def __init__(self, process, out, temporary):
        self.process = process
        self.temporary = temporary
        self._out = out

    @property
    def text(self):
        return self._out.read_text()

    def wait_said(self, text):
        deadline = time.monotonic() + SECONDS
        while text not in self.text:
            assert time.monotonic() < deadline, self.text
            assert self.process.poll() is None, self.text
            time.sleep(0.02)

    def found(self, pattern):
        match = re.search(pattern, self.text)
        assert match, self.text
        return match[1]

    def assert_nothing_is_left(self):
        """Wait until the demo's temporary files and its operator process are gone.

        The operator is found by its command line, which contains the temporary folder's path.
        """
        deadline = time.monotonic() + SECONDS
        while left := [*self.temporary.iterdir(), *processes_of(str(self.temporary))]:
            assert time.monotonic() < deadline, left
            time.sleep(0.05)


def processes_of(word):
    """Return the pid and command line of each process whose command line contains `word`."""
    return [f"{pid} {command}" for pid, command in running_commands().items() if word in command]


@contextmanager
def demo(folder, **environ):
    temporary = folder / "tmp"
    temporary.mkdir()
    out = folder / "out"
    with (
        out.open("wb") as stream,
        subprocess.Popen(
            [sys.executable, "-m", "sandbox.cli", "demo"],
            env={
                "PATH": os.environ["PATH"],
                "PYTHONPATH": str(ROOT),
                "TMPDIR": str(temporary),
                **environ,
            },
            cwd=folder,
            stdout=stream,
            stderr=stream,
        ) as process,
    ):
        try:
            yield Running(process, out, temporary)
        finally:
            process.kill()


def assert_shown(text):
    assert "alice logs in with the password from the Secret alice-password" in text
    assert "bob logs in with the first password that the operator made" in text
    assert re.search(r"\ndevelopers +LldapMembership default/alice-developers", text)
    assert re.search(r"\nfamily +LldapMembership default/alice-family", text)
    assert re.search(r"\nmedia +includes family", text)
    assert re.search(r"refuses her password and her open session\n.*\n.*logs in again", text)
    assert re.search(r"\ndefault +alice +alice +alice@example.org +True +Verified", text)
    assert re.search(r"\ndefault +bob-\w+ +bob +family +True +Verified", text)
    assert re.search(r"\ndefault +developers +developers +\d +True +Verified", text)
    assert re.search(r"\ndefault +helpdesk-\w+ +helpdesk +lldap_password_manager +True", text)
    assert re.search(r"\ndefault +user-cost-center +cost-center +Integer +User +True", text)


@pytest.mark.slow
def test_demo_shows_successful_logins_and_cleans_up_on_exit(tmp_path):
    with demo(tmp_path) as running:
        assert running.process.wait(SECONDS) == 0, running.text
        assert_shown(running.text)
        running.assert_nothing_is_left()


@pytest.mark.slow
@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
def test_demo_with_keep_runs_until_ctrl_c_and_suggests_working_commands(tmp_path):
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin" / "kubectl").symlink_to(KUBECTL)
    with demo(tmp_path, KEEP="1") as running:
        running.wait_said("Try, in another terminal:")
        assert requests.get(running.found(r"probes +(\S+)"), timeout=5).text.endswith("ok\n")
        metrics = requests.get(running.found(r"metrics +(\S+)"), timeout=5).text
        assert "lldap_operator_build_info" in metrics
        assert "INFO    working" in Path(running.found(r"  log +(\S+)")).read_text()
        environ = dict(re.findall(r"^  export (\w+)=(\S+)", running.text, re.MULTILINE))
        environ |= {"PATH": f"{tmp_path / 'bin'}:{os.environ['PATH']}", "HOME": str(tmp_path)}
        commands = re.findall(r"^  ((?:kubectl|\(cd) .*)", running.text, re.MULTILINE)
        table, description, password, _, access, memberships = (
            said_by(command, environ) for command in commands
        )
        assert re.search(r"lldapuser\S*/alice +alice +alice@example.org +True +Verified", table)
        assert re.search(r"Normal +UserCreated|Normal +Created", description)
        assert re.search(r"helpdesk +lldap_password_manager +spec.groups", access)
        person = Person(running.found(r"  lldap +(http\S+)"), "bob")
        wait_until(lambda: not person.log_in(password), "the reset", SECONDS)
        wait_until(lambda: person.log_in(said_by(commands[2], environ)), "a new password", SECONDS)
        assert "deleted" in memberships
        running.process.send_signal(signal.SIGINT)
        assert running.process.wait(SECONDS) == 0, running.text
        running.assert_nothing_is_left()


def said_by(command, environ):
    ran = subprocess.run(
        ["/bin/sh", "-c", command],
        env=environ,
        capture_output=True,
        text=True,
        timeout=SECONDS,
        check=False,
    )
    assert ran.returncode == 0, f"{command}: {ran.stdout}{ran.stderr}"
    return ran.stdout


@pytest.mark.slow
@pytest.mark.parametrize(
    ("said", "number"),
    [("an API server starts", signal.SIGINT), ("are applied", signal.SIGTERM)],
)
def test_demo_stops_processes_and_removes_files_on_sigint_or_sigterm(tmp_path, said, number):
    with demo(tmp_path) as running:
        running.wait_said(said)
        running.process.send_signal(number)
        assert running.process.wait(SECONDS) == 130, running.text
        assert "interrupted: everything is stopped and removed" in running.text
        assert "Traceback" not in running.text
        running.assert_nothing_is_left()


@pytest.mark.slow
def test_operator_process_exits_when_demo_is_killed(tmp_path):
    with demo(tmp_path, KEEP="1") as running:
        running.wait_said("All of it runs until Ctrl-C")
        assert processes_of("operator.kubeconfig")
        running.process.kill()
        running.process.wait(SECONDS)
        running.assert_nothing_is_left()


FAILURE = """
import sys
from pathlib import Path
from sandbox.demo import demo
demo.READY_SECONDS = 20.0
demo.EXAMPLES = Path(sys.argv[1])
sys.exit(demo.main())
"""


@pytest.mark.slow
def test_failed_demo_prints_unready_objects_and_operator_log(tmp_path):
    examples = tmp_path / "examples"
    examples.mkdir()
    user = (ROOT / "docs/examples/first-password.yaml").read_text()
    # The user never becomes Ready, because the LldapAttributeSchema that it needs is left out.
    (examples / "user.yaml").write_text(user)
    temporary = tmp_path / "tmp"
    temporary.mkdir()
    done = subprocess.run(
        [sys.executable, "-c", FAILURE, str(examples)],
        env={
            "PATH": os.environ["PATH"],
            "PYTHONPATH": str(ROOT),
            "TMPDIR": str(temporary),
        },
        capture_output=True,
        text=True,
        timeout=SECONDS,
        check=False,
    )
    assert done.returncode == 1
    assert "FAILED: not after 20 s: all examples are Ready" in done.stdout
    assert re.search(r"LldapUser default/bob: DependencyNotReady: .*cost-center", done.stdout)
    assert "the operator's last words:" in done.stdout
    assert "INFO    working" in done.stdout
    assert "Traceback" not in done.stdout + done.stderr
    assert list(temporary.iterdir()) == []


# --- parts -----------------------------------------------------------------------------------


def test_table_is_formatted_like_kubectl_output():
    answer = {
        "columnDefinitions": [
            {"name": "Name"},
            {"name": "Ready", "priority": 0},
            {"name": "Message", "priority": 1},
        ],
        "rows": [
            {"cells": ["alice", "True", "all"], "object": {"metadata": {"namespace": "team-a"}}},
            {"cells": ["robert", None, ""], "object": {"metadata": {"namespace": "b"}}},
        ],
    }
    assert table(answer) == (
        # kubectl puts three spaces between columns.
        "NAMESPACE   NAME     READY\nteam-a      alice    True\nb           robert"
    )
