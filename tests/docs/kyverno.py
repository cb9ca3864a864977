"""Loads the sample Kyverno policies from docs/examples/kyverno."""

import yaml

from tests.support.docpages import DOCS

FOLDER = DOCS / "examples" / "kyverno"
PATTERNS = ["default-group", "group-names", "own-secrets"]


def policy(name):
    return next(yaml.safe_load_all((FOLDER / f"{name}.yaml").read_text()))
