"""Tests that the installers leave the operator's safe defaults alone."""

import pytest

from tests.deploy.manifests import settings_of
from tests.support.cluster import documents
from tests.support.helm import render
from tests.support.kustomize import DEPLOY, build

STANDARD = {
    "raw manifest": lambda: documents(DEPLOY / "install.yaml"),
    "Kustomize": lambda: build("operator"),
    "Kustomize, some namespaces": lambda: build("operator-namespaced"),
    "Kustomize, second instance": lambda: build("second-instance"),
    "Helm": render,
}
ONE_ADMIN = {
    "raw manifest": lambda: documents(DEPLOY / "install-one-admin.yaml"),
    "Kustomize": lambda: build("setups/one-admin"),
    "Helm": lambda: render(setup="one-admin"),
}
NAMES = ("LLDAP_ADOPTION", "LLDAP_RECREATE_DELETED_ACCOUNTS", "LLDAP_RECYCLE_BIN_SECONDS")


def chosen(manifests):
    return {name: value for name, value in settings_of(manifests).items() if name in NAMES}


@pytest.mark.parametrize("installer", STANDARD)
def test_standard_installation_sets_neither_adoption_nor_recreation_nor_recycle_bin(installer):
    assert chosen(STANDARD[installer]()) == {}


@pytest.mark.parametrize("installer", ONE_ADMIN)
def test_setup_for_one_admin_adopts_and_recycles_every_deletion(installer):
    expected = {"LLDAP_ADOPTION": "IfUnprivileged", "LLDAP_RECYCLE_BIN_SECONDS": "7d"}
    assert chosen(ONE_ADMIN[installer]()) == expected


@pytest.mark.parametrize("name", NAMES)
def test_no_other_manifest_or_template_names_the_setting(name):
    """This also covers the components, the GitOps samples, and the variables of a Deployment."""
    found = {
        str(path.relative_to(DEPLOY))
        for path in DEPLOY.rglob("*")
        if path.is_file() and path.suffix != ".md"
        for line in path.read_text().splitlines()
        if name in line.partition("#")[0]
    }
    assert found <= {
        "install-one-admin.yaml",
        "setups/one-admin/kustomization.yaml",
        "chart/setups/one-admin.yaml",
    }


@pytest.mark.parametrize("setup", ["", "one-admin"])
def test_chart_passes_on_an_explicit_zero_for_the_recycle_bin(setup):
    manifests = render(setup=setup, settings={"LLDAP_RECYCLE_BIN_SECONDS": 0})
    assert settings_of(manifests)["LLDAP_RECYCLE_BIN_SECONDS"] == "0"
