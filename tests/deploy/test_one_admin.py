"""The setup for one admin, as a values file and as an overlay."""

import json

import pytest
import yaml

from controller.commands.rights import Right
from tests.deploy.test_chart import comparable
from tests.deploy.test_folders import settings_of
from tests.deploy.test_rights import asked, config, granted
from tests.support.docpages import ROOT
from tests.support.docsetups import ONE_ADMIN, rules_of
from tests.support.helm import render
from tests.support.kustomize import build, one, overlay

pytestmark = pytest.mark.slow


RELEASED = yaml.safe_load((ROOT / "deploy/chart/values-one-admin.yaml").read_text())


@pytest.mark.parametrize(
    ("values", "folder"),
    [
        (RELEASED, "one-admin"),
        ({"setup": "one-admin", "lldap": {"existingSecret": ""}}, "setups/one-admin"),
    ],
)
def test_the_values_and_the_overlay_make_the_same_objects(tmp_path, values, folder):
    kustomization = {
        "resources": ["DEPLOY/crds", f"DEPLOY/{folder}"],
        "components": ["DEPLOY/components/existing-namespace"],
    }
    assert comparable(render(**values)) == comparable(overlay(tmp_path, json.dumps(kustomization)))


def test_the_setup_adds_only_the_guards_to_the_released_values():
    old, new = (settings_of(build(each)) for each in ("one-admin", "setups/one-admin"))
    assert dict(new.items() ^ old.items()) == {
        "LLDAP_MASS_DELETION_THRESHOLD": "3",
        "LLDAP_RECREATE_DELETED_ACCOUNTS": "false",
    }


def test_own_values_win_over_the_setup_even_if_they_are_zero_or_false():
    manifests = render(
        setup="one-admin",
        replicaCount=2,
        generatedPasswords={"enabled": False},
        settings={"LLDAP_MASS_DELETION_THRESHOLD": 0},
    )
    assert one(manifests, "Deployment")["spec"]["replicas"] == 2
    assert settings_of(manifests)["LLDAP_MASS_DELETION_THRESHOLD"] == "0"
    assert Right("create", "", "secrets") not in granted(manifests)


def test_the_operator_reads_the_settings_as_the_manual_describes_them():
    manifests = build("setups/one-admin")
    assert settings_of(manifests).items() > ONE_ADMIN.items()
    assert one(manifests, "Deployment")["spec"]["replicas"] == 1
    described = {
        "virtual_group_namespace": "people",
        "allow_unmanaged_references": True,
        "deletion_delay_seconds": 5 * 60,
        "recycle_bin_seconds": 7 * 24 * 3600,
    }
    assert rules_of(ONE_ADMIN).items() > described.items()


def test_no_permission_is_deleted_with_the_namespace_people():
    manifests = build("setups/one-admin")
    assert {each["metadata"].get("namespace") for each in manifests} == {None, "lldap-operator"}
    group = "lldap-operator.lukidoescode.com"
    needs = asked(config("lldap-operator", **ONE_ADMIN))
    assert needs - granted(manifests) == {Right("create", group, "lldapgroups", "", "people")}
    assert granted(manifests) - needs == {
        Right("create", group, "lldapgroups"),
        *(Right(verb, "", "secrets") for verb in ("create", "patch", "delete")),
    }
