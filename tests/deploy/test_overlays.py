"""Tests that Kustomize overlays written for earlier releases still patch the intended fields.

JSON patches address list items by index, so reordering a list would break those overlays.
"""

import json

import pytest

from tests.support.kustomize import build, one, overlay

POD = "/spec/template/spec"
PLACES = {
    ("ClusterRole", "lldap-operator"): {
        "/rules/0/resources/0": "lldapusers",
        "/rules/1/resources": ["lldapmemberships"],
        "/rules/2/resources/0": "lldapusers/status",
        "/rules/3/resources": ["secrets"],
        "/rules/4/resources": ["events"],
    },
    ("ClusterRole", "lldap-operator-reads"): {
        "/rules/0/resources": ["customresourcedefinitions"],
        "/rules/1/resourceNames": ["kube-system", "lldap-operator"],
    },
    ("Role", "lldap-operator"): {
        "/rules/1/resourceNames": ["lldap-operator-default"],
        "/rules/2/resources": ["lldapgroups"],
    },
    ("Namespace", "lldap-operator"): {
        "/metadata/labels/pod-security.kubernetes.io~1enforce": "restricted"
    },
    ("NetworkPolicy", "lldap-operator"): {"/spec/ingress/1/ports/0/port": "metrics"},
    ("Deployment", "lldap-operator"): {
        "/spec/selector/matchLabels": {"app.kubernetes.io/name": "lldap-operator"},
        f"{POD}/containers/0/name": "operator",
        f"{POD}/containers/0/env/2/name": "LLDAP_ADMIN_PASSWORD_FILE",
        f"{POD}/containers/0/env/3/name": "LLDAP_PASSWORD_HASH_KEY_FILE",
        f"{POD}/volumes/0/secret/secretName": "lldap-operator",
        f"{POD}/volumes/0/secret/items/0/key": "password",
        f"{POD}/volumes/1/name": "tmp",
    },
}


def patched(folder, base, op, places):
    patches = [
        {
            "target": {"kind": kind, "name": name},
            "patch": json.dumps([{"op": op, "path": p, "value": v} for p, v in values.items()]),
        }
        for (kind, name), values in places.items()
    ]
    return overlay(folder, json.dumps({"resources": [f"DEPLOY/{base}"], "patches": patches}))


@pytest.mark.parametrize("base", ["operator", "operator-namespaced", "all-in-one"])
def test_json_patch_paths_of_earlier_releases_still_point_to_expected_values(tmp_path, base):
    assert patched(tmp_path, base, "test", PLACES) == build(base)


def test_overlay_can_replace_run_as_user_run_as_group_and_fs_group(tmp_path):
    ids = dict.fromkeys(("runAsUser", "runAsGroup", "fsGroup"), 1000)
    paths = {f"{POD}/securityContext/{name}": value for name, value in ids.items()}
    built = patched(tmp_path, "operator", "replace", {("Deployment", "lldap-operator"): paths})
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


def test_overlay_of_0_9_finds_the_names_of_policies_at_their_positions(tmp_path):
    checks = [
        {"op": "test", "path": f"/rules/2/resourceNames/{index}", "value": f"lldap-operator-{name}"}
        for index, name in ((3, "status"), (4, "user-groups"))
    ]
    target = {"kind": "ClusterRole", "name": "lldap-operator-reads"}
    kustomization = {"resources": ["DEPLOY/operator"]}
    kustomization["patches"] = [{"target": target, "patch": json.dumps(checks)}]
    assert overlay(tmp_path, json.dumps(kustomization))
