"""Tests the manual's steps for naming and pulling images, with each installer that they name."""

import shlex

import pytest
import yaml

from tests.support.cluster import new_cluster
from tests.support.docpages import DOCS, ROOT, blocks, saved_file
from tests.support.helm import render
from tests.support.kustomize import build, one, overlay

IMAGE_PAGE = DOCS / "run/image.md"
PULL_SECRETS, PATCH = (each.text for each in blocks(IMAGE_PAGE) if each.language == "yaml")


def pod_of(manifests, kind="Deployment"):
    return one(manifests, kind)["spec"]["template"]["spec"]


def with_helm(_folder):
    return render(**saved_file("start.md"), **yaml.safe_load(PULL_SECRETS))


def with_kustomize(folder):
    return overlay(folder, f"resources: [DEPLOY/operator]\n{PATCH}")


@pytest.mark.parametrize("install", [with_helm, with_kustomize])
def test_documented_pull_secret_reaches_the_operators_pods(install, tmp_path):
    (secret,) = pod_of(install(tmp_path))["imagePullSecrets"]
    assert f"create secret docker-registry {secret['name']} " in IMAGE_PAGE.read_text()


@pytest.mark.envtest
def test_pull_secret_of_raw_manifest_stays_when_the_manifest_is_applied_again():
    (patch,) = (each.text for each in blocks(IMAGE_PAGE) if "patch deployment" in each.text)
    apply = ("apply", "--server-side", "--force-conflicts", "-f", str(ROOT / "deploy/install.yaml"))
    with new_cluster() as cluster:
        cluster.kubectl(*apply)
        cluster.kubectl(*shlex.split(patch.replace("\\\n", ""))[1:])
        cluster.kubectl(*apply)
        found = cluster.kubectl("-n", "lldap-operator", "get", "deployments", "--output=yaml")
    assert pod_of(yaml.safe_load(found.stdout)["items"])["imagePullSecrets"] == [
        {"name": "registry"}
    ]


@pytest.mark.parametrize(("kind", "path"), [("Deployment", ""), ("StatefulSet", "library/")])
def test_full_image_names_of_quick_start_keep_tags_and_digests(kind, path, tmp_path):
    (images,) = (each.text for each in blocks(DOCS / "quickstart.md") if "newName" in each.text)
    (shipped,) = pod_of(build("lldap"), kind)["containers"]
    (named,) = pod_of(overlay(tmp_path, f"resources: [DEPLOY/lldap]\n{images}"), kind)["containers"]
    assert named["image"] == f"registry.example.org/{path}{shipped['image']}"


def test_readme_builds_and_pushes_the_image_as_the_image_page_does():
    commands = next(iter(blocks(IMAGE_PAGE))).text
    assert [line.split()[1] for line in commands.splitlines()] == ["build", "push"]
    assert commands in (ROOT / "README.md").read_text()
