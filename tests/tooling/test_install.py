"""Tests that the Makefile's installer never compiles a Rust package without saying so.

The real pip installs a stand-in for orjson from a folder. Its source archive has a build backend
that creates the file `compiled`, and then copies a prepared wheel.
"""

import hashlib
import importlib.metadata
import shutil
import subprocess
import sys
import venv

import pytest

from hack import install
from tests.support.docpages import ROOT
from tests.tooling.wheels import write_wheel

NO_WHEEL = "orjson has no wheel for Python {}.{} on this system. ".format(*sys.version_info)
BUILD_SYSTEM = '[build-system]\nrequires = []\nbuild-backend = "backend"\nbackend-path = ["."]\n'
BACKEND = """
import os, shutil, subprocess

def build_wheel(folder, *_, **__):
    open({marker!r}, "w").close()
    subprocess.run(["cargo", "build"], check=True)
    return os.path.basename(shutil.copy({wheel!r}, folder))
"""


class Machine:
    """A virtualenv, a folder of packages, and a PATH that has only the programs of the test."""

    def __init__(self, folder, python):
        self.folder = folder
        self.python = python
        self.packages = folder / "packages"
        self.packages.mkdir()
        self.marker = folder / "compiled"
        self.target = folder / "installed"
        source = folder / "source"
        wheel = write_wheel(source, "orjson", "1")
        (source / "pyproject.toml").write_text(BUILD_SYSTEM)
        (source / "backend.py").write_text(
            BACKEND.format(marker=str(self.marker), wheel=str(wheel))
        )
        shutil.make_archive(self.packages / "orjson-1", "gztar", folder, "source")

    def add_programs(self, **scripts):
        for name, script in scripts.items():
            (self.folder / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.folder / name).chmod(0o755)

    def install(self, pin="orjson==1"):
        digests = (hashlib.sha256(path.read_bytes()) for path in self.packages.iterdir())
        hashes = " ".join(f"--hash=sha256:{digest.hexdigest()}" for digest in digests)
        lock = self.folder / "run.lock"
        lock.write_text(f"{pin} {hashes}\n")
        environment = {
            "PATH": str(self.folder),
            "HOME": str(self.folder),
            "PIP_NO_INDEX": "1",
            "PIP_FIND_LINKS": str(self.packages),
            "PIP_TARGET": str(self.target),
        }
        command = [self.python, "-m", "hack.install", lock]
        return subprocess.run(
            command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False
        )

    def has_orjson(self):
        return (self.target / "orjson-1.dist-info").is_dir()


@pytest.fixture(scope="module")
def python(tmp_path_factory):
    folder = tmp_path_factory.mktemp("venv")
    venv.create(folder, symlinks=True, with_pip=True)
    return folder / "bin/python"


@pytest.fixture
def machine(tmp_path, python):
    return Machine(tmp_path, python)


@pytest.mark.slow
def test_rust_package_with_a_wheel_is_installed_quietly_without_a_compiler(machine):
    write_wheel(machine.packages, "orjson", "1")
    ran = machine.install()
    assert (ran.returncode, ran.stdout) == (0, "")
    assert machine.has_orjson()


@pytest.mark.slow
def test_rust_package_without_a_wheel_is_announced_and_compiled(machine):
    machine.add_programs(cargo="true", cc="true")
    ran = machine.install()
    assert ran.returncode == 0, ran.stderr
    assert ran.stdout == f"{NO_WHEEL}Compiling it with Rust, which can take a few minutes\n"
    assert machine.marker.exists()
    assert machine.has_orjson()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("programs", "needed"),
    [
        pytest.param({"cc": "true"}, "Rust", id="no cargo"),
        pytest.param({"cargo": "false", "cc": "true"}, "Rust", id="rustup without a toolchain"),
        pytest.param({"cargo": "true"}, "a C compiler", id="no linker"),
    ],
)
def test_missing_compiler_stops_the_installation_with_one_line(machine, programs, needed):
    machine.add_programs(**programs)
    ran = machine.install()
    assert (ran.returncode, ran.stdout) == (1, "")
    (line,) = ran.stderr.splitlines()
    assert line.startswith(f"{NO_WHEEL}Install {needed}")
    assert not machine.marker.exists()


@pytest.mark.slow
def test_failed_compilation_shows_its_errors_and_advises_a_newer_rust(machine):
    machine.add_programs(cargo='[ "$1" = --version ] || { echo too old; exit 1; }', cc="true")
    ran = machine.install()
    assert ran.returncode == 1
    assert "too old" in ran.stderr
    assert "could not compile orjson. Install the newest Rust" in ran.stderr.splitlines()[-1]


@pytest.mark.slow
@pytest.mark.parametrize("pin", ["requests==1", "ruff==1", "orjson==2"])
def test_version_that_the_registry_lacks_shows_the_error_of_pip_and_does_not_advise_rust(
    machine, pin
):
    ran = machine.install(pin)
    assert ran.returncode == 1
    assert f"No matching distribution found for {pin}" in ran.stderr
    assert "Rust" not in ran.stdout + ran.stderr


@pytest.mark.parametrize(("version", "is_advised"), [((3, 14, 2), False), ((3, 15, 0), True)])
def test_older_python_is_advised_only_on_a_newer_one(monkeypatch, version, is_advised):
    with monkeypatch.context() as patch:
        patch.setattr(sys, "version_info", version)
        remedy = install._remedy("Rust")
    assert ("PYTHON=python3.14" in remedy) == is_advised


def test_installer_knows_each_installed_package_that_maturin_has_built():
    """maturin is the usual build backend for Rust, and writes its name into each wheel."""
    built = {
        each.name.lower().replace("_", "-")
        for each in importlib.metadata.distributions()
        if "Generator: maturin" in (each.read_text("WHEEL") or "")
    }
    assert "orjson" in built
    assert built <= install.RUST_PACKAGES, "add the new package to RUST_PACKAGES"
