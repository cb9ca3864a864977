"""The setup for one admin, as a values file and as an overlay."""

import json

import pytest

from controller.commands.rights import Right
from tests.deploy.test_chart import comparable
from tests.deploy.test_folders import settings_of
from tests.deploy.test_rights import asked, config, granted
from tests.support.docsetups import ONE_ADMIN, VALUES, rules_of
from tests.support.helm import render
from tests.support.kustomize import build, one, overlay

pytestmark = pytest.mark.slow


def test_the_values_and_the_overlay_make_the_same_objects(tmp_path):
    kustomization = {
        "resources": ["DEPLOY/crds", "DEPLOY/one-admin"],
        "components": ["DEPLOY/components/existing-namespace"],
    }
    assert comparable(render(**VALUES)) == comparable(overlay(tmp_path, json.dumps(kustomization)))


def test_the_operator_reads_the_settings_as_the_manual_describes_them():
    manifests = build("one-admin")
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
    manifests = build("one-admin")
    assert {each["metadata"].get("namespace") for each in manifests} == {None, "lldap-operator"}
    group = "lldap-operator.lukidoescode.com"
    needs = asked(config("lldap-operator", **ONE_ADMIN))
    assert needs - granted(manifests) == {Right("create", group, "lldapgroups", "", "people")}
    assert granted(manifests) - needs == {
        Right("create", group, "lldapgroups"),
        *(Right(verb, "", "secrets") for verb in ("create", "patch", "delete")),
    }
