"""The fixtures that the tests of several commands use."""

from contextlib import ExitStack

import pytest
import yaml

from tests.controller.commands.doctor.ward import Ward
from tests.controller.commands.people.home import Home
from tests.support.manifestfiles import validate
from tests.support.oneadmin import one_admin_bed


@pytest.fixture
def admin(tmp_path, monkeypatch):
    """A Home with only alice and bob, whose commands cannot reach lldap."""
    monkeypatch.chdir(tmp_path)
    home = Home(one_admin_bed(), family=["bob"])
    home.apply()
    home.knows_lldap = False
    home.meanwhile = home.bed.step  # A command then sees each step of the operator.
    return home


@pytest.fixture
def home(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    home = Home(one_admin_bed())
    home.apply()
    return home


@pytest.fixture
def ward(tmp_path):
    with ExitStack() as stack:
        yield Ward(stack, tmp_path)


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
