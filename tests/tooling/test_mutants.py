"""Tests which mutants hack/mutants draws, and in which order it runs the tests."""

import ast
from pathlib import Path
from types import SimpleNamespace

import pytest

from hack.mutants.candidates import REMOVED, draw, mutants
from hack.mutants.changes import changed_lines
from hack.mutants.covering import Measured
from hack.mutants.order import likeliest_first
from hack.mutants.subject import DECISION_TESTS, DECISIONS, files
from tests.tooling.projects import Project

ROOT = Path(__file__).parents[2]
GUARD = """\
def may(a, b, c):
    return (
        a  # the first
        and (b or "é")
        and not c(
            1
        )
    )

def below():
    return 1
"""


def mutants_of(folder, source, lines=None):
    (folder / "module.py").write_text(source)
    return mutants(folder / "module.py", folder, lines)


def without_operands(folder, lines=None):
    found = mutants_of(folder, GUARD, lines)
    return [mutant.edit for mutant in found if mutant.edit.new == REMOVED]


def test_each_operand_of_and_and_or_is_removed_once(tmp_path):
    results = {
        (edit.line, edit.old): ast.unparse(ast.parse(edit.applied(GUARD)).body[0].body[0].value)
        for edit in without_operands(tmp_path)
    }
    assert results == {
        (3, "a"): "(b or 'é') and (not c(1))",
        (4, 'b or "é"'): "a and (not c(1))",
        (4, "b"): "a and 'é' and (not c(1))",
        (4, '"é"'): "a and b and (not c(1))",
        (5, "not c( 1 )"): "a and (b or 'é')",
    }


def test_no_mutant_moves_the_function_below_it(tmp_path):
    trees = [ast.parse(mutant.edit.applied(GUARD)) for mutant in mutants_of(tmp_path, GUARD)]
    assert {tree.body[1].lineno for tree in trees} == {10}


@pytest.mark.parametrize(("line", "removed"), [(3, ["a"]), (6, ["not c( 1 )"]), (11, [])])
def test_operand_is_removed_only_if_one_of_its_lines_has_changed(tmp_path, line, removed):
    assert [edit.old for edit in without_operands(tmp_path, {line})] == removed


def test_equal_edits_in_one_function_have_different_ids(tmp_path):
    found = mutants_of(tmp_path, "def twice():\n    print(1, 1)\n    print(1, 1)\n")
    assert len({mutant.id for mutant in found}) == len(found) == 6


def test_sample_keeps_its_mutants_when_the_file_or_the_count_grows(tmp_path):
    def sample(source, count, seed=0):
        return [mutant.id for mutant in draw(mutants_of(tmp_path, source), count, seed)]

    first = sample(GUARD, 5)
    assert sample(f"import os\n\n{GUARD}", 8)[:5] == first
    assert sample(GUARD, 5, seed=1) != first


def test_changed_lines_include_uncommitted_and_untracked_ones_but_no_moved_file(tmp_path):
    lines = [f"line = {number}\n" for number in range(1, 10)]
    names = ("lldap/deep/edited.py", "lldap/moved.py", "lldap/gone.py", "other/edited.py")
    project = Project(tmp_path, {name: f"# {name}\n" * 20 for name in names})
    project.write({"lldap/deep/edited.py": "".join(lines)})
    since = project.commit()
    lines[1:3] = ["new = 2\n", "new = 3\n"]
    project.write({"lldap/deep/edited.py": "".join(lines), "other/edited.py": "new = 1\n"})
    (tmp_path / "lldap/moved.py").rename(tmp_path / "lldap/arrived.py")
    (tmp_path / "lldap/gone.py").unlink()
    project.commit()
    del lines[5]
    project.write({"lldap/deep/edited.py": "".join([*lines, "new = 9\n"]), "lldap/new.py": "a = 1"})
    assert changed_lines(tmp_path, since, ["lldap"]) == {
        "lldap/deep/edited.py": {2, 3, 9},
        "lldap/new.py": {1},
    }


def test_unknown_commit_is_refused(tmp_path):
    Project(tmp_path, {}).commit()
    with pytest.raises(SystemExit, match="no-such-commit"):
        changed_lines(tmp_path, "no-such-commit", ["lldap"])


class Item(SimpleNamespace):
    __hash__ = object.__hash__


def test_earlier_killers_near_tests_and_rare_paths_run_before_other_covering_tests():
    probes_and_seconds = {
        "tests/a.py::common": (0b001, 1.0),
        "tests/a.py::common_again": (0b101, 1.1),
        "tests/a.py::rare": (0b011, 2.0),
        "tests/a.py::killer": (0b001, 9.0),
        "tests/a.py::elsewhere": (0b110, 0.1),
        "tests/changed.py::near": (0b001, 2.0),
        "tests/lldap/b.py::near": (0b001, 3.0),
    }
    tests = [Measured(Item(nodeid=k), k, *v, 9.0) for k, v in probes_and_seconds.items()]
    ordered = likeliest_first(
        SimpleNamespace(file="lldap/module.py"),
        tests,
        SimpleNamespace(around=lambda _: (0b001, 0b011)),
        killers=["tests/a.py::elsewhere", "tests/a.py::killer"],
        changed={"tests/changed.py"},
    )
    assert [test.key.removeprefix("tests/") for test in ordered] == [
        "a.py::killer",
        "changed.py::near",
        "lldap/b.py::near",
        "a.py::common",
        "a.py::rare",
        "a.py::common_again",
    ]


def test_source_and_test_paths_configured_for_mutation_testing_exist():
    assert mutants(files(ROOT, DECISIONS)[0], ROOT)
    assert [path for path in DECISION_TESTS if not (ROOT / path).exists()] == []
