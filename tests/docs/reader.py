"""Runs the code blocks of a page, and checks the status of the objects that the page applies."""

import re
from dataclasses import replace

import yaml

from controller.api import API_VERSION
from tests.support.docwalk import Walk

INSTANCE_LABEL = "lldap-operator.lukidoescode.com/lldap-instance"


def our_objects(block):
    # Other blocks may be parts of a file, which are not valid YAML on their own.
    documents = yaml.safe_load_all(block.text) if API_VERSION in block.text else ()
    return [each for each in documents if each and each.get("apiVersion") == API_VERSION]


class Reader(Walk):
    """A Walk that also checks the Ready reason of a saved file's objects once it is applied."""

    def __init__(self, bed, shell):
        super().__init__(bed, shell)
        self._saved = {}

    def _manifest(self, block):
        super()._manifest(block)
        if block.file:
            self._saved[block.file] = block

    def _command(self, block):
        super()._command(block)
        for name, saved in self._saved.items():
            if re.search(rf"apply --server-side.* -f {name}\s", block.text):
                for document in our_objects(saved):
                    self._check_saved(saved, document)

    def _check_saved(self, block, document):
        metadata = document["metadata"]
        if metadata["name"].startswith("default--lldap-"):
            block = replace(block, remark="becomes: BuiltIn")
        # Skip objects that are labelled for another operator instance, because none runs here.
        if INSTANCE_LABEL not in metadata.get("labels", {}):
            self._check(block, document)
