"""The stages that the workflow runs side by side are together what `.ci/run` runs alone."""

import os
import re
import shlex
import subprocess
import sys

import pytest
import yaml

from tests.support.kustomize import ROOT

WORKFLOW = yaml.safe_load((ROOT / ".github/workflows/test.yaml").read_text())
STAGES = WORKFLOW["jobs"]["test"]["strategy"]["matrix"]["stage"]


@pytest.fixture
def commands(tmp_path):
    """Returns the checks that `.ci/run` would start, by a dry run of make."""
    (tmp_path / "kube-apiserver").touch(0o700)
    environ = {"PATH": os.environ["PATH"], "MAKEFLAGS": "n"}
    environ |= dict.fromkeys(("HOME", "KUBEBUILDER_ASSETS"), str(tmp_path))

    def of(*stage):
        said = subprocess.check_output([ROOT / ".ci/run", *stage], env=environ, text=True)
        return [line for line in said.splitlines() if ".venv/bin/" in line and " pip " not in line]

    return of


def is_suite(command):
    return command.startswith(".venv/bin/python -m pytest")


def collect(*runs):
    """The tests of each run. One process collects them all, and so imports each file once."""
    suites = [next(filter(is_suite, commands)) for commands in runs]
    lines = [[*shlex.split(suite)[3:], "--collect-only", "--quiet"] for suite in suites]
    program = f"import pytest\nfor each in {lines}: print('NEXT RUN'); assert not pytest.main(each)"
    # A file that needs kubectl or Helm to be imported would fail the run of those who have none.
    environ = os.environ | {"PYTEST_ADDOPTS": "", "PATH": "", "XDG_CACHE_HOME": "/nonexistent"}
    said = subprocess.check_output([sys.executable, "-c", program], cwd=ROOT, env=environ)
    said = said.replace(b"\\", b"")  # pytest escapes some ids once more at each collection.
    return [re.findall(rb"(?m)^tests/\S+::.*", each) for each in said.split(b"NEXT RUN")[1:]]


@pytest.mark.slow
def test_each_test_is_in_exactly_one_stage(commands):
    whole, *stages = collect(commands(), *map(commands, STAGES))
    assert all(stages)
    assert sorted(test for stage in stages for test in stage) == sorted(whole)


def test_each_other_check_is_in_exactly_one_stage(commands):
    staged = [each for stage in STAGES for each in commands(stage) if not is_suite(each)]
    assert ".venv/bin/mypy" in staged
    assert sorted(staged) == sorted(each for each in commands() if not is_suite(each))


def test_a_misspelled_stage_does_not_pass(commands):
    with pytest.raises(subprocess.CalledProcessError, match="status 2"):
        commands("quik")
