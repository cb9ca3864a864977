"""Tests that the `python -m tests.NAME` commands documented in earlier releases still work."""

import subprocess
import sys

import pytest

from tests.support.bed import ROOT


@pytest.mark.slow
@pytest.mark.parametrize(
    ("module", "argument", "expected"),
    [
        ("tests.faults", "--help", "--workloads"),
        ("tests.mutants", "--help", "--budget"),
        ("tests.traces", "--help", "--histories"),
        # This command has no --help. It reports a missing folder before it records anything.
        ("tests.released", "no-such-tree", "No such file or directory: 'no-such-tree'"),
    ],
)
def test_old_module_name_runs_the_moved_command(module, argument, expected):
    command = [sys.executable, "-m", module, argument]
    ran = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert expected in ran.stdout + ran.stderr
