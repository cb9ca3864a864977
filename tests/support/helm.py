"""Runs Helm, and renders the chart in deploy/chart."""

import subprocess
import tempfile

import pytest
import yaml

from hack.tools.helm import find
from tests.support.fastyaml import parse_manifests
from tests.support.kustomize import DEPLOY
from tests.support.tuning import TUNING

CHART = DEPLOY / "chart"
HELM = find()
NO_HELM = "needs helm (make tools)"
REQUIRED = {"url": "http://lldap.lldap.svc:17170", "existingSecret": "lldap-operator"}


class HelmError(Exception):
    """Helm exited with an error. The exception's message is Helm's output."""


def helm(*arguments, values=None):
    """Run Helm and return its stdout. Skip the test if Helm is not installed.

    If `values` is given, pass it to Helm with the chart's required `lldap` values as defaults.
    """
    if not HELM:
        pytest.skip(NO_HELM)
    if values is not None:
        values = {**values, "lldap": REQUIRED | values.get("lldap", {})}
        arguments = (*arguments, "--values=-")
    with tempfile.TemporaryDirectory() as home:
        ran = subprocess.run(
            [HELM, *arguments],
            env={"HOME": home, **TUNING},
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
    """Render the chart with `helm template`, and return the manifests."""
    flags = (f"--namespace={namespace}", "--kube-version=1.30.0")
    text = helm("template", release, chart, *flags, values=values)
    return parse_manifests(text)
