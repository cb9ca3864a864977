"""Tests that a run which is killed has already named its failed tests."""

import signal
import subprocess
import sys

import pytest

from tests.support.kustomize import ROOT

SUITE = """
import os, signal, pytest

@pytest.fixture
def broken():
    raise OSError("no server")

def test_passes(): pass
def test_fails(): raise ValueError("first line\\nsecond line")
def test_cannot_start(broken): pass
def test_is_killed(): os.kill(os.getpid(), signal.SIGKILL)
"""


@pytest.mark.slow
def test_killed_run_has_printed_each_failure_with_its_reason(tmp_path):
    (tmp_path / "test_suite.py").write_text(SUITE)
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "tests.support.failures"],
        cwd=tmp_path,
        env={"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == -signal.SIGKILL
    assert [line for line in done.stdout.splitlines() if "::" in line] == [
        "test_suite.py::test_fails failed during call: ValueError: first line",
        "test_suite.py::test_cannot_start failed during setup: OSError: no server",
    ]
