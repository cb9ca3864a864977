"""Which Deployment is the operator, and which settings it has."""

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


def test_an_install_by_kustomize_gives_its_settings_and_writes_no_password(tmp_path):
    stale = {"LLDAP_ADOPTION": "Always", "WATCH_NAMESPACES": "x", "HOME": "/home/ann"}
    found = settings(Cluster(secret(), folder="one-admin"), tmp_path, stale)
    assert found["LLDAP_URL"] == "http://lldap.lldap.svc:17170"
    assert (found["POD_NAMESPACE"], found["LLDAP_RECYCLE_BIN_SECONDS"]) == (HOME, "7d")
    assert found["LLDAP_ADMIN_PASSWORD"] == ADMIN_PASSWORD
    assert found.keys() & stale.keys() == {"HOME"}
    assert [file.read_bytes() for file in tmp_path.iterdir()] == [HASH_KEY]
    assert Path(found["LLDAP_PASSWORD_HASH_KEY_FILE"]).parent == tmp_path


def test_an_install_by_helm_is_found_under_any_name_with_its_own_keys_and_ca(tmp_path):
    lldap = {"existingSecret": "s", "secretKeys": {"password": "p", "hashKey": "h"}}
    lldap["ca"] = {"secret": "s", "key": "c"}
    release = render("people", "auth", fullnameOverride="idm", instance="team", lldap=lldap)
    cluster = Cluster(*release, secret("auth", "s", p=b"pw", h=HASH_KEY, c=b"PEM"), folder=None)
    found = settings(cluster, tmp_path)
    assert (found["LLDAP_INSTANCE"], found["POD_NAMESPACE"]) == ("team", "auth")
    assert found["LLDAP_ADMIN_PASSWORD"] == "pw"
    assert Path(found["LLDAP_CA_FILE"]).read_bytes() == b"PEM"


def test_a_look_alike_counts_only_if_its_namespace_is_named():
    copies = [each for each in copy.deepcopy(build("operator")) if "namespace" in each["metadata"]]
    for each in copies:
        each["metadata"]["namespace"] = "aaa"
    assert find(Cluster(*copies)).deployment.namespace == HOME
    with pytest.raises(NoOperatorError, match="no operator was found in the cluster"):
        find(Cluster(*copies, folder=None))
    assert find(Cluster(*copies), namespace="aaa").deployment.namespace == "aaa"


def test_several_operators_are_listed_without_reading_a_secret():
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


def test_an_operator_that_cannot_be_read_does_not_make_another_the_only_one():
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
        ("configmaps", "get configmaps lldap-operator-config-"),
        ("secrets", "get secrets lldap-operator in namespace lldap-operator.*deploy/plugin-role"),
    ],
)
def test_a_missing_permission_is_named(tmp_path, resource, words):
    cluster = Cluster(secret())
    cluster.forbidden = {resource}
    with pytest.raises(DiscoveryError, match=f"^you may not {words}"):
        settings(cluster, tmp_path)


def test_variables_and_flags_win_as_in_a_pod(tmp_path):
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


def test_a_file_is_found_in_a_projected_volume_under_a_sub_path(tmp_path):
    cluster = Cluster(secret(), secret(name="other", key=b"other password"))
    source = {"secret": {"name": "other", "items": [{"key": "key", "path": "a/b"}]}}
    volumes = cluster.one("Deployment")["spec"]["template"]["spec"]["volumes"]
    volumes.append({"name": "p", "projected": {"sources": [source]}})
    mount = {"name": "p", "mountPath": "/etc/lldap-operator/password", "subPath": "a/b"}
    cluster.container["volumeMounts"].append(mount)
    assert settings(cluster, tmp_path)["LLDAP_ADMIN_PASSWORD"] == "other password"


def test_a_path_of_the_pod_never_means_a_file_of_this_machine(tmp_path):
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
def test_a_secret_that_is_missing_or_incomplete_is_named(tmp_path, objects, words):
    with pytest.raises(DiscoveryError, match=f"^Secret lldap-operator/lldap-operator {words}"):
        settings(Cluster(*objects), tmp_path)
