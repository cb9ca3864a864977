"""Turns the settings of the operator's container into the environment of a command."""

from collections.abc import Mapping
from pathlib import Path

from controller.commands.plugin.discovery import Found
from controller.commands.plugin.reader import DiscoveryError
from controller.configuration import values
from controller.configuration.config import VARIABLES, flag_of

_PASSWORD, _PASSWORD_FILE = "lldap_admin_password", "lldap_admin_password_file"
# These belong to a process, and not to the instance that it serves.
_OF_THE_PROCESS = ("kubeconfig", "pod_name", "log_", "metrics_", "health_")


def operator_environ(
    found: Found, own: Mapping[str, str], flags: Mapping[str, object], folder: Path
) -> dict[str, str]:
    """Return `own` with the operator's settings in place of the user's. Raises DiscoveryError.

    A setting that is in `flags` is not read. The CA and the hash key are written into `folder`.
    """
    # A variable that was exported for another lldap must not change what a command says of this.
    environ = {
        name: text
        for name, text in own.items()
        if name == "KUBECONFIG" or not (name.startswith("LLDAP_") or name.lower() in VARIABLES)
    }
    environ |= {"POD_NAMESPACE": found.deployment.namespace, "LEADER_ELECT": "true"}
    given = {name for name in VARIABLES if flags.get(name)}
    if _PASSWORD_FILE in given:
        given.add(_PASSWORD)
    for name in VARIABLES:
        if name in given or name.startswith(_OF_THE_PROCESS):
            continue
        if text := found.container.setting(name):
            environ |= _file(found, name, text, folder) if "_file" in name else {name.upper(): text}
    if seconds := flags.get("call_seconds") or own.get("CALL_SECONDS"):
        # A command holds no Lease that a long call could outlive.
        environ |= {"CALL_SECONDS": str(seconds), "LEASE_SECONDS": str(values.MAX_LEASE_SECONDS)}
    if "LLDAP_URL" not in environ and "lldap_url" not in given:
        raise DiscoveryError(f"{found.deployment} does not set LLDAP_URL. Add it to its settings")
    return environ


def _file(found: Found, name: str, path: str, folder: Path) -> dict[str, str]:
    content = found.container.read_file(values.unwrapped(path))
    if content is None:
        raise DiscoveryError(
            f"{name.upper()} of {found.deployment} names a file that is in no Secret or ConfigMap "
            f"of that Deployment. Give a copy of the file with {flag_of(name)}, or run the command "
            "in the operator's Pod"
        )
    if name == _PASSWORD_FILE:  # The password stays in memory.
        try:
            return {_PASSWORD.upper(): values.password_in(content)}
        except ValueError as error:
            raise DiscoveryError(f"{name.upper()} of {found.deployment}: {error}") from None
    (folder / name).write_bytes(content)
    return {name.upper(): str(folder / name)}
