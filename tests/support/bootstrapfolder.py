"""Builds configuration folders for lldap's bootstrap.sh, to test `import-bootstrap`."""

import json

from controller.commands.migrate.bootstrap import read_content
from controller.commands.migrate.bootstrapfolder import BootstrapFolder
from controller.commands.writing.manifests import manifests
from tests.support.commandline import run_cli
from tests.support.migration import PLACE, VIRTUAL, Run


class Bootstrap:
    """A configuration folder for lldap's bootstrap.sh, which a test fills with JSON files."""

    def __init__(self, path):
        self.path = path
        self.files = 0

    def write(self, name, content):
        file = self.path / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content.encode() if isinstance(content, str) else content)

    def add(self, part, value):
        """Write `value` as JSON to a new numbered file in the subfolder `part`."""
        self.files += 1
        self.write(f"{part}/{self.files:03}.json", json.dumps(value))

    def user(self, user="alice", **fields):
        whole = {"id": user, "email": f"{user}@example.org", **fields}
        self.add("user-configs", whole)

    def group(self, name="devs", **fields):
        self.add("group-configs", {"name": name, **fields})

    def schema(self, name, kind="STRING", part="user-schemas", **f):
        flags = {"isEditable": False, "isList": False, "isVisible": True, **f}
        self.add(part, [{"name": name, "attributeType": kind, **flags}])

    def run(self, place=PLACE, *, passwords=False):
        run = Run()
        folder = BootstrapFolder(self.path, {}, run.report)
        content = read_content(folder, "admin", run.report, passwords=passwords)
        run.manifests = manifests(content, place, run.report)
        return run


def import_bootstrap(folder, *arguments, **environ):
    given = {"LLDAP_VIRTUAL_GROUP_NAMESPACE": VIRTUAL, **environ}
    return run_cli("import-bootstrap", str(folder.path), *arguments, environ=given)
