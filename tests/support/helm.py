"""The chart, as helm renders and installs it."""

import subprocess
import tempfile

import pytest
import yaml

from hack.tools.helm import find
from tests.support.kustomize import DEPLOY

CHART = DEPLOY / "chart"
HELM = find()
NO_HELM = "needs helm (make tools)"
REQUIRED = {"url": "http://lldap.lldap.svc:17170", "existingSecret": "lldap-operator"}


class HelmError(Exception):
    """helm refused; the text is its own."""


def helm(*arguments, values=None):
    """What helm prints. `values` are added to the required ones. Skips where there is no helm."""
    if not HELM:
        pytest.skip(NO_HELM)
    if values is not None:
        values = {**values, "lldap": REQUIRED | values.get("lldap", {})}
        arguments = (*arguments, "--values=-")
    with tempfile.TemporaryDirectory() as home:
        ran = subprocess.run(
            [HELM, *arguments],
            env={"HOME": home},
            input=yaml.safe_dump(values),
            capture_output=True,
            text=True,
            timeout=120,
            check=False,
        )
    if ran.returncode:
        raise HelmError(ran.stdout + ran.stderr)
    return ran.stdout


def is_helm_3():
    return helm("version", "--template={{.Version}}").startswith("v3.")


def render(release="lldap-operator", namespace="lldap-operator", chart=CHART, **values):
    """The manifests of a release."""
    flags = (f"--namespace={namespace}", "--kube-version=1.30.0")
    text = helm("template", release, chart, *flags, values=values)
    return [each for each in yaml.safe_load_all(text) if each]
