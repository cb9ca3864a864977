"""deploy/install.yaml. test_life.py installs it on a real API server, and runs the operator."""

import json
import shutil

import pytest

from controller.commands.generate.rawmanifest import FOLDERS, raw_manifest
from tests.support.cluster import documents
from tests.support.kustomize import DEPLOY, build, identity, one


@pytest.mark.slow
def test_it_has_what_kustomize_builds_but_for_the_hash_in_a_name():
    built = [each for folder in FOLDERS for each in build(folder)]
    hashed = one(built, "ConfigMap")["metadata"]["name"]
    built = json.loads(json.dumps(built).replace(hashed, "lldap-operator-config"))
    assert sorted(documents(DEPLOY / "install.yaml"), key=identity) == sorted(built, key=identity)


def test_a_kustomization_with_more_than_the_generator_knows_is_refused(tmp_path):
    copy = shutil.copytree(DEPLOY, tmp_path / "deploy")
    with (copy / "operator" / "kustomization.yaml").open("a") as file:
        file.write("namePrefix: x\n")
    with pytest.raises(ValueError, match="deploy/operator uses namePrefix"):
        raw_manifest(tmp_path, {})
