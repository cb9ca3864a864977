"""Fixtures shared by the tests of several commands."""

from contextlib import ExitStack

import pytest
import yaml

from tests.controller.commands.doctor.bed import DoctorBed
from tests.support.clibed import CliBed
from tests.support.manifestfiles import validate
from tests.support.oneadmin import one_admin_bed


@pytest.fixture
def admin(tmp_path, monkeypatch):
    """Return a CliBed with the users alice and bob, in which commands cannot reach lldap."""
    monkeypatch.chdir(tmp_path)
    cli_bed = CliBed(one_admin_bed(), family=["bob"])
    cli_bed.apply()
    cli_bed.knows_lldap = False
    # While a command waits, the operator advances by single steps, so the command sees every
    # intermediate state.
    cli_bed.meanwhile = cli_bed.bed.step
    return cli_bed


@pytest.fixture
def cli_bed(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    cli_bed = CliBed(one_admin_bed())
    cli_bed.apply()
    return cli_bed


@pytest.fixture
def doctor_bed(tmp_path):
    with ExitStack() as stack:
        yield DoctorBed(stack, tmp_path)


@pytest.fixture
def check(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def write_and_validate(files, *flags, path="."):
        for name, content in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            documents = content if isinstance(content, list) else [content]
            text = content if isinstance(content, str) else yaml.safe_dump_all(documents)
            (tmp_path / name).write_text(text)
        return validate("", *flags, paths=[path])

    return write_and_validate
