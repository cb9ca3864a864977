"""Reads and compares the manifests that an installer renders."""

import json
import re

from controller.configuration.config import VARIABLES
from tests.support.kustomize import identity, one

SECURE = """
resources: [DEPLOY/operator]
components: [DEPLOY/components/secure-metrics]
"""


def operator_of(manifests):
    """Return the operator's Deployment. The manifests may also contain lldap's Deployment."""
    return next(
        each
        for each in manifests
        if each["kind"] == "Deployment" and each["metadata"]["name"].startswith("lldap-operator")
    )


def settings_of(manifests):
    """Return the operator's environment variables. Values from the downward API are empty."""
    (container,) = operator_of(manifests)["spec"]["template"]["spec"]["containers"]
    (source,) = (each for each in container["envFrom"] if not each["configMapRef"].get("optional"))
    settings = dict(one(manifests, "ConfigMap", source["configMapRef"]["name"])["data"])
    settings |= {each["name"]: each.get("value", "") for each in container["env"]}
    assert settings.keys() <= {name.upper() for name in VARIABLES}
    return settings


OF_HELM = {"checksum/config"} | {
    f"app.kubernetes.io/{name}" for name in ("instance", "managed-by", "version", "part-of")
}


def comparable(manifests):
    """Return the manifests by identity, without the parts in which Helm and Kustomize differ.

    These parts are some standard labels, the checksum annotation, the ConfigMap's hash suffix, and
    the user's own ConfigMap, which a Helm release does not read.
    """
    text = re.sub(r"(lldap-operator-config)-\w+", r"\1", json.dumps(manifests))
    objects = json.loads(text, object_hook=lambda o: {k: o[k] for k in o.keys() - OF_HELM})
    for each in objects:
        each["metadata"].setdefault("labels", {}).pop("app.kubernetes.io/name", None)
        if each["kind"] == "Deployment":
            del each["spec"]["template"]["spec"]["containers"][0]["envFrom"][1:]
    return {identity(each): each for each in objects}
