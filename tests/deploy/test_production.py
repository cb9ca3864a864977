"""Tests that the settings of the page "Before production" are the same with every installer."""

import pytest
import yaml

from tests.deploy.manifests import settings_of
from tests.docs.readme import PRODUCTION_SETTINGS, SAFEGUARDS
from tests.docs.sections import OPTIONS
from tests.support.docpages import blocks
from tests.support.fastyaml import parse_manifests
from tests.support.helm import render
from tests.support.kustomize import DEPLOY, one, overlay

PRINTED = SAFEGUARDS | {"LLDAP_ADOPTION": PRODUCTION_SETTINGS["LLDAP_ADOPTION"]}
LITERALS, VALUES = (block.text for block in blocks(OPTIONS) if "RECYCLE_BIN" in block.text)
KUSTOMIZATION, HELM_VALUES = (e.text for e in blocks(OPTIONS) if e.file and "ADOPTION" in e.text)
MANIFEST = DEPLOY / "install.yaml"


def test_printed_literals_give_kustomize_the_settings_of_the_raw_manifest(tmp_path_factory):
    text = KUSTOMIZATION.replace("../deploy", "DEPLOY")
    before = settings_of(overlay(tmp_path_factory.mktemp("before"), text))
    after = settings_of(overlay(tmp_path_factory.mktemp("after"), text + LITERALS))
    assert after == before | PRINTED


def test_printed_values_give_helm_the_settings_of_the_raw_manifest():
    before = settings_of(render(**yaml.safe_load(HELM_VALUES)))
    assert settings_of(render(**yaml.safe_load(HELM_VALUES + VALUES))) == before | PRINTED


@pytest.mark.slow
@pytest.mark.envtest
@pytest.mark.parametrize("how", ["--server-side", "--server-side=false"])
def test_users_own_line_for_adoption_wins_over_the_shipped_default(cluster, how):
    """The user adds a line from their copy of an earlier release, so the key appears twice."""
    (text,) = (each for each in MANIFEST.read_text().split("---\n") if "\ndata:\n" in each)
    text = text.replace("  LLDAP_INSTANCE:", "  LLDAP_ADOPTION: Never\n  LLDAP_INSTANCE:")
    text = text.replace("namespace: lldap-operator", "namespace: default")
    ran = cluster.kubectl("apply", how, "--dry-run=server", "-o", "yaml", "-f", "-", text=text)
    assert one(parse_manifests(ran.stdout), "ConfigMap")["data"]["LLDAP_ADOPTION"] == "Never"
