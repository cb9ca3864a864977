"""Tests that `plan` reports deletions even if its input is uncertain or its output truncated."""

import subprocess

import pytest
import yaml

from controller.commands.appliers.managers import FLUX
from controller.commands.plan.formats import as_markdown
from controller.commands.plan.result import (
    Blocked,
    Plan,
    PlannedAction,
    PlannedChange,
    PossibleDeletion,
)
from tests.support import appliers
from tests.support.docpages import DOCS
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.manifestfiles import user
from tests.support.planning import apply, lines, plan, report

LABELS = {"labels": {"app": "people"}}
ALICE, BOB = (user(name, "team-a", LABELS) for name in ("alice", "bob"))
# The objects of `synced` belong to Flux.
PRUNED = (
    "move to the recycle bin, and then delete the account; it leaves its declared groups at once; "
    "its password is destroyed after 5 minutes"
)


@pytest.fixture
def synced(bed):
    for each in (ALICE, BOB):
        appliers.flux(bed, each)
    appliers.flux(bed, user("wiki", "team-a"), "wiki")
    bed.run(3)
    return bed


def possible(bed, objects, *flags):
    found = report(bed, objects, "--prune", *flags)["may_be_deleted"]
    return [each["object"].partition("/")[2] for each in found]


def test_prune_lists_unmatched_objects_as_possible_deletions_if_manifest_name_has_variable(synced):
    flag = f"--selector={FLUX}/name=people"
    assert possible(synced, [user("${APP}")], flag) == ["alice", "bob"]
    assert possible(synced, [ALICE, user("${APP}")], flag) == ["bob"]
    code, text = plan(synced, [ALICE, user("${APP}")], "--prune", flag)
    assert code == 1
    assert text.endswith("0 to create, 0 to change, 0 to delete, 1 may be deleted")


def test_prune_treats_label_with_variable_as_matching_selector(synced):
    alice = user("alice", None, {"labels": {"app": "${APP}"}})
    found = lines(synced, [alice], "--prune", "-l", "app=people")
    assert [line for line in found if line[0] == "-"] == [f"- bob {PRUNED}"]


@pytest.mark.parametrize("name", ["poeple", "wiki"])
def test_prune_lists_possible_deletion_and_warns_when_selector_is_wrong(synced, name):
    flag = f"--selector={FLUX}/name={name}"
    assert possible(synced, [ALICE], flag) == ["bob"]
    assert "warning: --selector matches none of" in plan(synced, [ALICE], "--prune", flag)[1]


def test_prune_lists_whole_namespace_as_possible_deletions_if_all_manifests_are_new(synced):
    assert possible(synced, [user("carol")], f"-l{FLUX}/name=poeple") == ["alice", "bob", "wiki"]


@pytest.mark.parametrize("flags", [["--prune"], []])
def test_plan_exits_2_when_selector_matches_no_manifest(synced, flags):
    code, text = plan(synced, [ALICE], "--selector=app=poeple", *flags)
    assert (code, "--selector matches no manifest" in text) == (2, True)


def test_prune_deletes_all_selected_objects_when_only_unselected_manifests_remain(synced):
    found = lines(synced, [user("wiki")], "--prune", "--selector=app=people")
    assert found[:2] == [f"- alice {PRUNED}", f"- bob {PRUNED}"]


@pytest.mark.parametrize("flags", [[], [f"-l{FLUX}/name=people"]])
def test_prune_lists_possible_deletion_in_namespace_without_remaining_manifests(synced, flags):
    appliers.flux(synced, user("carol", "team-b"))
    synced.run(3)
    assert possible(synced, [ALICE, BOB], *flags) == ["carol"]


def test_prune_spares_helm_object_only_with_exact_keep_annotation(bed):
    release, policy = {"meta.helm.sh/release-name": "people"}, "helm.sh/resource-policy"
    metadata = {
        "alice": {"annotations": release | {policy: "keep"}},
        "bob": {"annotations": release, "labels": {policy: "keep"}},
        "carol": {"annotations": release | {policy: "Keep"}},
    }
    apply(bed, [user(name, None, each) for name, each in metadata.items()])
    assert lines(bed, "", "--prune")[:2] == [
        "- bob delete the account; its password is destroyed at once",
        "- carol delete the account; its password is destroyed at once",
    ]


@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
def test_selector_from_guide_detects_user_removed_from_gitops_example(bed):
    assert "SELECTOR: app=people" in (DOCS / "examples/github/lldap-plan.yml").read_text()
    built = subprocess.check_output([KUBECTL, "kustomize", DOCS / "examples/gitops"], text=True)
    objects = list(yaml.safe_load_all(built.replace("namespace: people", "namespace: team-a")))
    objects = [
        each for each in objects if each["metadata"]["name"] in {"alice", "bob", "developers"}
    ]
    apply(bed, objects)
    rest = [each for each in objects if each["metadata"]["name"] != "bob"]
    assert (
        "- bob delete the account; its password is destroyed at once; "
        "delete the Secret team-a/bob-first-password"
        in lines(bed, rest, "--prune", "--selector=app=people")
    )


def deletion(name):
    return PlannedChange("user", name, PlannedAction.DELETE, steps=["delete the account"])


def test_truncated_markdown_plan_keeps_privileged_changes_and_deletions_first():
    many = [f"{number} {'x' * 200}" for number in range(400)]
    changes = [
        *(PlannedChange("user", "new", PlannedAction.CREATE, steps=[each]) for each in many),
        PlannedChange("user", "alice", privileged=True, steps=many),
        deletion("bob"),
    ]
    blocked = [Blocked("LldapUser people/x", "Conflict", each, new=False) for each in many]
    carol = PossibleDeletion("LldapUser people/carol", "why")
    comment = as_markdown(Plan(changes, blocked, many, many, [carol]))
    assert len(comment) < 65_536
    starts = [" ".join(line.split()[:2]) for line in comment.splitlines()[3:6]]
    assert starts == ["! alice", "- bob", "may be"]


def test_truncated_markdown_plan_counts_omitted_deletions():
    comment = as_markdown(Plan([deletion(f"user{n}") for n in range(3000)], [], ["w"], []))
    cut = 3000 - comment.count("delete the account")
    assert f"{cut + 1} more lines, {cut} of them deletions" in comment
