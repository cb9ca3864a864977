"""Tests that the public names of earlier releases, recorded in tests/data/released, still exist."""

import subprocess
import sys
from fnmatch import fnmatchcase

import pytest

from tests.compat.released import python_api
from tests.compat.released.__main__ import PARTS, check, released
from tests.compat.released.commits import NO_HISTORY, RELEASES, unpack
from tests.support.docpages import ROOT

EXCEPTIONS = {
    "python": [
        # These were operator internals in the harness package, and no handler imported them.
        "controller.harness.brake:*",
        "controller.harness.gate:*",
        "controller.harness.guard:*",
        "controller.harness.kindcontroller:*",
        "controller.harness.locks:*",
        "controller.harness.reconcilelog:*",
        "controller.harness.explain:GateEffect*",
        "controller.harness.explain:effect_on_gate(*",
        "controller.harness.explain:Row(*, gate=,*",
        "controller.harness.explain:Row.gate",
        # In 0.1.0, this module had no `__all__`, and no page named these two internal classes.
        "controller.reconcilers.resolver:Edge*",
        "controller.reconcilers.resolver:Resolver*",
        # Existing calls still work, although `fail` changed from a class to a function and
        # `Registration.wake` from an attribute to a method.
        "controller.harness.handler:fail.*",
        "informers:Registration.wake",
    ],
    # These fields were removed from the manifests. The changelog tells users how to adapt.
    "manifests": [
        "* NetworkPolicy/lldap-operator /spec/egress/*",
        "* NetworkPolicy/lldap-operator /spec/policyTypes/1",
        "*/securityContext/fsGroup",
        "deploy/operator */securityContext/runAsUser",
        "deploy/operator */securityContext/runAsGroup",
        "*/secret/defaultMode",
    ],
}


@pytest.mark.parametrize(
    "part", [pytest.param(p, marks=pytest.mark.slow if p == "served" else ()) for p in PARTS]
)
def test_released_names_still_exist_apart_from_listed_exceptions(part, monkeypatch):
    monkeypatch.chdir(ROOT)
    lines, patterns = released(part), EXCEPTIONS.get(part, [])
    assert lines
    kept = filter(python_api.is_kept, lines) if part == "python" else PARTS[part]()
    lost = lines.difference(kept)
    excepted = {each: {line for line in lost if fnmatchcase(line, each)} for each in patterns}
    missing = sorted(lost.difference(*excepted.values()))
    assert not missing, "\n".join(missing)
    assert [each for each in patterns if not excepted[each]] == [], "no longer an exception"


@pytest.mark.slow
@pytest.mark.parametrize("commit", [commit for _, commit in RELEASES])
def test_python_api_of_each_release_is_recorded(commit, tmp_path):
    """The record is compared with the release's own code, so it cannot miss a module."""
    if not unpack(commit, list(python_api.SHIPPED), tmp_path):
        pytest.skip(NO_HISTORY)
    command = [sys.executable, python_api.__file__]
    offered = subprocess.check_output(command, cwd=tmp_path, text=True).splitlines()
    assert len(offered) > 500
    assert sorted(set(offered) - released("python")) == []


@pytest.mark.parametrize(
    ("line", "is_kept"),
    [
        ("Queue.add(self, key, priority=, *, overtake=)", True),
        ("Queue.add(self, key)", True),
        ("Item.key", True),
        ("Stack()", False),
        ("Queue.push(self, key)", False),
        ("Queue.size", False),
        ("Queue.idle", False),
        ("Queue.shutting_down(self)", False),
        ("Queue.add(self)", False),
        ("Queue.add(self, key=)", False),
        ("Queue.add(self, item)", False),
        ("Queue.add(self, priority, key)", False),
        ("Queue.add(self, key, priority=, overtake=)", False),
        ("Queue.add(self, key, *, front=)", False),
    ],
)
def test_is_kept_detects_removed_names_and_incompatible_signatures(line, is_kept):
    assert python_api.is_kept(f"workqueue:{line}") is is_kept


def test_is_kept_detects_name_that_exists_but_is_no_longer_exported(monkeypatch):
    monkeypatch.setattr("workqueue.__all__", ["Queue"])
    assert not python_api.is_kept("workqueue:Item.key")


def test_release_check_fails_when_public_name_is_not_recorded():
    check({"python": lambda: released("python")})
    with pytest.raises(SystemExit, match="workqueue:Stack"):
        check({"python": lambda: ["workqueue:Stack()"]})


def test_release_check_requires_new_make_targets_only_if_users_run_them():
    check({"commands": lambda: ["make bench-new", "make mutants NEW="]})
    with pytest.raises(SystemExit, match="make publish NEW="):
        check({"commands": lambda: ["make publish NEW="]})
