"""Tests which tests a plain `make test` selects, and that it says how to run the others."""

import os
import subprocess
import sys

import pytest

from tests.support.kustomize import ROOT

SETTINGS = """
[pytest]
testpaths = suite
addopts = -ra
markers =
    sampled
    short
    slow
    envtest
"""
SUITE = """
import pytest

def test_quick(): pass

def test_skipped(): pytest.skip("needs a program")

@pytest.mark.envtest
def test_server(): pass

@pytest.mark.slow
@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("page", [*"ad", *(pytest.param(p, marks=pytest.mark.short) for p in "bc")])
def test_page(page): pass

@pytest.mark.slow
@pytest.mark.short(every=4)
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("row", range(8))
def test_table(row): pass

@pytest.mark.slow
def test_table_of_contents(): pass
"""


@pytest.fixture
def run(tmp_path):
    """Return a function that runs pytest on the small suite above, and returns the output lines."""
    (tmp_path / "suite").mkdir()
    (tmp_path / "pytest.ini").write_text(SETTINGS)
    (tmp_path / "suite/test_it.py").write_text(SUITE)
    environ = {
        "PATH": os.environ["PATH"],
        "PYTHONPATH": str(ROOT),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
    }
    plugins = ["-p", "tests.support.samples", "-p", "tests.support.shortrun"]

    def with_arguments(*arguments):
        command = [sys.executable, "-m", "pytest", *plugins, *arguments]
        return subprocess.check_output(command, cwd=tmp_path, env=environ, text=True).splitlines()

    return with_arguments


@pytest.mark.slow
def test_short_run_selects_quick_tests_and_marked_slow_tests(run):
    names = [line.partition("::")[2] for line in run("--short", "--co", "-q") if "::" in line]
    rows = [name for name in names if name.startswith("test_table[")]
    others = {"test_quick", "test_skipped", "test_page[b]", "test_page[c]"}
    assert len(rows) == 2
    assert set(names) - set(rows) == others


@pytest.mark.slow
@pytest.mark.parametrize("options", [[], ["-p", "xdist.plugin", "-n", "1"]], ids=["plain", "xdist"])
def test_last_lines_of_short_run_say_how_to_run_everything(run, options):
    *_, advice, result = run("--short", *options)
    assert advice.endswith("make test ALL_CASES=1")
    assert " 5 passed" in result


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "passed"), [(["suite/test_it.py"], 15), (["-k", "table"], 9)]
)
def test_naming_file_or_keyword_runs_all_its_slow_tests(run, arguments, passed):
    lines = run(*arguments)
    assert f" {passed} passed" in lines[-1]
    assert "ALL_CASES" not in "".join(lines)


@pytest.mark.parametrize(
    ("arguments", "is_short"),
    [
        (["test"], True),
        (["test", "ALL_CASES=1"], False),
        (["test", "CI_CASES=1"], False),
        (["stage", "STAGE=servers"], False),
    ],
)
def test_only_plain_make_test_is_a_short_run(arguments, is_short):
    command = ["make", "--dry-run", *arguments]
    output = subprocess.check_output(command, cwd=ROOT, env={"PATH": os.environ["PATH"]}, text=True)
    (suite,) = (line for line in output.splitlines() if " -m pytest " in line)
    assert ("--short" in suite.split()) is is_short
