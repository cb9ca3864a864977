"""Tests the release of the sample lldap, and the addresses on which it listens."""

import re

import pytest
import yaml

from hack.tools import lldapserver
from tests.support.docpages import DOCS, ROOT, blocks
from tests.support.kustomize import build, one, overlay

HOSTS = ("LLDAP_HTTP_HOST", "LLDAP_LDAP_HOST")
QUICK_START = DOCS / "quickstart.md"


def container_of(manifests):
    (container,) = one(manifests, "Deployment")["spec"]["template"]["spec"]["containers"]
    return container


def test_sample_pins_the_release_that_the_tests_use():
    image = container_of(build("lldap"))["image"]
    (version,) = re.findall(r"^lldap/lldap:v([\d.]+)-alpine-rootless@sha256:[0-9a-f]{64}$", image)
    assert version == lldapserver.VERSION, "renew hack/tools/lldapserver.py: see docs/publishing.md"


def test_dependabot_watches_the_image_of_the_sample():
    updates = yaml.safe_load((ROOT / ".github/dependabot.yml").read_text())["updates"]
    (update,) = (each for each in updates if each["directory"] == "/deploy/lldap")
    name = container_of(build("lldap"))["image"].partition(":")[0]
    assert (update["package-ecosystem"], update["allow"]) == ("docker", [{"dependency-name": name}])


@pytest.mark.parametrize("host", ["0.0.0.0", "::"])
def test_quick_start_listens_on_ipv4_unless_its_advice_for_ipv6_is_followed(host, tmp_path):
    """lldap's own default is "::", with which it does not start on a kernel without IPv6."""
    text = next(iter(blocks(QUICK_START))).text.replace("../deploy", "DEPLOY")
    if host == "::":
        advice = r"add `(\w+)` and `(\w+)` to `env`, each with the value\s+`(.+?)`"
        *names, value = re.search(advice, QUICK_START.read_text()).groups()
        text += "".join(f"\n{' ' * 18}- {{name: {name}, value: {value}}}" for name in names)
    variables = container_of(overlay(tmp_path, text))["env"]
    found = sorted((each["name"], each["value"]) for each in variables if each["name"] in HOSTS)
    assert found == [(name, host) for name in HOSTS]
