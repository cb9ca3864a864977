"""Runs the README's steps from install.yaml to a login, for the docs tests and the e2e tests."""

import re

import yaml

from tests.docs.sections import ONE_ADMIN_ROUTE, README
from tests.support.docpages import blocks

_STEPS = README.read_text().splitlines()
(_APPLY,) = (line for line in _STEPS if line.startswith("**4. Apply it."))
(_EXAMPLE,) = (block.text for block in blocks(README) if block.file == "dana.yaml")
PASSWORD = next(yaml.safe_load_all(_EXAMPLE))["stringData"]["password"]
EDITS = dict(re.findall(r"^\| `(\w+)` \| `([^`]+)` \|", README.read_text(), re.MULTILINE))
"""The example values of the README's table, by their keys in install.yaml."""


def follow_default_route(reader, folder, **own_values):
    """Run the README's commands in `folder`, up to the section on the setup for one admin.

    The copy of install.yaml is edited only in the lines below an EDIT comment, so the route fails
    if it needs a value that has no such mark.
    """
    reader.go(README, stop=_APPLY)
    values, manifest = EDITS | own_values, folder / "install.yaml"
    marked = re.compile(r"(# EDIT.*\n *(\w+): ).*")
    edited = marked.sub(lambda found: found[1] + values.pop(found[2]), manifest.read_text())
    assert not values, f"install.yaml has no EDIT mark for {list(values)}"
    manifest.write_text(edited)
    reader.go(README, start=_APPLY, stop=ONE_ADMIN_ROUTE)
