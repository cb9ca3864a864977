"""Tests that the settings of the page "Before production" are the same with every installer."""

import yaml

from tests.deploy.manifests import settings_of
from tests.docs.readme import SAFEGUARDS
from tests.docs.sections import OPTIONS
from tests.support.docpages import blocks
from tests.support.helm import render
from tests.support.kustomize import overlay

LITERALS, VALUES = (block.text for block in blocks(OPTIONS) if "RECYCLE_BIN" in block.text)
(KUSTOMIZATION,) = (e.text for e in blocks(OPTIONS) if e.file and "deploy/policies" in e.text)
(HELM_VALUES,) = (block.text for block in blocks(OPTIONS) if block.file == "values.yaml")


def test_printed_literals_give_kustomize_the_settings_of_the_raw_manifest(tmp_path_factory):
    text = KUSTOMIZATION.replace("../deploy", "DEPLOY")
    before = settings_of(overlay(tmp_path_factory.mktemp("before"), text))
    after = settings_of(overlay(tmp_path_factory.mktemp("after"), text + LITERALS))
    assert after == before | SAFEGUARDS


def test_printed_values_give_helm_the_settings_of_the_raw_manifest():
    before = settings_of(render(**yaml.safe_load(HELM_VALUES)))
    assert settings_of(render(**yaml.safe_load(HELM_VALUES + VALUES))) == before | SAFEGUARDS
