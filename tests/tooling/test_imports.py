"""Tests that the import-linter rules in setup.cfg detect forbidden imports.

`make imports` applies these rules to the real code.
"""

import configparser
import subprocess
import sys
from pathlib import Path

import pytest

CONFIG = Path(__file__).parents[2] / "setup.cfg"
FORBIDDEN = [
    ("workqueue", "informers"),
    ("informers", "lldap"),
    ("lldap", "kubernetes"),
    ("workqueue", "controller"),
    ("controller", "sandbox"),
    ("informers", "requests"),
    ("controller.api", "controller.commands"),
    ("controller.harness", "lldap"),
    ("controller.harness", "controller.api"),
    ("controller.access", "controller.kubernetes.updates"),
    ("controller.reconcilers.entry", "controller.reconcilers.user"),
]


@pytest.mark.slow
def test_import_linter_reports_each_forbidden_import(tmp_path):
    rules = configparser.ConfigParser()
    rules.read(CONFIG)
    for package in rules["importlinter"]["root_packages"].split():
        for module in (CONFIG.parent / package).rglob("*.py"):
            empty = tmp_path / module.relative_to(CONFIG.parent)
            empty.parent.mkdir(parents=True, exist_ok=True)
            empty.touch()
    for importer, imported in FORBIDDEN:
        with (tmp_path / importer.replace(".", "/") / "wrong.py").open("a") as file:
            file.write(f"import {imported}\n")
    (tmp_path / "controller/harness/__init__.py").write_text("import controller.harness.wrong")
    done = subprocess.run(
        [Path(sys.executable).with_name("lint-imports"), "--no-cache", "--config", CONFIG],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
        timeout=60,
    )
    assert done.returncode == 1
    for importer, imported in FORBIDDEN:
        assert f"{importer}.wrong -> {imported}" in done.stdout
