"""Tests the manifests that Kustomize builds from the folders of deploy/, without a cluster."""

import re

import pytest
import yaml

from controller.api import GROUP, KINDS
from controller.configuration.config import load
from controller.runtime.runner import STOP_SECONDS
from controller.version import VERSION
from tests.deploy.manifests import SECURE, operator_of, settings_of
from tests.support.docpages import DOCS, blocks
from tests.support.kustomize import DEPLOY, FOLDERS, build, identity, one, overlay

OPERATORS = ["operator", "operator-namespaced", "second-instance"]
NAMESPACED = {"Role", "RoleBinding", "ServiceAccount", "Deployment", "Service"}


def test_deploy_readme_lists_every_folder_and_only_existing_folders():
    page = (DEPLOY / "README.md").read_text()
    named = set(re.findall(r"`([a-z/-]+)`", page))
    assert set(FOLDERS) <= named, "each folder has a row"
    assert all((DEPLOY / name).is_dir() for name in named)


@pytest.mark.parametrize("folder", FOLDERS)
def test_each_deploy_folder_builds_without_duplicate_objects_or_secrets(folder):
    manifests = build(folder)
    assert len({identity(each) for each in manifests}) == len(manifests)
    assert "Secret" not in {each["kind"] for each in manifests}
    # Only deploy/crds may contain the CRDs. Otherwise `kubectl delete -k` on another folder would
    # delete the CRDs, and with them every LldapUser and every object of the other three kinds.
    definitions = {
        each["metadata"]["name"] for each in manifests if each["kind"] == "CustomResourceDefinition"
    }
    assert definitions == ({kind.crd_name for kind in KINDS} if folder == "crds" else set())
    homeless = {each["kind"] for each in manifests if "namespace" not in each["metadata"]}
    assert homeless & NAMESPACED == ({"RoleBinding"} if folder == "watched-namespace" else set())


def test_second_instance_folder_shares_no_object_with_operator_folder():
    first = {identity(each) for each in build("operator")}
    assert not first & {identity(each) for each in build("second-instance")}


def test_sample_lldap_uses_its_own_database_when_moved_to_another_namespace(tmp_path):
    copy = overlay(tmp_path, "{namespace: lldap-team, resources: [DEPLOY/lldap]}")
    assert {each["metadata"].get("namespace", "lldap-team") for each in copy} == {"lldap-team"}
    assert ".lldap" not in yaml.safe_dump_all(copy), "a host of another namespace"


# --- the Deployment ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("folder", "watched", "lease"),
    [
        ("operator", (), "lldap-operator-default"),
        ("operator-namespaced", ("lldap-operator",), "lldap-operator-default"),
        ("second-instance", (), "lldap-operator-team"),
    ],
)
def test_deployment_environment_loads_as_valid_operator_configuration(
    folder, watched, lease, tmp_path
):
    manifests = build(folder)
    settings = settings_of(manifests)
    for name in ("LLDAP_ADMIN_PASSWORD_FILE", "LLDAP_PASSWORD_HASH_KEY_FILE"):
        (tmp_path / name).write_text("k" * 32)
        settings[name] = str(tmp_path / name)
    settings["POD_NAMESPACE"] = one(manifests, "ServiceAccount")["metadata"]["namespace"]
    detected = {"leader_elect": "true", "log_format": "json", "pod_namespace": "", "pod_name": "p"}
    config = load(settings, {}, detected)
    assert (config.watch_namespaces, config.lease_name) == (watched, lease)
    assert config.lldap_password_hash_key_file is not None


@pytest.mark.parametrize("other_setup", ["setups/one-admin", "user-roles"])
def test_kustomization_snippets_of_install_page_build_when_combined(tmp_path, other_setup):
    whole = {}
    for block in blocks(DOCS / "run/install-options.md"):
        is_whole = block.file.endswith("kustomization.yaml") and other_setup not in block.text
        is_part = is_whole or "of the kustomization" in block.not_run
        if block.language == "yaml" and is_part:
            snippet = yaml.safe_load(block.text.replace("../deploy", "DEPLOY"))
            # The page says to add a component to the existing list.
            components = whole.get("components", []) + snippet.get("components", [])
            whole |= snippet | {"components": list(dict.fromkeys(components))}
    if other_setup == "user-roles":
        # The setup for one admin includes this component already.
        whole["components"].remove("DEPLOY/components/generated-passwords")
    (tmp_path / "ca.crt").write_text("a certificate")
    manifests = overlay(tmp_path, yaml.safe_dump(whole))
    assert {each["metadata"].get("namespace") for each in manifests} == {None, "security"}
    assert "Namespace" not in {each["kind"] for each in manifests}
    assert one(manifests, "ValidatingAdmissionPolicy", "lldap-operator-secrets")
    assert settings_of(manifests)["LLDAP_CA_FILE"] == "/etc/lldap-operator-ca/ca.crt"
    ca = {"name": "ca", "secret": {"secretName": one(manifests, "Secret")["metadata"]["name"]}}
    assert ca in operator_of(manifests)["spec"]["template"]["spec"]["volumes"]


def test_secure_metrics_component_enables_tls_and_auth_and_adds_reader_role(tmp_path):
    manifests = overlay(tmp_path, SECURE)
    settings = settings_of(manifests)
    assert settings["METRICS_AUTH"] == "true"
    assert settings["METRICS_TLS_CERT_FILE"] == "/etc/lldap-operator-metrics/tls.crt"
    (container,) = operator_of(manifests)["spec"]["template"]["spec"]["containers"]
    assert "/etc/lldap-operator-metrics" in {
        each["mountPath"] for each in container["volumeMounts"]
    }
    reader = one(manifests, "ClusterRole", "lldap-operator-metrics-reader")
    assert reader["rules"] == [{"nonResourceURLs": ["/metrics"], "verbs": ["get"]}]


@pytest.mark.parametrize("folder", OPERATORS)
def test_deployment_has_the_image_ports_probes_and_mounts_that_operator_needs(folder):
    deployment = operator_of(build(folder))
    spec = deployment["spec"]["template"]["spec"]
    (container,) = spec["containers"]
    assert deployment["spec"]["replicas"] == 2
    assert container["image"] == f"lldap-operator:{VERSION}"
    assert spec["terminationGracePeriodSeconds"] >= 2 * STOP_SECONDS
    ports = {each["name"]: each["containerPort"] for each in container["ports"]}
    assert ports == {"metrics": 8080, "health": 8081}
    assert {name: container[name]["httpGet"]["path"] for name in PROBES} == PROBES
    mounts = {each["mountPath"]: each for each in container["volumeMounts"]}
    assert mounts["/etc/lldap-operator"]["readOnly"]
    assert "/tmp" in mounts, "a shared object is unpacked there"
    secret = next(each["secret"] for each in spec["volumes"] if each["name"] == "credentials")
    assert {item["key"] for item in secret["items"]} == {"password", "hash-key"}


PROBES = {"startupProbe": "/healthz", "livenessProbe": "/healthz", "readinessProbe": "/readyz"}


@pytest.mark.parametrize("folder", OPERATORS)
def test_all_pod_selectors_match_the_operator_pod_labels(folder):
    manifests = build(folder)
    deployment = operator_of(manifests)["spec"]
    labels = deployment["template"]["metadata"]["labels"].items()
    ours = [
        each["spec"]
        for each in manifests
        if each["metadata"].get("namespace", "").startswith("lldap-operator")
        and each["kind"] in {"PodDisruptionBudget", "NetworkPolicy"}
    ]
    monitors = [build("monitoring/podmonitor"), build("monitoring/servicemonitor")]
    selectors = [
        deployment["selector"],
        *(each.get("selector") or each["podSelector"] for each in ours),
        *(each["labelSelector"] for each in deployment["template"]["spec"][SPREAD]),
        one(monitors[0], "PodMonitor")["spec"]["selector"],
        {"matchLabels": one(monitors[1], "Service")["spec"]["selector"]},
    ]
    assert len(selectors) == 7
    assert all(selector["matchLabels"].items() <= labels for selector in selectors)


SPREAD = "topologySpreadConstraints"


def test_service_monitor_matches_labels_and_ports_of_metrics_service():
    manifests = build("monitoring/servicemonitor")
    service, monitor = one(manifests, "Service"), one(manifests, "ServiceMonitor")
    wanted = monitor["spec"]["selector"]["matchLabels"].items()
    assert wanted <= service["metadata"]["labels"].items()
    ports = {each["name"] for each in service["spec"]["ports"]}
    assert {each["port"] for each in monitor["spec"]["endpoints"]} <= ports


# --- ClusterRoles for users ----------------------------------------------------------------------


def aggregated_to(role):
    """Return the verbs, by resource, that deploy/user-roles adds to a built-in ClusterRole."""
    gained = {}
    for each in build("user-roles"):
        label = f"rbac.authorization.k8s.io/aggregate-to-{role}"
        if each["metadata"]["labels"].get(label) == "true":
            for rule in each["rules"]:
                assert rule["apiGroups"] == [GROUP]
                for resource in rule["resources"]:
                    gained.setdefault(resource, set()).update(rule["verbs"])
    return gained


@pytest.mark.parametrize("role", ["admin", "edit", "view"])
def test_built_in_roles_gain_only_the_permission_to_read(role):
    assert aggregated_to(role) == {kind.plural: {"get", "list", "watch"} for kind in KINDS}


def test_each_kind_has_editor_and_viewer_roles_without_status_permission():
    roles = {role["metadata"]["name"]: role["rules"] for role in build("user-roles")}
    assert roles.keys() == {
        f"lldap-operator-{kind.singular}-{word}" for kind in KINDS for word in ("editor", "viewer")
    }
    for (rule,) in roles.values():
        assert not [name for name in rule["resources"] if "/" in name or "*" in name]
        assert not {"*", "operate"} & set(rule["verbs"])


def test_argo_cd_config_map_contains_health_script_for_each_kind():
    folder = DEPLOY / "gitops" / "argocd"
    data = yaml.safe_load((folder / "argocd-cm.yaml").read_text())["data"]
    prefix = f"resource.customizations.health.{GROUP}_"
    assert set(data) == {prefix + kind.kind for kind in KINDS}
    assert set(data.values()) == {(folder / "health.lua").read_text()}
