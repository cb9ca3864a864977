"""Tests the checks of `make publish`, the release notes and the GitHub workflows.

Nothing is published here. `make cluster-test` covers successful publishing.
"""

import os
import re
import shutil
import subprocess

import pytest
import yaml

from controller.version import VERSION
from tests.compat.released.commits import NO_HISTORY
from tests.support.docpages import DOCS, ROOT, blocks, saved_file
from tests.support.makefile import makefile_text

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
    assert make("check-publish", f"REGISTRY={registry}", f"TAG=v{VERSION}").returncode == 0
    ran = make("check-publish", f"REGISTRY={registry}", "TAG=v0.0.1")
    assert f"the tag v0.0.1 is not v{VERSION}" in ran.stderr


def test_install_steps_in_release_notes_match_the_manual():
    secret, values, *_ = blocks(ROOT / ".github/release-notes.md")
    assert secret.text in (DOCS / "run/install.md").read_text()
    of_page = saved_file("start.md")
    del of_page["image"]
    assert yaml.safe_load(values.text) == of_page


@pytest.mark.parametrize("path", WORKFLOWS, ids=lambda path: path.stem)
def test_workflows_use_only_repo_commands_pinned_actions_and_minimal_permissions(path):
    targets = re.findall(r"^([a-z-]+):", makefile_text(ROOT), re.MULTILINE)
    workflow = yaml.safe_load(path.read_text())
    assert workflow["permissions"] == {"contents": "read"}
    for name, job in workflow["jobs"].items():
        assert ("permissions" in job) == (name == "publish")
        for step in job.get("steps", []):
            if "run" in step:
                called = r'\.ci/run "\$STAGE"|\.github/unchanged-fork\.sh|'
                called += rf"make ({'|'.join(targets)})( [A-Z]+=[\w/\"${{}}]+)*"
                assert re.fullmatch(called, step["run"])
            else:
                assert re.search(r"@[0-9a-f]{40}$", step["uses"]), "a tag can be moved"


def jobs_of(workflow):
    return yaml.safe_load((ROOT / f".github/workflows/{workflow}.yaml").read_text())["jobs"]


@pytest.mark.parametrize(("workflow", "job"), [("test", "test"), ("histories", "new-lldap")])
def test_stages_run_on_the_python_of_the_image(workflow, job):
    (version,) = re.findall(r"ARG PYTHON=python:([\d.]+)-", (ROOT / "Dockerfile").read_text())
    settings = [step.get("with", {}) for step in jobs_of(workflow)[job]["steps"]]
    assert [each["python-version"] for each in settings if "python-version" in each] == [version]


def test_weekly_workflow_runs_stages_after_downloading_newest_lldap():
    *_, download, stage = jobs_of("histories")["new-lldap"]["steps"]
    command = make("--dry-run", *download["run"].split()[1:]).stdout.splitlines()[-1]
    assert command.endswith("hack.tools.lldapserver --newest")
    assert stage == {"run": '.ci/run "$STAGE"'}


def test_pull_requests_build_the_image_with_the_builder_and_the_command_of_a_release():
    *actions, build = jobs_of("test")["image"]["steps"]
    assert actions == jobs_of("release")["publish"]["steps"][: len(actions)]
    assert build == {"run": "make image"}
    command = make("--dry-run", "image").stdout.splitlines()[-1]
    assert command.startswith("docker buildx build ")
    assert command in make("--dry-run", "release").stdout.splitlines()


def git(folder, *arguments):
    identity = ["-c", "user.name=test", "-c", "user.email=test@example.org"]
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder)}
    command = ["git", "-C", folder, *identity, *arguments]
    subprocess.run(command, env=environment, capture_output=True, check=True)


def commit(folder, message):
    git(folder, "commit", "--allow-empty", "--message", message)


@pytest.mark.skipif(not shutil.which("git"), reason=NO_HISTORY)
@pytest.mark.parametrize(
    ("gh", "changed", "unchanged"),
    [
        pytest.param("echo PARENT", "", "true", id="the parent's newest commit"),
        pytest.param("echo PARENT", "parent", "true", id="an earlier commit of the parent"),
        pytest.param("echo PARENT", "fork", "false", id="a commit of the fork"),
        pytest.param("true", "", "false", id="no fork"),
        pytest.param("echo PARENT; false", "", "false", id="GitHub fails"),
        pytest.param("echo PARENT-gone", "", "false", id="the parent is gone"),
    ],
)
def test_only_a_fork_at_a_commit_of_its_parent_counts_as_unchanged(
    gh, changed, unchanged, tmp_path
):
    """The fork is a shallow clone, as on GitHub's runner. A script stands in for `gh`."""
    parent = tmp_path / "parent"
    git(tmp_path, "init", "parent")
    commit(parent, "an earlier commit")
    commit(parent, "the release")
    git(tmp_path, "clone", "--depth=1", parent.as_uri(), "fork")
    if changed:
        commit(tmp_path / changed, "a later commit")
    (tmp_path / "gh").write_text(f"#!/bin/sh\n{gh.replace('PARENT', parent.as_uri())}\n")
    (tmp_path / "gh").chmod(0o755)
    environment = {
        "PATH": f"{tmp_path}:{os.environ['PATH']}",
        "GITHUB_REPOSITORY": "team/lldap-operator",
        "GITHUB_OUTPUT": str(tmp_path / "output"),
    }
    script = ROOT / ".github/unchanged-fork.sh"
    subprocess.run([script], cwd=tmp_path / "fork", env=environment, check=True)
    assert (tmp_path / "output").read_text() == f"unchanged={unchanged}\n"


def holds(condition, values):
    """Evaluate the condition of a job, after replacing each key of `values` in it."""
    words = {"!cancelled()": "True", "&&": "and", "||": "or"}
    for written, meant in (words | {name: repr(value) for name, value in values.items()}).items():
        condition = condition.replace(written, meant)
    return eval(condition, {})


@pytest.mark.parametrize(
    ("check", "unchanged", "tests", "is_published"),
    [
        ("success", "false", "success", True),
        ("success", "false", "failure", False),
        ("success", "", "failure", False),
        ("success", "true", "failure", True),
        ("failure", "", "success", False),
    ],
)
def test_release_needs_passing_tests_unless_fork_is_unchanged(
    check, unchanged, tests, is_published
):
    """`tests` is the result that the tests have if they run."""
    jobs = jobs_of("release")
    values = {"needs.check.result": check, "needs.check.outputs.unchanged": unchanged}
    is_tested = check == "success" and holds(jobs["test"]["if"], values)
    assert is_tested == (check == "success" and unchanged != "true")
    values["needs.test.result"] = tests if is_tested else "skipped"
    assert jobs["publish"]["needs"] == ["check", "test"]
    assert holds(jobs["publish"]["if"], values) == is_published
