"""Tests the checks of `make publish`, the release notes and the GitHub workflows.

Nothing is published here. `make cluster-test` covers successful publishing.
"""

import re
import subprocess

import pytest
import yaml

from controller.version import VERSION
from tests.support.docpages import DOCS, ROOT, blocks, saved_file

WORKFLOWS = sorted((ROOT / ".github" / "workflows").glob("*.yaml"))


def make(*arguments):
    command = ["make", "--no-print-directory", *arguments]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    "registry", ["", "/team", "team", "oci://example.org/a", "example.org/a b"]
)
def test_make_publish_rejects_malformed_registry_before_building(registry):
    ran = make("publish", f"REGISTRY={registry}")
    assert (ran.returncode, ran.stdout) == (2, "")
    assert "REGISTRY must be HOST/PATH" in ran.stderr


@pytest.mark.parametrize("registry", ["localhost:5000", "127.0.0.1:5000/a/b", "example.org/Team/"])
def test_publish_checks_accept_only_the_tag_of_the_current_version(registry):
    assert make("check-target", f"REGISTRY={registry}", f"TAG=v{VERSION}").returncode == 0
    ran = make("check-publish", f"REGISTRY={registry}", "TAG=v0.0.1")
    assert f"the tag v0.0.1 is not v{VERSION}" in ran.stderr


def test_make_publish_builds_nothing_if_compatibility_check_fails(tmp_path):
    python = tmp_path / "python"
    python.write_text('#!/bin/sh\necho "$@"; exit 1\n')
    python.chmod(0o755)
    ran = make("publish", "REGISTRY=localhost:5000", f"BIN={tmp_path}", "--old-file=.venv/.set-up")
    assert (ran.returncode, ran.stdout) == (2, "-m tests.compat.released --check\n")


def test_install_steps_in_release_notes_match_the_start_page():
    secret, values, *_ = blocks(ROOT / ".github/release-notes.md")
    assert secret.text.partition("pipx")[0] in (DOCS / "start.md").read_text()
    of_page = saved_file("start.md")
    del of_page["image"]
    assert yaml.safe_load(values.text) == of_page


@pytest.mark.parametrize("path", WORKFLOWS, ids=lambda path: path.stem)
def test_workflows_use_only_repo_commands_pinned_actions_and_minimal_permissions(path):
    targets = re.findall(r"^([a-z-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE)
    workflow = yaml.safe_load(path.read_text())
    assert workflow["permissions"] == {"contents": "read"}
    for name, job in workflow["jobs"].items():
        assert ("permissions" in job) == (name == "publish")
        for step in job.get("steps", []):
            if "run" in step:
                called = r'\.ci/run "\$STAGE"|'
                called += rf"make ({'|'.join(targets)})( [A-Z]+=[\w/\"${{}}]+)*"
                assert re.fullmatch(called, step["run"])
            else:
                assert re.search(r"@[0-9a-f]{40}$", step["uses"]), "a tag can be moved"
