"""Tests of the mutation testing tool in hack/mutants."""

import subprocess
import sys
from pathlib import Path

import pytest

from hack.mutants.candidates import mutants
from hack.mutants.subject import DECISION_TESTS, DECISIONS, files

ROOT = Path(__file__).parents[2]
MODULE = """
import functools

@functools.cache
def two():
    return 1 + 1

def spare():
    return "spare"

def unused():
    return "unused"

def drain(items):
    while items:
        items.pop()
"""
TESTS = """
import os
from module import drain, spare, two

two()

def test_two_returns_the_number_two():
    assert two() == 2

def test_drain_terminates_for_list_with_one_item():
    drain([1])

def test_that_passes_only_once():
    spare()
    os.mkdir("once")
"""
CONFTEST = """
from hack.mutants import candidates, covering, running, trial

def pytest_runtestloop(session):
    trial.SPARE_SECONDS = 0.5
    root, functions = session.path, running.Functions()
    known = covering.Covering(root, [root / "module.py"], root / "build")
    assert not known.learn(functions, session.items)
    for mutant in candidates.mutants(root / "module.py", root):
        tests = known.tests(mutant.file, mutant.line, 10)
        word = trial.Trial(root, functions, known.seconds).try_out(mutant, tests).word
        print(f"{mutant.old}: {word}", flush=True)
    return True
"""


@pytest.mark.slow
def test_mutants_are_classified_as_killed_survived_uncovered_or_hanging(tmp_path, monkeypatch):
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    for name, text in {"module": MODULE, "test_module": TESTS, "conftest": CONFTEST}.items():
        (tmp_path / f"{name}.py").write_text(text)
    command = [sys.executable, "-m", "pytest", "-q", "-o", f"pythonpath='{ROOT}'"]
    ran = subprocess.run(command, cwd=tmp_path, check=True, capture_output=True, text=True)
    expected = {"+: killed", '"spare": survived', '"unused": not covered', "items.pop(): hanging"}
    assert expected <= set(ran.stdout.splitlines())
    assert (tmp_path / "module.py").read_text() == MODULE


def test_source_and_test_paths_configured_for_mutation_testing_exist():
    assert mutants(files(ROOT, DECISIONS)[0], ROOT)
    assert [path for path in DECISION_TESTS if not (ROOT / path).exists()] == []
