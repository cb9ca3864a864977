"""Tests that overlays can patch and rename the operator's objects."""

import json

import pytest

from tests.support.kustomize import one, overlay


def test_overlay_can_replace_run_as_user_run_as_group_and_fs_group(tmp_path):
    ids = dict.fromkeys(("runAsUser", "runAsGroup", "fsGroup"), 1000)
    context = "/spec/template/spec/securityContext"
    patch = [{"op": "replace", "path": f"{context}/{name}", "value": 1000} for name in ids]
    patches = [{"target": {"kind": "Deployment"}, "patch": json.dumps(patch)}]
    built = overlay(tmp_path, json.dumps({"resources": ["DEPLOY/operator"], "patches": patches}))
    pod = one(built, "Deployment")["spec"]["template"]["spec"]
    assert pod["securityContext"].items() > ids.items()


@pytest.mark.parametrize(
    ("renaming", "name"),
    [
        ("", "lldap-operator-settings"),
        ("nameSuffix: -team", "lldap-operator-settings-team"),
        ("namePrefix: team-", "team-lldap-operator-settings"),
    ],
)
def test_renamed_operator_in_the_same_namespace_has_its_own_settings(tmp_path, renaming, name):
    built = overlay(tmp_path, f"resources: [DEPLOY/operator]\n{renaming}")
    (container,) = one(built, "Deployment")["spec"]["template"]["spec"]["containers"]
    assert container["envFrom"][1:] == [{"configMapRef": {"name": name, "optional": True}}]
    assert one(built, "Role")["rules"][-1]["resourceNames"][1:] == [name]
    assert not [each for each in built if "settings" in each["metadata"]["name"]]


def test_overlay_can_patch_every_config_map_and_add_the_users_own(tmp_path):
    patch = json.dumps([{"op": "replace", "path": "/data/LOG_LEVEL", "value": "debug"}])
    own = {"name": "lldap-operator-settings", "namespace": "lldap-operator"}
    own["literals"] = ["LOG_LEVEL=error"]
    kustomization = {"resources": ["DEPLOY/operator"]}
    kustomization["patches"] = [{"target": {"kind": "ConfigMap"}, "patch": patch}]
    for more in ({}, {"configMapGenerator": [own]}):
        (folder := tmp_path / str(len(more))).mkdir()
        built = overlay(folder, json.dumps(kustomization | more))
        (container,) = one(built, "Deployment")["spec"]["template"]["spec"]["containers"]
        read = {each["configMapRef"]["name"] for each in container["envFrom"]}
        names = {each["metadata"]["name"] for each in built if each["kind"] == "ConfigMap"}
        assert (len(names), names <= read) == (1 + len(more), True)
