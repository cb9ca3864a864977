"""The command line, as a person meets it."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from controller.commands.cli import main
from controller.configuration.config import VARIABLES, flag_of
from tests.controller.kubernetes.test_run_cluster import kubeconfig

ROOT = Path(__file__).parents[3]


def run(*arguments, environ, stdout=subprocess.DEVNULL):
    """The exit code and what it says on standard error."""
    done = subprocess.run(
        [sys.executable, "-m", "controller", *arguments],
        env={"PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT), **environ},
        stdout=stdout,
        stderr=subprocess.PIPE,
        text=True,
        timeout=60,
        check=False,
    )
    return done.returncode, done.stderr


@pytest.fixture
def usable(tmp_path):
    """An environment without a mistake; its API server is not there."""
    kubeconfig(tmp_path / "kubeconfig", "http://127.0.0.1:1")
    return {
        "KUBECONFIG": str(tmp_path / "kubeconfig"),
        "LLDAP_URL": "http://127.0.0.1:1",
        "LLDAP_ADMIN_PASSWORD": "a password that nobody sees",
        "METRICS_ADDRESS": "0",
        "HEALTH_ADDRESS": "0",
    }


@pytest.fixture
def said(capsys, monkeypatch):
    """Runs a command line that comes to nothing: its exit code, output and errors."""

    def run(*arguments, **environ):
        for name, value in environ.items():
            monkeypatch.setenv(name, value)
        try:
            code = main(arguments)
        except SystemExit as end:
            code = end.code
        return code, *capsys.readouterr()

    return run


def test_help_says_which_commands_there_are_and_every_variable_but_the_password(said):
    code, out, _ = said("--help")
    assert code == 0
    assert "run run the operator" in " ".join(out.split())
    code, out, _ = said("run", "--help")
    assert code == 0
    missing = [name for name in VARIABLES if f"{flag_of(name)} VALUE" not in out]
    assert missing == ["lldap_admin_password"]
    assert "Exit codes: 0 after SIGTERM" in out


@pytest.mark.parametrize(
    "arguments", [[], ["walk"], ["run", "--bogus"], ["run", "--lldap-ur=http://x"]]
)
def test_a_command_line_that_is_none_ends_with_2_and_one_line(said, arguments):
    code, _, err = said(*arguments)
    assert code == 2
    (line,) = err.splitlines()
    assert re.fullmatch(r"lldap-operator( run)?: .*; see lldap-operator( run)? --help", line)


def test_mistakes_are_named_all_at_once_and_nothing_is_quoted_that_could_be_secret(said):
    flags = ("--workers=many", "--lldap-admin-password=hunter2222")
    code, out, err = said("run", *flags, LLDAP_URL="ldap://nowhere", LLDAP_INSTANC="x")
    assert (code, out) == (2, "")
    first, *lines = err.splitlines()
    assert first == "The configuration has mistakes:"
    named = {line.split(":")[0].strip() for line in lines}
    assert named >= {"LLDAP_URL", "WORKERS", "LLDAP_ADMIN_PASSWORD", "LLDAP_INSTANC"}
    assert "hunter2222" not in err


def test_without_a_temporary_folder_it_ends_and_says_so(usable, tmp_path):
    no_folder = "raise FileNotFoundError(2, 'No usable temporary directory found')"
    (tmp_path / "rbcl.py").write_text(no_folder)
    code, err = run("run", environ={**usable, "PYTHONPATH": f"{tmp_path}:{ROOT}"})
    assert code == 2
    assert "TMPDIR: leads to no folder" in err
    assert "Traceback" not in err


@pytest.mark.parametrize(("arguments", "code"), [(["doctor"], 1), (["run", "--help"], 0)])
def test_a_reader_that_goes_away_changes_neither_the_end_nor_the_exit_code(usable, arguments, code):
    readable, writable = os.pipe()
    os.close(readable)
    with os.fdopen(writable, "wb") as stream:
        assert run(*arguments, environ=usable, stdout=stream) == (code, "")


def test_a_disk_that_is_full_is_named_once(usable, tmp_path):
    (tmp_path / "user-configs").mkdir()
    (tmp_path / "user-configs/a.json").write_text('{"id": "a", "email": "a@example.org"}')
    environ = {**usable, "LLDAP_VIRTUAL_GROUP_NAMESPACE": "lldap-operator"}
    with Path("/dev/full").open("wb") as full:
        code, err = run("import-bootstrap", str(tmp_path), environ=environ, stdout=full)
    assert code == 3
    assert err.partition("1 user\n")[2].splitlines() == [
        "# standard output: No space left on device"
    ]
