"""An admin at a terminal, whose commands let the operator work while they wait."""

import pytest

from tests.controller.commands.people.home import Home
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
