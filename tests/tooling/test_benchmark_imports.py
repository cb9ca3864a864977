"""Tests that the benchmarks start in their own virtual environment, which lacks the test tools."""

import subprocess
import sys

import pytest

from tests.support.kustomize import ROOT


@pytest.mark.slow
@pytest.mark.parametrize("module", ["benchmarks.__main__", "benchmarks.bootstrap"])
def test_benchmarks_can_be_imported_without_pytest_and_hypothesis(module):
    program = f"import sys; sys.modules.update(pytest=None, hypothesis=None); import {module}"
    ran = subprocess.run(
        [sys.executable, "-c", program], cwd=ROOT, capture_output=True, text=True, check=False
    )
    assert ran.returncode == 0, ran.stderr
