"""Builds the folders of deploy/, and overlays on them, with `kubectl kustomize`."""

import functools
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from tests.support.fastyaml import parse_manifests
from tests.support.tuning import TUNING

ROOT = Path(__file__).parents[2]
DEPLOY = ROOT / "deploy"


def _kubectl():
    """Return the path of kubectl, or "" if it is not on PATH.

    Some vendors ship a dispatcher as `kubectl`, with versioned binaries next to it. Prefer
    `kubectl.1.32` in that case.
    """
    found = shutil.which("kubectl") or ""
    beside = Path(found).resolve().with_name("kubectl.1.32")
    return str(beside) if found and beside.exists() else found


KUBECTL = _kubectl()
NO_KUBECTL = "needs kubectl on PATH"
SECONDS = 60.0


FOLDERS = sorted(
    str(file.parent.relative_to(DEPLOY))
    for pattern in ("kustomization.yaml", "Kustomization")
    for file in DEPLOY.rglob(pattern)
    if yaml.safe_load(file.read_text())["kind"] == "Kustomization"
)
"""The folders of deploy/ that can be applied on their own, which excludes kustomize components."""


def build(folder):
    """Return the manifests that kustomize builds from a folder. Skip the test without kubectl."""
    return parse_manifests(_built(DEPLOY / folder))


@functools.cache
def _built(folder):
    if not KUBECTL:
        pytest.skip(NO_KUBECTL)
    # The environment has no proxy, home or PATH, so kubectl finds no kubeconfig and no git.
    built = subprocess.run(
        [KUBECTL, "kustomize", str(folder)],
        env={"HOME": "/nonexistent", "PATH": "", **TUNING},
        capture_output=True,
        text=True,
        timeout=SECONDS,
        check=False,
    )
    assert built.returncode == 0, built.stderr
    assert not built.stderr, f"kustomize warns: {built.stderr}"
    return built.stdout


def overlay(folder, text):
    """Write `text` as the kustomization.yaml of `folder`, and return the built manifests.

    The word DEPLOY in `text` is replaced with the relative path to deploy/.
    """
    relative = Path("../" * len(folder.resolve().parts[1:])) / str(DEPLOY)[1:]
    (folder / "kustomization.yaml").write_text(text.replace("DEPLOY", str(relative)))
    return build(folder)


def one(manifests, kind, name=""):
    """Return the manifest of this kind (and name, if given), and assert that it is unique."""
    found = [
        each
        for each in manifests
        if each["kind"] == kind and name in {"", each["metadata"]["name"]}
    ]
    assert len(found) == 1, [each["metadata"]["name"] for each in found]
    return found[0]


def identity(manifest):
    """Return the API group, kind, namespace and name, which together identify an object."""
    metadata = manifest["metadata"]
    return (
        manifest["apiVersion"].rpartition("/")[0],
        manifest["kind"],
        metadata.get("namespace", ""),
        metadata["name"],
    )
