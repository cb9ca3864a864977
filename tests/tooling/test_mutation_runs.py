"""Tests whole runs of hack/mutants, on a small project with the layout of this one."""

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from tests.tooling.projects import Project

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[2]
OLD = """
def old():
    return 7
"""
NEW = """
import functools

@functools.cache
def two():
    return 1 + 1

def spare():
    return "spare"

def unused():
    return "unused"

def shared():
    return "shared"

def drain(items):
    while items:
        items.pop()

def may_delete(is_disabled, is_ours):
    return (
        is_disabled
        and is_ours
    )
"""
TESTS = """
import os
import pytest
from lldap.module import *

two()

@pytest.fixture(scope="module")
def value():
    return shared()

def test_sets_the_fixture_up(value):
    pass

def test_checks_the_fixture(value):
    assert value == "shared"

def test_two():
    assert two() == 2

def test_drain():
    drain([1])

def test_passes_only_once():
    spare()
    os.mkdir("once")

def test_always_fails():
    assert not unused()

def test_is_skipped():
    pytest.skip(unused())

@pytest.mark.slow
def test_is_slow():
    assert not may_delete(True, False)

@pytest.mark.parametrize("is_disabled", [True, False, 0])
def test_deletion(is_disabled):
    assert may_delete(is_disabled, True) == is_disabled
"""
LATER_TEST = """
from lldap.module import may_delete

def test_owner():
    assert not may_delete(True, False)
"""
FRAME = {
    **{f"{package}/__init__.py": "" for package in ("controller", "informers", "lldap")},
    **{f"{package}/__init__.py": "" for package in ("workqueue", "tests", "tests/support")},
    "tests/support/bed.py": "from unittest.mock import Mock as Bed",
    "tests/conftest.py": "from hack.mutants import trial\ntrial.SPARE_SECONDS = 1.0",
    "pytest.ini": "[pytest]\nmarkers = slow",
    "lldap/module.py": OLD,
}
OWNER = "is_ours -> (removed)"


@pytest.fixture
def project(tmp_path):
    project = Project(tmp_path, FRAME)
    project.commit()
    project.write({"lldap/module.py": OLD + NEW, "tests/test_module.py": TESTS})
    return project


def run(project, *arguments):
    """Return the exit code and the output of a run on the uncommitted lines."""
    ran = subprocess.run(
        [sys.executable, "-m", "hack.mutants", "--since", "HEAD", *arguments],
        cwd=project.folder,
        env={"PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT)},
        capture_output=True,
        text=True,
        check=False,
    )
    return ran.returncode, ran.stdout + ran.stderr


def verdicts(said):
    """Return the word and the details of each edit's verdict, without the time."""
    found = re.findall(r"(?m)^ *\d+ (.{11}) .*?: (.*) \[(.*) in \d+ s\]$", said)
    return {edit: (word.strip(), details) for word, edit, details in found}


def test_run_gives_each_mutant_of_the_changed_lines_its_verdict(project):
    code, said = run(project, "--jobs", "2")
    words = {edit: word for edit, (word, _) in verdicts(said).items()}
    expected = {
        "+ -> -": "killed",
        "is_disabled -> (removed)": "killed",
        '"shared" -> None': "killed",
        "items.pop() -> pass": "hanging",
        OWNER: "survived",
        "items -> False": "survived",
        '"spare" -> None': "undecided",
        '"unused" -> None': "not covered",
    }
    assert {edit: words.get(edit) for edit in expected} == expected, said
    assert " old: " not in said
    assert re.findall("left out.*::(.*)", said) == ["test_always_fails"]
    assert (code, said.count(" --only ")) == (1, 4)
    assert "caught 8 of 12 (66.7%)" in said
    assert (project.folder / "lldap/module.py").read_text() == OLD + NEW


def test_printed_command_tries_a_survivor_again_with_only_the_new_test(project):
    _, said = run(project, "--only", OWNER)
    assert verdicts(said) == {OWNER: ("survived", "passed 3 of 3 tests; ran 3")}
    again = shlex.split(re.search(r"-m hack.mutants (.*)", said)[1])
    assert verdicts(run(project, *again)[1]) == {OWNER: ("survived", "passed 3 of 3 tests; ran 0")}
    project.write({"tests/test_later.py": LATER_TEST})
    code, said = run(project, *again)
    assert verdicts(said) == {OWNER: ("killed", "by tests/test_later.py::test_owner; ran 1")}
    # The two other tests are the one that always fails and the one that is skipped.
    assert (code, "measured 3 of 11 tests, of which 1 are skipped" in said) == (0, True)


def test_killed_mutant_survives_after_its_test_has_lost_the_assertion(project):
    project.write({"tests/test_later.py": LATER_TEST})
    assert run(project, "--only", OWNER)[0] == 0
    project.write({"tests/test_later.py": LATER_TEST.replace("assert not ", "")})
    assert verdicts(run(project, "--only", OWNER)[1])[OWNER][0] == "survived"


def test_survivor_is_tried_again_after_its_test_or_the_product_has_changed(project):
    project.write({"tests/test_later.py": LATER_TEST.replace("assert not ", "")})
    run(project, "--only", OWNER)
    project.write({"lldap/module.py": OLD.replace("7", "8") + NEW})
    assert verdicts(run(project, "--only", OWNER)[1])[OWNER][1] == "passed 4 of 4 tests; ran 4"
    project.write({"tests/test_later.py": LATER_TEST})
    assert run(project, "--only", OWNER)[0] == 0


def test_mutant_that_the_budget_cut_short_is_no_survivor_until_a_later_run_finishes_it(project):
    code, said = run(project, "--only", OWNER, "--budget", "0")
    assert (code, verdicts(said)) == (1, {OWNER: ("cut short", "passed 1 of 3 tests; ran 1")})
    _, said = run(project, "--only", OWNER)
    assert verdicts(said) == {OWNER: ("survived", "passed 3 of 3 tests; ran 2")}


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--only", "mistyped"], "no mutant has mistyped in its name"),
        (["informers"], "the selected lines have no mutants"),
        (["--minutes", "0"], "the time ended before 12 of 12 mutants were tried"),
    ],
)
def test_run_that_tries_no_mutant_fails(project, arguments, message):
    code, said = run(project, *arguments)
    assert (code, message in said) == (1, True), said
