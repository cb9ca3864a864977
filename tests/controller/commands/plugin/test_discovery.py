"""Tests for how the kubectl plugin finds the operator's Deployment and reads its settings."""

import copy
from pathlib import Path

import pytest

from controller.commands.plugin.discovery import NoOperatorError, find_operator
from controller.commands.plugin.reader import DiscoveryError
from controller.commands.plugin.settings import operator_environ
from tests.controller.commands.plugin.installs import HASH_KEY, HOME, Cluster, secret
from tests.support.bed import ADMIN_PASSWORD
from tests.support.helm import render
from tests.support.kustomize import build


def find(cluster, instance=None, namespace=None):
    return find_operator(cluster.reader(), instance, namespace)


def settings(cluster, folder, own=None, **flags):
    return operator_environ(find(cluster), own or {}, flags, folder)


def test_discovery_reads_settings_of_kustomize_install_without_writing_password_to_disk(tmp_path):
    stale = {"LLDAP_DEAD_CLUSTERS": "old", "WATCH_NAMESPACES": "x", "HOME": "/home/ann"}
    found = settings(Cluster(secret(), folder="setups/one-admin"), tmp_path, stale)
    assert found["LLDAP_URL"] == "http://lldap.lldap.svc:17170"
    assert (found["POD_NAMESPACE"], found["LLDAP_RECYCLE_BIN_SECONDS"]) == (HOME, "7d")
    assert found["LLDAP_ADMIN_PASSWORD"] == ADMIN_PASSWORD
    assert found.keys() & stale.keys() == {"HOME"}
    assert [file.read_bytes() for file in tmp_path.iterdir()] == [HASH_KEY]
    assert Path(found["LLDAP_PASSWORD_HASH_KEY_FILE"]).parent == tmp_path


def test_discovery_reads_helm_install_with_custom_name_secret_keys_and_ca(tmp_path):
    lldap = {"existingSecret": "s", "secretKeys": {"password": "p", "hashKey": "h"}}
    lldap["ca"] = {"secret": "s", "key": "c"}
    release = render("people", "auth", fullnameOverride="idm", instance="team", lldap=lldap)
    cluster = Cluster(*release, secret("auth", "s", p=b"pw", h=HASH_KEY, c=b"PEM"), folder=None)
    found = settings(cluster, tmp_path)
    assert (found["LLDAP_INSTANCE"], found["POD_NAMESPACE"]) == ("team", "auth")
    assert found["LLDAP_ADMIN_PASSWORD"] == "pw"
    assert Path(found["LLDAP_CA_FILE"]).read_bytes() == b"PEM"


def test_discovery_ignores_look_alike_deployment_unless_its_namespace_is_given():
    copies = [each for each in copy.deepcopy(build("operator")) if "namespace" in each["metadata"]]
    for each in copies:
        each["metadata"]["namespace"] = "aaa"
    assert find(Cluster(*copies)).deployment.namespace == HOME
    with pytest.raises(NoOperatorError, match="no operator was found in the cluster"):
        find(Cluster(*copies, folder=None))
    assert find(Cluster(*copies), namespace="aaa").deployment.namespace == "aaa"


def test_discovery_lists_several_operators_without_reading_secrets():
    cluster = Cluster(*build("second-instance"))
    with pytest.raises(DiscoveryError) as caught:
        find(cluster)
    assert str(caught.value).splitlines() == [
        "there are several operators. Choose one with --lldap-instance:",
        "  instance default: Deployment lldap-operator/lldap-operator",
        "  instance team: Deployment lldap-operator-team/lldap-operator-team",
    ]
    assert not [path for path in cluster.asked if "secrets" in path]
    assert find(cluster, "team").deployment.name == "lldap-operator-team"
    with pytest.raises(NoOperatorError, match="no operator serves the instance tem"):
        find(cluster, "tem")


def test_discovery_still_requires_instance_flag_when_second_operator_is_unreadable():
    cluster = Cluster(*build("second-instance"))
    cluster.forbidden = {"/lldap-operator-team/"}
    with pytest.raises(DiscoveryError, match="Choose one with --lldap-instance"):
        find(cluster)
    assert find(cluster, "default").deployment.namespace == HOME
    with pytest.raises(DiscoveryError, match="you may not list deployments") as caught:
        find(cluster, "team")
    assert not isinstance(caught.value, NoOperatorError)


@pytest.mark.parametrize(
    ("resource", "words"),
    [
        ("clusterrolebindings", "list clusterrolebindings.* --operator-namespace"),
        ("deployments", "list deployments.apps in namespace lldap-operator"),
        ("configmaps", "get configmaps lldap-operator-settings"),
        ("secrets", "get secrets lldap-operator in namespace lldap-operator.*deploy/plugin-role"),
    ],
)
def test_discovery_error_names_missing_rbac_permission(tmp_path, resource, words):
    cluster = Cluster(secret())
    cluster.forbidden = {resource}
    with pytest.raises(DiscoveryError, match=f"(?s)^you may not {words}"):
        settings(cluster, tmp_path)


def test_discovery_resolves_env_from_env_and_args_with_pod_precedence(tmp_path):
    cluster = Cluster(secret(), secret(name="more", ADOPTION=b"Never", BASE_DN=b"dc=a", h=b"auth"))
    cluster.container["envFrom"] += [
        {"prefix": "LLDAP_", "secretRef": {"name": "more"}},
        {"configMapRef": {"name": "absent", "optional": True}},
    ]
    cluster.container["env"] += [
        {"name": "HOST", "valueFrom": {"secretKeyRef": {"name": "more", "key": "h"}}},
        {"name": "LLDAP_URL", "value": "http://$(HOST).$(POD_NAMESPACE)/$$(HOST)/$(NONE)"},
        {"name": "KUBECONFIG", "value": "/home/ann/other"},
    ]
    cluster.container["args"] += ["--lldap-base-dn=dc=b", "--watch-namespaces", "$(HOST)"]
    found = settings(cluster, tmp_path)
    assert found["LLDAP_URL"] == "http://auth.lldap-operator/$(HOST)/$(NONE)"
    assert (found["LLDAP_ADOPTION"], found["LLDAP_BASE_DN"]) == ("Never", "dc=b")
    assert (found["WATCH_NAMESPACES"], "KUBECONFIG" in found) == ("auth", False)


def test_discovery_reads_password_from_projected_volume_with_sub_path(tmp_path):
    cluster = Cluster(secret(), secret(name="other", key=b"other password"))
    source = {"secret": {"name": "other", "items": [{"key": "key", "path": "a/b"}]}}
    volumes = cluster.one("Deployment")["spec"]["template"]["spec"]["volumes"]
    volumes.append({"name": "p", "projected": {"sources": [source]}})
    mount = {"name": "p", "mountPath": "/etc/lldap-operator/password", "subPath": "a/b"}
    cluster.container["volumeMounts"].append(mount)
    assert settings(cluster, tmp_path)["LLDAP_ADMIN_PASSWORD"] == "other password"


def test_discovery_does_not_read_local_file_for_path_in_pod_spec(tmp_path):
    (mine := tmp_path / "mine").write_text("a file of the user")
    cluster = Cluster(secret())
    cluster.container["env"].append({"name": "LLDAP_ADMIN_PASSWORD_FILE", "value": str(mine)})
    with pytest.raises(DiscoveryError, match="Give a copy of the file with --lldap-admin-password"):
        settings(cluster, tmp_path)
    given = settings(cluster, tmp_path, lldap_admin_password_file=str(mine))
    assert not [name for name in given if name.startswith("LLDAP_ADMIN_PASSWORD")]


@pytest.mark.parametrize(
    ("objects", "words"), [((), "does not exist"), ([secret(password=b"x")], "has no key hash-key")]
)
def test_discovery_error_names_missing_secret_or_secret_key(tmp_path, objects, words):
    with pytest.raises(DiscoveryError, match=f"^Secret lldap-operator/lldap-operator {words}"):
        settings(Cluster(*objects), tmp_path)
