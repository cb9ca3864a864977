"""Tests the health checks and sample files that are shipped for Argo CD, Flux and Kustomize."""

import json
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

import cel
import lupa.lua51
import pytest
import yaml

from controller.api import API_VERSION, KINDS
from tests.deploy.manifests import settings_of
from tests.docs.applications import manifests_of_authelia
from tests.docs.sections import ONE_ADMIN_KUSTOMIZATION
from tests.support.docpages import saved_file
from tests.support.docsetups import ONE_ADMIN, reconciler_settings
from tests.support.helm import render
from tests.support.kustomize import DEPLOY, FOLDERS, build, one, overlay

FLUX = DEPLOY / "gitops" / "flux" / "kustomization-sample.yaml"

Object = dict[str, Any]


@dataclass(frozen=True)
class Case:
    """An object, and the health status that Argo CD and Flux should each report for it."""

    obj: Object
    argo: str
    flux: str


def obj(*conditions, generation=2, **metadata):
    whole = {"metadata": {"generation": generation, **metadata}}
    if conditions:
        whole["status"] = {
            "observedGeneration": conditions[0]["observedGeneration"],
            "conditions": list(conditions),
        }
    return whole


def condition(kind, status, reason, generation=2):
    return {
        "type": kind,
        "status": status,
        "reason": reason,
        "message": "m",
        "observedGeneration": generation,
    }


READY = condition("Ready", "True", "Verified")
PROGRESSING = condition("Ready", "False", "DependencyNotReady")
STALLED = condition("Stalled", "True", "Conflict")
CASES = {
    "not looked at": Case(obj(), "Progressing", "in progress"),
    "ready": Case(obj(READY), "Healthy", "current"),
    "ready, and a condition of another's": Case(
        obj(READY, condition("Audited", "False", "Later")), "Healthy", "current"
    ),
    "ready before the last change": Case(obj(READY, generation=3), "Progressing", "in progress"),
    "on its way": Case(
        obj(PROGRESSING, condition("Reconciling", "True", "DependencyNotReady")),
        "Progressing",
        "in progress",
    ),
    "stalled": Case(obj(condition("Ready", "False", "Conflict"), STALLED), "Degraded", "failed"),
    "stalled before the last change": Case(
        obj(condition("Ready", "False", "Conflict"), STALLED, generation=3),
        "Progressing",
        "in progress",
    ),
    "paused": Case(obj(condition("Ready", "Unknown", "Paused")), "Suspended", "in progress"),
    "paused and changed": Case(
        obj(READY | {"reason": "Paused"}, generation=3), "Suspended", "in progress"
    ),
    "paused when ready": Case(obj(READY | {"reason": "Paused"}), "Suspended", "current"),
    "dry run": Case(obj(READY | {"reason": "DryRun"}), "Suspended", "in progress"),
    "being deleted": Case(
        obj(READY, deletionTimestamp="2030-01-01T00:00:00Z"), "Progressing", "current"
    ),
}
IN_GROUPS = condition("GroupsReady", "True", "Verified")
NO_GROUP = condition("GroupsReady", "False", "GroupNotFound")
USER_CASES = CASES | {
    "in its groups": Case(obj(READY, IN_GROUPS), "Healthy", "current"),
    "a group is missing": Case(obj(READY, NO_GROUP), "Progressing", "in progress"),
    "a group is missing, said first": Case(obj(NO_GROUP, READY), "Progressing", "in progress"),
    "in its groups before the last change": Case(
        obj(READY, IN_GROUPS | {"observedGeneration": 1}), "Progressing", "in progress"
    ),
    "in its groups, not ready": Case(obj(PROGRESSING, IN_GROUPS), "Progressing", "in progress"),
    "stalled, in no group": Case(obj(PROGRESSING, STALLED, NO_GROUP), "Degraded", "failed"),
    "its address is taken": Case(
        obj(condition("Ready", "False", "EmailConflict")), "Degraded", "failed"
    ),
    "disabled": Case(obj(READY | {"reason": "Disabled"}, IN_GROUPS), "Healthy", "current"),
    "expired": Case(obj(READY | {"reason": "Expired"}, IN_GROUPS), "Healthy", "current"),
}


def in_lua(value):
    """Convert a JSON value to a Lua literal."""
    match value:
        case dict():
            return "{" + ",".join(f"[{in_lua(k)}]={in_lua(v)}" for k, v in value.items()) + "}"
        case list():
            return "{" + ",".join(map(in_lua, value)) + "}"
        case bool() | int():
            return json.dumps(value)
    return json.dumps(str(value))


def argo_health(value):
    script = (DEPLOY / "gitops" / "argocd" / "health.lua").read_text()
    program = f"obj = {in_lua(value)}\nlocal health = (function()\n{script}\nend)()\n"
    # Argo CD runs health scripts in Lua 5.1.
    lua = lupa.lua51.LuaRuntime()
    return lua.execute(program + "return health.status, health.message")


@pytest.mark.parametrize("name", USER_CASES)
def test_argo_cd_health_script_maps_conditions_to_expected_health_status(name):
    status, message = argo_health(USER_CASES[name].obj)
    assert status == USER_CASES[name].argo
    assert isinstance(message, str)


def test_argo_cd_health_message_shows_reason_when_group_is_missing():
    assert argo_health(obj(READY, NO_GROUP))[1] == "GroupNotFound: m"


@pytest.mark.parametrize("reason", ["Paused", "Pending"])
def test_argo_cd_health_message_shows_reason_when_paused_or_pending(reason):
    assert argo_health(obj(condition("Ready", "Unknown", reason, 0)))[1] == f"{reason}: m"


def flux_verdict(check, value):
    context = cel.Context(variables=value)
    for verdict in ("failed", "current"):
        # The expression raises an error if a field is missing. Flux treats that as "in progress".
        with suppress(RuntimeError, ValueError):
            if cel.evaluate(check[verdict], context):
                return verdict
    return "in progress"


@pytest.mark.parametrize("kind", [kind.kind for kind in KINDS])
def test_flux_health_checks_map_conditions_to_expected_health_status(kind):
    checks = yaml.safe_load(FLUX.read_text())["spec"]["healthCheckExprs"]
    (check,) = (
        each for each in checks if (each["apiVersion"], each["kind"]) == (API_VERSION, kind)
    )
    for name, case in (USER_CASES if kind == "LldapUser" else CASES).items():
        assert flux_verdict(check, case.obj) == case.flux, name


def sample(name):
    return yaml.safe_load((DEPLOY / "gitops" / f"{name}.yaml").read_text())["spec"]


@pytest.mark.slow
def test_helm_flux_argo_cd_and_kustomize_samples_all_use_one_admin_settings(tmp_path):
    values = saved_file("start.md")
    assert values == sample("flux/operator-helmrelease")["values"]
    assert values == sample("argocd/operator")["source"]["helm"]["valuesObject"]
    kustomization = yaml.safe_load(ONE_ADMIN_KUSTOMIZATION)
    kustomization["resources"].append("../deploy/crds")
    text = yaml.safe_dump(kustomization).replace("../deploy", "DEPLOY")
    for manifests in (render(**values), overlay(tmp_path, text)):
        assert settings_of(manifests).items() >= ONE_ADMIN.items()


def test_gitops_example_contains_authelia_manifests_that_create_command_writes():
    built = build("../docs/examples/gitops")
    written = list(yaml.safe_load_all(manifests_of_authelia()))
    assert {each["metadata"]["namespace"] for each in written} == {"auth", "people"}
    for each in written:
        each["metadata"]["labels"] = {"app": "people"}
        assert each in built


def test_flux_sample_retries_within_deletion_delay_and_does_not_force():
    people = sample("flux/kustomization-sample")
    delay = reconciler_settings(ONE_ADMIN)["deletion_delay_seconds"]
    assert sum(int(people[name].removesuffix("s")) for name in ("timeout", "retryInterval")) < delay
    assert not people["force"]


@pytest.mark.parametrize("folder", [*FOLDERS, "../docs/examples/gitops"])
def test_manifests_containing_variable_syntax_disable_flux_substitution(folder):
    for each in build(folder):
        if "${" in json.dumps(each):
            annotations = each["metadata"].get("annotations", {})
            assert annotations.get("kustomize.toolkit.fluxcd.io/substitute") == "disabled"


@pytest.mark.parametrize(
    "folder", ["operator", "lldap", "second-instance", "../docs/examples/gitops"]
)
def test_shipped_namespaces_are_annotated_against_pruning_by_argo_cd_and_flux(folder):
    protection = build("crds")[0]["metadata"]["annotations"].copy()
    del protection["helm.sh/resource-policy"]
    namespaces = [each for each in build(folder) if each["kind"] == "Namespace"]
    assert namespaces
    assert all(each["metadata"]["annotations"] == protection for each in namespaces)


GENERATED = """
namespace: people
namePrefix: home-
components: [DEPLOY/../docs/examples/gitops/secret-names]
resources: [user.yaml]
secretGenerator:
  - name: alice-login
    literals: [password=not-a-real-one]
"""


def test_password_secret_ref_is_updated_when_kustomize_renames_the_secret(tmp_path):
    spec = {"passwordSecretRef": {"name": "alice-login", "key": "password"}}
    user = {"apiVersion": API_VERSION, "kind": "LldapUser", "metadata": {"name": "a"}, "spec": spec}
    (tmp_path / "user.yaml").write_text(json.dumps(user))
    built = overlay(tmp_path, GENERATED)
    name = one(built, "Secret")["metadata"]["name"]
    assert name.startswith("home-alice-login-")
    assert one(built, "LldapUser")["spec"]["passwordSecretRef"]["name"] == name


def test_password_secret_ref_is_the_only_reference_field_in_any_spec():
    references = {
        f"{kind.kind}.{field.name}"
        for kind in KINDS
        for field in kind.spec.fields
        if field.name.endswith("Ref")
    }
    assert references == {"LldapUser.passwordSecretRef"}
