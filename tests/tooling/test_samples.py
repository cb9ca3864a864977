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
TWINS = """
import pytest

REAL = pytest.param("real", marks=pytest.mark.sampled(every=3, ci=3, per_file=True))
pytestmark = pytest.mark.parametrize("server", ["sandbox", REAL])

def test_first(server): pass
def test_second(server): pass
def test_third(server): pass
"""


def run_suite(folder, files, arguments=(), variables=()):
    """Write `files` below `folder`, run pytest there with samples.py, and return its output."""
    (folder / "pytest.ini").write_text("[pytest]\ntestpaths = tests\nmarkers = sampled\n")
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    environ = {
        "PATH": os.environ["PATH"],
        "PYTHONPATH": str(ROOT),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        **dict.fromkeys(variables, "1"),
    }
    command = [sys.executable, "-P", "-m", "pytest", "-p", "tests.support.samples", *arguments]
    return subprocess.check_output(command, cwd=folder, env=environ, text=True)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "variables", "passed"),
    [
        ([], [], 3 + 1 + 5),
        (["-p", "xdist.plugin", "-n", "1"], [], 3 + 1 + 5),
        ([], ["CI_CASES"], 5 + 4 + 5),
        ([], ["CI_CASES", "ALL_CASES"], 9 + 4 + 5),
        (["tests/test_it.py"], [], 9 + 4 + 5),
        (["-k", "expensive"], [], 9),
    ],
    ids=["plain", "parallel", "CI_CASES", "ALL_CASES", "by path", "by keyword"],
)
def test_sampled_test_runs_all_cases_only_on_request(tmp_path, arguments, variables, passed):
    output = run_suite(tmp_path, {"tests/test_it.py": SUITE}, arguments, variables)
    assert f" {passed} passed" in output


@pytest.mark.slow
@pytest.mark.parametrize(
    ("folder", "repeated"), [("controller", 1), ("acceptance", 3), ("compat/upgrade", 3)]
)
def test_ci_samples_per_file_but_runs_all_acceptance_and_upgrade_cases(tmp_path, folder, repeated):
    files = {f"tests/{folder}/test_{name}.py": TWINS for name in ("one", "two")}
    output = run_suite(tmp_path, files, ["--verbose"], ["CI_CASES"])
    for name in files:
        passed = [line for line in output.splitlines() if name in line and "PASSED" in line]
        assert sum("[sandbox]" in line for line in passed) == 3
        assert sum("[real]" in line for line in passed) == repeated
