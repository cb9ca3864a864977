"""Tests that the `sampled` marker leaves out cases only in a run of the whole suite."""

import os
import subprocess
import sys

import pytest

from tests.support.kustomize import ROOT

SUITE = """
import pytest

@pytest.mark.sampled(every=4, ci=2)
@pytest.mark.parametrize("number", range(9))
def test_expensive(number): pass

@pytest.mark.sampled(every=8)
@pytest.mark.parametrize("number", range(4))
def test_whole_in_ci(number): pass

@pytest.mark.parametrize("number", range(5))
def test_cheap(number): pass
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "variables", "passed"),
    [
        ([], [], 3 + 1 + 5),
        (["-p", "xdist.plugin", "-n", "1"], [], 3 + 1 + 5),
        ([], ["CI_CASES"], 5 + 4 + 5),
        ([], ["CI_CASES", "ALL_CASES"], 9 + 4 + 5),
        (["suite/test_it.py"], [], 9 + 4 + 5),
        (["-k", "expensive"], [], 9),
    ],
    ids=["plain", "parallel", "CI_CASES", "ALL_CASES", "by path", "by keyword"],
)
def test_sampled_test_runs_all_cases_only_on_request(tmp_path, arguments, variables, passed):
    (tmp_path / "pytest.ini").write_text("[pytest]\ntestpaths = suite\nmarkers = sampled\n")
    (tmp_path / "suite").mkdir()
    (tmp_path / "suite/test_it.py").write_text(SUITE)
    environ = {
        "PATH": os.environ["PATH"],
        "PYTHONPATH": str(ROOT),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        **dict.fromkeys(variables, "1"),
    }
    command = [sys.executable, "-m", "pytest", "-p", "tests.support.samples", *arguments]
    output = subprocess.check_output(command, cwd=tmp_path, env=environ, text=True)
    assert f" {passed} passed" in output
