"""Tests the one-admin setup as Helm, Kustomize and the raw manifest install it."""

import json

import pytest
import yaml

from controller.commands.cluster.permissions import Permission
from controller.configuration.values import MAX_CLUSTER
from tests.deploy.manifests import comparable, settings_of
from tests.deploy.rights import asked, config, granted
from tests.docs.sections import ONE_ADMIN_KUSTOMIZATION
from tests.support.docpages import ROOT, saved_file, standby_edits
from tests.support.docsetups import ONE_ADMIN, reconciler_settings
from tests.support.fastyaml import parse_manifests
from tests.support.helm import HelmError, render
from tests.support.kustomize import build, one, overlay

pytestmark = pytest.mark.slow


RAW = ROOT / "deploy/install-one-admin.yaml"


def test_one_admin_chart_values_and_kustomize_overlay_render_equal_objects(tmp_path):
    values = {"setup": "one-admin", "lldap": {"existingSecret": ""}}
    kustomization = {
        "resources": ["DEPLOY/crds", "DEPLOY/setups/one-admin"],
        "components": ["DEPLOY/components/existing-namespace"],
    }
    assert comparable(render(**values)) == comparable(overlay(tmp_path, json.dumps(kustomization)))


@pytest.mark.parametrize("replicas", [1, 2])
def test_documented_helm_kustomize_and_raw_installs_produce_equal_objects(tmp_path, replicas):
    values = saved_file("start.md")
    values["lldap"]["existingSecret"] = ""
    kustomization = yaml.safe_load(ONE_ADMIN_KUSTOMIZATION)
    kustomization["resources"].append("../deploy/crds")
    edited = RAW.read_text().replace("image: ", "image: registry.example.org/")
    if replicas == 2:
        for_helm, for_kustomize, for_raw = standby_edits()
        values |= yaml.safe_load(for_helm)
        kustomization |= yaml.safe_load(for_kustomize)
        edited = edited.replace("replicas: 1", for_raw)
    built = overlay(tmp_path, json.dumps(kustomization).replace("../deploy", "DEPLOY"))
    raw = parse_manifests(edited)
    assert one(raw, "Deployment")["spec"]["replicas"] == replicas
    assert settings_of(raw).items() > {**ONE_ADMIN, "LLDAP_CLUSTER_ID": "home"}.items()
    assert comparable(raw) == comparable(built)
    raw.remove(one(raw, "Namespace"))
    assert comparable(raw) == comparable(render(**values))


def test_raw_manifest_has_each_value_to_edit_once_within_twenty_lines():
    text = RAW.read_text()
    screen = "\n".join(text.partition("# EDIT")[2].splitlines()[:20])
    literals = yaml.safe_load(ONE_ADMIN_KUSTOMIZATION)["configMapGenerator"][0]["literals"]
    for name in ("image", *(each.partition("=")[0] for each in literals)):
        assert text.count(f" {name}: ") == screen.count(f" {name}: ") == 1


def test_installers_set_no_default_cluster_id_and_chart_rejects_conflicting_ids():
    plain = parse_manifests(RAW.with_name("install.yaml").read_text())
    for manifests in (plain, build("setups/one-admin"), render(setup="one-admin")):
        assert "LLDAP_CLUSTER_ID" not in settings_of(manifests)
    pinned = {"LLDAP_CLUSTER_ID": "attic"}
    for same in ("", "attic"):
        assert settings_of(render(settings=pinned, clusterId=same)).items() > pinned.items()
    with pytest.raises(HelmError, match="differ: keep the one that the operator runs with"):
        render(settings=pinned, clusterId="home")


def test_chart_rejects_cluster_id_that_is_overlong_or_contains_a_space():
    assert render(clusterId="a" * MAX_CLUSTER)
    for wrong in ("a" * (MAX_CLUSTER + 1), "my home"):
        with pytest.raises(HelmError, match="clusterId"):
            render(clusterId=wrong)


def test_explicit_chart_values_override_one_admin_setup_even_if_zero_or_false():
    manifests = render(
        setup="one-admin",
        replicaCount=2,
        generatedPasswords={"enabled": False},
        settings={"LLDAP_MASS_DELETION_THRESHOLD": 0},
    )
    assert one(manifests, "Deployment")["spec"]["replicas"] == 2
    assert settings_of(manifests)["LLDAP_MASS_DELETION_THRESHOLD"] == "0"
    assert Permission("create", "", "secrets") not in granted(manifests)


def test_one_admin_setup_has_the_settings_that_the_manual_describes():
    manifests = build("setups/one-admin")
    assert settings_of(manifests).items() > ONE_ADMIN.items()
    assert one(manifests, "Deployment")["spec"]["replicas"] == 1
    described = {
        "virtual_group_namespace": "people",
        "adoption": "IfUnprivileged",
        "recreate_deleted_accounts": False,
        "allow_unmanaged_references": True,
        "deletion_delay_seconds": 5 * 60,
        "recycle_bin_seconds": 7 * 24 * 3600,
    }
    assert reconciler_settings(ONE_ADMIN).items() > described.items()


def test_one_admin_setup_grants_permissions_without_roles_in_people_namespace():
    manifests = build("setups/one-admin")
    assert {each["metadata"].get("namespace") for each in manifests} == {None, "lldap-operator"}
    group = "lldap-operator.lukidoescode.com"
    needs = asked(config("lldap-operator", **ONE_ADMIN), manifests)
    assert needs - granted(manifests) == {Permission("create", group, "lldapgroups", "", "people")}
    assert granted(manifests) - needs == {
        Permission("create", group, "lldapgroups"),
        *(Permission(verb, "", "secrets") for verb in ("create", "patch", "delete")),
    }
