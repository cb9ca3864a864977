"""What `make publish` refuses, and what the workflows may do. `make cluster-test` publishes."""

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
def test_a_registry_that_is_no_host_and_path_is_refused_before_the_build(registry):
    ran = make("publish", f"REGISTRY={registry}")
    assert (ran.returncode, ran.stdout) == (2, "")
    assert "REGISTRY must be HOST/PATH" in ran.stderr


@pytest.mark.parametrize("registry", ["localhost:5000", "127.0.0.1:5000/a/b", "example.org/Team/"])
def test_only_the_tag_of_this_version_is_published(registry):
    assert make("check-target", f"REGISTRY={registry}", f"TAG=v{VERSION}").returncode == 0
    ran = make("check-publish", f"REGISTRY={registry}", "TAG=v0.0.1")
    assert f"the tag v0.0.1 is not v{VERSION}" in ran.stderr


def test_nothing_is_built_while_the_check_of_released_names_fails(tmp_path):
    python = tmp_path / "python"
    python.write_text('#!/bin/sh\necho "$@"; exit 1\n')
    python.chmod(0o755)
    ran = make("publish", "REGISTRY=localhost:5000", f"BIN={tmp_path}", "--old-file=.venv/.set-up")
    assert (ran.returncode, ran.stdout) == (2, "-m tests.compat.released --check\n")


def test_the_notes_of_a_release_install_what_the_start_page_does():
    secret, values, *_ = blocks(ROOT / ".github/release-notes.md")
    assert secret.text.partition("pipx")[0] in (DOCS / "start.md").read_text()
    of_page = saved_file("start.md")
    del of_page["image"]
    assert yaml.safe_load(values.text) == of_page


@pytest.mark.parametrize("path", WORKFLOWS, ids=lambda path: path.stem)
def test_a_workflow_runs_only_what_can_be_run_by_hand_with_the_least_permissions(path):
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
