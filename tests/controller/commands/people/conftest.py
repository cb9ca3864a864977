"""An admin at a terminal, whose commands let the operator work while they wait."""

from importlib import import_module
from types import SimpleNamespace

import pytest

from controller.commands.table import COMMANDS
from tests.controller.commands.people.home import Home
from tests.support.bed import Bed
from tests.support.commandline import BedServers, parse
from tests.support.docsetups import one_admin
from tests.support.migration import apply_text, export
from tests.support.oneadmin import one_admin_bed


class Admin:
    """Has exported alice, bob and family into `folder`, and applied that."""

    def __init__(self, folder, capsys):
        self.bed, self.folder, self._capsys = Bed(), folder, capsys
        self.is_operator_running = True
        one_admin(self.bed)
        assert export(self.bed, "--access-only", "--output", str(folder)).code == 0
        self.apply()

    def apply(self):
        for path in sorted(self.folder.rglob("*.yaml")):
            apply_text(self.bed, path.read_text())
        self.bed.run(3)

    def run(self, line, *more, cluster=True):
        """Return the exit code and both streams. The command knows nothing of lldap."""
        arguments, clock = parse(*line.split(), *more), self.bed.clock
        servers = BedServers(self.bed, arguments, {}, cluster=cluster)
        servers.clock = SimpleNamespace(now=clock.now, monotonic=clock.monotonic, wait=self.wait)
        module = import_module(f"controller.commands.{COMMANDS[arguments.command].module}")
        self._capsys.readouterr()
        return module.main(arguments, servers), *self._capsys.readouterr()

    def create(self, line, **options):
        return self.run(f"create {line} --output", self.folder, **options)

    def wait(self, _condition, seconds):
        self.bed.clock.advance(seconds)
        if self.is_operator_running:
            self.bed.step()

    def can_log_in(self, user, password):
        return self.bed.login(user, password.removesuffix("\n")) == 200


@pytest.fixture
def admin(tmp_path, capsys):
    return Admin(tmp_path / "accounts", capsys)


@pytest.fixture
def home(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    home = Home(one_admin_bed())
    home.apply()
    return home
