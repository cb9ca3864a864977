"""Tests that advice on changing a setting fits the installer: Helm, Kustomize or raw manifests."""

import re

import pytest
import yaml

from controller.commands.cluster.installers import (
    CHART_VALUES,
    how_to_allow_secrets,
    how_to_set,
    locate_settings,
)
from controller.commands.plugin.discovery import find_operator
from tests.controller.commands.plugin.installs import Cluster
from tests.support.fastyaml import parse_manifests
from tests.support.helm import render
from tests.support.kustomize import DEPLOY, build

URL = {"lldap": {"url": "http://lldap:17170"}}


def operator_in(objects):
    return find_operator(Cluster(*filter(None, objects), folder=None).reader(), None, None)


def test_advised_helm_values_produce_intended_operator_settings():
    operator = operator_in(render(**URL)).deployment
    wanted = {"LLDAP_CLUSTER_ID": "007", "LLDAP_DEAD_CLUSTERS": "a,b", "LLDAP_BASE_DN": "dc=a"}
    values = {}
    for line, above in re.findall(r"`(.*?)`(?: under `(\w+)`)?", how_to_set(operator, **wanted)):
        values |= {above: yaml.safe_load(line)} if above else yaml.safe_load(line)
    container = operator_in(render(**URL, **values, setup="one-admin")).container
    assert {name: container.setting(name.lower()) for name in wanted} == wanted
    assert (
        locate_settings(operator, "check LLDAP_URL") == "in values.yaml, LLDAP_URL is `lldap.url`"
    )
    assert not locate_settings(operator, how_to_set(operator, **wanted))


def test_every_helm_value_named_in_advice_exists_in_chart():
    values = yaml.safe_load((DEPLOY / "chart/values.yaml").read_text())
    for above, _, name in (each.rpartition(".") for each in CHART_VALUES.values()):
        assert name in values.get(above, values)


@pytest.mark.parametrize(
    "path", ["operator", "setups/one-admin", "install.yaml", "install-one-admin.yaml"]
)
def test_how_to_set_gives_different_advice_for_kustomize_and_raw_manifest(path):
    is_raw = path.endswith(".yaml")
    found = operator_in(parse_manifests((DEPLOY / path).read_text()) if is_raw else build(path))
    line = '`LLDAP_CLUSTER_ID: "a"` into the' if is_raw else "`- LLDAP_CLUSTER_ID=a` under"
    assert line in how_to_set(found.deployment, LLDAP_CLUSTER_ID="a")


def test_secret_permission_advice_names_generated_passwords_yaml_for_raw_install():
    found = operator_in(parse_manifests((DEPLOY / "install.yaml").read_text()))
    advice = how_to_allow_secrets(found.deployment)
    assert "`kubectl apply --server-side -f deploy/generated-passwords.yaml`" in advice
    assert "one-admin" not in advice
