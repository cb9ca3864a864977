"""Adapts the advice of a `doctor` that runs in the operator's Pod.

The user may have no plugin, and the Pod cannot reach a folder of manifests. In each function, `pod`
is the operator in whose Pod `doctor` runs, or None if `doctor` runs elsewhere.
"""

import re
from typing import Final

from controller.api.commands import account_command, folder_command
from controller.commands.cluster.connections import OperatorDeployment

_PLUGIN: Final = re.compile(r"`kubectl lldap ([a-z-]+)((?:[^`']|'[^']*')*)`")
# A quoted name is matched too, so that the option is not found inside it.
_FOLDER: Final = re.compile(r"('[^']*')| --output accounts\b")
_ASKING: Final = frozenset({"disable", "reset-password"})


def for_pod(text: str, pod: OperatorDeployment | None) -> str:
    """Replace each command of the plugin in `text` with the same command in the Pod."""
    if pod is None:
        return text

    def in_pod(found: re.Match[str]) -> str:
        command = found[1]
        arguments = _FOLDER.sub(lambda each: each[1] or "", found[2])
        terminal = " -it" if command in _ASKING else ""
        start = f"kubectl -n {pod.namespace} exec{terminal} deployment/{pod.name} -- lldap-operator"
        return f"`{start} {command}{arguments}`"

    return _PLUGIN.sub(in_pod, text)


def disable_command(username: str, instance: str, pod: OperatorDeployment | None) -> str:
    """Return the means to lock out an account that may have no LldapUser, to follow "with".

    `disable` would create the LldapUser, but the operator's service account may not do that.
    """
    if pod is None:
        return folder_command("disable", username, instance=instance)
    adopt = account_command("adopt", username, options=("--invite",), instance=instance)
    return f"disabled: true in the manifest, and apply it. If there is none, {adopt} prints one"
