"""Runs the README's steps and the page "Before production", for the docs and e2e tests."""

import yaml

from tests.docs.sections import ONE_ADMIN_ROUTE, OPTIONS, README
from tests.support.docpages import DOCS, blocks

PRODUCTION = DOCS / "run/production.md"
SETTINGS_FILE = "lldap-operator-settings.yaml"
_ADMINS = DOCS / "guides/admins.md"
_FILES = {block.file: block.text for block in blocks(README) if block.file}
PASSWORD = next(yaml.safe_load_all(_FILES["dana.yaml"]))["stringData"]["password"]
SETTINGS = yaml.safe_load(_FILES[SETTINGS_FILE])["data"]
"""The values in the README's ConfigMap lldap-operator-settings."""
(STEP_4,) = (block.text for block in blocks(README) if "-f install.yaml" in block.text)
(PRODUCTION_SETTINGS,) = (yaml.safe_load(e.text)["data"] for e in blocks(PRODUCTION) if e.file)
"""The values in the same ConfigMap as "Before production" prints it."""
SAFEGUARDS = {name: value for name, value in PRODUCTION_SETTINGS.items() if name not in SETTINGS}
"""The values that "Before production" adds to that ConfigMap."""
(APPLY_SETTINGS,) = (block.text for block in blocks(PRODUCTION) if "rollout restart" in block.text)
"""The commands that apply the settings file and restart the operator."""


def follow_default_route(reader):
    """Run the README's commands, up to the section on the setup for one admin."""
    reader.go(README, stop=ONE_ADMIN_ROUTE)


def edit_settings(folder, **values):
    """Add or change values in the reader's settings file. The value None removes a setting."""
    file = folder / SETTINGS_FILE
    document = yaml.safe_load(file.read_text())
    data = document["data"] | values
    document["data"] = {name: value for name, value in data.items() if value is not None}
    file.write_text(yaml.safe_dump(document, sort_keys=False))


def follow_production_page(reader):
    """Follow "Before production", which replaces the settings file of `follow_default_route`."""
    reader.go(PRODUCTION)
    # The page links to this section for the first admin, grace.
    reader.go(_ADMINS, start="## Make an admin", stop="### A user in another namespace")


def restrict_namespaces(reader, folder):
    """Follow "Some namespaces only". The namespaces people, team-a and team-b must exist."""
    (lines,) = (block.text for block in blocks(OPTIONS) if "WATCH_NAMESPACES:" in block.text)
    file = folder / SETTINGS_FILE
    before = yaml.safe_load(file.read_text())["data"]
    file.write_text(file.read_text() + lines)
    assert yaml.safe_load(file.read_text())["data"] == before | yaml.safe_load(lines)
    reader.go(OPTIONS, start="## Some namespaces only", stop="### With Kustomize or Helm")
