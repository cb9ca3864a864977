"""Runs the credential plugin (`exec`) of a kubeconfig's user as kubectl does.

The loader of the `kubernetes` package runs it in the kubeconfig's folder, drops a certificate that
comes with a token, and logs what a failed plugin printed.
"""

import base64
import math
import os
from pathlib import Path
from typing import NamedTuple

from kubernetes.config.dateutil import parse_rfc3339
from kubernetes.config.exec_provider import ExecProvider
from kubernetes.config.kube_config import ConfigNode


class ExecCredential(NamedTuple):
    """Holds a plugin's answer as fields of a kubeconfig's user, and its expiry in Unix time."""

    fields: dict[str, str]
    expires: float


def run_plugin(user: ConfigNode, cluster: ConfigNode) -> ExecCredential:
    """Run the user's plugin. Any error may come out, and its text may quote a credential."""
    plugin = dict(user["exec"].value)
    if os.sep in plugin["command"]:
        plugin["command"] = str(Path(user.path).absolute().parent / plugin["command"])
    status = ExecProvider(ConfigNode("exec", plugin), None, cluster).run()
    fields = {"token": status["token"]} if status.get("token") else {}
    if status.get("clientCertificateData"):
        fields["client-certificate-data"] = _encoded(status["clientCertificateData"])
        fields["client-key-data"] = _encoded(status["clientKeyData"])
    if not fields:
        raise ValueError("the plugin gave neither a token nor a certificate")
    expiry = status.get("expirationTimestamp")
    return ExecCredential(fields, parse_rfc3339(expiry).timestamp() if expiry else math.inf)


def _encoded(pem: str) -> str:
    return base64.b64encode(pem.encode()).decode()
