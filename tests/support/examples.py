"""Loads the example manifests in docs/examples, and the commands in their comments."""

import re
from pathlib import Path

import yaml

from controller.api import API_VERSION
from tests.support.kubectl import PLURALS

FOLDER = Path(__file__).parents[2] / "docs" / "examples"
OPERATOR_NAMESPACE = "lldap-operator"


def documents():
    """Return the YAML documents of all example files, ordered by file name."""
    return [
        document
        for path in sorted(FOLDER.glob("*.yaml"))
        for document in yaml.safe_load_all(path.read_text())
    ]


def path_of(document):
    """Return the API path of the object that a manifest describes."""
    metadata = document["metadata"]
    place = f"namespaces/{metadata['namespace']}"
    if document["kind"] == "Secret":
        return f"/api/v1/{place}/secrets/{metadata['name']}"
    return f"/apis/{API_VERSION}/{place}/{PLURALS[document['kind']]}/{metadata['name']}"


def header_commands(path):
    """Return the kubectl commands in the comments of an example."""
    return re.findall(r"^#   (kubectl .*)", path.read_text(), re.MULTILINE)


def applied_files(path):
    """Return the files that an example's commands apply, which include the example itself."""
    names = re.findall(r" -f (\S+)", "\n".join(header_commands(path)))
    return [FOLDER.parents[1] / name for name in names]
