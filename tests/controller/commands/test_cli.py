"""Tests for the command line's help, usage errors, exit codes and shell completion."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from controller.commands.parser import new_parser
from controller.commands.table import COMMANDS, PROGRAM
from controller.configuration.config import VARIABLES, flag_of
from tests.controller.kubernetes.kubeconfigs import kubeconfig
from tests.support.commandline import run_cli
from tests.support.system import needs_linux

ROOT = Path(__file__).parents[3]


def run(*arguments, environ, stdout=subprocess.DEVNULL):
    """Run the program in a subprocess, and return its exit code and standard error."""
    done = subprocess.run(
        [sys.executable, "-m", "controller", *arguments],
        env={"PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT), **environ},
        stdin=subprocess.DEVNULL,
        stdout=stdout,
        stderr=subprocess.PIPE,
        text=True,
        timeout=60,
        check=False,
    )
    return done.returncode, done.stderr


@pytest.fixture
def usable(tmp_path):
    """Return valid environment variables that point to an unreachable API server and lldap."""
    kubeconfig(tmp_path / "kubeconfig", "http://127.0.0.1:1")
    return {
        "KUBECONFIG": str(tmp_path / "kubeconfig"),
        "LLDAP_URL": "http://127.0.0.1:1",
        "LLDAP_ADMIN_PASSWORD": "a password that nobody sees",
        "METRICS_ADDRESS": "0",
        "HEALTH_ADDRESS": "0",
    }


def said(*arguments, **environ):
    """Run the program in this process, and return its exit code, stdout and stderr."""
    return tuple(run_cli(*arguments, program=PROGRAM, environ=environ))


def test_run_help_lists_flag_for_every_setting_except_admin_password():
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
def test_invalid_command_line_exits_2_with_one_line_error(arguments):
    code, _, err = said(*arguments)
    assert code == 2
    (line,) = err.splitlines()
    assert re.fullmatch(r"lldap-operator( run)?: .*; see lldap-operator( run)? --help", line)


def test_run_reports_all_configuration_errors_without_printing_password():
    flags = ("--workers=many", "--lldap-admin-password=hunter2222")
    code, out, err = said("run", *flags, LLDAP_URL="ldap://nowhere", LLDAP_INSTANC="x")
    assert (code, out) == (2, "")
    first, *lines = err.splitlines()
    assert first == "The configuration has mistakes:"
    named = {line.split(":")[0].strip() for line in lines}
    assert named >= {"LLDAP_URL", "WORKERS", "LLDAP_ADMIN_PASSWORD", "LLDAP_INSTANC"}
    assert "hunter2222" not in err


def test_run_exits_2_and_names_tmpdir_without_usable_temporary_folder(usable, tmp_path):
    no_folder = "raise FileNotFoundError(2, 'No usable temporary directory found')"
    (tmp_path / "rbcl.py").write_text(no_folder)
    code, err = run("run", environ={**usable, "PYTHONPATH": f"{tmp_path}:{ROOT}"})
    assert code == 2
    assert "TMPDIR: leads to no folder" in err
    assert "Traceback" not in err


@pytest.mark.parametrize(
    ("arguments", "code"), [(["doctor"], 1), (["run", "--help"], 0), (["version"], 141)]
)
def test_closed_stdout_pipe_prints_no_error_and_preserves_failing_exit_code(
    usable, arguments, code
):
    readable, writable = os.pipe()
    os.close(readable)
    with os.fdopen(writable, "wb") as stream:
        assert run(*arguments, environ=usable, stdout=stream) == (code, "")


# The test writes to /dev/full, which macOS lacks.
@needs_linux
def test_import_bootstrap_reports_full_disk_once_and_exits_3(usable, tmp_path):
    (tmp_path / "user-configs").mkdir()
    (tmp_path / "user-configs/a.json").write_text('{"id": "a", "email": "a@example.org"}')
    environ = {**usable, "LLDAP_VIRTUAL_GROUP_NAMESPACE": "lldap-operator"}
    with Path("/dev/full").open("wb") as full:
        code, err = run("import-bootstrap", str(tmp_path), environ=environ, stdout=full)
    assert code == 3
    assert err.partition("1 user\n")[2].splitlines() == [
        "# standard output: No space left on device"
    ]


GROUP = """apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapGroup
metadata: {name: NAME}
spec: {displayName: NAME}
"""


@pytest.mark.parametrize("arguments", [["validate", "-"], ["--version"], ["help", "plan"]])
# The test writes to /dev/full, which macOS lacks.
@needs_linux
def test_command_exits_3_when_stdout_cannot_be_written(arguments):
    with Path("/dev/full").open("wb") as full:
        code, err = run(*arguments, environ={}, stdout=full)
    lost = "lldap-operator: the output is incomplete: standard output: No space left on device\n"
    assert (code, err) == (3, lost)


def test_options_are_accepted_between_paths_and_before_command_name(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in ("a", "b", "c", "-d"):
        Path(f"{name}.yaml").write_text(GROUP.replace("NAME", name.strip("-")))
    words = "-n x validate a.yaml --allow-external b.yaml -R -f c.yaml -- -d.yaml"
    assert said(*words.split())[:2] == (0, "4 objects, 0 mistakes, 0 warnings\n")


@pytest.mark.parametrize(
    ("arguments", "blamed"),
    [
        (["release", "--namespace", ""], "--namespace: "),
        (["purge", "--user", "a", "--lldap-url", ""], "--lldap-url: is empty"),
        (["doctor", "--context="], "--context: is empty"),
        (["validate", "a", "--bogus", "b"], "unrecognized arguments: --bogus"),
    ],
)
def test_usage_error_names_command_and_offending_option(arguments, blamed):
    code, out, err = said(*arguments)
    assert (code, out) == (2, "")
    assert err.startswith(f"lldap-operator {arguments[0]}: ")
    assert blamed in err


@pytest.mark.parametrize("command", sorted(COMMANDS.keys() - {"run"}))
def test_command_help_fits_40_lines_and_has_two_valid_examples(command):
    code, out, _ = said("help", command, COLUMNS="80")
    assert (code, out) == said(command, "--help")[:2]
    assert len(out.splitlines()) <= 40
    assert "--workers" not in out
    examples = re.findall(r"(?m)^  lldap-operator ([^>\n]*)", out)
    assert [new_parser().parse_args(each.split()).command for each in examples] == [command] * 2


@pytest.mark.parametrize(
    ("line", "option", "kept"),
    [
        ("access --user a --user b", "--user", {"user": "b"}),
        ("purge --user a b --user c", "", {"user": ["a", "b", "c"]}),
        ("access -o text --output json", "--output", {"output": "json"}),
        ("disable x -n a --namespace=b", "--namespace", {"namespace": "b"}),
        ("run --workers 1 --workers 2", "--workers", {"workers": "2"}),
        ("--context a -n b version", "", {"command": "version"}),
        ("help --context a -n b", "", {"command": "help"}),
        ("completion bash --kubeconfig a -n b", "", {"command": "completion"}),
        ("access --user b --user b", "", {"user": "b"}),
        ("create user x --group a --group b", "", {"group": ["a", "b"]}),
    ],
)
def test_option_that_is_repeated_with_another_value_gets_a_note(capsys, line, option, kept):
    assert vars(new_parser().parse_args(line.split())).items() >= kept.items()
    note = f"{option} was given more than once, and only its last value counts. Give it only once"
    assert capsys.readouterr().err == (f"# note: {note}\n" if option else "")


def test_parser_accepts_configuration_flag_that_help_does_not_list():
    assert new_parser().parse_args(["purge", "--user=a", "--workers=3"]).workers == "3"


@pytest.mark.parametrize(
    ("words", "offered"),
    [
        (["ac"], ["access"]),
        (["--context", "a", "ac"], ["access"]),
        (["-n", "a", "disable", "--y"], ["--yes"]),
        (["purge", "--gr"], ["--group"]),
        (["purge", "--w"], []),
        (["access", "-o", ""], ["text", "json", "csv"]),
        (["access", "--output=c"], ["csv"]),
        (["plan", ""], []),
    ],
)
def test_kubectl_completion_offers_matching_commands_flags_and_values(words, offered):
    program = "from controller.__main__ import complete; complete()"
    out = subprocess.check_output([sys.executable, "-c", program, *words], cwd=ROOT, text=True)
    assert out.split() == offered


def test_bash_completion_script_completes_command_name(tmp_path):
    program = tmp_path / "lldap-operator"
    program.write_text(f'#!/bin/sh\nexec {sys.executable} -m controller "$@"\n')
    program.chmod(0o755)
    script = """eval "$(lldap-operator completion bash)"
        read -r _ _ function _ < <(complete -p lldap-operator | grep -o -- ' -F .*' | sed 's/^/x/')
        COMP_LINE='lldap-operator rel' COMP_POINT=18 $function lldap-operator
        echo "${COMPREPLY[@]}"
    """
    environ = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    out = subprocess.check_output(["bash", "-c", script], cwd=ROOT, env=environ, text=True)
    assert out.split() == ["release"]


@pytest.mark.parametrize("line", ["", "--context a", "-npeople help", "help --context=a"])
def test_kubectl_plugin_prints_help_when_no_command_is_given(line):
    code, out, _ = run_cli(*line.split())
    assert (code, "reset-password" in out) == (0, True)


def test_cli_exits_2_and_names_supported_systems_on_windows(tmp_path):
    (tmp_path / "sitecustomize.py").write_text("import signal; del signal.SIGPIPE")
    code, err = run("version", environ={"PYTHONPATH": f"{tmp_path}:{ROOT}"})
    assert (code, err.count("\n"), "Linux, macOS or WSL" in err) == (2, 1, True)
