"""Tests `make lock` with the real uv, on a small project whose packages come from a folder."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.docpages import ROOT
from tests.tooling.wheels import write_wheel

pytestmark = pytest.mark.slow

BIN = Path(sys.executable).parent
SETS = ("run", "sandbox", "dev", "bench")
OLD_LOCK = "shared==0.1\n"
SETUP = """
[metadata]
name = example
version = 1
[options]
packages =
install_requires =
    {run}
[options.extras_require]
sandbox =
    {sandbox}
"""
# `make lock` resolves for Python 3.11. Unless the settings name an interpreter, uv looks for that
# version on PATH to read setup.cfg with it, and downloads one if PATH has none.
UV_SETTINGS = f"""
no-index = true
find-links = ["wheels"]
no-build-isolation = true
no-cache = true
python-downloads = "never"

[pip]
python = {json.dumps(sys.executable, ensure_ascii=False)}
"""


@pytest.fixture
def project(tmp_path):
    """Return a folder with the Makefile, old lock files, and the wheels that may be locked.

    Each set has a package of its own, such as `for-dev`, which needs any version of `shared`.
    """
    for name in ("Makefile", "pyproject.toml"):
        shutil.copy(ROOT / name, tmp_path)
    shutil.copytree(ROOT / "hack/make", tmp_path / "hack/make")
    (tmp_path / "requirements").mkdir()
    for name in SETS:
        (tmp_path / f"requirements/{name}.lock").write_text(OLD_LOCK)
        write_wheel(tmp_path / "wheels", f"for-{name}", "1", requires=["shared"])
    for version in ("1", "2"):
        write_wheel(tmp_path / "wheels", "shared", version)
    return tmp_path


def make_lock(project, uv=BIN / "uv", **limits):
    """Run `make lock`. Each keyword names a set, and gives it one more requirement."""
    lines = {name: f"for-{name}\n    {limits.get(name, '')}" for name in SETS}
    (project / "setup.cfg").write_text(SETUP.format(**lines))
    for name in ("dev", "bench"):
        (project / f"requirements/{name}.in").write_text(lines[name])
    (project / "uv.toml").write_text(UV_SETTINGS)
    environment = {"PATH": os.environ["PATH"], "HOME": str(project), "VIRTUAL_ENV": sys.prefix}
    command = ["make", "lock", f"UV={uv}"]
    return subprocess.run(
        command, cwd=project, env=environment, capture_output=True, text=True, check=False
    )


def locks(project):
    return {path.stem: path.read_text() for path in project.glob("requirements/*.lock")}


def pins(project):
    return {name: re.findall(r"(?m)^\S+==\S+", text) for name, text in locks(project).items()}


def test_make_lock_pins_the_newest_version_of_each_package_once(project):
    ran = make_lock(project)
    assert ran.returncode == 0, ran.stderr
    assert pins(project) == {
        "run": ["for-run==1", "shared==2"],
        "sandbox": ["for-sandbox==1"],
        "dev": ["for-dev==1"],
        "bench": ["for-bench==1"],
    }


def test_uv_runs_no_python_from_path(project, monkeypatch):
    other = project / "other/python3.11"
    other.parent.mkdir()
    other.write_text(f'#!/bin/sh\ntouch "{project}/was-run"\nexit 1\n')
    other.chmod(0o755)
    monkeypatch.setenv("PATH", str(other.parent), prepend=os.pathsep)
    ran = make_lock(project)
    assert (ran.returncode, (project / "was-run").exists()) == (0, False), ran.stderr


@pytest.mark.parametrize("limited", SETS)
def test_limit_in_one_set_constrains_all_lock_files(project, limited):
    ran = make_lock(project, **{limited: "shared<2"})
    assert ran.returncode == 0, ran.stderr
    shared = {pin for each in pins(project).values() for pin in each if "shared" in pin}
    assert shared == {"shared==1"}


def test_make_lock_changes_no_lock_file_if_two_sets_conflict(project):
    ran = make_lock(project, dev="shared<2", bench="shared>=2")
    assert ran.returncode != 0
    assert "No solution found" in ran.stderr
    assert locks(project) == dict.fromkeys(SETS, OLD_LOCK)


def test_make_lock_changes_no_lock_file_if_only_its_last_step_fails(project):
    uv = project / "failing-uv"
    uv.write_text(f'#!/bin/sh\ncase "$*" in *bench.lock) exit 7;; esac\nexec "{BIN}/uv" "$@"\n')
    uv.chmod(0o755)
    assert "Error 7" in make_lock(project, uv).stderr
    assert locks(project) == dict.fromkeys(SETS, OLD_LOCK)
