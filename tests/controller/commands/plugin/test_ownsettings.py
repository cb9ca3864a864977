"""Tests what commands say about the user's own ConfigMap, lldap-operator-settings.

tests/deploy/test_restarts.py follows that ConfigMap through changes on a real API server.
"""

import datetime

import pytest

from controller.commands.cluster.installers import how_to_set, locate_settings
from controller.commands.plugin.discovery import find_operator
from controller.commands.plugin.mismatches import RunningOperator
from controller.commands.plugin.ownsettings import PLACEHOLDERS, SHIPPED
from tests.controller.commands.plugin.installs import HOME, Cluster, secret

NAME = "lldap-operator-settings"


def installed(own=None, **edits):
    """Return a cluster as install.yaml leaves it, with `edits` in the shipped ConfigMap."""
    cluster = Cluster(secret())
    shipped = cluster.one("ConfigMap")
    shipped["metadata"]["name"] = "lldap-operator-config"
    shipped["data"] = SHIPPED | edits
    cluster.container["envFrom"][0]["configMapRef"]["name"] = "lldap-operator-config"
    if own is not None:
        metadata = {"name": NAME, "namespace": HOME}
        cluster.objects.append({"kind": "ConfigMap", "metadata": metadata, "data": own})
    return cluster


def running(cluster):
    reader = cluster.reader()
    now = datetime.datetime.now(datetime.UTC)
    return RunningOperator(find_operator(reader, None, None), reader, now=now)


def reported(cluster):
    return [f"{each.found} -> {each.fix}" for each in running(cluster).mismatches()]


def test_unedited_manifest_without_own_config_map_is_reported():
    (found,) = reported(installed())
    assert f"ConfigMap {HOME}/{NAME} does not exist" in found
    assert f"-> apply your {NAME}.yaml" in found


@pytest.mark.parametrize(
    ("key", "advice"),
    [
        ("ADOPTION", "Write LLDAP_ADOPTION, or"),
        ("CLUSTER_ID", "Write LLDAP_CLUSTER_ID, or"),
        ("lldap_adoption", "Write LLDAP_ADOPTION, or"),
        ("lldap-url", "Write LLDAP_URL, or"),
        ("LLDAP_WORKERS", "Write WORKERS, or"),
        ("LLDAP_ADOPTON", "Write LLDAP_ADOPTION, or"),
        ("COLOUR", "Leave it out"),
    ],
)
def test_unknown_key_of_own_config_map_gets_exactly_one_finding(key, advice):
    (found,) = running(installed({key: "Never"})).mismatches()
    assert (found.subject, advice in found.found) == (key, True)


def test_settings_and_variables_of_libraries_in_own_config_map_get_no_finding():
    libraries = {"TZ": "UTC", "HTTPS_PROXY": "http://proxy", "no_proxy": "lldap", "LC_ALL": "C"}
    assert reported(installed({"LLDAP_ADOPTION": "Never", **libraries})) == []


def test_variable_outside_own_config_map_is_reported_only_if_it_resembles_a_setting():
    (found,) = running(installed({}, ADOPTION="Never", OTEL_SERVICE_NAME="lldap")).mismatches()
    assert found.subject == "ADOPTION"


def with_variable(cluster, **variable):
    cluster.container["env"].append(variable)
    return cluster


@pytest.mark.parametrize(
    "install",
    [
        lambda: installed(LLDAP_ADMIN_USERNAME="kubernetes"),
        lambda: installed(WORKERS="3"),
        lambda: with_variable(installed(), name="LLDAP_URL", value="http://other"),
        lambda: Cluster(secret()),
    ],
    ids=["edited value", "added key", "set env", "Kustomize"],
)
def test_installation_with_settings_elsewhere_needs_no_own_config_map(install):
    cluster = install()
    assert reported(cluster) == []
    assert NAME not in how_to_set(running(cluster).deployment, WORKERS="4")


@pytest.mark.parametrize("own", [None, {}, {"LLDAP_ADOPTION": "Never"}])
def test_advice_names_the_users_file_if_the_manifest_is_unedited(own):
    operator = running(installed(own)).deployment
    advice = how_to_set(operator, WORKERS="4", LLDAP_URL="http://x")
    assert advice.startswith('write `WORKERS: "4"` and ')
    assert f"{NAME}.yaml, apply that, and run `kubectl -n {HOME} rollout restart" in advice
    assert f"{NAME}.yaml" in locate_settings(operator, "check LLDAP_URL")
    assert locate_settings(operator, advice) == ""


def test_invalid_own_setting_is_corrected_in_the_users_file_also_with_kustomize():
    cluster = Cluster(secret(), installed({"LLDAP_ADOPTION": "No"}).objects[-1])
    (refused,) = running(cluster).mismatches()
    assert "the running Pods work only until their next restart" in refused.found
    assert refused.fix.startswith(f"correct the setting in {NAME}.yaml, apply that, and run")


def test_only_the_users_own_values_count_as_overridden():
    own = {"LLDAP_ADOPTION": "Never", "LLDAP_URL": "http://new", "WORKERS": "3"}
    cluster = installed(own, LLDAP_URL="http://old", WORKERS="3", LOG_LEVEL="debug")
    assert running(cluster).own_settings.overridden() == {"lldap-operator-config": ["LLDAP_URL"]}
    assert reported(cluster) == []


def test_placeholders_of_the_manifest_for_one_admin_do_not_count_as_overridden():
    own = {"LLDAP_BASE_DN": "dc=home,dc=arpa", "LLDAP_CLUSTER_ID": "attic"}
    assert running(installed(own, **PLACEHOLDERS)).own_settings.overridden() == {}


def test_own_setting_that_the_deployment_overrides_is_reported_without_its_value():
    cluster = installed({"LLDAP_ADOPTION": "Never", "WORKERS": "3"})
    (found,) = reported(with_variable(cluster, name="LLDAP_ADOPTION", value="Always"))
    assert found.startswith(f"the values of LLDAP_ADOPTION in ConfigMap {HOME}/{NAME} have no")
    assert "Always" not in found


def test_own_settings_are_reported_if_the_deployment_does_not_read_them():
    cluster = installed({"LLDAP_ADOPTION": "Never", "LOG_LEVEL": "info"})
    del cluster.container["envFrom"][1]
    (found,) = reported(cluster)
    assert "the values of LLDAP_ADOPTION in" in found
    assert "does not read that ConfigMap -> copy these settings into the operator's" in found
    cluster.forbidden = {NAME}
    assert reported(cluster) == []


def test_second_instance_in_the_same_namespace_ignores_the_first_ones_config_map():
    cluster = installed({"LLDAP_ADOPTION": "Never"}, LLDAP_INSTANCE="team")
    cluster.one("Deployment")["metadata"]["name"] += "-team"
    cluster.container["envFrom"][1]["configMapRef"]["name"] += "-team"
    assert reported(cluster) == []
    assert not [path for path in cluster.asked if path.endswith(NAME)]
