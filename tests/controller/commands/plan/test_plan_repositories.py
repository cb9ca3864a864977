"""Tests of `validate` and `plan` on sample repositories in the styles of Flux, Argo CD and Helm."""

import base64
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from controller.api import API_VERSION, GROUP, VERSION
from sandbox.lldap.http import LldapServer
from tests.support import appliers
from tests.support.bed import ADMIN_PASSWORD, HASH_KEY
from tests.support.docpages import DOCS, ROOT
from tests.support.envtest import wait_until
from tests.support.helm import HELM, helm
from tests.support.kustomize import DEPLOY, KUBECTL, NO_KUBECTL, build
from tests.support.manifestfiles import user, validate
from tests.support.planning import apply, foreseen, happened, observe, plan, report
from tests.support.realbed import RealApiServerBed

pytestmark = pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)

PRODUCTION = "people/overlays/production"


@pytest.fixture
def checkout(tmp_path, monkeypatch):
    """Return a function that copies a sample repository and makes it the working directory."""

    def copy(style):
        shutil.copytree(ROOT / "tests/data/repositories" / style, tmp_path / style)
        monkeypatch.chdir(tmp_path / style)

    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/kubectl").symlink_to(KUBECTL)
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}:{os.environ['PATH']}")
    return copy


def edit(file, old, new):
    text = Path(file).read_text()
    assert old in text
    Path(file).write_text(text.replace(old, new, 1))


def check(style):
    """Run `validate` as the manual recommends for a Flux, Argo CD or Helm repository."""
    if style == "helm":
        return validate(helm("template", "people", "people"))
    return validate(paths=["."] if style == "flux" else ["-k", PRODUCTION])


@pytest.mark.parametrize(("style", "count"), [("flux", 5), ("argocd", 4), ("helm", 4)])
def test_validate_accepts_correct_flux_argocd_and_helm_repositories(checkout, style, count):
    checkout(style)
    code, lines = check(style)
    assert (code, lines[-1]) == (0, f"{count} objects, 0 mistakes, 0 warnings")


def test_validate_lists_flux_variables_and_external_secrets_as_not_checked(checkout):
    checkout("flux")
    assert check("flux")[1][:-1] == [
        (
            "apps/people/app/alice.yaml:8: not checked: LldapUser team-a/alice and 1 more object: "
            "spec.email: it has the variable ${DOMAIN}"
        ),
        (
            "apps/wiki/app/bind.yaml:9: not checked: LldapUser team-a/wiki: "
            "spec.passwordSecretRef: the Secret is made from its ExternalSecret"
        ),
    ]


@pytest.mark.parametrize(("style", "says"), [("argocd", "Give -k"), ("helm", "helm template")])
def test_validate_asks_for_kustomize_or_helm_build_when_given_unbuilt_repository(
    bed, checkout, style, says
):
    checkout(style)
    code, (line, _summary) = validate(paths=["."])
    assert (code, says in line) == (0, True)
    assert plan(bed, None, ".", "--prune", "--namespace=team-a")[0] == 2


PLANTED = {
    "flux": {
        'write "family"': ("apps/people/app/alice.yaml", "[family]", "[famliy]"),
        "write username": ("apps/people/app/bob.yaml", "username", "userName"),
        "cycle media → media": ("apps/people/app/groups.yaml", "[family]", "[media]"),
        "declares the same": ("apps/wiki/app/bind.yaml", "username: wiki", "username: Alice"),
    },
    "argocd": {
        'write "family"': ("people/base/alice.yaml", "[family]", "[famliy]"),
        "has this address too": (f"{PRODUCTION}/bob.yaml", "bob@", "alice@"),
        "nearest is includeGroups": ("people/base/groups.yaml", "includeGroups", "includes"),
    },
    "helm": {
        'write "media"': ("people/values.yaml", "{groups: [media]}", "{groups: [meida]}"),
        "must be true or false": ("people/values.yaml", "alice: {", "alice: {disabled: 'no', "),
        "write displayName": ("people/templates/groups.yaml", "displayName", "displayname"),
    },
}


@pytest.mark.parametrize(("style", "says"), [(s, says) for s in PLANTED for says in PLANTED[s]])
def test_validate_finds_mistakes_in_flux_argocd_and_helm_repositories(checkout, style, says):
    checkout(style)
    edit(*PLANTED[style][says])
    code, lines = check(style)
    assert code == 1
    assert says in "\n".join(lines)


# --- the plan compared with the result of a sync ---------------------------------------------

DONE = {
    ("alice", "disable"),
    ("alice", "leaves", "family"),
    ("alice", "leaves", "media"),
    ("bob", "delete"),
    ("carol", "create"),
    ("carol", "joins", "family"),
    ("carol", "joins", "media"),
}
CAROL = user("carol", "team-a", groups=["family"])


@pytest.fixture
def cluster(crds):
    with RealApiServerBed(crds) as bed:
        apply(bed, [user("neighbour")])
        yield bed


def compare(bed, sync, objects, *flags):
    """Run `plan`, call `sync`, and return the changes that happened in lldap.

    Assert that the plan predicted exactly these changes, and that a second plan finds none.
    """
    flags = (*flags, "--prune")
    before, said = observe(bed), report(bed, objects, *flags)
    sync()
    bed.settle_deletions()
    # The account of an object of Flux or Argo CD is deleted after five minutes in the recycle bin.
    bed.run(360, step=120)
    done = set(happened(before, observe(bed)))
    assert set(foreseen(said)) == done
    assert (said["blocked"], plan(bed, objects, *flags)[0]) == ([], 0)
    return done


@pytest.mark.slow
@pytest.mark.envtest
def test_plan_matches_result_of_flux_sync(checkout, cluster):
    inventory = set()

    def sync():
        built = subprocess.check_output([KUBECTL, "kustomize", "apps/people/app"])
        objects = list(yaml.safe_load_all(built.replace(b"${DOMAIN}", b"example.org")))
        for each in objects:
            appliers.flux(cluster, each)
        applied = {(each["kind"], each["metadata"]["name"]) for each in objects}
        for gone in inventory - applied:
            cluster.delete(*gone)
        inventory.clear()
        inventory.update(applied)

    checkout("flux")
    flags = ("-k", "apps/people/app", "--selector=kustomize.toolkit.fluxcd.io/name=people")
    assert ("bob", "joins", "media") in compare(cluster, sync, None, *flags)
    edit("apps/people/app/alice.yaml", "spec:\n", "spec:\n  disabled: true\n")
    edit("apps/people/app/kustomization.yaml", "bob", "carol")
    Path("apps/people/app/carol.yaml").write_text(yaml.safe_dump(CAROL))
    assert compare(cluster, sync, None, *flags) == DONE
    appliers.patch(cluster, CAROL, {"spec": {"disabled": True}})
    cluster.settle()
    assert ("carol", "enable") in compare(cluster, sync, None, *flags)


@pytest.mark.slow
@pytest.mark.envtest
def test_plan_matches_result_of_client_side_apply_of_overlay(checkout, cluster, crds):
    flags = ("-k", PRODUCTION, "--selector=app=people")
    kinds = [f"--prune-allowlist={GROUP}/{VERSION}/Lldap{each}" for each in ("User", "Group")]

    def sync():
        manager = "--field-manager=argocd-controller"
        appliers.run(crds, KUBECTL, "apply", manager, "--prune", *kinds, *flags)

    checkout("argocd")
    assert ("bob", "joins", "media") in compare(cluster, sync, None, *flags)
    edit("people/base/kustomization.yaml", "bob", "carol")
    Path("people/base/carol.yaml").write_text(yaml.safe_dump(CAROL))
    disabled = {"apiVersion": API_VERSION, "kind": "LldapUser", "metadata": {"name": "alice"}}
    Path(PRODUCTION, "bob.yaml").write_text(json.dumps(disabled | {"spec": {"disabled": True}}))
    assert plan(cluster, None, ".")[0] == 2
    assert compare(cluster, sync, None, *flags) == DONE


@pytest.mark.slow
@pytest.mark.envtest
def test_plan_matches_result_of_helm_upgrade(checkout, cluster, crds):
    def sync():
        appliers.run(crds, HELM, "upgrade", "--install", "people", "people", "--namespace=team-a")

    checkout("helm")
    flag = "--selector=app.kubernetes.io/managed-by=Helm"
    assert ("bob", "joins", "media") in compare(cluster, sync, helm("template", "people"), flag)
    edit("people/values.yaml", "alice: {", "alice: {disabled: true, ")
    edit("people/values.yaml", "bob: {groups: [media]}", "carol: {groups: [family]}")
    assert compare(cluster, sync, helm("template", "people"), flag) == DONE


# --- the CI job and pre-commit hook of the manual --------------------------------------------


@pytest.fixture
def job(checkout, cluster, crds, tmp_path):
    """Return a function that runs the example workflow's steps as a user of the cluster.

    It leaves out the step that comments on GitHub. Like GitHub, it stops at the first step that
    fails. It returns the name and the output of that step, or two empty strings.
    """
    workflow = yaml.safe_load((DOCS / "examples/github/lldap-plan.yml").read_text())["jobs"]["plan"]
    steps = {each["name"]: each for each in workflow["steps"] if "run" in each}
    del steps["Comment"]
    (tmp_path / "bin/lldap-operator").write_text(f'#!/bin/sh\n{sys.executable} -m controller "$@"')
    (tmp_path / "bin/lldap-operator").chmod(0o755)
    checkout("argocd")
    Path("accounts").mkdir()
    Path("accounts/kustomization.yaml").write_text("resources: [../people/overlays/production]")
    runner = {"PATH": os.environ["PATH"], "PYTHONPATH": ROOT, "RUNNER_TEMP": tmp_path}
    runner |= workflow["env"] | {"LLDAP_VIRTUAL_GROUP_NAMESPACE": "lldap-system"}

    def run(identity):
        filled_in = {
            "LLDAP_URL": server.url,
            "LLDAP_ADMIN_USERNAME": "admin",
            "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD,
            "LLDAP_CLUSTER_ID": cluster.operator.settings.cluster,
            "HASH_KEY_BASE64": base64.b64encode(HASH_KEY).decode(),
            "KUBECONFIG_TEXT": crds.write_kubeconfig(identity).read_text(),
        }
        for name, step in steps.items():
            env = runner | {key: filled_in[key] for key in step.get("env", ())}
            command = ["/bin/bash", "-ec", step["run"]]
            ran = subprocess.run(command, env=env, capture_output=True, text=True, check=False)
            if ran.returncode:
                return name, ran.stdout + ran.stderr
        return "", ""

    with LldapServer(cluster.lldap) as server:
        yield run


@pytest.mark.slow
@pytest.mark.envtest
@pytest.mark.skipif(not shutil.which("jq"), reason="needs jq")
def test_ci_job_from_guide_makes_a_plan_once_plan_role_is_bound(job, crds, tmp_path):
    def kubectl(*words):
        return appliers.run(crds, KUBECTL, *words)

    (role,) = build("plan-role")
    name = role["metadata"]["name"]
    comment = tmp_path / "plan.md"
    assert job(crds.tenant)[0] == "Plan"
    assert f"Bind the ClusterRole {name}" in comment.read_text()
    kubectl("apply", "-k", DEPLOY / "plan-role")
    kubectl("create", "clusterrolebinding", name, "--clusterrole", name, "--user=tenant")
    try:
        with crds.session(crds.tenant) as session:
            path = f"{crds.url}/api/v1/namespaces/kube-system"
            wait_until(lambda: session.get(path, timeout=10).ok, "the binding counts")
        step, output = job(crds.tenant)
    finally:
        kubectl("delete", "clusterrolebinding", name)
    assert "create; email: bob@example.org; joins media" in comment.read_text()
    # The selector matches no object yet, so `plan` cannot rule out that the neighbour is pruned.
    assert (step, '["LldapUser team-a/neighbour"]' in output) == ("Reject deletions", True)


@pytest.mark.slow
@pytest.mark.envtest
@pytest.mark.skipif(not shutil.which("jq"), reason="needs jq")
def test_ci_job_from_guide_rejects_mistake_and_deletion_but_not_lock_out(
    job, cluster, crds, tmp_path
):
    alice = "people/base/alice.yaml"
    edit(alice, "Ignore", "GenerateOnce")
    appliers.run(crds, KUBECTL, "apply", "--server-side", "-k", "accounts")
    cluster.settle()

    edit(alice, "[family]", "[famliy]")
    step, output = job(crds.admin)
    assert (step, 'write "family"' in output) == ("Validate", True), output

    edit(alice, "[famliy]", "[family]\n  disabled: true")
    assert job(crds.admin) == ("", "")
    assert "disable" in (tmp_path / "plan.md").read_text()

    edit("people/base/kustomization.yaml", "  - alice.yaml\n", "")
    step, output = job(crds.admin)
    assert (step, '["user alice"]' in output) == ("Reject deletions", True), output


def test_pre_commit_hook_validates_whole_repository(checkout):
    (hook,) = yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())
    assert f"id: {hook['id']}" in (DOCS / "guides/validate-and-plan.md").read_text()
    assert (hook["entry"], hook["pass_filenames"]) == ("lldap-operator validate", False)
    checkout("flux")
    assert validate(paths=hook["args"])[0] == 0
    Path("apps/people/app/groups.yaml").unlink()
    assert validate(paths=hook["args"])[0] == 1
