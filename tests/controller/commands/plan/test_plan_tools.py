"""Tests that `plan` predicts how kubectl, Flux, Argo CD and Helm apply and prune objects."""

import argparse

import pytest

from controller.api import PAUSED_ANNOTATION
from controller.commands.appliers.managers import FLUX
from controller.commands.appliers.selector import parse_selector
from tests.support import appliers
from tests.support.envtest import admin_of
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.manifestfiles import group, secret, user
from tests.support.planning import apply, lines, plan
from tests.support.realbed import RealApiServerBed

CREW, OPS = group("crew"), group("ops")
IDA = user("ida", "team-a", groups=["crew"], firstName="Ida")
PAST = {"spec": {"expiresAt": "2020-01-01"}}
BACK = "~ ida enable; expiresAt: 2020-01-01 → (none); joins crew"


def annotated(body, annotations):
    return body | {"metadata": body["metadata"] | {"annotations": annotations}}


def labelled(body, **labels):
    return body | {"metadata": body["metadata"] | {"labels": labels}}


def test_plan_predicts_flux_reverting_kubectl_patch_unless_ssa_annotation_prevents_it(bed):
    apply(bed, [CREW])
    appliers.flux(bed, IDA)
    appliers.patch(bed, IDA, PAST)
    appliers.patch(bed, IDA, {"spec": {"lastName": "Li"}}, "flux-client-side-apply")
    bed.run(3)
    assert lines(bed, [IDA])[:2] == [
        BACK,
        (
            "warning: Flux undoes what kubectl set in spec.expiresAt of LldapUser team-a/ida: "
            "commit the change to keep it"
        ),
    ]
    for policy in ("Merge", "IfNotPresent", "Ignore"):
        assert plan(bed, [annotated(IDA, {f"{FLUX}/ssa": policy})]) == (0, "nothing to do")
    ignored = annotated(user("new"), {f"{FLUX}/ssa": "Ignore"})
    assert lines(bed, [ignored])[-1] == "no known changes, 1 unknown"


@pytest.mark.slow
@pytest.mark.envtest
@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
def test_plan_predicts_client_side_apply_removing_previously_applied_fields(crds):
    with RealApiServerBed(crds) as bed:
        apply(bed, [CREW])
        first = IDA | {"spec": IDA["spec"] | {"expiresAt": "2099-01-01"}}
        appliers.kubectl_apply(crds, annotated(first, {PAUSED_ANNOTATION: "false"}))
        appliers.patch(bed, IDA, {"spec": PAST["spec"] | {"lastName": "Li"}})
        bed.until(lambda: bed.current("LldapUser", "ida")[1] == "Expired")
        assert lines(bed, [IDA])[0] == BACK.replace("; joins", "; paused: false → (none); joins")
        appliers.kubectl_apply(crds, IDA)
        bed.until(lambda: bed.current("LldapUser", "ida")[1] == "Verified")
        bed.settle()
        assert bed.get("LldapUser", "ida")["spec"]["lastName"] == "Li"
        assert plan(bed, [IDA]) == (0, "nothing to do")


def test_plan_reports_patched_field_as_unknown_under_helm_3_unless_chart_changed_it(bed):
    apply(bed, [CREW, OPS])
    appliers.helm_3(bed, None, IDA)
    appliers.patch(bed, IDA, {"spec": {"groups": ["crew", "ops"]}})
    bed.run(3)
    unknown, summary = lines(bed, [IDA])
    assert unknown.startswith("unknown: whether applying changes spec.groups of LldapUser")
    assert summary == "no known changes, 1 unknown"
    assert lines(bed, [user("ida")])[0] == "~ ida firstName: Ida → (none); leaves crew, ops"
    appliers.helm_3(bed, IDA, user("ida"))
    bed.run(3)
    assert plan(bed, [user("ida")]) == (0, "nothing to do")


def test_plan_reports_removal_as_unknown_for_object_made_by_kubectl_create(bed):
    apply(bed, [CREW, OPS])
    bed.admin.post(bed.path("LldapUser"), IDA, query=[("fieldManager", "kubectl-create")])
    bed.run(3)
    assert plan(bed, [IDA]) == (0, "nothing to do")
    change, unknown, _ = lines(bed, [user("ida", groups=["ops"], firstName="Ida")])
    assert change == "~ ida joins ops"
    assert unknown.startswith("unknown: whether applying changes spec.groups of LldapUser")


def test_plan_keeps_list_entry_of_other_field_manager_and_reports_field_conflict(bed):
    shared = group("crew", allowedNamespaces=["team-b"])
    apply(bed, [shared])
    bed.clock.advance(5)
    appliers.server_side(bed, group("crew", allowedNamespaces=["auth"]), "auth")
    appliers.patch(bed, shared, {"spec": {"deletionPolicy": "Retain"}})
    bed.run(3)
    warning, summary = lines(bed, [shared])
    assert ("its file lacks them: auth." in warning, summary) == (True, "nothing to do")
    found = lines(bed, [group("crew", allowedNamespaces=["team-b"], deletionPolicy="Delete")])
    assert found[2].endswith("has set spec.deletionPolicy. The plan assumes --force-conflicts")


# --- pruning ---------------------------------------------------------------------------------


def deleted(bed, objects, *flags):
    return [line.split()[1] for line in lines(bed, objects, "--prune", *flags) if line[0] == "-"]


def test_prune_is_limited_by_selector_or_namespace(bed, tmp_path):
    wiki, chat = labelled(user("wiki"), app="wiki"), labelled(user("chat"), app="chat")
    apply(bed, [wiki, chat, labelled(user("mail", "team-b"), app="chat")])
    assert deleted(bed, [wiki]) == ["chat"]
    assert deleted(bed, [wiki], "-l", "app=wiki") == []
    assert deleted(bed, "", "-l", "app=chat") == ["chat"]
    assert deleted(bed, None, tmp_path, "-l", "app=chat") == ["chat", "mail"]
    assert deleted(bed, None, tmp_path, "-n", "team-b") == ["mail"]
    assert plan(bed, None, tmp_path, "--prune")[0] == 2
    assert plan(bed, None, tmp_path / "typo", "--prune", "-l", "app=chat")[0] == 2
    assert plan(bed, "Error: {no chart", "--prune")[0] == 2
    skipped = lines(bed, [wiki, user("new")], "-l", "app=wiki")[0]
    assert skipped == "warning: --selector does not match LldapUser team-a/new: not applied"


@pytest.mark.parametrize("flag", ["--selector", "--namespace", "--exclude", "--kustomize", "--"])
@pytest.mark.parametrize("value", ["", " "])
def test_plan_rejects_blank_argument_values(bed, flag, value):
    assert plan(bed, None, "--prune", flag, value)[0] == 2


def test_prune_spares_flux_objects_with_prune_disabled_or_from_other_kustomization(bed):
    appliers.flux(bed, user("ida"))
    appliers.flux(bed, user("gone"))
    appliers.flux(bed, annotated(user("kept"), {f"{FLUX}/prune": "disabled"}))
    appliers.flux(bed, user("wiki"), "wiki")
    bed.run(3)
    change, unknown, _ = lines(bed, [user("ida")], "--prune")
    assert change.startswith("- gone move to the recycle bin, and then delete the account;")
    assert "LldapUser team-a/wiki would be pruned" in unknown
    assert "Flux Kustomization flux-system/wiki" in unknown


def test_prune_honours_only_keep_annotation_of_the_tool_that_manages_the_object(bed):
    tools = {
        "argo": {"argocd.argoproj.io/tracking-id": "people:x"},
        "helm": {"meta.helm.sh/release-name": "people"},
    }
    wishes = {
        "option": {"argocd.argoproj.io/sync-options": "Replace=true, Prune=false"},
        "policy": {"helm.sh/resource-policy": "keep"},
    }
    apply(bed, [annotated(user(f"{t}-{w}"), tools[t] | wishes[w]) for t in tools for w in wishes])
    assert deleted(bed, "") == ["argo-policy", "helm-option"]


def test_prune_removes_applied_secret_but_not_manually_created_secret(bed):
    files = [user(n, passwordPolicy="Manage", passwordSecretRef={"name": n}) for n in ("a", "b")]
    apply(bed, [*files, secret("a", stringData={"password": "long enough"})])
    bed.admin.post(bed.path("Secret"), secret("b", stringData={"password": "made by hand"}))
    bed.run(3)
    blocked = [line for line in lines(bed, files, "--prune") if line.startswith("blocked")]
    assert [line.split(": ")[1:3] for line in blocked] == [["LldapUser team-a/a", "SecretNotFound"]]
    assert plan(bed, files) == (0, "nothing to do")


SELECTORS = (
    "a", "!a", "a=1", "a == 1", "a!=1", "a=", "a!=", "a in (1, 2)", "a notin (1),b", "a in ()",
    "a=1,b=2", "x.io/y=z", "a=1,", ",", "a b", "=1", "a in 1", "a=(1)", "a=1 2",
)  # fmt: skip
LABELS = ({}, {"a": "1"}, {"a": ""}, {"a": "2", "b": "2"}, {"a": "1", "b": "2", "x.io/y": "z"})


@pytest.mark.envtest
def test_label_selector_matches_same_objects_as_api_server(crds, namespace):
    def select(text):
        try:
            selector = parse_selector(text)
        except argparse.ArgumentTypeError:
            return None
        return [f"s{number}" for number, each in enumerate(LABELS) if selector.matches(each)]

    path = f"/api/v1/namespaces/{namespace}/secrets"
    with admin_of(crds) as admin:
        for number, each in enumerate(LABELS):
            assert admin.call("POST", path, labelled(secret(f"s{number}"), **each)).ok
        for text in SELECTORS:
            answer = admin.call("GET", path, labelSelector=text)
            names = [e["metadata"]["name"] for e in answer.body["items"]] if answer.ok else None
            assert select(text) == names, text
