"""Tests that the settings of the page "Before production" are the same with every installer."""

import yaml

from tests.deploy.manifests import settings_of
from tests.docs.readme import PRODUCTION_SETTINGS, SAFEGUARDS
from tests.docs.sections import OPTIONS
from tests.support.docpages import blocks
from tests.support.helm import render
from tests.support.kustomize import overlay

PRINTED = SAFEGUARDS | {"LLDAP_ADOPTION": PRODUCTION_SETTINGS["LLDAP_ADOPTION"]}
LITERALS, VALUES = (block.text for block in blocks(OPTIONS) if "RECYCLE_BIN" in block.text)
KUSTOMIZATION, HELM_VALUES = (e.text for e in blocks(OPTIONS) if e.file and "ADOPTION" in e.text)


def test_printed_literals_give_kustomize_the_settings_of_the_raw_manifest(tmp_path_factory):
    text = KUSTOMIZATION.replace("../deploy", "DEPLOY")
    before = settings_of(overlay(tmp_path_factory.mktemp("before"), text))
    after = settings_of(overlay(tmp_path_factory.mktemp("after"), text + LITERALS))
    assert after == before | PRINTED


def test_printed_values_give_helm_the_settings_of_the_raw_manifest():
    before = settings_of(render(**yaml.safe_load(HELM_VALUES)))
    assert settings_of(render(**yaml.safe_load(HELM_VALUES + VALUES))) == before | PRINTED
